/* Converts named arguments, from a JSON object or a URL query, into the same argument list that a
 * console line or a RESP client would send. */
#ifndef USHER_NET_HTTP_NAMED_ARGUMENTS_H
#define USHER_NET_HTTP_NAMED_ARGUMENTS_H

#include "base/error.h"
#include "command/command.h"
#include "net/http/reading/arg_list.h"

/* Appends the arguments in the JSON object `json` to `out`, which already holds the command name.
 * Empty text counts as an empty object. `request` is a separately supplied request ID, or empty.
 *
 * Any option may be given, including `request`, `dry_run`, `min_index`, `local` and `linearizable`.
 * In names, - and _ are equivalent. On ERR_BADARG, the error message names the invalid JSON key.
 * Missing arguments are reported later, by the command parser. */
int named_arguments_json(const struct command_def *def, struct span json, struct span request,
                         struct arg_list *out, struct error *e);
/* Like named_arguments_json(), but for a query such as "after=7&full". `positionals` holds the
 * command's first `count` arguments. */
int named_arguments_query(const struct command_def *def, const struct span *positionals,
                          size_t count, struct span query, struct arg_list *out, struct error *e);
/* Appends `text` with escapes such as %41 decoded. A percent sign without two hexadecimal digits is
 * copied unchanged, as in the WHATWG URL standard. Returns false if out of memory. */
bool percent_decode(struct span text, bool plus_is_space, struct buf *out);

#endif
