/* The table of error codes, and the functions that fill in and format a `struct error`. */
#include "base/error.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *wire;
    int http;
    const char *text;
} errors[ERR_COUNT_] = { [ERR_OK] = { "OK", 200, "ok" },
#define X(name, wire, http, text) [name] = { wire, http, text },
                         ERROR_MAP(X)
#undef X
};

static bool error_known(int code) { return code > 0 && code < ERR_COUNT_; }

const char *error_wire(int code)
{
    if (code == 0) {
        return "OK";
    }
    return error_known(code) ? errors[code].wire : "INTERNAL";
}

int error_http(int code)
{
    if (code == 0) {
        return 200;
    }
    return error_known(code) ? errors[code].http : 500;
}

const char *error_text(int code)
{
    if (code == 0) {
        return "ok";
    }
    return error_known(code) ? errors[code].text : "internal error";
}

int error_from_wire(const char *wire, size_t len)
{
    for (int code = 1; code < ERR_COUNT_; code++) {
        const char *w = errors[code].wire;
        if (strlen(w) == len && memcmp(w, wire, len) == 0) {
            return code;
        }
    }
    return 0;
}

/* Replaces control characters with '?', because an error must be a single line in a terminal and in
 * RESP. */
static void replace_control_bytes(char *text)
{
    for (unsigned char *p = (unsigned char *)text; *p != 0; p++) {
        if (*p < 0x20 || *p == 0x7f) {
            *p = '?';
        }
    }
}

int error_vset(struct error *e, int code, const char *fmt, va_list args)
{
    if (e != NULL) {
        e->code = code;
        e->reason = REASON_NONE;
        e->hint[0] = 0;
        (void)vsnprintf(e->message, sizeof e->message, fmt, args);
        replace_control_bytes(e->message);
    }
    return code;
}

int error_set(struct error *e, int code, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    error_vset(e, code, fmt, args);
    va_end(args);
    return code;
}

void error_hint(struct error *e, const char *fmt, ...)
{
    if (e == NULL) {
        return;
    }
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(e->hint, sizeof e->hint, fmt, args);
    va_end(args);
    replace_control_bytes(e->hint);
}

void error_prefix(struct error *e, const char *fmt, ...)
{
    if (e == NULL) {
        return;
    }
    char old[ERROR_MESSAGE_BYTES];
    memcpy(old, e->message, sizeof old);
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(e->message, sizeof e->message, fmt, args);
    va_end(args);
    size_t used = n < 0 ? 0 : strlen(e->message);
    size_t room = sizeof e->message - 1 - used;
    for (const char *part = ": "; *part != 0 && room > 0; part++, room--) {
        e->message[used++] = *part;
    }
    size_t old_len = strnlen(old, room);
    memcpy(e->message + used, old, old_len);
    e->message[used + old_len] = 0;
    replace_control_bytes(e->message);
}

void error_clear(struct error *e)
{
    if (e != NULL) {
        e->code = 0;
        e->reason = REASON_NONE;
        e->message[0] = 0;
        e->hint[0] = 0;
    }
}

size_t error_format(const struct error *e, char *out, size_t cap)
{
    const char *message = e->message[0] != 0 ? e->message : error_text(e->code);
    int n = snprintf(out, cap, "%s %s%s%s", error_wire(e->code), message,
                     e->hint[0] != 0 ? "; " : "", e->hint);
    if (n < 0) {
        return 0;
    }
    return (size_t)n < cap ? (size_t)n : cap - 1;
}
