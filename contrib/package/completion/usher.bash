# `usher --complete` lists commands. If a node is running, it also lists events, seats and orders.
_usher() {
    local line=${COMP_LINE:0:COMP_POINT} found
    # Bash replaces only $2, which is what follows the last `=` or `:` of the word.
    local word=${line##*[[:blank:]]}
    local kept=${word%"$2"}
    COMPREPLY=()
    while IFS=$'\t' read -r found _; do
        [[ $found != "$word"* ]] || COMPREPLY+=("${found#"$kept"}")
    done < <("${COMP_WORDS[0]}" --complete "${line#*[[:blank:]]}" 2>/dev/null)
}
complete -o default -F _usher usher
