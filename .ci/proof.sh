# shellcheck shell=bash

# The long-running checks of `dev`. CI runs them after ./dev test.

cmd_proof() {
    deps proof
    say "clang-tidy"
    step clang-tidy lint_tidy
    say "Lua types"
    if provide_luals; then
        step "Lua types" lint_types
    else
        say "not checked: the types of the Lua code, for which lua-language-server $LUALS_VERSION or micromamba is needed"
    fi
    say "manual"
    step site cmd_site
    say "slow tests"
    step build build asan
    if git cat-file -e "${RELEASES[0]}" 2>/dev/null; then
        step "released versions" build_released
        run_tests asan -L slow
    else
        say "not checked: spec/released, for which the history is needed (git fetch --unshallow)"
        run_tests asan -L slow -E '^spec/released/'
    fi
    test_release
    test_sim 180
    test_fuzz 8
    closing
}

test_release() { # Tests the release build, which uses link-time and profile-guided optimization.
    say "release build"
    local programs=(test_model test_commands test_rules test_policy_best)
    step build build release usher lua_interpreter "${programs[@]}"
    run_tests release -R "^($(IFS='|'; echo "${programs[*]}")|spec/functional/readme)\$"
    step "targets that link shared libraries" build release usher_shared bench_raft_uv
    step package test_package
}

test_package() { # Checks that the packaged program runs, and that C programs build against the package.
    local root=build/unpacked
    rm -rf "$root"
    # shellcheck disable=SC2046
    ./dev package && dpkg-deb -x build/package/usher_*.deb "$root" && "$root/usr/bin/usher" version >/dev/null &&
        cc -o "$root/example" tests/embed/example.c $(pkg-config --cflags --libs "$root/usr/lib/pkgconfig/usher.pc") &&
        package_satisfies 0.1
}

# package_satisfies VERSION: a project that asks CMake for that earlier version accepts this package.
package_satisfies() {
    local project=build/unpacked/find
    mkdir -p "$project"
    printf 'cmake_minimum_required(VERSION 3.25)\nproject(find C)\nfind_package(usher %s REQUIRED)\n' "$1" \
        >"$project/CMakeLists.txt"
    cmake -S "$project" -B "$project/build" -DCMAKE_PREFIX_PATH="$PWD/build/unpacked/usr" >/dev/null
}

test_sim() { # test_sim SECONDS
    say "simulator, $1 s on all cores"
    step simulator build/asan/usher-sim --seconds "$1" --jobs "$(nproc)" --no-table
}
cmd_sim() { # Runs for ten minutes on all cores, unless there are arguments.
    deps build
    build release usher-sim
    [ $# -gt 0 ] || set -- --minutes 10 --jobs "$(nproc)"
    exec build/release/usher-sim "$@"
}

test_fuzz() { # test_fuzz SECONDS: runs each fuzzer for that long.
    say "fuzzers, $1 s each"
    build fuzz
    local f n=0
    for f in build/fuzz/fuzz_*; do
        [ -x "$f" ] || continue
        n=$((n + 1))
        mkdir -p "build/corpus/$(basename "$f")"
        step "$(basename "$f")" fuzz_one "$f" "$1"
    done
    [ "$n" -gt 0 ] || step fuzzers false
}
# fuzz_one PROGRAM SECONDS: the seeds come from tests/fuzz/corpus/NAME.tar.gz, and from loose files in the folder
# NAME next to it. Pack those with `tar -czf NAME.tar.gz NAME`.
fuzz_one() {
    local name; name=$(basename "$1")
    local log=build/fuzz/$name.log seeds=build/seeds/$name packed=tests/fuzz/corpus/$name.tar.gz
    rm -rf "$seeds"
    mkdir -p "$seeds"
    [ ! -f "$packed" ] || tar -C build/seeds -xzf "$packed"
    [ ! -d "tests/fuzz/corpus/$name" ] || cp -r "tests/fuzz/corpus/$name/." "$seeds"
    if "$1" -max_total_time="$2" -timeout=10 -rss_limit_mb=2048 -print_final_stats=1 \
        -artifact_prefix=build/fuzz/ "build/corpus/$name" "$seeds" >"$log" 2>&1; then
        printf '%s: %s executions\n' "$name" "$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")"
    else
        tail -n 40 "$log" >&2
        return 1
    fi
}
cmd_fuzz() { deps test; test_fuzz "${1:-60}"; closing; }
