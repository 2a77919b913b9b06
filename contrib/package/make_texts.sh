#!/bin/sh
# make_texts.sh PROGRAM OUT VERSION MAINTAINER [EMULATOR] writes the manual page, and the changelog that Debian requires.
set -eu
program=$1 out=$2 version=$3 maintainer=$4 emulator=${5:-}
# Fail if the program needs a shared library that the package's Depends (package.cmake) do not provide.
for library in $(LC_ALL=C readelf -d "$program" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
    case $library in
    ld-linux-*|libc.so.6|libm.so.6|libssl.so.3|libcrypto.so.3|libcurl.so.4|libuv.so.1|libsqlite3.so.0|libqrencode.so.4|libz.so.1|libexpat.so.1|libidn2.so.0|libzxcvbn.so.0) ;;
    *) echo "make_texts.sh: the program needs $library, which the package does not depend on" >&2; exit 1 ;;
    esac
done
$emulator "$program" --man >"$out/usher.1"
gzip -9nf "$out/usher.1"
printf 'usher (%s) unstable; urgency=medium\n\n  * Build of %s.\n\n -- %s  %s\n' "$version" \
    "$($emulator "$program" version | head -n 1)" "$maintainer" "$(date -uR -d "@${SOURCE_DATE_EPOCH:-$(date +%s)}")" |
    gzip -9n >"$out/changelog.Debian.gz"
