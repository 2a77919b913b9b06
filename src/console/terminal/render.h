/* Formats responses as a table, JSON, Lua or CSV, and gives access to the line editing helpers. The
 * work is done by lua/console/{render,live_output,line_help}.lua in the client's own Lua state. */
#ifndef USHER_CONSOLE_RENDER_H
#define USHER_CONSOLE_RENDER_H

#include <stdbool.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/error.h"

struct render;

/* Creates a renderer that prints to `out`. A NULL format means "table". Returns ERR_BADARG for an
 * unknown format. If `out` is a terminal, the output fits the terminal's width, and is colored
 * unless NO_COLOR is set. */
int render_new(const char *format, FILE *out, struct render **result, struct error *e);
void render_free(struct render *r);
/* Changes the output format. It accepts the same values as render_new(). */
int render_format(struct render *r, const char *format, struct error *e);
/* Enables or disables paging of long responses. It has no effect unless the output is a
 * terminal. */
void render_paged(struct render *r, bool paged);
/* Sends further output to `out`. Color and terminal width are used only if `out` is a terminal. */
void render_set_output(struct render *r, FILE *out);
bool render_on_terminal(const struct render *r);
/* Returns whether a person is likely to read stderr: it is a terminal, or the format is "table". */
bool render_has_reader(const struct render *r);
/* Sets the command line whose responses are printed next, so that even an empty list gets that
 * command's columns. */
void render_command(struct render *r, struct span line);
/* Prints one JSON response and a newline. `columns` is a JSON list of column names, or empty. If it
 * is empty, the column names that the node last sent are used. */
void render_print(struct render *r, struct span json, struct span columns);
/* Starts the output of a new statement, so that live updates do not redraw earlier output. */
void render_begin(struct render *r);
/* Prints one message (frame) that a running command or script has sent, such as printed text, a
 * progress line or a table row. docs/reference/resp.md lists the values of `kind`. A "columns"
 * message prints nothing, and sets the columns of later tables. */
void render_frame(struct render *r, struct span kind, struct span text, struct span columns);
/* Prints "CODE message; hint" (and the traceback, if any) on stderr. On a terminal, the error
 * replaces the current line and is wrapped to the terminal's width. */
void render_error(const struct error *e, struct span traceback);

/* Calls a function of line_help.lua with `count` string arguments. Its first two results are stored
 * as text in `first` and `second`, either of which may be NULL; nil becomes "". Returns false if
 * the first result is nil or false, or if the call raises an error. */
bool call_line_help(struct render *r, const char *function, const struct span *args, size_t count,
                    struct buf *first, struct buf *second);
/* Works like call_line_help(), except that args[0] is JSON text. It is decoded and passed to the
 * Lua function as a value. */
bool call_line_help_with_json(struct render *r, const char *function, const struct span *args,
                              size_t count, struct buf *first, struct buf *second);
/* Returns the width of the output in columns. */
int render_width(const struct render *r);

#endif
