/* Encodes and decodes base64. */
#include "base/base64.h"

#include <string.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/* Appends the Base64 encoding of `bytes`, with padding. */
void base64_put(struct buf *out, struct span bytes)
{
    const uint8_t *p = (const uint8_t *)bytes.data;
    if (!buf_reserve(out, bytes.len / 3 * 4 + 4)) {
        return;
    }
    /* Three bytes give four characters of 6 bits each. '=' pads an incomplete group. */
    for (size_t i = 0; i < bytes.len; i += 3) {
        size_t n = bytes.len - i < 3 ? bytes.len - i : 3;
        uint32_t v = (uint32_t)p[i] << 16;
        v |= n > 1 ? (uint32_t)p[i + 1] << 8 : 0;
        v |= n > 2 ? p[i + 2] : 0;
        const char four[4] = { alphabet[v >> 18], alphabet[v >> 12 & 63],
                               n > 1 ? alphabet[v >> 6 & 63] : '=',
                               n > 2 ? alphabet[v & 63] : '=' };
        buf_put(out, four, sizeof four);
    }
}

bool base64_read(struct buf *out, struct span text)
{
    uint8_t values[256]; /* Maps each character to its value. 64 marks an invalid character. */
    memset(values, 64, sizeof values);
    for (uint8_t i = 0; i < 64; i++) {
        values[(uint8_t)alphabet[i]] = i;
    }
    if (text.len % 4 != 0 || !buf_reserve(out, text.len / 4 * 3)) {
        return false;
    }
    /* Four characters of 6 bits each give three bytes. */
    for (size_t i = 0; i < text.len; i += 4) {
        bool last = i + 4 == text.len;
        size_t padding = 0;
        uint32_t v = 0;
        for (size_t k = 0; k < 4; k++) {
            char c = text.data[i + k];
            /* Only the last two characters of the text may be '=', and no data may follow one. */
            bool pads = last && k >= 2 && c == '=';
            if (!pads && (padding > 0 || values[(uint8_t)c] == 64)) {
                return false;
            }
            padding += pads;
            v = v << 6 | (pads ? 0u : values[(uint8_t)c]);
        }
        const uint8_t three[3] = { (uint8_t)(v >> 16), (uint8_t)(v >> 8), (uint8_t)v };
        buf_put(out, three, sizeof three - padding);
    }
    return true;
}
