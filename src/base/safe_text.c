/* Decides which characters are safe to show. It cannot fail, and allocates nothing. */
#include "base/safe_text.h"

#include <stdbool.h>
#include <string.h>

#include "base/text.h"

/* `p` is one valid character of `size` bytes. The joiners and the marks U+200E and U+200F are safe:
 * they act only on their neighbours, and Persian, Hebrew and emoji need them. */
static bool is_safe(const unsigned char *p, size_t size, const char *kept)
{
    if (size == 1) {
        return (p[0] >= 0x20 && p[0] != 0x7f) || (p[0] != 0 && strchr(kept, p[0]) != NULL);
    }
    if (p[0] == 0xc2) {
        return p[1] >= 0xa0;
    }
    if (p[0] != 0xe2) {
        return true;
    }
    unsigned code = 0x2000u | (p[1] & 0x3fu) << 6 | (p[2] & 0x3fu);
    return !(code >= 0x2028 && code <= 0x202e) && !(code >= 0x2066 && code <= 0x2069);
}

size_t safe_text(char *text, size_t len, char replacement, const char *kept)
{
    size_t from = 0, to = 0;
    while (from < len) {
        size_t valid_end = from + text_utf8_beginning(span_make(text + from, len - from)).len;
        while (from < valid_end) {
            const unsigned char *p = (const unsigned char *)text + from;
            size_t size = 1u + (p[0] >= 0xc0) + (p[0] >= 0xe0) + (p[0] >= 0xf0);
            if (is_safe(p, size, kept)) {
                for (size_t i = 0; i < size; i++) {
                    text[to++] = (char)p[i];
                }
            } else {
                text[to++] = replacement;
            }
            from += size;
        }
        if (from < len) {
            text[to++] = replacement;
            from++;
        }
    }
    return to;
}
