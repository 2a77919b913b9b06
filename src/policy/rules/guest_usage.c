/* See guest_usage.h. */
#include "policy/rules/guest_usage.h"

#include <string.h>

#include "policy/plugins/plugin_access.h"

static bool acts_for_guest(const struct policy *p)
{
    return p->user != NULL && p->user->guest != NULL && p->call != NULL &&
           p->call->def->guest != NULL && !p->serves_waiting_list;
}

void guest_usage_add_order(struct policy *p, struct span id)
{
    struct guest_usage *usage = &p->guest_usage;
    if (acts_for_guest(p) && usage->orders_count < GUEST_NEW_ORDERS_MAX) {
        memcpy(usage->orders[usage->orders_count].text, id.data, id.len);
        usage->orders[usage->orders_count++].len = id.len;
    }
}

void guest_usage_add_job(struct policy *p, struct span owner)
{
    /* Bookings have a quota of their own. */
    if (acts_for_guest(p) && !p->call->def->guest->books && !p->guest_usage.mails) {
        p->guest_usage.mails = plugin_sends_mail(p->store, owner);
    }
}

/* An order ends only once, and a guest must always be able to end it. */
static bool has_ended_order(const struct policy *p)
{
    const char *name = p->call->def->guest->order;
    const struct call_value *id = name != NULL ? call_value(p->call, name) : NULL;
    const struct order *o = id != NULL ? store_order(p->store, id->text) : NULL;
    return o != NULL && !order_live(o);
}

unsigned guest_usage_end(struct policy *p)
{
    struct guest_usage *usage = &p->guest_usage;
    if (usage->orders_count == 0 && !usage->mails) {
        return 0;
    }
    usage->mails = usage->mails && !has_ended_order(p);
    if (usage->orders_count > 0 && (p->user->guest_spent & GUEST_QUOTA_HOLDS) != 0) {
        return GUEST_QUOTA_HOLDS;
    }
    return usage->mails ? p->user->guest_spent & GUEST_QUOTA_MAILS : 0;
}
