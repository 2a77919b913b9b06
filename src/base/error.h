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

/* Distinguishes errors that share a code, so that no caller has to parse a message. Nodes exchange
 * these numbers, so they must never change. */
enum error_reason {
    REASON_NONE = 0,
    /* A CONFLICT error because the request ID was used before with other arguments. */
    REASON_REQUEST_ID_REUSED = 1,
    REASON_UNKNOWN_COMMAND = 2, /* A NOTFOUND error because no command has the given name. */
    /* An INTERNAL error from another node, which ran out of memory. */
    REASON_OUT_OF_MEMORY = 3,
};

#define ERROR_MESSAGE_BYTES 400
#define ERROR_HINT_BYTES    240

struct error {
    int code;   /* An enum error_code, or 0 if there is no error. */
    int reason; /* An enum error_reason. error_set() resets it, so assign it afterwards. */
    char message[ERROR_MESSAGE_BYTES];
    char hint[ERROR_HINT_BYTES]; /* Advice on what the user can do about the error, or "". */
};

/* Fills in `e` (which may be NULL) and returns `code`, so that callers can write `return
 * error_set(e, ERR_X, ...)`. A message that is too long is truncated. Control characters become
 * '?', so an error is always one line. */
int error_set(struct error *e, int code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4), cold));
int error_vset(struct error *e, int code, const char *fmt, va_list args) __attribute__((cold));
/* Sets the error's hint, which tells the user what to do next. Call it after error_set(). */
void error_hint(struct error *e, const char *fmt, ...) __attribute__((format(printf, 2, 3), cold));
/* Prepends "prefix: " to the message, to add context. `e` may be NULL. If the result is too long,
 * its end is cut off. */
void error_prefix(struct error *e, const char *fmt, ...)
    __attribute__((format(printf, 2, 3), cold));
void error_clear(struct error *e); /* `e` may be NULL. */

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
