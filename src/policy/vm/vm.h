/* The state of a policy VM that all rooms of this module share.
 *
 * What holds for every function of src/policy that takes a lua_State, unless it says otherwise:
 *
 * - It may raise. Raising leaves by longjmp, so no C resource is held across such a call: scratch
 *   memory is userdata on the Lua stack.
 * - It runs in the VM's coroutine, that is inside policy_load(), policy_evaluate() or
 *   policy_expire().
 * - [-a, +b] says how many values it takes from the stack, and how many it leaves there. */
#ifndef USHER_POLICY_VM_H
#define USHER_POLICY_VM_H

#include "base/limits.h"
#include "policy/policy.h"
#include "policy/vm/ruleset.h"
#include "sandbox/random.h"
#include "sandbox/sandbox.h"

enum object_kind {
    OBJECT_TX,
    OBJECT_EVENT,
    OBJECT_ROW,
    OBJECT_SEAT,
    OBJECT_AREA,
    OBJECT_PLACE,
    OBJECT_ORDER,
    OBJECT_JSON, /* ready text, user value 1 */
    OBJECT_KINDS
};

/* What src/policy/objects keeps for itself. */
struct object_cache {
    int classes[OBJECT_KINDS]; /* references: metatables */
    int table;                 /* reference: one object for each name, most of them of this call */
    size_t count;
    uint64_t epoch; /* of the call that used it last */
};

/* What src/policy/rules keeps for itself: functions of engine/rule_runner.lua (references), and
 * how deep rules and hooks are nested at the moment. */
struct judging {
    int judge, complete, filter, alternative, charges;
    int depth, hook_depth;
};

/* Events at which the call has given seats back (rules/freed_seats.h). Those beyond the last are
 * served when the next seat of theirs comes free. */
#define FREED_EVENTS_MAX 64
struct freed_events {
    uint32_t event[FREED_EVENTS_MAX];
    uint32_t count;
};

/* The table tx.user, which src/policy/tx keeps for itself: made once per call. */
struct user_table {
    int ref;
    uint64_t epoch; /* of the call it was made for; 0: make it anew */
};

/* Ids for the next orders, which policy_look_ahead() has drawn. */
struct drawn_ids {
    char ids[POLICY_LOOK_AHEAD][ORDER_ID_BYTES];
    size_t count;
};

struct policy {
    struct sandbox sb;           /* first: vm_of() relies on it */
    struct random random;        /* ids of orders, tx:random */
    struct loaded_policy active; /* the policy that judges */
    struct buf scratch;          /* for text of a single function: the next one overwrites it */
    int tx;                      /* reference: the object that commands, rules and hooks get */
    int event_start;             /* reference: the Lua function behind event.start */
    const char *venue_zone;      /* as in policy_options */
    char trace; /* its address is the registry's key for what rules said in a dry run */
    struct object_cache objects;
    struct judging judging;
    struct drawn_ids drawn;
    struct user_table user_table;

    /* The call being evaluated. */
    uint64_t epoch;                 /* grows with every call: objects of older ones are dead */
    struct store *store;            /* NULL: no call is running */
    const struct call *call;        /* NULL: an order expires, or a waiting list is served */
    const struct policy_user *user; /* who asks; NULL likewise */
    uint64_t now_ms;                /* the entry's time, the same on every node */
    uint64_t index;                 /* of the entry that the call may write */
    struct policy_answer *out;
    char answer_ids[2][ID_BYTES_MAX]; /* the orders that the answer names: `out` points here */
    bool read_only;                   /* the command may not have effects */
    bool dry_run;                     /* its effects will be undone */
    bool wrote;                       /* it had some */
    bool with_codes;                  /* tx:with_codes(): it acts for somebody who waits */
    int64_t waiting_ms;               /* with_codes: since when they wait, -1: they do not */
    struct freed_events freed;
};

static inline struct policy *vm_of(lua_State *L) { return (struct policy *)sandbox_of(L); }

/* The store of the running call. Raises outside of one. */
struct store *vm_store(lua_State *L);

/* An id for a new order: 65 random bits. The store refuses a repetition. */
void vm_order_id(struct policy *p, char out[ORDER_ID_BYTES]);

/* What the answer names as its index: an entry that is there, or that the call itself writes. */
static inline uint64_t vm_index_shown(const struct policy *p)
{
    return store_index_shown(p->store, p->dry_run);
}

/* "policy.lua:12", where the memory of a bundle ran out while it was loaded, as far as is known. */
const char *vm_place_of_memory(lua_State *L);

#endif
