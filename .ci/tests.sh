# shellcheck shell=bash

# The test commands of `dev`. CTest runs all tests: tests/unit/MODULE/test_X.c is named test_X, and
# spec/policy/rules/always_spec.lua is named spec/policy/rules/always. Specs mostly wait for their nodes, so two run per
# core. A C test counts as two.

# The asan preset compiles UBSan's checks to an illegal instruction. This makes ASan report it, with the stack.
# Debian 13's ASan also looks for uses after a return by default, which makes test_scripts four times
# as slow.
export ASAN_OPTIONS=handle_sigill=1:detect_stack_use_after_return=0:${ASAN_OPTIONS:-}
export LSAN_OPTIONS=suppressions=$PWD/.ci/leaks.supp:print_suppressions=0:${LSAN_OPTIONS:-}

# run_tests PRESET CTEST-ARGUMENT...: runs the selected tests in parallel and counts their cases. It prints one line
# per file, the output of failed tests, and the cases that cannot run on this machine. With TEST_CASE, a file also passes
# if none of its cases is selected, so it prints the cases that have passed instead of the files.
run_tests() {
    local preset=$1 log=build/$1/Testing/Temporary/LastTest.log ok bad
    shift
    rm -f "$log"
    # The module for specs in the process has no sanitizers, so those builds do not compile it again.
    case $preset in asan | tsan) local -x USHER_HOUSE=$PWD/build/quick/usher_house.so ;; esac
    ctest --test-dir "build/$preset" -j $(($(nproc) * 2)) --output-on-failure --no-label-summary "$@" 2>&1 |
        sed -uE -e '/^(Internal ctest|Test project| +Start +[0-9]+:|$)/d; /^100% tests passed/,$d' \
            -e "${TEST_CASE:+/ Passed +[0-9.]+ sec\$/d}" >&2 || true
    [ -z "${TEST_CASE:-}" ] || sed -nE '/# SKIP/d; s/^(ok [0-9]+ -|\[ +OK \]) /passed: /p' "$log" >&2
    local skipped; skipped=$(sed -n 's/^ok [0-9]* - # SKIP /not checked: /p' "$log" 2>/dev/null || true)
    [ -z "$skipped" ] || say "$skipped"
    record_times < <(awk -v preset="$preset" '/^[0-9]+\/[0-9]+ Test: / { name = $3 }
        /^Test time = / { print "test", $4, name, "(" preset ")" }' "$log")
    read -r ok bad < <(awk -f .ci/count.awk "$log") || true
    PASSED=$((PASSED + ok)) FAILED=$((FAILED + bad))
    [ $((ok + bad)) -gt 0 ] || [ -n "$skipped" ] || { list_cases "$preset" "$@" >&2; fail "no case has run"; }
}

list_cases() { # list_cases PRESET CTEST-ARGUMENT...: explains an empty selection, with the cases if there is one test.
    local tests; mapfile -t tests < <(tests_of "build/$1" "${@:2}")
    [ "${#tests[@]}" = 1 ] || { echo "none of these ${#tests[@]} tests has such a case"; return; }
    echo "${tests[0]} has no such case; its cases are:"
    if [[ ${tests[0]} == test_* ]]; then
        sed -nE 's/^(static )?void (\w+)\(void \*\*.*/  \2/p' tests/unit/*/"${tests[0]}.c"
    else
        env -u TEST_CASE LIST_CASES=1 ctest --test-dir "build/$1" --verbose "${@:2}" |
            sed -nE '1,/^[0-9]+: Test timeout/d; s/^[0-9]+: ([^ ]+\.lua:[0-9]+: )?/  /p' || true
        echo 'The text after the colon is a Lua pattern, so write "%-" for "-".'
    fi
}
tests_of() { ctest --test-dir "$1" -N "${@:2}" | sed -n 's/^ *Test *#[0-9]*: //p'; } # tests_of FOLDER CTEST-ARGUMENT...

# ---- ./dev t --------------------------------------------------------------------------
# run_named NAME[:CASE]: builds what the test needs and runs it, in the quick build or in $PRESET. The name core/SPEC
# runs a spec or a folder on usher-core.
run_named() {
    local name=${1%%:*} preset=${PRESET:-quick} targets tests
    case "$1" in *:*) export TEST_CASE=${1#*:} ;; *) unset TEST_CASE ;; esac
    name=${name%/} name=${name%_spec.lua}
    case "$name" in tests/unit/* | test_*.c) name=$(basename "$name" .c) ;; esac
    if [ -d "tests/unit/$name" ]; then
        mapfile -t targets < <(basename -s .c "tests/unit/$name"/test_*.c)
        tests="-L ^$name\$"
    elif compgen -G "tests/unit/*/$name.c" >/dev/null; then
        targets=("$name") tests="-R ^$name\$"
        [ -z "${TEST_CASE:-}" ] || TEST_CASE="*$TEST_CASE*"
    elif [[ $name == core/* ]] && { [ -d "${name#core/}" ] || [ -f "${name#core/}_spec.lua" ]; }; then
        targets=(spec_programs usher_core_house) tests="-R ^$name(/|\$)"
    elif [ -d "$name" ] || [ -f "${name}_spec.lua" ]; then
        targets=(spec_programs) tests="-R ^$name(/|\$)"
        case "$name" in
        spec/unit* | spec/policy* | spec/shop/unit* | spec/shop/policy* | lua/*) targets=(usher_house) ;;
        spec | spec/released*) build_released ;;
        esac
    else
        die "no feature, module, test or spec is called $name; $(runnable_names | lua5.4 .ci/nearest.lua "$name" ||
            echo 'to see all names, run: ./dev t --list')"
    fi
    phase "$1"
    case $preset in asan | tsan) [[ $name == test_* || -d tests/unit/$name ]] || build quick usher_house ;; esac
    build "$preset" "${targets[@]}"
    # shellcheck disable=SC2086
    run_tests "$preset" $tests
}

features() { # Prints the names of the features, the plugins and the other areas that have specs.
    basename -a spec/{,shop/}{unit,policy,functional}/*/ spec/shop/page/*/ lua/{,shop/}features/*/ lua/plugins/*/ |
        grep -vxE 'scenes|support' | sort -u
}

runnable_names() { # Prints the features, the modules with C tests, the C tests, and the specs with their folders.
    { features; basename -a tests/unit/*/; } | sort -u
    basename -s .c tests/unit/*/test_*.c
    find spec lua -name '*_spec.lua' -not -path 'lua/templates/*' -not -path 'spec/data/*' -printf '%h\n%p\n' |
        sed 's/_spec\.lua$//' | sort -u
}

# run_feature NAME[:CASE]: runs a feature's specs of all kinds. Without a case, it also runs the feature's scene and
# the tests of a C module of that name.
run_feature() {
    local name=${1%%:*} preset=${PRESET:-quick}
    local specs="^(spec/(shop/)?(unit|policy|functional|page)|lua/plugins)/$name/"
    case "$1" in *:*) export TEST_CASE=${1#*:} ;; *) unset TEST_CASE ;; esac
    if [ "$1" != "$name" ] || find spec lua/plugins -name '*_spec.lua' | grep -E "$specs" >/dev/null; then
        phase "$1"
        case $preset in asan | tsan) build quick usher_house ;; esac
        build "$preset" spec_programs
        run_tests "$preset" -R "$specs"
    fi
    [ "$1" = "$name" ] || return 0
    [ ! -d "tests/unit/$name" ] || run_named "tests/unit/$name"
    if compgen -G "spec/shop/scenes/*/$name.lua" >/dev/null; then
        run_named "spec/shop/functional/commands/features:runs the %l+ ${name//-/%-}\$"
    fi
}

cmd_t() {
    [ $# -gt 0 ] || die "name a feature (waiting_list), a test (test_buf), one case of it (test_buf:truncated), a module (store), a spec or a folder (spec/policy/rules)"
    [ "$1" != --list ] || { runnable_names; return; }
    local name
    for name in "$@"; do
        if grep -qxF -- "${name%%:*}" <(features); then run_feature "$name"; else run_named "$name"; fi
    done
    closing
}

# ---- ./dev check ----------------------------------------------------------------------
start_of_changes() { # Prints the commit at which this branch has left its upstream branch, or else main.
    local branch
    for branch in '@{upstream}' origin/HEAD main HEAD; do
        ! git merge-base HEAD "$branch" 2>/dev/null || return 0
    done
}
cmd_check() {
    local status=0
    SINCE=$(start_of_changes)
    phase "lint of what differs from $(git rev-parse --short "$SINCE")"
    lint_quick
    step clang-tidy lint_tidy
    phase "build and unit tests"
    build quick quick_tests
    run_tests quick -L '^unit$' -L '^quick$'
    closing || status=$?
    say "what the changes since $(git rev-parse --short "$SINCE") need besides CI"
    files | name_needed_proof
    return "$status"
}

# ---- ./dev test -----------------------------------------------------------------------
cmd_test() { # test [core]: shares its build with ./dev demo.
    [ "${1:-core}" = core ] || die "./dev test takes only the word core; ./dev t runs tests by name"
    phase "quick build"
    if [ $# -gt 0 ]; then
        prepare build quick usher-core usher_core_house usher_faults test_http_reader
        phase "the core's quick specs on usher-core"
        run_tests quick -L '^core$' -LE '^slow$'
    else
        prepare build quick quick_tests
        link_program quick
        phase "quick tests"
        run_tests quick -L '^quick$'
    fi
    closing
}
