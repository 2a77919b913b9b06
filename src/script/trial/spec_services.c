/* What a spec's script host has in place of a node's service and network. It starts node commands.
 * Transactions, HTTP requests, mail and fake commands become messages that the spec answers. */
#include <stdio.h>
#include <string.h>

#include "command/permission.h"
#include "policy/plugins/plugin_access.h"
#include "sandbox/lua_fields.h"
#include "script/files/node_scripts.h"
#include "script/http_checks.h"
#include "script/library/library.h"
#include "script/trial/spec_host_impl.h"

struct spec_work *spec_work_new(struct spec_host *h)
{
    struct spec_work *w = mem_must_alloc(sizeof *w);
    *w = (struct spec_work){ .host = h, .id = ++h->last_id };
    DEQUE_APPEND(&h->work, w);
    return w;
}

static struct spec_work *find_work(const struct spec_host *h, uint64_t id)
{
    struct spec_work *w = h->work.first;
    while (w != NULL && (w->id != id || w->ended)) {
        w = w->newer;
    }
    return w;
}

static void put_field(struct spec_host *h, const char *key, struct span text)
{
    spec_put_text(h, span_of(key));
    spec_put_text(h, text);
}

void spec_begin_done(struct spec_work *w, int status, const struct error *e)
{
    w->ended = true;
    spec_begin_message(w->host, "done", w->id);
    spec_put_table(w->host);
    spec_put_text(w->host, span_of("status"));
    spec_put_integer(w->host, (uint64_t)status);
    if (e != NULL) {
        put_field(w->host, "code", span_of(error_wire(e->code)));
        put_field(w->host, "message", span_of(e->message));
        put_field(w->host, "hint", span_of(e->hint));
    }
}

/* ---- Commands ---- */

void spec_update_commands(struct spec_host *h)
{
    state_copy_load_plugins(h->copy);
    const struct registry *from = h->copy->registry;
    if (from != h->copied || registry_changes(from) != h->copied_at) {
        h->copied = from;
        h->copied_at = registry_changes(from);
        registry_copy(h->registry, from);
        (void)commands_publish(h->scripts, NULL);
    }
}

/* The command waits for spec_run_command(), because a node command cannot start inside a task. */
static void submit(struct service *host, struct request *r)
{
    struct spec_work *w = spec_work_new((struct spec_host *)(void *)host);
    w->unsent = r;
    r->impl = w;
}

static void cancel(struct service *host, struct request *r)
{
    struct spec_work *w = r->impl;
    (void)host;
    r->impl = NULL;
    w->ended = w->request.arg == NULL; /* A node command ends with its answer. */
    w->unsent = w->caller = NULL;
    scripts_node_cancel(w->host->scripts, &w->request);
}

static void answer_task(struct spec_work *w, struct request *r, const struct answer *a)
{
    w->ended = true;
    r->impl = NULL;
    r->cb(r, a);
}

/* After an error, `json` holds its further members. */
static void answer_node_command(struct service *host, struct request *r, int code,
                                const struct error *e, struct span json)
{
    struct spec_work *w = r->arg;
    (void)host;
    if (w->caller != NULL) {
        answer_task(w, w->caller,
                    code == 0 ? &(struct answer){ .json = json }
                              : &(struct answer){ .code = code, .error = e, .fields = json });
        return;
    }
    spec_begin_done(w, code != 0, code != 0 ? e : NULL);
    put_field(w->host, "json", json);
    spec_put_end(w->host);
    spec_put_end(w->host);
}

void spec_start_node_command(struct spec_work *w, const struct policy_user *user)
{
    struct spec_host *h = w->host;
    struct error e;
    user_copy_init(&w->user, user);
    w->request = (struct request){ .user = w->user.user, .arg = w };
    int code = user_is_plugin(user)
                   ? plugin_check_call(h->copy->store, h->registry, user, w->call.def, &e)
                   : user_check_command(user, w->call.def, &e);
    if (code == 0) {
        scripts_node_command(h->scripts, &w->request, &w->call);
    } else {
        answer_node_command(NULL, &w->request, code, &e, SPAN_EMPTY);
    }
}

static void send_transaction(struct spec_work *w, struct request *r)
{
    struct spec_host *h = w->host;
    const struct policy_user *user = &r->user;
    w->caller = r;
    spec_begin_message(h, "run", w->id);
    spec_put_table(h);
    for (size_t i = 0; i < r->argc; i++) {
        spec_put_integer(h, i + 1);
        spec_put_text(h, r->argv[i]);
    }
    spec_put_end(h);
    spec_put_table(h);
    put_field(h, "name", user->name);
    put_field(h, "access", span_of(access_name(user->access)));
    const char *staff_role =
        user->staff_role != STAFF_UNSET ? staff_role_name(user->staff_role) : NULL;
    const char *const optional[][2] = { { "staff_role", staff_role },
                                        { "guest", user->guest },
                                        { "guest_share", user->guest_share } };
    for (size_t i = 0; i < sizeof optional / sizeof optional[0]; i++) {
        if (optional[i][1] != NULL) {
            put_field(h, optional[i][0], span_of(optional[i][1]));
        }
    }
    spec_put_text(h, span_of("roles"));
    spec_put_table(h);
    for (size_t i = 0; user->roles != NULL && user->roles[i] != NULL; i++) {
        spec_put_integer(h, i + 1);
        spec_put_text(h, span_of(user->roles[i]));
    }
    spec_put_end(h); /* The roles, the user and the message. */
    spec_put_end(h);
    spec_put_end(h);
}

void spec_transaction_ran(struct spec_host *h, uint64_t id)
{
    struct spec_work *w = find_work(h, id);
    struct policy_response *response = &h->copy->response;
    if (w == NULL || w->caller == NULL) {
        return;
    }
    if (response->code != 0 && response->error.reason == REASON_UNKNOWN_COMMAND) {
        error_hint(&response->error, "if it is a node command, supply it with house:fake_command");
    }
    answer_task(w, w->caller,
                &(struct answer){ .code = response->code,
                                  .error = response->code != 0 ? &response->error : NULL,
                                  .fields = buf_span(&response->fields),
                                  .json = buf_span(&response->json) });
}

bool spec_run_command(struct spec_host *h)
{
    struct spec_work *w = h->work.first;
    while (w != NULL && w->unsent == NULL) {
        w = w->newer;
    }
    if (w == NULL) {
        return false;
    }
    struct error e;
    struct request *r = w->unsent;
    const struct command_def *def = registry_find(h->registry, r->argv[0]);
    w->unsent = NULL;
    if (def == NULL || def->kind != COMMAND_NODE) {
        send_transaction(w, r);
    } else if (call_parse(h->registry, r->argc, r->argv, &w->call, &e) != 0) {
        answer_task(w, r, &(struct answer){ .code = e.code, .error = &e });
    } else {
        w->caller = r;
        spec_start_node_command(w, &r->user);
    }
    return true;
}

/* ---- HTTP and mail ---- */

static void put_texts_and_end(struct spec_host *h, const char *const *texts)
{
    for (; texts != NULL && *texts != NULL; texts++) {
        spec_put_text(h, span_of(*texts));
    }
    spec_put_end(h);
}

static int send_http(void *host, const struct http_call *call, uint64_t *id, struct error *e)
{
    CURLU *url = NULL;
    struct url_parts parts;
    int code = http_parse_url(call->url, &url, &parts, e);
    if (code == 0) {
        curl_url_cleanup(url);
        url_parts_free(&parts);
        code = http_check_call(call, e);
    }
    if (code != 0) {
        return code;
    }
    struct spec_work *w = spec_work_new(host);
    w->http = *call;
    (void)snprintf(w->http_name, sizeof w->http_name, "%s %s", call->method, call->url);
    *id = w->id;
    spec_begin_message(host, "http", w->id);
    spec_put_text(host, span_of(call->method));
    spec_put_text(host, span_of(call->url));
    spec_put_text(host, call->body);
    put_texts_and_end(host, call->headers);
    return 0;
}

static int send_mail(void *host, const struct mail_call *call, uint64_t *id, struct error *e)
{
    struct spec_work *w = spec_work_new(host);
    (void)e;
    w->mail = *call;
    *id = w->id;
    spec_begin_message(host, "mail", w->id);
    spec_put_text(host, call->message);
    spec_put_text(host, span_of(call->sender));
    put_texts_and_end(host, call->recipients);
    return 0;
}

static void cancel_message(void *host, uint64_t id)
{
    struct spec_work *w = find_work(host, id);
    if (w != NULL) {
        w->ended = true;
    }
}

static void reply_too_big(const struct spec_work *w, int status)
{
    char reason[CURL_ERROR_SIZE];
    struct error e;
    http_explain_too_big(reason, sizeof reason);
    int code = error_set(&e, ERR_TOOBIG, "%s: %s", w->http_name, reason);
    w->http.cb(w->http.arg, &(struct http_reply){
                                .code = code, .error = &e, .reason = reason, .status = status });
}

void spec_reply(struct spec_host *h, uint64_t id, const struct http_reply *reply)
{
    struct spec_work *w = find_work(h, id);
    if (w == NULL) {
        return;
    }
    w->ended = true;
    if (w->http.cb != NULL && !http_reply_fits(reply->head.len, reply->body.len)) {
        reply_too_big(w, reply->status);
    } else if (w->http.cb != NULL) {
        w->http.cb(w->http.arg, reply);
    } else if (w->mail.cb != NULL) {
        w->mail.cb(w->mail.arg, reply->error);
    } else if (w->caller != NULL) {
        answer_task(w, w->caller, &(struct answer){ .code = reply->code, .error = reply->error });
    } else if (w->fake_reply != NULL) {
        buf_put(&w->fake_reply->json, reply->body.data, reply->body.len);
        await_ready(w->fake_reply);
    }
}

/* ---- host.spec, which lua/usher/house/script_vm.lua describes ---- */

static struct spec_host *host_of(lua_State *L) { return spec_host_of(script_vm(L)->scripts); }

static int tell(lua_State *L)
{
    for (int i = 1; i <= lua_gettop(L); i++) {
        spec_put_value(host_of(L), L, i);
    }
    spec_put_end(host_of(L));
    return 0;
}

static int is_fake(lua_State *L)
{
    struct span fakes = buf_span(&host_of(L)->fakes);
    const char *line = lua_pushfstring(L, "\n%s\n", luaL_checkstring(L, 1));
    lua_pushboolean(L, memmem(fakes.data, fakes.len, line, strlen(line)) != NULL);
    return 1;
}

static void cancel_fake(struct scripts *s, struct await *a)
{
    cancel_message(spec_host_of(s), a->number);
}

static int call_fake(lua_State *L)
{
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "a command cannot be called from inside a sort or gsub callback");
    }
    struct await *a = await_begin(L);
    struct spec_work *w = spec_work_new(host_of(L));
    w->fake_reply = a;
    a->cancel = cancel_fake;
    a->number = w->id;
    spec_begin_message(w->host, "command", w->id);
    (void)tell(L);
    return await_yield(L, a, await_resume_json);
}

static int unparsed_request(lua_State *L)
{
    const struct spec_work *w = task_current(L)->node_request->arg;
    lua_pushlstring(L, buf_span(&w->unparsed).data, w->unparsed.len);
    return 1;
}

static int push_host(lua_State *L)
{
    static const luaL_Reg functions[] = { { "tell", tell },
                                          { "is_fake", is_fake },
                                          { "printed", spec_trace_print },
                                          { "call_fake", call_fake },
                                          { "unparsed_request", unparsed_request },
                                          { NULL, NULL } };
    spec_trace_vm(script_vm(L));
    (void)script_push_host(L);
    luaL_newlib(L, functions);
    fields_set_bool(L, "has_client", script_vm(L)->kind == VM_SESSION);
    lua_setfield(L, -2, "spec");
    return 1;
}

static bool no_write_is_waiting(const struct scripts *s)
{
    (void)s;
    return false;
}

void spec_services_attach(struct spec_host *h, const char *sender)
{
    struct scripts *s = h->scripts;
    s->sink = (struct request_sink){ .service = (struct service *)(void *)h,
                                     .submit = submit,
                                     .cancel = cancel,
                                     .answer = answer_node_command };
    s->outgoing = (struct outgoing_sink){ .arg = h, .call = send_http, .cancel = cancel_message };
    s->mail = (struct mail_sink){
        .arg = h, .sender = sender, .send = send_mail, .cancel = cancel_message
    };
    s->push_host = push_host;
    s->write_is_waiting = no_write_is_waiting;
    s->role = ROLE_LEADER;
}
