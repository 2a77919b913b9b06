/* Connects scripts and webhooks to the HTTP and mail clients. libcurl is initialized only if the
 * profile lists an allowed URL, a webhook or a mail relay. The listener for committed log entries
 * is registered only if there are webhooks. */
#include "net/outgoing.h"

#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "net/outgoing/http_client.h"
#include "net/outgoing/mail_client.h"
#include "net/webhooks/webhook_signature.h"
#include "net/webhooks/webhooks.h"

struct outgoing {
    struct outgoing_options o;
    struct allowed_addresses *allowed;
    struct http_client *client; /* NULL if the profile has no allowed URLs or webhooks */
    struct mail_client *mail;   /* NULL if the profile has no mail relay */
    struct mail_sink relay;
    struct webhooks *webhooks; /* NULL if the profile has no webhooks */
    bool holds_webhooks;
};

/* Adds a URL and its optional CA file to the allowlist. `key` and `name` together name the setting
 * in error messages: "webhooks." and "crm" give "webhooks.crm". */
static int add_address(struct allowed_addresses *a, const char *url, const char *ca,
                       const char *key, const char *name, struct error *e)
{
    int code = allowed_add(a, url, ca, e);
    if (code == 0 && ca != NULL && access(ca, R_OK) != 0) {
        code = error_set(e, ERR_BADARG, "cannot read the CA file %s", ca);
    }
    if (code != 0) {
        error_prefix(e, "%s%s", key, name);
    }
    return code;
}

static int allow_addresses(const struct config_outgoing *c, struct allowed_addresses *a,
                           struct error *e)
{
    int code = 0;
    for (size_t i = 0; code == 0 && i < c->addresses_count; i++) {
        code = add_address(a, c->addresses[i].url, c->addresses[i].ca, "outgoing", "", e);
    }
    for (size_t i = 0; code == 0 && i < c->webhooks_count; i++) {
        const struct config_webhook *w = &c->webhooks[i];
        code = add_address(a, w->url, w->ca, "webhooks.", w->name, e);
    }
    return code;
}

int outgoing_check(const struct config_outgoing *config, struct error *e)
{
    struct allowed_addresses *a = allowed_new();
    int code = a != NULL ? allow_addresses(config, a, e) : error_set(e, ERR_NOMEM, "out of memory");
    for (size_t i = 0; code == 0 && i < config->webhooks_count; i++) {
        struct buf out = BUF_INIT;
        /* Signing an empty message fails if a secret is malformed. */
        if (!webhook_sign(config->webhooks[i].secrets, "", 0, SPAN_EMPTY, &out)) {
            code = error_set(e, ERR_BADARG, "webhooks.%s.secret: is not valid base64",
                             config->webhooks[i].name);
        }
        buf_free(&out);
    }
    allowed_free(a);
    return code;
}

/* ---- For scripts ----------------------------------------------------------------------------- */

/* Checks the request's URL against call->only, an additional allowlist that applies to this request
 * alone. Returns ERR_NOPERM if no address in that list allows the URL. */
static int check_request_allowlist(const struct http_call *call, struct error *e)
{
    struct allowed_addresses *a = allowed_new();
    CURLU *url = NULL;
    const char *ca;
    int code = a != NULL ? 0 : error_set(e, ERR_NOMEM, "out of memory");
    for (const char *const *allowed_url = call->only; code == 0 && *allowed_url != NULL;
         allowed_url++) {
        code = allowed_add(a, *allowed_url, NULL, e);
    }
    code = code != 0 ? code : allowed_find(a, call->url, &url, &ca, e);
    if (code == 0) {
        curl_url_cleanup(url);
    } else if (code == ERR_NOPERM) {
        error_hint(e,
                   "add it to `outgoing` in config.lua, and to the plugin's own `outgoing` if it "
                   "has one; then restart the node");
    }
    allowed_free(a);
    return code;
}

static int send_request(void *arg, const struct http_call *call, uint64_t *id, struct error *e)
{
    struct outgoing *o = arg;
    if (call->only != NULL && check_request_allowlist(call, e) != 0) {
        return e->code;
    }
    CURLU *url = NULL;
    const char *ca;
    /* If the allowlist is empty, there is no HTTP client. In that case, call allowed_find()
     * instead. It rejects the URL and sets the usual error. */
    return o->client != NULL ? http_client_call(o->client, call, id, e)
                             : allowed_find(o->allowed, call->url, &url, &ca, e);
}

static void cancel_call(void *arg, uint64_t id)
{
    http_client_cancel(((struct outgoing *)arg)->client, id);
}

static void hold_webhooks(void *arg, bool is_held)
{
    ((struct outgoing *)arg)->holds_webhooks = is_held;
}

static void list_webhooks(void *arg, struct buf *json)
{
    const struct outgoing *o = arg;
    if (o->webhooks != NULL) {
        webhooks_json(o->webhooks, json);
    } else {
        buf_put_str(json, "[]");
    }
}

/* Appends the signatures of a message, made with the named webhook's secrets. `id` is the message's
 * ID, and `seconds` is its timestamp. Returns false if that webhook does not exist or signing
 * fails. */
static bool sign_message(void *arg, const char *webhook, const char *id, uint64_t seconds,
                         struct span body, struct buf *out)
{
    const struct config_outgoing *config = ((const struct outgoing *)arg)->o.config;
    for (size_t i = 0; i < config->webhooks_count; i++) {
        if (strcmp(config->webhooks[i].name, webhook) == 0) {
            return webhook_sign(config->webhooks[i].secrets, id, seconds, body, out);
        }
    }
    return false;
}

/* ---- For webhooks ---------------------------------------------------------------------------- */

static void on_committed(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine)
{
    struct outgoing *o = arg;
    (void)term, (void)mine;
    if (o->webhooks != NULL) {
        webhooks_committed(o->webhooks, index, entry);
    }
}

static void on_role(void *arg, int role, const char *leader, uint64_t term)
{
    struct outgoing *o = arg;
    (void)leader, (void)term;
    if (o->webhooks != NULL) {
        webhooks_role(o->webhooks, role);
    }
}

static void on_restored(void *arg, struct store *store)
{
    struct outgoing *o = arg;
    if (o->webhooks != NULL) {
        webhooks_restored(o->webhooks, store);
    }
}

static const struct service_events events = { .committed = on_committed,
                                              .role = on_role,
                                              .restored = on_restored };

int outgoing_attach(struct outgoing *o, struct cluster *cluster, struct error *e)
{
    const struct webhooks_options wo = { .env = o->o.env,
                                         .config = o->o.config,
                                         .client = o->client,
                                         .is_held = &o->holds_webhooks,
                                         .service = o->o.service,
                                         .cluster = cluster,
                                         .dir = o->o.dir };
    return o->o.config->webhooks_count > 0 ? webhooks_new(&wo, &o->webhooks, e) : 0;
}

bool outgoing_purge(struct outgoing *o, uint64_t index)
{
    return o->webhooks == NULL || webhooks_purge(o->webhooks, index);
}

void outgoing_stop(struct outgoing *o)
{
    if (o->webhooks != NULL) {
        webhooks_stop(o->webhooks);
    }
}

void outgoing_metrics(void *arg, struct buf *out)
{
    const struct outgoing *o = arg;
    if (o->webhooks != NULL) {
        webhooks_metrics(o->webhooks, out);
    }
}

/* ---- Lifecycle ------------------------------------------------------------------------------- */

/* Adds the URLs of `config` to `allowed`, and creates the clients that it needs. */
static int prepare(struct outgoing *o, const struct config_outgoing *config,
                   struct allowed_addresses *allowed, struct error *e)
{
    int code = allow_addresses(config, allowed, e);
    if (code == 0 && o->client == NULL && !allowed_is_empty(allowed)) {
        code = http_client_new(o->o.loop, o->o.env, o->allowed, &o->client, e);
    }
    if (code == 0 && o->mail == NULL && config->mail.relay != NULL) {
        code = mail_client_new(o->o.loop, o->o.env, &o->mail, e);
    }
    return code;
}

static void use_relay(struct outgoing *o, const struct config_mail *config)
{
    struct mail_sink sink = { 0 };
    if (config->relay != NULL) {
        mail_client_use(o->mail, config, &sink);
    } else if (o->mail != NULL) {
        sink = o->relay; /* A mail that has begun can still be cancelled. */
        sink.sender = NULL;
        sink.send = NULL;
    }
    o->relay = sink;
    scripts_mail(o->o.scripts, &sink);
}

int outgoing_configure(struct outgoing *o, const struct config *live, struct error *e)
{
    struct allowed_addresses *next = allowed_new();
    if (next == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    /* The entry that is added last decides the CA, so the profile's own entries come later. A URL
     * that libcurl rejects stays forbidden, and each request to it reports why. */
    for (size_t i = 0; i < live->outgoing.granted_count; i++) {
        (void)allowed_add(next, live->outgoing.granted[i].url, live->outgoing.granted[i].ca, e);
    }
    int code = prepare(o, &live->outgoing, next, e);
    if (code == 0) {
        allowed_swap(o->allowed, next);
        use_relay(o, &live->outgoing.mail);
    }
    allowed_free(next);
    return code;
}

int outgoing_new(const struct outgoing_options *options, struct outgoing **out, struct error *e)
{
    const struct config_outgoing *config = options->config;
    struct outgoing *o = mem_zalloc(sizeof *o);
    if (o == NULL || (o->allowed = allowed_new()) == NULL) {
        mem_free(o);
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    o->o = *options;
    int code = prepare(o, config, o->allowed, e);
    if (code != 0) {
        outgoing_free(o);
        return code;
    }
    const struct outgoing_sink sink = { .arg = o,
                                        .call = send_request,
                                        .cancel = cancel_call,
                                        .hold_webhooks = hold_webhooks,
                                        .webhooks = list_webhooks,
                                        .sign = sign_message };
    scripts_outgoing(o->o.scripts, &sink);
    use_relay(o, &config->mail);
    if (config->webhooks_count > 0) {
        service_listen(o->o.service, &events, o);
    }
    *out = o;
    return 0;
}

void outgoing_free(struct outgoing *o)
{
    if (o != NULL) {
        if (o->webhooks != NULL) {
            webhooks_free(o->webhooks);
        }
        mail_client_free(o->mail);
        http_client_free(o->client);
        allowed_free(o->allowed);
        mem_free(o);
    }
}
