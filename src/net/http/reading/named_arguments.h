/* Named arguments, as a JSON object or in the query of an address, become the words of a command:
 * the same that a console line or a RESP client gives. */
#ifndef USHER_NET_HTTP_NAMED_ARGUMENTS_H
#define USHER_NET_HTTP_NAMED_ARGUMENTS_H

#include "base/error.h"
#include "command/command.h"
#include "net/http/reading/word_list.h"

/* Appends the words behind the command's name. Empty text is an object without members.
 *   request  an id that is given beside them, or empty
 * Every option of the command may be named, `request`, `dry_run`, `min_index`, `local` and
 * `linearizable` included, with - or _. BADARG names the member that is wrong; whether all that
 * is needed is there the command's grammar says later. */
int named_arguments_json(const struct command_def *def, struct span json, struct span request,
                         struct word_list *out, struct error *e);
/* The same of "after=7&full"; `positionals` go before what stands there. */
int named_arguments_query(const struct command_def *def, const struct span *positionals,
                          size_t count, struct span query, struct word_list *out, struct error *e);
/* Appends `text` with %41 and the like decoded. A percent sign without two hexadecimal digits
 * stands for itself, as in the WHATWG URL standard. Returns false if memory ran out. */
bool percent_decode(struct span text, bool plus_is_blank, struct buf *out);

#endif
