/* Finds the buyer's answers to checkout questions in the current request, and calls the Lua code
 * that stores them. */
#include "policy/rules/request_answers.h"

#include "policy/vm/vm_values.h"

/* Returns whether the running code acts for the client's request. Returns false inside a hook, and
 * while seats are being reserved for a customer on a waiting list. Orders created in those two
 * cases must not get the checkout answers of the client's request. */
static bool acts_for_request(const struct policy *p)
{
    return p->call != NULL && !p->serves_waiting_list && p->rule_state.hook_depth == 0;
}

struct span answers_of_request(const struct policy *p)
{
    const struct call_value *v = acts_for_request(p) ? call_value(p->call, "answers") : NULL;
    /* Accept the argument only if it is a single JSON value, because a command that a policy
     * defines may use the name `answers` for something else. */
    return v != NULL && v->def->type == ARG_JSON && !v->def->many ? v->text : SPAN_EMPTY;
}

void answers_save(lua_State *L, int order)
{
    const struct policy *p = vm_of(L);
    struct span text = answers_of_request(p);
    /* If a guest (an anonymous buyer in the web shop) makes a booking, validate the answers even if
     * none were given, because some questions may be required. */
    bool is_guest = acts_for_request(p) && p->user != NULL && p->user->guest != NULL;
    bool guest_books = is_guest && p->call->def->guest != NULL && p->call->def->guest->books;
    if (text.len == 0 && !guest_books) {
        return;
    }
    vm_push_builtin_function(L, "engine.answers", "on_take");
    lua_rawgeti(L, LUA_REGISTRYINDEX, p->tx);
    lua_pushvalue(L, order);
    vm_push_span(L, text);
    lua_pushboolean(L, guest_books);
    lua_call(L, 4, 0);
}
