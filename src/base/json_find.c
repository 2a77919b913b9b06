/* Looks up members and list elements in JSON text. If the text is malformed, the value counts as
 * missing. */
#include "base/json_find.h"

#include "base/json.h"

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

void json_find_strings(struct span object, struct json_string *members, size_t count)
{
    struct json_scan s;
    struct span raw;
    json_scan_init(&s, object);
    bool well_formed = json_next(&s) == JSON_OBJECT;
    while (well_formed && json_next(&s) == JSON_KEY) {
        struct json_string *m = members;
        while (m < members + count && !span_is(s.text, m->name)) {
            m++;
        }
        const char *from = s.p;
        enum json_token token = json_next(&s);
        if (m < members + count && token == JSON_STRING && s.text.len < m->cap) {
            memcpy(m->out, s.text.data, s.text.len);
            m->out[s.text.len] = 0;
            m->found = true;
        }
        well_formed = json_skip(&s, token, from, &raw);
    }
    json_scan_free(&s);
}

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

void json_put_members(struct buf *b, struct span object, json_key_filter *wanted,
                      const void *context)
{
    struct json_scan s;
    json_scan_init(&s, object);
    bool well_formed = json_next(&s) == JSON_OBJECT;
    while (well_formed && json_next(&s) == JSON_KEY) {
        bool is_wanted = wanted(s.text, context);
        if (is_wanted) { /* The key is valid only until the next token. */
            json_put_comma(b);
            json_put_string(b, s.text);
            buf_put_u8(b, ':');
        }
        const char *from = s.p;
        struct span value;
        well_formed = json_skip(&s, json_next(&s), from, &value);
        if (is_wanted) {
            value = well_formed ? value : span_of("null");
            buf_put(b, value.data, value.len);
        }
    }
    json_scan_free(&s);
}

void json_put_all_members(struct buf *b, struct span object)
{
    if (object.len > 2) {
        json_put_comma(b);
        buf_put(b, object.data + 1, object.len - 2);
    }
}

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
