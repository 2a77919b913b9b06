#!/usr/bin/env bash
# check_hardening.sh PROGRAM LIBRARY fails unless both have the options of hardening.cmake. The compiler's options are
# read from LIBRARY, the package's libusher.a, because the program also contains Debian's own hardened code.
set -euo pipefail
program=$1 library=$2 status=0
need() { grep -qE "$2" <<<"$3" || { echo "not hardened: $1" >&2; status=1; }; }
lack() { ! grep -qE "$2" <<<"$3" || { echo "not hardened: $1" >&2; status=1; }; }

headers=$(readelf -W --file-header --segments --dynamic "$program")
need "no position-independent executable" 'Type: +DYN' "$headers"
need "no read-only relocations" 'GNU_RELRO' "$headers"
need "no immediate binding" 'BIND_NOW|Flags:.* NOW' "$headers"
lack "an executable stack" 'GNU_STACK.* RWE' "$headers"

# Lua is in the library too, and is protected anyway, so this looks at the code that reads HTTP.
code=$(objdump --disassemble --reloc "$library" | sed -n '/^[0-9a-f]* <http_[a-z_.0-9]*>:$/,/^$/p')
need "no stack protector in the HTTP server" '__stack_chk_fail' "$code"
need "no fortified calls in the HTTP server" '__[a-z]+_chk\b' "$code"
exit "$status"
