# shellcheck shell=bash

# `./dev t NAME...`: turns names into selections of CTest, and builds what they need.

has_specs() { [ -f "${1}_spec.lua" ] || [ -n "$(find "$1" -name '*_spec.lua' -print -quit 2>/dev/null)" ]; }

run_selection() { # run_selection PRESET CTEST-ARGUMENT...: first installs the large tools, if a test needs them.
    if [ -n "$(tests_of "build/$1" -L '^tools$' "${@:2}")" ]; then
        ./dev deps slow && provide_luals || say "going on without some tools"
    fi
    run_tests "$@"
}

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
    elif [[ $name == core/* ]] && has_specs "${name#core/}"; then
        targets=(spec_programs usher_core_house) tests="-R ^$name(/|\$)"
    elif has_specs "$name"; then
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
    run_selection "$preset" $tests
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

# specs_of FEATURE: prints the pattern of its specs' names. Its scene may name further folders, as `-- Specs: codes`.
specs_of() {
    local others; others=$(sed -n 's/^-- Specs: / /p' spec/shop/scenes/*/"$1.lua" 2>/dev/null || true)
    echo "^(spec/(shop/)?(unit|policy|functional|page)|lua/plugins)/($1${others// /|})/"
}

# run_feature NAME[:CASE]: runs a feature's specs of all kinds. Without a case, it also runs the feature's scene and
# the tests of a C module of that name.
run_feature() {
    local name=${1%%:*} preset=${PRESET:-quick}
    case "$1" in *:*) export TEST_CASE=${1#*:} ;; *) unset TEST_CASE ;; esac
    phase "$1"
    case $preset in asan | tsan) build quick usher_house ;; esac
    build "$preset" spec_programs
    run_selection "$preset" -R "$(specs_of "$name")"
    [ "$1" = "$name" ] || return 0
    [ ! -d "tests/unit/$name" ] || run_named "tests/unit/$name"
    if compgen -G "spec/shop/scenes/*/$name.lua" >/dev/null; then
        run_named "spec/shop/functional/commands/features:runs the %l+ ${name//-/%-}\$"
    fi
}

# name_of_source NAME[:CASE]: replaces a path in a feature, plugin or C module with the name that runs its tests.
name_of_source() {
    local path=${1%%:*} name
    name=$(sed -E 's,^lua/(features|shop/features|plugins)/([^/]+).*,\2,; s,^src/([^/]+)(/.*\.[ch]|/)?$,tests/unit/\1,' <<<"$path")
    if [ -e "$path" ] && [[ $path != *_spec.lua ]]; then echo "$name${1#"$path"}"; else echo "$1"; fi
}

cmd_t() {
    [ "${1:-}" != --list ] || { runnable_names; return; }
    [[ ${1:--} != -* ]] || die "name a feature (waiting_list), a test (test_buf), one case of it (test_buf:truncated), a module (store), a spec or a folder (spec/policy/rules); --list prints all names"
    local name
    for name in "$@"; do
        name=$(name_of_source "$name")
        if grep -qxF -- "${name%%:*}" <(features); then run_feature "$name"; else run_named "$name"; fi
    done
    closing
}
