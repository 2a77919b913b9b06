/* Integration with systemd (Type=notify). The node reports readiness, reloads, shutdown and its
 * role over the socket in $NOTIFY_SOCKET. See sd_notify(3). */
#ifndef USHER_CONSOLE_SERVICE_NOTIFY_H
#define USHER_CONSOLE_SERVICE_NOTIFY_H

#include "node/node.h"

/* Prefixes log lines with their priority, such as `<4>`, if stderr goes to the journal. */
void notify_mark_log(void);
/* Reports that the node is ready, and keeps reporting its state. Call it after node_start(), for
 * one node per process. `address` must outlive the node. It does nothing without $NOTIFY_SOCKET. */
void notify_serve(struct node *node, const char *address);

#endif
