/* Generates the OpenAPI document for the commands of a registry, with lua/node/api/openapi.lua.
 * Collecting the input and building the document are separate steps, so that the slow build can run
 * outside the event loop. */
#ifndef USHER_COMMAND_COMMAND_OPENAPI_H
#define USHER_COMMAND_COMMAND_OPENAPI_H

#include "command/command.h"

/* Appends a JSON copy of everything that the OpenAPI document depends on. `server` is the node's
 * public URL. If `streams` is true, the document uses OpenAPI 3.2, which can describe event
 * streams. Otherwise it uses 3.1. */
void command_openapi_input(const struct registry *r, const char *server, bool streams,
                           struct buf *input);
/* Builds the OpenAPI document from `input`, and appends the document to `out`. Any thread can call
 * this function, because it uses its own Lua state. Returns 0, ERR_NOMEM or ERR_INTERNAL. */
int command_openapi_build(struct span input, struct buf *out, struct error *e);

#endif
