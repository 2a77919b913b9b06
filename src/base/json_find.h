/* Looks up members and list elements in JSON text that was received from another process. */
#ifndef USHER_BASE_JSON_FIND_H
#define USHER_BASE_JSON_FIND_H

#include "base/json_read.h"

/* Finds the top-level member whose key equals `name`, and sets *raw to the JSON text of its value.
 * *raw is a slice of `object`, not a copy. Returns false if `object` is not a JSON object or has no
 * such member. It also returns false if the text up to that value is malformed. */
bool json_find(struct span object, const char *name, struct span *raw);
/* Copies a string member to `out`, unescaped and NUL-terminated. Returns false and leaves `out`
 * unchanged if the member is missing, is not a string, or needs more than `cap` bytes. */
bool json_find_string(struct span object, const char *name, char *out, size_t cap);

struct json_string {
    const char *name;
    char *out;
    size_t cap;
    bool found; /* Must be false at first. */
};
/* Like json_find_string() for several members, in one pass over an object without repeated keys. */
void json_find_strings(struct span object, struct json_string *members, size_t count);

/* Returns an integer member, or `fallback` if it is missing or is not an integer. */
int64_t json_find_int(struct span object, const char *name, int64_t fallback);

/* Selects members by their key. `context` is the caller's. */
typedef bool json_key_filter(struct span key, const void *context);
/* Appends the members of `object` that `wanted` selects to the unfinished object in `b`, with
 * commas as needed. Copying ends where the text is not a valid object. */
void json_put_members(struct buf *b, struct span object, json_key_filter *wanted,
                      const void *context);
/* Appends all members without parsing them. `object` must be an object as Usher writes it, which
 * has no white space next to its braces. */
void json_put_all_members(struct buf *b, struct span object);

/* Reads the next element of a list, and sets *raw to the element's JSON text. The scanner `s` must
 * be inside the list, which means that json_next() has already returned JSON_LIST. Returns false at
 * the end of the list or if the text is malformed. */
bool json_next_element(struct json_scan *s, struct span *raw);

#endif
