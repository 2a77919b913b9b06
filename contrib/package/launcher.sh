#!/bin/sh
# Starts the tarball's Usher with the libraries and data beside it. It needs nothing but a shell.
case $0 in /*) self=$0 ;; *) self=$PWD/$0 ;; esac
if [ -d "${self%/*}/usr/lib/usher" ]; then
    self=${self%/*}/usr/bin/usher
elif [ -L "$self" ]; then
    self=$(readlink -f "$self")
fi
own=${self%/*}/../lib/usher
if [ ! -d "$own" ]; then
    echo "usher: $own is missing: leave this file in the unpacked folder, and make a symbolic link to it" >&2
    exit 127
fi

# The system's C library is better if it is new enough, because the system's Pango and name services need it.
loader=@LOADER@ libraries=$own/libraries
minor=$([ ! -x $loader ] || $loader --version 2>&1)
minor=${minor#*release version 2.}
minor=${minor%%[!0-9]*}
if [ "${minor:-0}" -lt @GLIBC_MINOR@ ]; then
    loader=$own/glibc/${loader##*/} libraries=$libraries:$own/glibc
    export USHER_OWN_GLIBC="$own/glibc"
else
    unset USHER_OWN_GLIBC
fi

# The system's data is kept up to date, so it comes first.
[ -d "${TZDIR:-/usr/share/zoneinfo}" ] || export TZDIR="$own/zoneinfo"
[ -w "${TMPDIR:-/tmp}" ] || export TMPDIR="$PWD"
if [ ! -f /usr/lib/ssl/certs/ca-certificates.crt ]; then # The libraries know only Debian's place.
    for authorities in "${SSL_CERT_FILE:-}" /etc/ssl/certs/ca-certificates.crt \
        /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/ca-bundle.pem "$own/authorities.pem"; do
        [ ! -f "$authorities" ] || break
    done
    export SSL_CERT_FILE="$authorities" USHER_OWN_AUTHORITIES="$authorities"
fi
export LUA_PATH_5_4="$own/lua/?.lua;$own/lua/?/init.lua;${LUA_PATH_5_4:-${LUA_PATH:-;}}"
export LUA_CPATH_5_4="$own/lua/?.so;${LUA_CPATH_5_4:-${LUA_CPATH:-;}}"

export USHER_OWN_COMMAND="$self" USHER_OWN_BINARY="$own/usher" # src/base/own_files.h
# LD_LIBRARY_PATH would also reach the programs that Usher starts, such as Git and the editor.
exec "$loader" --library-path "$libraries" "$own/usher" "$@"
