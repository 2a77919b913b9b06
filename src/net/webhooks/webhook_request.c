/* Signs a message and passes it to the HTTP client. */
#include "net/webhooks/webhook_request.h"

#include <stdio.h>

#include "net/webhooks/webhook_signature.h"

int webhook_send(struct http_client *c, const struct webhook_request *r, uint64_t *call,
                 struct error *e)
{
    char id[96], time[64];
    struct buf signature = BUF_INIT;
    (void)snprintf(id, sizeof id, "webhook-id: %s", r->id);
    (void)snprintf(time, sizeof time, "webhook-timestamp: %llu", (unsigned long long)r->seconds);
    buf_put_str(&signature, "webhook-signature: ");
    bool done = webhook_sign(r->config->secrets, r->id, r->seconds, r->body, &signature);
    buf_put_u8(&signature, 0);
    if (!done || signature.failed) {
        buf_free(&signature);
        return error_set(e, ERR_INTERNAL, "the message cannot be signed");
    }
    const char *const headers[] = { "Content-Type: application/json", id, time,
                                    (const char *)signature.data, NULL };
    const struct http_call hc = { .method = "POST",
                                  .url = r->config->url,
                                  .headers = headers,
                                  .body = r->body,
                                  .has_body = true,
                                  .deduplicated = true, /* by webhook-id */
                                  .own = true,
                                  .cb = r->cb,
                                  .arg = r->arg };
    int code = http_client_call(c, &hc, call, e);
    buf_free(&signature);
    return code;
}
