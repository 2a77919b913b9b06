/* Encodes and decodes base64. */
#include "base/base64.h"

#include <string.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void base64_put(struct buf *out, struct span bytes)
{
    const uint8_t *p = (const uint8_t *)bytes.data;
    if (!buf_reserve(out, bytes.len / 3 * 4 + 4)) {
        return;
    }
    /* Three bytes give four characters of 6 bits each. '=' pads an incomplete group. */
    for (size_t i = 0; i < bytes.len; i += 3) {
        size_t group_len = bytes.len - i < 3 ? bytes.len - i : 3;
        uint32_t bits = (uint32_t)p[i] << 16;
        bits |= group_len > 1 ? (uint32_t)p[i + 1] << 8 : 0;
        bits |= group_len > 2 ? p[i + 2] : 0;
        const char four[4] = { alphabet[bits >> 18], alphabet[bits >> 12 & 63],
                               group_len > 1 ? alphabet[bits >> 6 & 63] : '=',
                               group_len > 2 ? alphabet[bits & 63] : '=' };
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
        bool is_last_group = i + 4 == text.len;
        size_t padding = 0;
        uint32_t bits = 0;
        for (size_t k = 0; k < 4; k++) {
            char c = text.data[i + k];
            /* Only the last two characters of the text may be '=', and only another '=' may follow
             * a '='. */
            bool is_padding = is_last_group && k >= 2 && c == '=';
            if (!is_padding && (padding > 0 || values[(uint8_t)c] == 64)) {
                return false;
            }
            padding += is_padding;
            bits = bits << 6 | (is_padding ? 0u : values[(uint8_t)c]);
        }
        const uint8_t three[3] = { (uint8_t)(bits >> 16), (uint8_t)(bits >> 8), (uint8_t)bits };
        buf_put(out, three, sizeof three - padding);
    }
    return true;
}
