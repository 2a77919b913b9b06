# shellcheck shell=bash

# The random searches of `dev`: the simulator, the laws and the fuzzers.

test_sim() { # test_sim SANITIZED-SEEDS FURTHER-SEEDS: the sanitizers make a seed several times as slow.
    phase "simulator, $1 seeds with sanitizers and $2 without"
    step simulator build/asan/usher-sim --seeds "$1" --jobs "$(nproc)" --no-table
    step simulator build/quick/usher-sim --first $(($1 + 1)) --seeds "$2" --jobs "$(nproc)" --no-table --reach-all
}
cmd_laws() { # laws [MINUTES [FIRST-SEED]]: ten minutes of fresh seeds by default.
    if [ "${1-}" = disasters ]; then # laws disasters [COUNT [FIRST-SEED] | STORY]
        build quick usher lua
        USHER=$PWD/build/quick/usher exec build/quick/lua spec/shop/support/disasters/search.lua "${@:2}"
    fi
    build quick usher_house
    build/quick/lua spec/shop/policy/seasons/search.lua "${1:-10}" "${@:2}"
}
cmd_sim() { # Runs for ten minutes on all cores, unless there are arguments.
    build quick usher-sim
    [ $# -gt 0 ] || set -- --minutes 10 --jobs "$(nproc)"
    exec build/quick/usher-sim "$@"
}

test_fuzz() { # test_fuzz PRESET SECONDS [OPTION...]: runs each fuzzer for that long, one per core at a time.
    phase "fuzzers, $2 s each"
    local names first i pids
    mapfile -t names < <(basename -a tests/fuzz/fuzz_* | cut -d. -f1)
    for ((first = 0; first < ${#names[@]}; first += $(nproc))); do
        pids=()
        for ((i = first; i < first + $(nproc) && i < ${#names[@]}; i++)); do
            fuzz_one "build/$1/${names[i]}" "${@:2}" &
            pids[i]=$!
        done
        for i in "${!pids[@]}"; do step "${names[i]}" wait "${pids[i]}"; done
    done
}
# fuzz_one PROGRAM SECONDS [OPTION...]: the seeds come from tests/fuzz/corpus/NAME.tar.gz, and from loose files in the
# folder NAME next to it. Pack those with `tar -czf NAME.tar.gz NAME`.
fuzz_one() {
    local name; name=$(basename "$1")
    local log=$1.log seeds=build/seeds/$name packed=tests/fuzz/corpus/$name.tar.gz
    rm -rf "$seeds"
    mkdir -p "$seeds" "build/corpus/$name"
    [ ! -f "$packed" ] || tar -C build/seeds -xzf "$packed"
    [ ! -d "tests/fuzz/corpus/$name" ] || cp -r "tests/fuzz/corpus/$name/." "$seeds"
    # Lua frees its memory later, so libFuzzer would search for a leak after each input. ASan still does at the end.
    local detect_leaks=1
    [ ! -f "tests/fuzz/$name.lua" ] || detect_leaks=0
    if "$1" -max_total_time="$2" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 -print_funcs=0 -detect_leaks=$detect_leaks \
        -artifact_prefix="$1." "${@:3}" "build/corpus/$name" "$seeds" >"$log" 2>&1; then
        printf '%s: %s executions\n' "$name" "$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")"
    else
        grep -m1 -A8 '^finding: ' "$log" >&2 || true
        tail -n 40 "$log" >&2
        return 1
    fi
}
cmd_fuzz() { build fuzz fuzzers; test_fuzz fuzz "${1:-60}"; closing; }
