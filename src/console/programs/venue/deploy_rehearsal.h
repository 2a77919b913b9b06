/* Rehearses a policy before it is deployed. */
#ifndef USHER_CONSOLE_DEPLOY_REHEARSAL_H
#define USHER_CONSOLE_DEPLOY_REHEARSAL_H

#include <stdbool.h>

#include "console/client/client.h"
#include "console/terminal/render.h"

/* Replays recent requests against the new policy and prints the result on stderr. Returns whether
 * to deploy it. If it would reject requests that succeeded, `ask` is true and there is a terminal,
 * the user must confirm. A rehearsal that cannot run does not prevent the deployment. */
bool deploy_rehearse(struct client *c, struct render *r, struct span bundle_json, bool ask);

#endif
