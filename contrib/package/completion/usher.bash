# `usher --complete` lists commands. If a node is running, it also lists events, seats and orders.
_usher() {
    local line=${COMP_LINE:0:COMP_POINT} word=${COMP_WORDS[COMP_CWORD]} found
    COMPREPLY=()
    while IFS=$'\t' read -r found _; do
        [[ $found != "$word"* ]] || COMPREPLY+=("$found")
    done < <("${COMP_WORDS[0]}" --complete "${line#*[[:blank:]]}" 2>/dev/null)
}
complete -o default -F _usher usher
