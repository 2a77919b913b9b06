/* Converts text to the form in which searches compare it. */
#ifndef USHER_SCRIPT_SEARCH_FOLD_H
#define USHER_SCRIPT_SEARCH_FOLD_H

#include "base/buf.h"

/* Appends the words of `text`, each preceded by one space. The words are in lower case and have no
 * accents or apostrophes. Any other punctuation separates words. The `xn--` labels of international
 * domain names are decoded first, and invalid UTF-8 is skipped. */
void search_fold(struct span text, struct buf *out);

/* Copies `text` to `out`, which must have text.len bytes, and returns the length of the copy.
 * Unicode spaces and control characters become ASCII spaces, dashes become hyphens, and invisible
 * formatting characters are removed. Text that was copied from an email or an address book often
 * contains such characters. */
size_t search_plain_separators(struct span text, char *out);

/* Appends the digits of a phone number, except for a "(0)" as in "+44 (0)20", which is dialed only
 * within the country. */
void search_digits(struct span text, struct buf *out);

#endif
