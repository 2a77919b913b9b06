/* A pull scanner for strict JSON (RFC 8259), which returns tokens and builds no tree.
 *
 * It is the only JSON parser in the C code: json_check(), json.decode in Lua and the parser for
 * seat lists all use it. It does not recurse, and it allocates only for floats and for strings that
 * contain escapes. */
#ifndef USHER_BASE_JSON_READ_H
#define USHER_BASE_JSON_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"

enum json_token {
    JSON_FAILED, /* Invalid JSON. `error` describes the problem, with its line and column. */
    JSON_DONE,   /* The top-level value is complete, and nothing follows it. */
    JSON_LIST,   /* The start of an array. */
    JSON_LIST_END,
    JSON_OBJECT, /* The start of an object. */
    JSON_OBJECT_END,
    JSON_KEY,    /* The key is in `text`, and the next token is its value. */
    JSON_STRING, /* The value is in `text`. */
    JSON_INT,    /* An integer literal that fits in int64_t. The value is in `integer`. */
    JSON_FLOAT,  /* Any other finite number. The value is in `number`. */
    JSON_TRUE,
    JSON_FALSE,
    JSON_NULL,
};

struct json_scan {
    const char *start, *p, *end;
    struct span text; /* Valid until the next call of json_next(). */
    int64_t integer;
    double number;
    unsigned depth, depth_max;
    uint64_t objects[2]; /* Bit d is set if nesting level d is an object. */
    int state;
    struct buf unescaped;
    struct error error;
};

/* Prepares a scanner for a JSON text of up to JSON_READ_DEPTH_MAX levels, skipping any byte order
 * mark. The text is not copied. */
void json_scan_init(struct json_scan *s, struct span text);
void json_scan_free(struct json_scan *s); /* Frees the scanner's buffer for unescaped strings. */
/* Scans and returns the next token. Returns JSON_DONE after the complete value, and JSON_FAILED for
 * every call after a syntax error. */
enum json_token json_next(struct json_scan *s);
/* Skips the rest of the current value, and sets *raw to the value's source text. `first` is the
 * value's first token, which json_next() has just returned, and `from` is the position before that
 * token. Returns false if the value is invalid. */
bool json_skip(struct json_scan *s, enum json_token first, const char *from, struct span *raw);

/* Returns 0 if `text` is exactly one JSON value in UTF-8, with finite numbers and at most
 * JSON_DEPTH_MAX levels. Otherwise it returns ERR_BADARG or ERR_NOMEM. Unlike json_next(), this
 * function rejects a byte order mark, because callers store the text unchanged. To allow a byte
 * order mark, remove it with text_without_mark() first. */
int json_check(struct span text, struct error *e);

#endif
