#!/usr/bin/env bash
# Builds libraft without Usher's patches, as version 0.7.0 did, and prints the CMake options with which a released
# version uses it. The first releases cannot build libraft themselves. A build of this version must be configured.
set -euo pipefail
prefix=$PWD/build/released/raft
if [ ! -f "$prefix/lib/libraft.a" ]; then
    mkdir -p "$prefix"
    git archive e7d63ece contrib/package | tar -x -C "$prefix"
    cmake -G Ninja -S "$prefix/contrib/package/raft" -B "$prefix/objects" -DCMAKE_BUILD_TYPE=Release \
        -DCMAKE_INSTALL_PREFIX="$prefix" -DSOURCE="$PWD/build/raft-0.22.1" -DRELEASE=0.22.1 \
        -DUV_HEADERS="$(pkg-config --variable=includedir libuv)" >/dev/null
    cmake --build "$prefix/objects" --target install >/dev/null
fi
printf '%s\n' "-DCMAKE_PREFIX_PATH=$prefix" "-DCMAKE_C_STANDARD_INCLUDE_DIRECTORIES=$prefix/include"
