/* Delivers the service's events to the node's scripts as hooks. */
#ifndef USHER_NODE_SCRIPT_EVENTS_H
#define USHER_NODE_SCRIPT_EVENTS_H

#include "script/script.h"
#include "service/service.h"

/* Subscribes the scripts to the service's events. Call it before the event loop runs. The scripts
 * must outlive the service's last event. */
void script_events_listen(struct service *service, struct scripts *scripts);

#endif
