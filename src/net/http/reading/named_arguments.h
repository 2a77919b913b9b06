/* Converts named arguments, from a JSON object or a URL query, into the same argument list that a
 * console line or a RESP client would send. */
#ifndef USHER_NET_HTTP_NAMED_ARGUMENTS_H
#define USHER_NET_HTTP_NAMED_ARGUMENTS_H

#include "base/error.h"
#include "command/command.h"
#include "net/http/reading/arg_list.h"

struct policy;

/* The parts of a request that hold arguments. Each may be empty. */
struct named_arguments {
    struct span first;   /* The command's first argument. */
    struct span query;   /* For example "after=7&full". */
    struct span json;    /* A JSON object. */
    struct span request; /* The request ID. */
    /* The query of a request that has a body. It adds the arguments that the other parts lack.
     * Another spelling of such an argument is an error. Any other parameter is ignored, because
     * clients and proxies may add their own. */
    struct span added_query;
    /* A guest's customer ID, or NULL for other clients. The command's `guest` declaration then says
     * which names are allowed, and which arguments receive this ID and the contact details. */
    const char *guest;
    struct policy *policy; /* Validates a guest's contact details. */
};

/* Appends the arguments to `out`, which already holds the command name.
 *
 * Any option may be given, including `request`, `dry_run`, `min_index`, `local` and `linearizable`.
 * In names, - and _ are equivalent. On ERR_BADARG, the error message names the invalid argument.
 * Arguments that are missing at the end are reported later, by the command parser. */
int named_arguments_put(const struct command_def *def, const struct named_arguments *given,
                        struct arg_list *out, struct error *e);
/* Removes the first NAME=VALUE pair from a query that is not empty, and returns the pair. */
struct span query_next(struct span *query);
/* Appends `text` with escapes such as %41 decoded. A percent sign without two hexadecimal digits is
 * copied unchanged, as in the WHATWG URL standard. Returns false if out of memory. */
bool percent_decode(struct span text, bool plus_is_space, struct buf *out);

#endif
