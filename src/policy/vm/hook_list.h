/* Generated from lua/engine/hook_list.lua by ./dev docs. Do not edit. */
#ifndef USHER_POLICY_HOOK_LIST_H
#define USHER_POLICY_HOOK_LIST_H
/* clang-format off */

/* The hooks that C runs. The first RULESET_HOOKS of them concern an order. */
enum hook {
    HOOK_BOOKED,
    HOOK_CANCEL,
    HOOK_CONFIRM,
    HOOK_EXPIRE,
    HOOK_GIVE,
    HOOK_PAY,
    HOOK_REFUND,
    HOOK_RELEASE,
    HOOK_RESEAT,
    HOOK_SPLIT,
    HOOK_TAKE,
    HOOK_BILL,
    HOOK_FORGET,
    HOOK_TICK,
    HOOKS
};
#define RULESET_HOOKS 11
#define HOOK_NAMES "booked", "cancel", "confirm", "expire", "give", "pay", "refund", "release", "reseat", "split", "take", "bill", "forget", "tick"

#endif
