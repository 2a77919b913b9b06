/* An SMTP client that submits messages to the relay in the profile. It verifies the relay's
 * certificate, and never falls back to an unencrypted connection. */
#ifndef USHER_NET_MAIL_CLIENT_H
#define USHER_NET_MAIL_CLIENT_H

#include <uv.h>

#include "base/env.h"
#include "script/config.h"
#include "script/mail_call.h"

struct mail_client;

/* Returns 0 or ERR_NOMEM. */
int mail_client_new(uv_loop_t *loop, struct env *env, struct mail_client **out, struct error *e);
/* Selects the relay, and fills `sink` with the functions that send and cancel messages. `config`
 * must be valid whenever sink->send is called. */
void mail_client_use(struct mail_client *c, const struct config_mail *config,
                     struct mail_sink *sink);
/* Aborts all unfinished mail deliveries with ERR_CANCELED, and frees `c`, which may be NULL.
 * Aborting blocks for up to a second. The event loop must then run once more to close the
 * handle. */
void mail_client_free(struct mail_client *c);

#endif
