/* Sends one message as a signed request with the Standard Webhooks headers. */
#ifndef USHER_NET_WEBHOOK_REQUEST_H
#define USHER_NET_WEBHOOK_REQUEST_H

#include "net/outgoing/http_client.h"
#include "script/config.h"

struct webhook_request {
    const struct config_webhook *config;
    const char *id;
    uint64_t seconds; /* the current Unix time */
    struct span body;
    void (*cb)(void *arg, const struct http_reply *r);
    void *arg;
};
/* Starts the request. The results are those of http_client_call(). */
int webhook_send(struct http_client *c, const struct webhook_request *r, uint64_t *call,
                 struct error *e);

#endif
