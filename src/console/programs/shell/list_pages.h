/* Fetches the remaining pages of a truncated list. */
#ifndef USHER_CONSOLE_LIST_PAGES_H
#define USHER_CONSOLE_LIST_PAGES_H

#include "console/client/client.h"
#include "console/terminal/render.h"

/* Fetches the remaining pages of a truncated list and appends them to `json`. It does nothing if
 * the response is not a truncated list, or if the user gave --limit. */
int list_add_pages(struct render *render, struct client *client, const struct client_hooks *hooks,
                   size_t argc, const struct span *argv, struct buf *json, struct error *e);

#endif
