# shellcheck shell=bash

# The released versions, against which spec/released checks that stored data opens and that upgrades work.
# spec/support/released.lua lists them, oldest first, and describes USHER_RELEASES.
mapfile -t RELEASES < <(sed -n 's/.* commit = "\([0-9a-f]*\)".*/\1/p' spec/support/released.lua)

# Builds the previous release, and those that USHER_RELEASES names. The others need only their recordings.
build_released() {
    local commit version named=",${USHER_RELEASES:-},"
    for commit in "${RELEASES[@]}"; do
        version=$(sed -n "s/.* version = \"\(.*\)\", commit = \"$commit\".*/\1/p" spec/support/released.lua)
        if [[ $named == *,all,* || $named == *,$version,* || $commit == "${RELEASES[-1]}" ]]; then
            unpack_release "$commit" && build_release "$commit" || return
        fi
    done
}

unpack_release() { # unpack_release COMMIT
    local tree=build/released/$1
    [ ! -d "$tree" ] || return 0
    rm -rf "$tree.part"
    mkdir -p "$tree.part"
    git archive "$1" | tar -C "$tree.part" -x && mv "$tree.part" "$tree"
}

build_release() { # build_release COMMIT: builds only the program, without optimization and debug information.
    local tree=build/released/$1 options=(-Wno-unused-cli -DCMAKE_C_FLAGS_DEBUG=-g0 -DUSHER_SEGMENT_MIB=4) raft
    [ ! -f "$tree/built" ] || return 0
    say "building the release at $1"
    # A release takes the sources of Lua and libraft that the quick build has.
    cmake --preset quick >/dev/null || return
    raft=$(tests/stock_raft.sh) || return
    mapfile -t -O "${#options[@]}" options <<<"$raft"
    [ ! -f build/lua.tar.gz ] || options+=("-DUSHER_LUA_SOURCE=${USHER_LUA_SOURCE:-$PWD/build/lua.tar.gz}")
    (cd "$tree" && cmake --fresh --preset dev "${options[@]}" >/dev/null && build dev usher && touch built)
}
