# shellcheck shell=bash

# The lint commands of `dev`. Each check prints how many files it read, and fails if it found none in the whole
# tree. If SINCE names a commit, the checks read only the files that differ from it.
SINCE=

files() { # files PATTERN...: prints the matching files that Git tracks or would track.
    if [ -n "$SINCE" ]; then
        git diff --name-only --diff-filter=d "$SINCE" -- "$@"
        git ls-files --others --exclude-standard -- "$@"
    else
        git ls-files --cached --others --exclude-standard -- "$@"
    fi | sort -u
}
c_files() { files 'src/*.[ch]' 'include/*.h' 'tests/*.[ch]' 'spec/*.c'; }

some() { # some COUNT NAME: prints the count, and fails if a full run found no files.
    printf '%s: %s files\n' "$2" "$1"
    [ "$1" -gt 0 ] || [ -n "$SINCE" ] || { printf '%s: read no file\n' "$2" >&2; return 1; }
}

# Versions of clang-format break lines differently. The source follows version 14, from Debian 12.
has_our_format() { clang-format --version | grep -q 'version 14\.'; }
lint_format() {
    local list; mapfile -t list < <(c_files)
    some "${#list[@]}" clang-format || return
    [ "${#list[@]}" = 0 ] || clang-format --dry-run -Werror "${list[@]}"
}
lint_tidy() { tidy_files < <(files 'src/*.c'); }
tidy_files() { # tidy_files [OPTION...]: reads the names of the files from its input.
    local list; mapfile -t list
    some "${#list[@]}" clang-tidy || return
    [ "${#list[@]}" != 0 ] || return 0
    [ -f build/dev/compile_commands.json ] || cmake --preset dev >/dev/null
    cmake --build --preset dev --target usher_commit >/dev/null # Generate a header that main.c includes.
    # Limit the analyzer's steps per function, because some functions have too many paths to explore. Huge pages
    # for its heap save a tenth of the time. Each file gets its own process, because the analyzer keeps pointers to
    # one file's identifiers, and can then take any function in the next file for va_start().
    printf '%s\0' "${list[@]}" |
        GLIBC_TUNABLES=glibc.malloc.hugetlb=1 xargs -0 -n 1 -P "$(nproc)" clang-tidy -p build/dev --quiet --warnings-as-errors='*' \
            --extra-arg={-Xclang,-analyzer-config,-Xclang,max-nodes=20000} "$@" 2>/dev/null
}
# lint_tidy_since RELEASE: the analyzer takes most of clang-tidy's time and reads one file at a time, so it skips the
# files that it has passed in that release. The other checks read every file.
lint_tidy_since() {
    git cat-file -e "$1" 2>/dev/null || { lint_tidy; return; }
    files 'src/*.c' | comm -23 - <(SINCE=$1 files 'src/*.c') | tidy_files '--checks=-clang-analyzer-*' &&
        SINCE=$1 lint_tidy
}
lint_lua() {
    local list; mapfile -t list < <(files '*.lua')
    some "${#list[@]}" luacheck || return
    [ "${#list[@]}" = 0 ] || luacheck -q --no-color "${list[@]}"
}
lint_page() { # Lints the JavaScript and checks its JSDoc types.
    local list; mapfile -t list < <(files 'src/shop/page/*.js' 'spec/shop/page/*.js' 'contrib/*.js' 'contrib/*.mjs')
    some "${#list[@]}" page || return
    [ "${#list[@]}" != 0 ] || return 0
    build/page/node_modules/.bin/tsc -p .ci/tsconfig.json &&
        build/page/node_modules/.bin/eslint -c .ci/eslint.config.mjs "${list[@]}"
}
# Versions of lua-language-server report different warnings, so the checks use exactly this one.
LUALS_VERSION=3.17.1
LUALS=build/luals/bin/lua-language-server
is_our_luals() { [ "$("$1" --version 2>/dev/null)" = "$LUALS_VERSION" ]; }
provide_luals() { # Provides $LUALS from PATH or from conda-forge, and fails if neither has it.
    ! is_our_luals "$LUALS" || return 0
    rm -rf build/luals
    if is_our_luals lua-language-server; then
        mkdir -p build/luals/bin
        printf '#!/bin/sh\nexec "%s" "$@"\n' "$(command -v lua-language-server)" >"$LUALS"
        chmod +x "$LUALS"
    elif command -v micromamba >/dev/null; then
        timeout 120 micromamba create -q -y -p "$PWD/build/luals" -c conda-forge \
            "lua-language-server=$LUALS_VERSION" >/dev/null
    fi
    is_our_luals "$LUALS"
}
lint_types() { # Checks the Lua code in lua/ against its annotations. .luarc.json has the settings.
    lua5.4 .ci/types.lua || return
    local status=0
    "$LUALS" --check=. --checklevel=Warning --check_format=pretty --logpath=build/luals/log \
        --metapath=build/luals/meta >build/luals/output || status=$?
    tr '\r' '\n' <build/luals/output | grep -v '^[>=]\+ [0-9]\|^ *$\|^Initializing'
    return "$status"
}
lint_includes() { lua5.4 .ci/check-includes.lua; }
lint_border() { lua5.4 .ci/check-border.lua; }
# Configures what `./dev build core` builds. Neither what CMake has looked up nor any rule may name a package of the shop.
lint_core_build() {
    local folder=build/core_lookups status=0
    cmake --fresh --preset core -B "$folder" >/dev/null || return
    # The library brotlidec is one of libcurl's own.
    grep -ioE 'esbuild|brotli\b|codemirror|cairo|pango|qrencode' "$folder"/{CMakeCache.txt,build.ninja} || status=$?
    [ "$status" = 1 ]
}
lint_layers() { lua5.4 .ci/check-layers.lua; }
lint_declarations() { lua5.4 .ci/check-declarations.lua; }
lint_messages() { lua5.4 .ci/check-messages.lua; }
lint_words() { # gettext's own tool must accept the catalogues too.
    local file
    lua5.4 .ci/check-words.lua || return
    for file in src/languages/*.po; do msgfmt --check -o /dev/null "$file" || return; done
}
lint_docs() { lua5.4 .ci/docs.lua --check; }
# tests_run_by COMMAND: prints the tests that a command of `dev` runs, by following it with nothing built or started.
tests_run_by() (
    for idle in build build_released step phase closing link_program provide_luals start_background finish_background \
        test_fuzz find_races say; do
        eval "$idle() { :; }"
    done
    run_tests() { tests_of "build/lists/$1" "${@:2}"; }
    "cmd_$1"
)
lint_test_lists() {
    local preset
    for preset in quick asan release; do cmake --preset $preset -B build/lists/$preset >/dev/null || return; done
    { tests_run_by test; tests_run_by slow; } >build/lists/ci
    tests_run_by proof >build/lists/proof
    SINCE='' files '*_spec.lua' 'tests/unit/*/test_*.c' | lua5.4 .ci/check-test-lists.lua build/lists/{ci,proof}
}
lint_text() { # Rejects trailing whitespace, tabs, binary files and files over 1 MB.
    some "$(git ls-files | wc -l)" text &&
        ! git grep -nIP '[ \t]+$|\t' -- '*.c' '*.h' '*.lua' '*.md' '*.txt' '*.cmake' dev .ci &&
        ! git grep -laP '\x00' -- ':!tests/fuzz/corpus' ':!spec/data' ':!*.png' &&
        ! git ls-files -z | xargs -0 ls -l | awk '$5 > 1048576 { print "over 1 MB: " $9; bad = 1 } END { exit !bad }'
}

lint_quick() {
    if has_our_format; then
        step format lint_format
    else
        say "not checked: the form of C files, for which clang-format 14 is needed"
    fi
    step includes lint_includes
    step border lint_border
    step core-build lint_core_build
    step layers lint_layers
    step declarations lint_declarations
    step messages lint_messages
    step words lint_words
    step luacheck lint_lua
    step page lint_page
    step docs lint_docs
    step text lint_text
}

cmd_lint() { lint_quick; step test-lists lint_test_lists; step clang-tidy lint_tidy; closing; }
cmd_types() {
    provide_luals || die "lua-language-server $LUALS_VERSION is needed on PATH, or micromamba to install it"
    lint_types
}
cmd_format() { has_our_format || die "clang-format 14 is needed"; c_files | xargs clang-format -i; }
