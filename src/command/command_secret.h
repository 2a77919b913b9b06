/* Finds the secrets and contact details in a request. They appear as *** in the output of the
 * commands `monitor` and `log`, and wherever a rehearsal or the debugger shows a request. */
#ifndef USHER_COMMAND_SECRET_H
#define USHER_COMMAND_SECRET_H

#include "command/command.h"

/* Sets `secret` for the arguments of `def` whose names show that they hold a code, a password or
 * contact details. */
void command_mark_secrets(struct command_def *def);

/* Returns whether the command has a token, which is an argument that is named `token` and declared
 * secret. A token is a credential, so it is never stored, and such a request cannot be replayed. */
bool command_has_token(const struct command_def *def);

/* Returns the call's encoded arguments as they may be stored, with asterisks over its tokens. The
 * result points into the call or into `scratch`, and is empty if memory runs out. */
struct span call_storable_argv(const struct call *call, struct buf *scratch);

/* The state of masking one request, argument by argument. */
struct masker {
    const struct command_def *def; /* NULL if the command is unknown. */
    size_t positional;             /* The index in def->args of the next positional argument. */
    bool all_secret, options_ended;
    /* What the request's next word is. NEXT_VALUE and NEXT_SECRET mean the ordinary or secret value
     * of the preceding option. NEXT_ANY means a new option or a positional value. */
    enum { NEXT_ANY, NEXT_VALUE, NEXT_SECRET } next;
};

/* Starts masking a request for the command `def`, which is NULL if the command is unknown. */
void masker_init_def(struct masker *m, const struct command_def *def);
void masker_init(struct masker *m, const struct registry *registry, struct span command);
/* Returns whether the next argument, `word`, must be masked. If so, sets *shown to the number of
 * leading bytes that are safe to show. For example, in "--code=SECRET" the prefix "--code=" is
 * safe. Call it for each argument in order. */
bool masker_hides(struct masker *m, struct span word, size_t *shown);

/* Replaces each occurrence of `secret` in a NUL-terminated message with ***, ignoring case. */
void secret_scrub(char *message, struct span secret);

#endif
