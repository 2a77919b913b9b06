/* Makes other people's text safe to show, in a terminal, a log or a header. */
#ifndef USHER_BASE_SAFE_TEXT_H
#define USHER_BASE_SAFE_TEXT_H

#include <stddef.h>

/* Replaces each character that can change how other text is shown with the byte `replacement`, in
 * place. These are Unicode's control characters, its line and paragraph separators, the characters
 * that open or close a direction of writing, and bytes that are not UTF-8. The ASCII characters in
 * the string `kept` stay. Returns the new length in bytes, which is at most `len`, and writes no
 * NUL. */
size_t safe_text(char *text, size_t len, char replacement, const char *kept);

#endif
