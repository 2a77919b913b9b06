/* Tells the user of a terminal how the node has read a time without a zone. */
#ifndef USHER_CONSOLE_TIME_NOTES_H
#define USHER_CONSOLE_TIME_NOTES_H

#include "console/client/client.h"
#include "console/terminal/render.h"

/* Prints the notes of `explain-times` on stderr, after a request has ended with `code`. `words` is
 * the request as a JSON list. The node is asked only if the request contains a date and the node
 * has answered it. A node of an older version has no notes. */
void time_notes_print(const struct render *r, struct client *c, struct span words, int code);

#endif
