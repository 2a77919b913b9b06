/* host.mail() submits a message and suspends the task until the relay has replied. Scripts call the
 * Lua function mail{...}, which lua/node/scripts/mail_request.lua implements with host.mail(). */
#include "base/limits.h"
#include "sandbox/secret.h"
#include "script/library/library.h"
#include "script/tasks/task.h"

/* Passes the result of sending an email to the task that is waiting for it. `e` is NULL on
 * success. */
static void on_submitted(void *arg, const struct error *e)
{
    struct await *a = arg;
    if (e != NULL) {
        a->code = e->code;
        a->error = *e;
    }
    await_ready(a);
}

/* Cancels the sending of the mail that a task was waiting for. a->number is that mail's ID. */
static void cancel_submission(struct scripts *s, struct await *a)
{
    s->mail.cancel(s->mail.arg, a->number);
}

/* The Lua continuation of host.mail(). Returns true to Lua if the mail was sent, and otherwise nil,
 * message, code and hint. */
static int mail_done(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return await_true(L, await_end(L));
}

/* Returns the string or secret at `index`, or NULL if that value is nil. */
static const char *optional_text(lua_State *L, int index)
{
    return lua_isnil(L, index) ? NULL : secret_or_string(L, index).data;
}

static int retry_mail(lua_State *L, int status, lua_KContext context)
{
    (void)status, (void)context;
    return host_mail(L);
}

int host_mail(lua_State *L)
{
    struct task *t = task_current(L);
    const enum gate gate = t->vm->scripts->gate;
    const bool may_be_alarm = gate == GATE_STOPPED && t->vm->kind == VM_SHIPPED;
    if (gate >= GATE_WAITING && !may_be_alarm && lua_isyieldable(L)) {
        return gate_hold_back(L, retry_mail);
    }
    const struct mail_sink *sink = &t->vm->scripts->mail;
    const char *recipients[MAIL_RECIPIENTS_MAX + 1] = { NULL };
    int count = lua_gettop(L) - 4;
    if (sink->send == NULL || count < 0 || count > MAIL_RECIPIENTS_MAX) {
        return luaL_error(L, "mail needs a relay and at most %d recipients", MAIL_RECIPIENTS_MAX);
    }
    for (int i = 0; i < count; i++) {
        recipients[i] = luaL_checkstring(L, 5 + i);
    }
    struct mail_call call = { .user = optional_text(L, 2),
                              .password = optional_text(L, 3),
                              .sender = luaL_checkstring(L, 4),
                              .recipients = recipients,
                              .cb = on_submitted };
    call.message.data = luaL_checklstring(L, 1, &call.message.len);
    if (!lua_isyieldable(L)) {
        return luaL_error(L, "mail cannot be called from inside a sort or gsub callback");
    }
    struct await *a = await_begin(L);
    call.arg = a;
    a->cancel = cancel_submission;
    t->has_mailed = true;
    /* send() stores the mail's ID in a->number, where cancel_submission() finds it. */
    a->code = sink->send(sink->arg, &call, &a->number, &a->error);
    return a->code != 0 ? await_error(L, a) : await_yield(L, a, mail_done);
}

int host_mail_sender(lua_State *L)
{
    /* Without a relay, the sender is NULL, which lua_pushstring() pushes as nil. */
    lua_pushstring(L, script_vm(L)->scripts->mail.sender);
    return 1;
}

void scripts_mail(struct scripts *s, const struct mail_sink *sink) { s->mail = *sink; }
