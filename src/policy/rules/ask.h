/* An ask is the description of a request that rules, price functions and scores receive. */
#ifndef USHER_POLICY_ASK_H
#define USHER_POLICY_ASK_H

#include "policy/objects/places.h"

struct ask {
    enum verb verb;
    /* The resulting status, "held" or "booked", or NULL if the status does not change. */
    const char *after;
    struct span customer, metadata;
    int order;                   /* Stack index of the order, or 0 if there is none yet. */
    const struct places *seats;  /* All places of the order after the request. */
    const struct places *gains;  /* The places that the request adds. */
    const struct places *leaves; /* The places that the request releases, or NULL. */
    uint64_t until_ms;           /* The expiry time if the request is for a hold, or 0. */
    uint32_t count;              /* The party size while tx:best has not chosen seats yet. */
    const struct event *waits;   /* For VERB_WAIT, the event at which `size` places are wanted. */
    lua_Integer size;
    /* The request is a swap that has already been applied, so no seat becomes free. */
    bool exchange;
};

/* Pushes the Lua table for `ask`. [-0, +1] */
void rules_push_ask(lua_State *L, const struct ask *ask);

#endif
