/* Error codes and the `struct error` that carries their details.
 *
 * ERROR_MAP is the only list of codes. It gives each code's public name, HTTP status and default
 * message. Every interface presents an error as `CODE message; hint` (a RESP error, an HTTP body,
 * or `nil, message, code` in Lua). Functions return 0 or one of these codes and put the details in
 * the caller's `struct error`. Each layer may add a prefix to the message. */
#ifndef USHER_BASE_ERROR_H
#define USHER_BASE_ERROR_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The columns are: C name, name that clients see, HTTP status, default message. */
#define ERROR_MAP(X)                                                                               \
    X(ERR_BADARG, "BADARG", 400, "bad argument")                                                   \
    X(ERR_NOTFOUND, "NOTFOUND", 404, "not found")                                                  \
    X(ERR_TAKEN, "TAKEN", 409, "the seat is taken")                                                \
    X(ERR_LIMIT, "LIMIT", 422, "a limit was reached")                                              \
    X(ERR_DENIED, "DENIED", 422, "a rule rejected the request")                                    \
    X(ERR_EXPIRED, "EXPIRED", 410, "the hold has expired")                                         \
    X(ERR_CONFLICT, "CONFLICT", 409, "conflict")                                                   \
    X(ERR_NOQUORUM, "NOQUORUM", 503, "a majority of the voters is unreachable")                    \
    X(ERR_NOTREADY, "NOTREADY", 503, "this node is not ready")                                     \
    X(ERR_UNKNOWN, "UNKNOWN", 504, "the outcome is unknown")                                       \
    X(ERR_NOAUTH, "NOAUTH", 401, "authentication required")                                        \
    X(ERR_NOPERM, "NOPERM", 403, "not permitted")                                                  \
    X(ERR_BUSY, "BUSY", 429, "too much work in progress")                                          \
    X(ERR_TOOBIG, "TOOBIG", 413, "too big")                                                        \
    X(ERR_NOSPACE, "NOSPACE", 503, "the disk is full")                                             \
    X(ERR_INTERNAL, "INTERNAL", 500, "internal error")                                             \
    /* The remaining codes are internal. Clients see each of them as one of the codes above,       \
     * which is named in the second column. */                                                     \
    X(ERR_NOMEM, "INTERNAL", 500, "out of memory")                                                 \
    X(ERR_IO, "INTERNAL", 500, "input/output error")                                               \
    X(ERR_CORRUPT, "INTERNAL", 500, "damaged data")                                                \
    X(ERR_NOTLEADER, "NOTREADY", 503, "this node is not the leader")                               \
    X(ERR_UNREACHABLE, "NOTREADY", 503, "no node can be reached")                                  \
    X(ERR_CANCELED, "UNKNOWN", 504, "canceled")

enum error_code {
    ERR_OK = 0,
#define X(name, wire, http, text) name,
    ERROR_MAP(X)
#undef X
        ERR_COUNT_
};

/* A reason distinguishes errors that share a code, so that no caller has to parse a message. The
 * columns are: C name, name that clients see (or NULL), and the names of the first values in the
 * message's format. Lua code names its reasons in its rejections. Nodes exchange the positions in
 * this list, so only append to it. */
#define ERROR_REASON_MAP(X)                                                                        \
    X(REASON_NONE, NULL, NULL)                                                                     \
    X(REASON_REQUEST_ID_REUSED, "request_id_reused", NULL)                                         \
    X(REASON_UNKNOWN_COMMAND, "unknown_command", NULL)                                             \
    X(REASON_OUT_OF_MEMORY, NULL, NULL) /* An INTERNAL error from another node. */                 \
    X(REASON_UNKNOWN_EVENT, "unknown_event", "event")                                              \
    X(REASON_UNKNOWN_ORDER, "unknown_order", NULL)                                                 \
    X(REASON_EVENT_CLOSED, "event_closed", "event")                                                \
    X(REASON_SEAT_TAKEN, "seat_taken", "seat", "event", "status")                                  \
    X(REASON_SEAT_NOT_BLOCKED, "seat_not_blocked", "seat", "event", "status")                      \
    X(REASON_SEAT_NOT_IN_ORDER, "seat_not_in_order", "seat")                                       \
    X(REASON_AREA_FULL, "area_full", "area", "event", "left")                                      \
    X(REASON_HOLD_TOO_LONG, "hold_too_long", "max_seconds")                                        \
    X(REASON_ALREADY_PAID, "already_paid", NULL)                                                   \
    X(REASON_PAYMENT_IN_PROGRESS, "payment_in_progress", NULL)                                     \
    X(REASON_NO_REFUND_OWED, "no_refund_owed", NULL)                                               \
    X(REASON_REFUND_TOO_LARGE, "refund_too_large", "max")                                          \
    X(REASON_STORAGE_FULL, "storage_full", NULL)

enum error_reason {
#define X(name, ...) name,
    ERROR_REASON_MAP(X)
#undef X
        REASON_COUNT_
};

#define ERROR_VALUES_MAX    3
#define ERROR_MESSAGE_BYTES 400
#define ERROR_HINT_BYTES    240

struct error {
    int code;   /* An enum error_code, or 0 if there is no error. */
    int reason; /* An enum error_reason. error_set() resets it. */
    /* Where the reason's values are in `message`. Read them with error_value(). */
    uint8_t values_count;
    struct {
        uint16_t start, end;
        bool is_number;
    } values[ERROR_VALUES_MAX];
    char message[ERROR_MESSAGE_BYTES];
    char hint[ERROR_HINT_BYTES]; /* Advice on what the user can do about the error, or "". */
};

/* Fills in `e` (which may be NULL) and returns `code`, so that callers can write `return
 * error_set(e, ERR_X, ...)`. A message that is too long is truncated. Control characters become
 * '?', so an error is always one line. */
int error_set(struct error *e, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), cold));
int error_vset(struct error *e, int code, const char *fmt, va_list args) __attribute__((cold));
/* Like error_set(), for an error with a reason. `fmt` must begin its conversions with one %s, %d or
 * %u (with any precision or length) for each value that the reason names. */
int error_because(struct error *e, int code, enum error_reason reason, const char *fmt, ...)
    __attribute__((format(printf, 4, 5), cold));
int error_vbecause(struct error *e, int code, enum error_reason reason, const char *fmt,
                   va_list args) __attribute__((cold));
/* Sets the error's hint, which tells the user what to do next. Call it after error_set(). */
void error_hint(struct error *e, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
/* Prepends "prefix: " to the message, to add context. `e` may be NULL. If the result is too long,
 * its end is cut off. */
void error_prefix(struct error *e, const char *fmt, ...)
    __attribute__((format(printf, 2, 3), cold));
void error_clear(struct error *e); /* `e` may be NULL. */

/* Returns the public name of the error's reason. Returns NULL if it has none, or if the error was
 * copied without its values. */
const char *error_reason_name(const struct error *e);

/* A value of an error's reason. `text` points into the message, and has `len` bytes. */
struct error_value {
    const char *name, *text;
    size_t len;
    bool is_number;
};
/* Returns value `i`, which must be below e->values_count, of an error with a named reason. */
struct error_value error_value(const struct error *e, unsigned i);

/* Returns a code's public name, such as "TAKEN", or "INTERNAL" for an unknown code. */
const char *error_wire(int code);
/* Returns the HTTP status for an error code: 200 for success, and 500 for an unknown code. */
int error_http(int code);
const char *error_text(int code);                  /* The default message. */
int error_from_wire(const char *wire, size_t len); /* The code for a public name, or 0. */

/* Writes "CODE message; hint" to `out`, omitting an empty hint, and returns the length. The result
 * is always NUL-terminated. An empty message is replaced by the default text for the code. */
size_t error_format(const struct error *e, char *out, size_t cap);

#endif
