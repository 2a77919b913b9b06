# `usher --complete` lists commands. If a node is running, it also lists events, seats and orders.
_usher() {
    local line=${COMP_LINE:0:COMP_POINT} found special
    # Bash replaces only $2, which is what follows the last `=` or `:` of the word.
    local last_word='(\\.|[^[:blank:]\\])*$'
    [[ $line =~ $last_word ]]
    local word=${BASH_REMATCH[0]}
    local kept=${word%"$2"}
    COMPREPLY=()
    while IFS=$'\t' read -r found _; do
        for special in "\\" ' ' "'" '"' '`' '$' '&' ';' '|' '(' ')' '<' '>'; do
            found=${found//"$special"/"\\$special"}
        done
        [[ $found != "$word"* ]] || COMPREPLY+=("${found#"$kept"}")
    done < <("${COMP_WORDS[0]}" --complete "${line#*[[:blank:]]}" 2>/dev/null)
}
complete -o default -F _usher usher
