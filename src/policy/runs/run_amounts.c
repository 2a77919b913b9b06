/* Derives a write's amounts from its effects and ledger entries, so that they include what hooks
 * and a policy's own commands do. */
#include "policy/runs/run_amounts.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "store/changed_orders.h"
#include "store/effects/effect.h"
#include "store/ledger/ledger.h"

enum { SOLD, CREDITED, PAID, OWED, REFUNDED, MONEY_KINDS };

static void add(struct buf *out, const char *kind, struct span subject, int64_t value)
{
    struct run_amount added = { .value = value }, *all = (void *)out->data;
    (void)snprintf(added.name, sizeof added.name, "%s %.*s", kind, SPAN_ARG(subject));
    for (size_t i = out->len / sizeof added; i-- > 0;) {
        if (strcmp(all[i].name, added.name) == 0) {
            all[i].value += value;
            return;
        }
    }
    buf_put(out, &added, sizeof added);
}

/* Adds a ledger entry to `sums`, and returns its currency. */
static struct span sum_entry(const struct store *s, uint32_t serial, int64_t sums[MONEY_KINDS])
{
    struct ledger_entry entry;
    ledger_read(s, serial, &entry);
    sums[SOLD] += entry.sold > 0 ? entry.sold : 0;
    sums[CREDITED] += entry.sold < 0 ? -entry.sold : 0;
    sums[PAID] += entry.kind == LEDGER_PAYMENT ? entry.amount : 0;
    sums[OWED] += entry.kind == LEDGER_REFUND_OWED ? entry.amount : 0;
    sums[REFUNDED] += entry.kind == LEDGER_REFUND ? entry.amount : 0;
    return entry.currency;
}

static int64_t declared_value(const struct kv *kv)
{
    int64_t value;
    return text_int64(kv->value, &value) && value > 0 ? value : 0;
}

static bool sum_value(void *arg, const struct kv *kv)
{
    int64_t *sum = arg;
    if (__builtin_add_overflow(*sum, declared_value(kv), sum)) {
        *sum = INT64_MAX;
    }
    return true;
}

static bool add_value(void *arg, const struct kv *kv)
{
    const size_t prefix = sizeof RUN_VALUE_PREFIX - 1;
    add(arg, "value", span_make(kv->key.data + prefix, kv->key.len - prefix), declared_value(kv));
    return true;
}

int64_t run_money(const struct store *s, uint32_t ledger_before, bool counts_all)
{
    int64_t sums[MONEY_KINDS] = { 0 }, largest = 0;
    if (counts_all) {
        store_keys(s, span_of(RUN_VALUE_PREFIX), SPAN_EMPTY, sum_value, &largest);
    }
    for (uint32_t serial = ledger_before + 1; serial <= ledger_count(s); serial++) {
        (void)sum_entry(s, serial, sums);
    }
    for (int i = 0; i < MONEY_KINDS; i++) {
        largest = sums[i] > largest ? sums[i] : largest;
    }
    return largest;
}

static void add_events(const struct store *s, const struct place *places, uint32_t count,
                       struct buf *out)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct event *event = store_event_number(s, places[i].event);
        if (event != NULL && (i == 0 || places[i].event != places[i - 1].event)) {
            add(out, "event", event->id, 1);
        }
    }
}

static void add_effects(const struct store *s, struct buf *out)
{
    struct span effects = store_tx_effects(s);
    struct buf scratch = BUF_INIT;
    const struct order *previous = NULL, *order;
    struct reader r;
    struct effect f;
    struct error e;
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && !out->failed) {
        if (effect_decode(&r, &f, &scratch, &e) != 0) {
            out->failed = true;
            break;
        }
        switch (f.kind) {
        case EFFECT_EVENT_PUT:
        case EFFECT_EVENT_SET:
        case EFFECT_EVENT_REMOVE:
        case EFFECT_EVENT_RECHART: add(out, "event", f.id, 1); break;
        case EFFECT_BLOCK:
        case EFFECT_UNBLOCK: add_events(s, f.places, f.places_count, out); break;
        case EFFECT_KV_SET: break;
        default:
            order = f.id.len > 0 ? store_order(s, f.id) : NULL;
            if (order != NULL && order != previous) {
                add_events(s, order->places, order->places_count, out);
                previous = order;
            }
        }
    }
    buf_free(&scratch);
}

struct left_events {
    const struct store *store;
    struct buf *out;
};

static bool has_event(const struct place *places, uint32_t count, uint32_t event)
{
    for (uint32_t i = count; i-- > 0;) {
        if (places[i].event == event) {
            return true;
        }
    }
    return false;
}

static void add_left_events(void *arg, const struct order *before, const struct order *after)
{
    const struct left_events *left = arg;
    for (uint32_t i = 0; before != NULL && after != NULL && i < before->places_count; i++) {
        const uint32_t event = before->places[i].event;
        if (!has_event(before->places, i, event) &&
            !has_event(after->places, after->places_count, event)) {
            add_events(left->store, &before->places[i], 1, left->out);
        }
    }
}

/* Returns by how much the entries after `ledger_before` have changed what the buyer has to pay.
 * `entry` is the order's newest. */
static int64_t debt_change(const struct store *s, struct ledger_entry entry, uint32_t ledger_before)
{
    const struct order *o = store_order(s, entry.order);
    if (o == NULL || o->status == ORDER_HELD) {
        return 0;
    }
    const int64_t after = order_balance(o, &entry.account);
    int64_t before = after + entry.account.paid - entry.sold;
    while (entry.previous != 0) {
        ledger_read(s, entry.previous, &entry);
        before -= entry.serial > ledger_before ? entry.sold : entry.account.paid;
        if (entry.serial <= ledger_before) {
            break;
        }
    }
    return (after > 0 ? after : 0) - (before > 0 ? before : 0);
}

/* A debt that only passes from one order to another, as in a split, is not new. */
static void add_debts(const struct store *s, uint32_t ledger_before, struct buf *out)
{
    struct buf debts = BUF_INIT;
    for (uint32_t serial = ledger_before + 1; serial <= ledger_count(s); serial++) {
        struct ledger_entry entry;
        ledger_read(s, serial, &entry);
        int64_t change =
            ledger_newest(s, entry.order) == serial ? debt_change(s, entry, ledger_before) : 0;
        if (change != 0) {
            add(&debts, "due", entry.currency, change);
        }
    }
    const struct run_amount *all = (const void *)debts.data;
    for (size_t i = 0; i < debts.len / sizeof *all; i++) {
        if (all[i].value > 0) {
            buf_put(out, &all[i], sizeof *all);
        }
    }
    out->failed |= debts.failed;
    buf_free(&debts);
}

void run_amounts(const struct store *s, const char *command, uint32_t ledger_before,
                 bool counts_all, struct buf *out)
{
    static const char *const names[] = { "sold", "credited", "paid", "owed", "refunded" };
    buf_clear(out);
    add(out, "command", span_of(command), 1);
    add_effects(s, out);
    for (uint32_t serial = ledger_before + 1; serial <= ledger_count(s); serial++) {
        int64_t sums[MONEY_KINDS] = { 0 };
        struct span currency = sum_entry(s, serial, sums);
        for (int i = 0; i < MONEY_KINDS; i++) {
            if (sums[i] > 0) {
                add(out, names[i], currency, sums[i]);
            }
        }
    }
    if (counts_all) {
        store_tx_changed_orders(s, add_left_events, &(struct left_events){ s, out });
        add_debts(s, ledger_before, out);
        store_keys(s, span_of(RUN_VALUE_PREFIX), SPAN_EMPTY, add_value, out);
    }
}

void run_amounts_json(const struct buf *amounts, struct buf *out)
{
    const struct run_amount *all = (const void *)amounts->data;
    buf_put_u8(out, '{');
    for (size_t i = 0; i < amounts->len / sizeof *all; i++) {
        json_put_comma(out);
        json_put_string(out, span_of(all[i].name));
        buf_put_u8(out, ':');
        json_put_int(out, all[i].value);
    }
    buf_put_u8(out, '}');
}
