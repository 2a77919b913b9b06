#!/usr/bin/env bash
# fetch_lua.sh OUT [MIRROR [KEYRING [UPSTREAM]]] downloads Lua's source archive from Debian or lua.org to the file OUT.
# MIRROR defaults to the one that this machine uses. If only an older version is available, the script warns and creates
# OUT.fallback, and the next build runs it again.
# The script needs no root, and leaves the machine's package lists alone.
set -euo pipefail
out=$1 mirror=${2:-} keyring=${3:-/usr/share/keyrings/debian-archive-keyring.gpg} upstream=${4:-https://www.lua.org/ftp}

WANTED=9 WANTED_SHA256=2335b6c582a52654f94612bf10d2f4672805d05329aa6568b1d8cd9e5c6fb8e6
OLDEST=7 # Debian 13's version, which stays available for years.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
APT=(-q -o APT::Sandbox::User="$(id -un)")
PRIVATE=(-o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=/nonexistent
    -o Dir::State::Lists="$work/lists" -o Dir::Cache="$work/cache"
    -o Dir::State::status=/dev/null) # apt 3 would look for the source of the installed version.

own_mirror() {
    apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
        sed -nE 's/^(bookworm|trixie|(old)*stable|testing) //p' | grep -i debian | head -n 1
}

# fetch_wanted URL: the hash vouches for this file, so it needs no signature.
fetch_wanted() {
    rm -f "$work/lua.tar.gz"
    /usr/lib/apt/apt-helper "${APT[@]}" -o Acquire::Retries=1 -o Acquire::http::Timeout=20 download-file "$1" \
        "$work/lua.tar.gz" "SHA256:$WANTED_SHA256"
}

# fetch_signed SUITE MINIMUM: fetches the suite's Lua if it is at least 5.4.MINIMUM. apt verifies the index and the file.
fetch_signed() {
    [ -n "$mirror" ] || { echo "this machine has no Debian mirror"; return 1; }
    rm -rf "$work"/{lists,cache,source}
    mkdir -p "$work"/{lists/partial,cache,source}
    echo "deb-src [signed-by=$keyring] $mirror $1 main" >"$work/sources.list"
    apt-get "${APT[@]}" "${PRIVATE[@]}" update --error-on=any &&
        (cd "$work/source" && apt-get "${APT[@]}" "${PRIVATE[@]}" source --download-only --tar-only lua5.4) &&
        [[ $(ls "$work/source") =~ ^lua5\.4_5\.4\.([0-9]+)\.orig\.tar\.[a-z]+ ]] &&
        [ "${BASH_REMATCH[1]}" -ge "$2" ] && mv "$work/source/${BASH_REMATCH[0]}" "$work/lua.tar.gz"
}

fetch_good() {
    { [ -n "$mirror" ] && fetch_wanted "${mirror%/}/pool/main/l/lua5.4/lua5.4_5.4.$WANTED.orig.tar.gz"; } ||
        fetch_wanted "$upstream/lua-5.4.$WANTED.tar.gz" ||
        fetch_signed testing $((WANTED + 1)) || fetch_signed stable $((WANTED + 1))
}

keep() { mv "$work/lua.tar.gz" "$out.part" && mv "$out.part" "$out"; }

mkdir -p "$(dirname "$out")"
mirror=${mirror:-$(own_mirror || true)}
if fetch_good >"$work/log" 2>&1; then
    keep
    rm -f "$out.fallback"
elif [ -f "$out" ] || { fetch_signed trixie "$OLDEST" >>"$work/log" 2>&1 && touch "$out.fallback" && keep; }; then
    echo "WARNING: cannot download Lua 5.4.$WANTED, so this build contains an older Lua, whose bugs can crash a node." \
        "The next build tries again. To supply the source, set USHER_LUA_SOURCE to its archive." >&2
else
    cat "$work/log" >&2
    echo "cannot download Lua: set USHER_LUA_SOURCE to the source archive or folder of Lua 5.4.$WANTED" >&2
    exit 1
fi
