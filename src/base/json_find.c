/* Looks up members and list elements in JSON text. If the text is malformed, the value counts as
 * missing. */
#include "base/json_find.h"

/* Finds the member of a JSON object whose key equals `name`, and sets *raw to the JSON text of its
 * value. Returns false if there is no such member, or if the text up to that value is malformed. */
bool json_find(struct span object, const char *name, struct span *raw)
{
    struct json_scan s;
    json_scan_init(&s, object);
    bool well_formed = json_next(&s) == JSON_OBJECT, found = false;
    while (well_formed && !found && json_next(&s) == JSON_KEY) {
        found = span_is(s.text, name);
        const char *from = s.p;
        well_formed = json_skip(&s, json_next(&s), from, raw);
    }
    json_scan_free(&s);
    return well_formed && found;
}

/* Finds the member of a JSON object whose key equals `name`, and copies its string value to `out`.
 * Returns false if the member is missing, is not a string, or does not fit in `cap` bytes with a
 * NUL. */
bool json_find_string(struct span object, const char *name, char *out, size_t cap)
{
    struct span raw;
    struct json_scan s;
    if (!json_find(object, name, &raw)) {
        return false;
    }
    json_scan_init(&s, raw);
    bool fits = json_next(&s) == JSON_STRING && s.text.len < cap;
    if (fits) {
        memcpy(out, s.text.data, s.text.len);
        out[s.text.len] = 0;
    }
    json_scan_free(&s);
    return fits;
}

/* Returns the value of the member of a JSON object whose key equals `name`. Returns `fallback` if
 * the member is missing or is not an integer. */
int64_t json_find_int(struct span object, const char *name, int64_t fallback)
{
    struct span raw;
    struct json_scan s;
    if (!json_find(object, name, &raw)) {
        return fallback;
    }
    json_scan_init(&s, raw);
    int64_t value = json_next(&s) == JSON_INT ? s.integer : fallback;
    json_scan_free(&s);
    return value;
}

/* Sets *raw to the JSON text of the next element of the array that `s` is scanning. Returns false
 * at the end of the array or on malformed text. */
bool json_next_element(struct json_scan *s, struct span *raw)
{
    const char *from = s->p;
    enum json_token token = json_next(s);
    if (token == JSON_LIST_END || token == JSON_FAILED || token == JSON_DONE) {
        return false;
    }
    /* Skip the comma and whitespace before the element, so that *raw does not include them. */
    while (*from == ',' || *from == ' ' || *from == '\t' || *from == '\n' || *from == '\r') {
        from++;
    }
    return json_skip(s, token, from, raw);
}

/* Returns the JSON text of an array's last element, or an empty span if there is none. */
struct span json_last_element(struct span list)
{
    struct json_scan s;
    struct span last = SPAN_EMPTY, element;
    json_scan_init(&s, list);
    if (json_next(&s) == JSON_LIST) {
        while (json_next_element(&s, &element)) {
            last = element;
        }
    }
    json_scan_free(&s);
    return last;
}
