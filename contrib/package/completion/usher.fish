# `usher --complete` lists commands. If a node is running, it also lists events, seats and orders.
function __usher_complete
    set -l words (commandline -opc) (commandline -ct)
    usher --complete (string join ' ' -- $words[2..]) 2>/dev/null
end
complete -c usher -a '(__usher_complete)'
