/* Node commands are commands that a script runs on this node only, without a log entry. */
#ifndef USHER_SERVICE_NODE_COMMANDS_H
#define USHER_SERVICE_NODE_COMMANDS_H

#include "service/requests/pending.h"

/* Returns the state for node commands, or NULL if memory runs out. Free it with mem_free(). */
struct node_commands *node_commands_new(const struct service_options *o);

/* Passes the request to the scripts, which respond with service_answer(), possibly before this
 * function returns. On error, the caller still owns the request. */
int node_command_run(struct pending *p, struct error *e);
/* Asks the script to stop because its client has disconnected. */
void node_command_cancel(struct pending *p);
/* Frees a running command without a response. Called at shutdown, after the scripts have
 * stopped. */
void node_command_drop(struct pending *p);

/* These functions implement request_sink.output and request_sink.listens for the scripts. */
bool node_command_output(struct service *s, struct request *r, const char *kind, struct span text);
bool node_command_is_heard(struct service *s, struct request *r);

#endif
