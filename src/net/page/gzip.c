/* Compresses text with zlib in the gzip format. */
#include "net/page/gzip.h"

#include <zlib.h>

/* 15 selects the largest window, and adding 16 selects the gzip header. */
#define GZIP_WINDOW (15 + 16)

void gzip_put(struct buf *out, struct span text)
{
    z_stream z = { .next_in = (Bytef *)(uintptr_t)text.data, .avail_in = (uInt)text.len };
    if (deflateInit2(&z, 6, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY) != Z_OK) {
        out->failed = true;
        return;
    }
    size_t capacity = deflateBound(&z, (uLong)text.len);
    if (buf_reserve(out, capacity)) {
        z.next_out = out->data + out->len;
        z.avail_out = (uInt)capacity;
        out->failed = deflate(&z, Z_FINISH) != Z_STREAM_END;
        out->len += capacity - z.avail_out;
    }
    (void)deflateEnd(&z);
}
