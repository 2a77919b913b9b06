/* The table of error codes, and the functions that fill in and format a `struct error`. */
#include "base/error.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/safe_text.h"

static const struct {
    const char *wire;
    int http;
    const char *text;
} errors[ERR_COUNT_] = { [ERR_OK] = { "OK", 200, "ok" },
#define X(name, wire, http, text) [name] = { wire, http, text },
                         ERROR_MAP(X)
#undef X
};

static const struct {
    const char *name, *values[ERROR_VALUES_MAX];
} reasons[REASON_COUNT_] = {
#define X(reason, name, ...) [reason] = { name, { __VA_ARGS__ } },
    ERROR_REASON_MAP(X)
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
static void replace_control_bytes(char *text) { text[safe_text(text, strlen(text), '?', "")] = 0; }

int error_vset(struct error *e, int code, const char *fmt, va_list args)
{
    if (e != NULL) {
        e->code = code;
        e->reason = REASON_NONE;
        e->values_count = 0;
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

static unsigned count_values(int reason)
{
    unsigned n = 0;
    while (n < ERROR_VALUES_MAX && reasons[reason].values[n] != NULL) {
        n++;
    }
    return n;
}

/* Returns the length of the text that the first `len` bytes of `fmt` produce. */
static size_t formatted_length(const char *fmt, size_t len, va_list args)
{
    char head[ERROR_MESSAGE_BYTES];
    ASSERT(len < sizeof head);
    memcpy(head, fmt, len);
    head[len] = 0;
    va_list copy;
    va_copy(copy, args);
    int n = vsnprintf(NULL, 0, head, copy);
    va_end(copy);
    return n > 0 ? (size_t)n : 0;
}

int error_vbecause(struct error *e, int code, enum error_reason reason, const char *fmt,
                   va_list args)
{
    if (e == NULL) {
        return code;
    }
    va_list copy;
    va_copy(copy, args);
    (void)error_vset(e, code, fmt, copy);
    va_end(copy);
    e->reason = (int)reason;
    size_t message_len = strlen(e->message), read = 0, written = 0;
    while (e->values_count < count_values(e->reason)) {
        size_t plain = strcspn(fmt + read, "%"), start = written + plain;
        read += plain + strcspn(fmt + read + plain, "sdu");
        ASSERT(fmt[read] != 0);
        bool is_number = fmt[read++] != 's';
        written = formatted_length(fmt, read, args);
        if (written > message_len) {
            break; /* The message was truncated. */
        }
        e->values[e->values_count].start = (uint16_t)start;
        e->values[e->values_count].end = (uint16_t)written;
        e->values[e->values_count++].is_number = is_number;
    }
    return code;
}

int error_because(struct error *e, int code, enum error_reason reason, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    error_vbecause(e, code, reason, fmt, args);
    va_end(args);
    return code;
}

const char *error_reason_name(const struct error *e)
{
    /* A later version can send a reason that this one does not know. */
    bool known = e->reason >= 0 && e->reason < REASON_COUNT_;
    return known && e->values_count == count_values(e->reason) ? reasons[e->reason].name : NULL;
}

struct error_value error_value(const struct error *e, unsigned i)
{
    ASSERT(i < e->values_count);
    return (struct error_value){ .name = reasons[e->reason].values[i],
                                 .text = e->message + e->values[i].start,
                                 .len = (size_t)(e->values[i].end - e->values[i].start),
                                 .is_number = e->values[i].is_number };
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
    while (e->values_count > 0 && e->values[e->values_count - 1].end > old_len) {
        e->values_count--;
    }
    for (unsigned i = 0; i < e->values_count; i++) {
        e->values[i].start += (uint16_t)used;
        e->values[i].end += (uint16_t)used;
    }
    replace_control_bytes(e->message);
}

void error_clear(struct error *e)
{
    if (e != NULL) {
        e->code = 0;
        e->reason = REASON_NONE;
        e->values_count = 0;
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
