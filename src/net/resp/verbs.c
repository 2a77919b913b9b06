/* Dispatches parsed requests. A verb is a protocol-level command, such as PING or MULTI, that the
 * RESP server handles itself. Any other request is a command in the registry and goes to the
 * service. */
#include "net/resp/verbs.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

void verb_error(struct resp_request *req, const struct error *e)
{
    put_error(resp_output(req), e);
    resp_complete(req);
}

void verb_fail(struct resp_request *req, int code, const char *hint, const char *fmt, ...)
{
    struct error e;
    va_list args;
    va_start(args, fmt);
    (void)error_vset(&e, code, fmt, args);
    va_end(args);
    error_hint(&e, "%s", hint);
    verb_error(req, &e);
}

void verb_ok(struct resp_request *req)
{
    put_simple(resp_output(req), "OK");
    resp_complete(req);
}

/* Implements PING. As in Redis, a RESP2 subscriber gets the response as an array. */
static void verb_ping(struct resp_conn *c, struct resp_request *req)
{
    struct buf *b = resp_output(req);
    if (c->subs_count > 0 && !c->resp3) {
        put_array(b, 2);
        put_text(b, "pong");
        put_bulk(b, req->argc > 1 ? req->argv[1] : span_of(""));
    } else if (req->argc > 1) {
        put_bulk(b, req->argv[1]);
    } else {
        put_simple(b, "PONG");
    }
    resp_complete(req);
}

static void verb_echo(struct resp_conn *c, struct resp_request *req)
{
    (void)c;
    put_bulk(resp_output(req), req->argv[1]);
    resp_complete(req);
}

static void verb_select(struct resp_conn *c, struct resp_request *req)
{
    (void)c;
    if (span_is(req->argv[1], "0")) {
        verb_ok(req);
    } else {
        verb_fail(req, ERR_BADARG, "use SELECT 0, or omit SELECT", "only database 0 exists");
    }
}

static void verb_reset(struct resp_conn *c, struct resp_request *req)
{
    multi_free(c);
    auth_reset(c);
    c->seen_index = 0;
    push_free(c);
    console_free(c);
    backup_free(c);
    c->resp3 = false;
    buf_clear(&c->name);
    put_simple(resp_output(req), "RESET");
    resp_complete(req);
}

static void verb_quit(struct resp_conn *c, struct resp_request *req)
{
    verb_ok(req);
    resp_conn_end(c);
}

#define QUEUED     VERB_QUEUED
#define IMMEDIATE  VERB_IMMEDIATE
#define SUBSCRIBED VERB_SUBSCRIBED
#define YIELDS     VERB_YIELDS
#define EVENTS     VERB_EVENTS

static const struct resp_verb verbs[] = {
    { "PING", 1, 2, ACCESS_PUBLIC, QUEUED | SUBSCRIBED, verb_ping, "PING [TEXT]" },
    { "ECHO", 2, 2, ACCESS_PUBLIC, QUEUED, verb_echo, "ECHO TEXT" },
    { "SELECT", 2, 2, ACCESS_PUBLIC, QUEUED, verb_select, "SELECT 0" },
    { "RESET", 1, 1, ACCESS_PUBLIC, IMMEDIATE | SUBSCRIBED, verb_reset, "RESET" },
    { "QUIT", 1, 0, ACCESS_PUBLIC, IMMEDIATE | SUBSCRIBED, verb_quit, "QUIT" },
    { "AUTH", 2, 3, ACCESS_PUBLIC, 0, auth_verb, "AUTH [USER] PASSWORD" },
    { "HELLO", 1, 0, ACCESS_PUBLIC, 0, auth_hello,
      "HELLO [2|3] [AUTH USER PASSWORD] [SETNAME NAME]" },
    { "CLIENT", 2, 0, ACCESS_PUBLIC, QUEUED, admin_client,
      "CLIENT SETNAME NAME | GETNAME | SETINFO KEY VALUE | ID" },
    { "COMMAND", 1, 0, ACCESS_PUBLIC, QUEUED, admin_command,
      "COMMAND [COUNT | LIST | INFO [NAME...] | DOCS [NAME...]]" },
    { "INFO", 1, 0, ACCESS_PUBLIC, QUEUED, info_verb, "INFO [SECTION...]" },
    { "SUBSCRIBE", 2, 0, ACCESS_PUBLIC, SUBSCRIBED, push_subscribe,
      "SUBSCRIBE event:ID[:INDEX]..." },
    { "UNSUBSCRIBE", 1, 0, ACCESS_PUBLIC, SUBSCRIBED, push_unsubscribe,
      "UNSUBSCRIBE [event:ID...]" },
    { "PSUBSCRIBE", 2, 0, ACCESS_PUBLIC, SUBSCRIBED | YIELDS, push_psubscribe,
      "PSUBSCRIBE PATTERN..." },
    { "PUNSUBSCRIBE", 1, 0, ACCESS_PUBLIC, SUBSCRIBED | YIELDS, push_punsubscribe,
      "PUNSUBSCRIBE [PATTERN...]" },
    { "MULTI", 1, 1, ACCESS_PUBLIC, IMMEDIATE, multi_begin, "MULTI" },
    { "EXEC", 1, 1, ACCESS_PUBLIC, IMMEDIATE, multi_exec, "EXEC" },
    { "DISCARD", 1, 1, ACCESS_PUBLIC, IMMEDIATE, multi_discard, "DISCARD" },
    { "WATCH", 2, 0, ACCESS_PUBLIC, IMMEDIATE | EVENTS, multi_watch, "WATCH event:ID..." },
    { "UNWATCH", 1, 1, ACCESS_PUBLIC, QUEUED | YIELDS, multi_unwatch, "UNWATCH" },
    { "BATCH", 2, 0, ACCESS_PUBLIC, YIELDS, batch_verb, "BATCH REQUEST..." },
    { "ROLE", 1, 1, ACCESS_PUBLIC, QUEUED | YIELDS, sentinel_role, "ROLE" },
    { "SENTINEL", 2, 0, ACCESS_CLIENT, YIELDS, sentinel_verb,
      "SENTINEL GET-MASTER-ADDR-BY-NAME NAME | MASTERS | MASTER NAME | REPLICAS NAME | SENTINELS "
      "NAME" },
    { "USHER.CALL", 2, 0, ACCESS_PUBLIC, QUEUED, console_call, "USHER.CALL COMMAND WORD..." },
    { "USHER.AGAIN", 2, 0, ACCESS_PUBLIC, QUEUED, console_call, "USHER.AGAIN COMMAND WORD..." },
    { "USHER.SESSION", 1, 0, ACCESS_OPERATOR, 0, console_session, "USHER.SESSION" },
    { "USHER.LINE", 2, 4, ACCESS_OPERATOR, 0, console_statement, "USHER.LINE TEXT [ID [again]]" },
    { "USHER.RUN", 3, 0, ACCESS_OPERATOR, 0, console_statement, "USHER.RUN NAME TEXT ARG..." },
    { "USHER.SCRIPT", 5, 0, ACCESS_OPERATOR, 0, console_statement,
      "USHER.SCRIPT live|dry-run MODULES NAME TEXT ARG..." },
    { "USHER.COMPLETE", 2, 2, ACCESS_OPERATOR, 0, console_statement, "USHER.COMPLETE TEXT" },
    { "USHER.KILL", 1, 0, ACCESS_OPERATOR, 0, console_kill, "USHER.KILL" },
    { "USHER.ANSWER", 2, 2, ACCESS_OPERATOR, 0, console_answer, "USHER.ANSWER JSON" },
    { "USHER.PROMPT", 1, 0, ACCESS_OPERATOR, 0, console_prompt, "USHER.PROMPT" },
    { "USHER.BACKUP", 1, 2, ACCESS_ADMIN, 0, backup_verb, "USHER.BACKUP [--stale|--temporary]" },
};

const struct resp_verb *verb_at(size_t i)
{
    return i < sizeof verbs / sizeof verbs[0] ? &verbs[i] : NULL;
}

/* Returns true if the request should run a registered command instead of the protocol-level command
 * `v` of the same name. There are two such cases:
 * - `v` has the flag VERB_EVENTS, and the first argument does not have the form event:ID. For
 *   example, `watch ID` is a console command, whereas `WATCH event:ID` is the Redis command.
 * - `v` has the flag VERB_YIELDS, and a user-defined command has the same name. The flag lets Usher
 *   add protocol-level commands without hiding existing user-defined ones. */
static bool prefers_registered_command(const struct resp_conn *c, const struct resp_request *req,
                                       const struct resp_verb *v)
{
    struct span event;
    if ((v->flags & VERB_EVENTS) != 0) {
        return req->argc < 2 || !push_parse_channel(req->argv[1], &event);
    }
    return (v->flags & VERB_YIELDS) != 0 &&
           registry_find(service_registry(c->server->o.service), req->argv[0]) != NULL;
}

const struct resp_verb *verb_named(struct span name)
{
    for (size_t i = 0; name.len > 0 && i < sizeof verbs / sizeof verbs[0]; i++) {
        /* This lookup is on the hot path of requests, so compare the first letter before the whole
         * name. Masking with 0x5f converts a letter to upper case. */
        if ((name.data[0] & 0x5f) == verbs[i].name[0] && text_ieq(name, span_of(verbs[i].name))) {
            return &verbs[i];
        }
    }
    return NULL;
}

/* Finds a protocol-level command by name, or returns NULL. It remembers the last name that was not
 * in the table. Clients usually repeat the same command, so this avoids most searches of the long
 * table. */
static const struct resp_verb *find_verb_cached(struct resp *r, struct span name)
{
    if (span_eq(name, span_make(r->last_non_verb, r->last_non_verb_len))) {
        return NULL;
    }
    const struct resp_verb *v = verb_named(name);
    if (v == NULL && name.len <= sizeof r->last_non_verb) {
        memcpy(r->last_non_verb, name.data, name.len);
        r->last_non_verb_len = name.len;
    }
    return v;
}

const struct resp_verb *verb_find(const struct resp_conn *c, const struct resp_request *req)
{
    const struct resp_verb *v = find_verb_cached(c->server, req->argv[0]);
    return v != NULL && !prefers_registered_command(c, req, v) ? v : NULL;
}

static int verb_check_access(const struct resp_conn *c, const char *name, int access,
                             struct error *e)
{
    if (c->user.access >= access) {
        return 0;
    }
    /* A user without a name has not logged in. */
    (void)error_set(e, c->user.name.len == 0 ? ERR_NOAUTH : ERR_NOPERM, "`%s` needs access `%s`",
                    name, access_name(access));
    error_hint(e, "AUTH as a user with this access");
    return e->code;
}

int verb_check(const struct resp_conn *c, const struct resp_verb *v, const struct resp_request *req,
               struct error *e)
{
    if (verb_check_access(c, v->name, v->access, e) != 0) {
        return e->code;
    }
    if (req->argc < v->argc_min || (v->argc_max != 0 && req->argc > v->argc_max)) {
        char name[32];
        size_t n = 0;
        /* Copy the name in lower case. Setting the bit 0x20 makes a letter lower case. */
        for (; v->name[n] != 0 && n + 1 < sizeof name; n++) {
            name[n] = (char)(v->name[n] == '.' ? '.' : v->name[n] | 0x20);
        }
        name[n] = 0;
        /* Client libraries expect exactly this Redis message, with the name in lower case. */
        (void)error_set(e, ERR_BADARG, "wrong number of arguments for '%s' command", name);
        error_hint(e, "usage: %s", v->usage);
        return e->code;
    }
    return 0;
}

/* Bounds a connection's list of possible resends, which each of its writes searches. */
#define RESENDS_MAX 1000

/* Writes the service's response: JSON as a bulk string, or an error as one line with its code,
 * message and hint. */
static void on_response(struct request *r, const struct answer *a)
{
    struct resp_request *req = r->arg;
    struct buf *b = resp_output(req);
    struct resend_state *resends = &req->conn->resends;
    /* A client resends its unfinished writes right after it reconnects. Once one write has
     * completed, later writes on this connection therefore count as new. Without the setting
     * `resends`, a rejected write may be the first of several resends, so it does not count. */
    if (req->write && (a->code == 0 || resends->window_ms != 0 || resends->count >= RESENDS_MAX)) {
        resends->write_completed = true;
    }
    if (a->code == 0) {
        put_bulk(b, a->json);
    } else {
        put_error(b, a->error);
    }
    resp_complete(req);
}

void verb_prepare(struct resp_conn *c, struct resp_request *req, size_t skip)
{
    resends_assign_id(c, req, skip);
    req->state = REQUEST_SERVICE;
    req->request = (struct request){
        .argv = req->argv + skip,
        .argc = req->argc - skip,
        .user = c->user,
        .cb = on_response,
        .arg = req,
        .client = c->id,
        .seen_index = &c->seen_index,
    };
}

void verb_run(struct resp_conn *c, struct resp_request *req, const struct resp_verb *v)
{
    struct error e;
    if (v == NULL) {
        verb_prepare(c, req, 0);
        service_submit(c->server->o.service, &req->request);
    } else if (verb_check(c, v, req, &e) != 0) {
        verb_error(req, &e);
    } else {
        v->run(c, req);
    }
}

/* As in Redis, a RESP2 connection with subscriptions may run only a few commands. */
void verb_dispatch(struct resp_conn *c, struct resp_request *req)
{
    const struct resp_verb *v = verb_find(c, req);
    unsigned flags = v != NULL ? v->flags : 0;
    if (c->multi.open && (flags & VERB_IMMEDIATE) == 0) {
        multi_queue(c, req, v);
    } else if (c->subs_count > 0 && !c->resp3 && (flags & VERB_SUBSCRIBED) == 0) {
        verb_fail(req, ERR_BADARG, "UNSUBSCRIBE first, or use RESP3 (HELLO 3)",
                  "a subscribed connection allows only (UN)SUBSCRIBE, PING, RESET and QUIT");
    } else {
        verb_run(c, req, v);
    }
}
