#!/bin/sh
# make_texts.sh PROGRAM OUT LICENSE: the manual page, and the licences of the program and of the libraries
# that are linked into it, as their packages here have them.
set -eu
program=$1 out=$2 licence=$3
# What the package's Depends bring (package.cmake). Another library would be missing where nobody builds.
for library in $(LC_ALL=C readelf -d "$program" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    case $library in
    ld-linux-*|libc.so.6|libm.so.6|libssl.so.3|libcrypto.so.3|libcurl.so.4|libuv.so.1|libedit.so.2|libqrencode.so.4|libz.so.1|libexpat.so.1) ;;
    *) echo "make_texts.sh: the program needs $library, which the package does not depend on" >&2; exit 1 ;;
    esac
done
"$program" --man | gzip -9n >"$out/usher.1.gz"
{
    printf 'Usher\n=====\n\n'
    cat "$licence"
    for library in libraft-dev liblua5.4-dev lua-cjson-dev libhiredis-dev libaio-dev libxxhash-dev libqrencode-dev \
        liburing-dev libutf8proc-dev; do
        printf '\n\nIn the program: %s\n==============================\n\n' "${library%-dev}"
        cat "/usr/share/doc/$library/copyright"
    done
} >"$out/copyright"
