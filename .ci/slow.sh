# shellcheck shell=bash

# `./dev slow`: with `./dev test`, what every change needs. The rest is in proof.sh.

cmd_slow() {
    export USHER_NEEDS_BROWSER=1
    provide_luals || true # A slow spec needs it too. If it is missing, the check of the types says so.
    phase "builds for the tests"
    prepare build quick spec_programs usher_core_house usher_shared usher-sim
    local without_history=()
    if git cat-file -e "${RELEASES[0]}" 2>/dev/null; then
        phase "the previous release"
        prepare build_released
    else
        say "not checked: spec/released, for which the history is needed (git fetch --unshallow)"
        without_history=(-E '^spec/released/')
    fi
    start_background check_source
    start_background build_and_simulate
    phase "slow specs"
    run_tests quick -L '^rest$' "${without_history[@]}"
    phase "the rest of the work in the background"
    finish_background
    phase "C tests with sanitizers"
    run_tests asan -L '^c$'
    test_fuzz asan 4
    closing
}

# The steps of the next two functions do not mind waiting for the CPU, so they use what the specs leave.
check_source() {
    phase lint
    lint_quick
    step test-lists lint_test_lists
    phase "Lua types"
    if is_our_luals "$LUALS"; then
        step "Lua types" lint_types
    else
        say "not checked: the types of the Lua code, for which lua-language-server $LUALS_VERSION or micromamba is needed"
    fi
    phase manual
    step site cmd_site
    phase clang-tidy
    step clang-tidy lint_tidy_since "${RELEASES[-1]}"
}
build_and_simulate() {
    phase "build with sanitizers"
    prepare build asan all fuzzers
    test_sim 4 116
}
