/* Checks the invariants of sim_money.h on one node. It adds up the ledger's amounts itself, and
 * reads orders and tickets through the commands that users run. */
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_find.h"
#include "sim_money_impl.h"
#include "sim_seasons.h"
#include "store/ledger/ledger.h"

struct audit {
    struct sim_money *m;
    struct sim_node *n;
    struct store *store;
    struct call call;
    struct policy_response response;
    int64_t held;     /* What the orders have paid or are owed. */
    int64_t discount; /* What the live orders get from the voucher. */
};

/* Runs a read-only command on the node's store. Returns its response, which is valid until the next
 * call, or an empty span if it was rejected. */
static struct span read_command(struct audit *a, const char *name, const char *argument)
{
    const struct span argv[] = { span_of(name), span_of(argument) };
    const struct policy_user user = { .name = { "", 0 }, .access = ACCESS_ADMIN };
    struct error e;
    int rc = call_parse(a->n->registry, 2, argv, &a->call, &e);
    ASSERT(rc == 0);
    policy_evaluate(a->n->policy, a->store, &a->call, &user, store_time_ms(a->store),
                    store_index(a->store), &a->response);
    return a->response.code == 0 ? buf_span(&a->response.json) : SPAN_EMPTY;
}

/* Starts a scan of the list in the member `name` of a response. */
static void scan_list(struct json_scan *scan, struct span object, const char *name)
{
    struct span list = span_of("[]");
    (void)json_find(object, name, &list);
    json_scan_init(scan, list);
    (void)json_next(scan);
}

/* ---- The ledger ------------------------------------------------------------------------------ */

/* Returns the amount by which an entry changes the money that the venue holds for its order. */
static int64_t signed_amount(const struct ledger_entry *entry)
{
    switch (entry->kind) {
    case LEDGER_PAYMENT:
    case LEDGER_TRANSFER_IN: return entry->amount;
    case LEDGER_REFUND:
    case LEDGER_TRANSFER_OUT: return -entry->amount;
    default: return 0;
    }
}

/* Checks that an entry leaves its order with a share of its payment that is not negative (SM3). */
static void check_share(const struct audit *a, const struct ledger_entry *newest)
{
    struct ledger_entry entry = { .previous = newest->serial };
    int64_t share = 0;
    while (entry.previous != 0) {
        ledger_read(a->store, entry.previous, &entry);
        share += entry.payment == newest->payment ? signed_amount(&entry) : 0;
    }
    if (share < 0) {
        world_violation(a->m->w, "%s: order %.*s is over-refunded by %lld", a->n->address,
                        SPAN_ARG(newest->order), (long long)-share);
    }
}

/* Checks that the ledger has the amount of each granted payment and refund, and no other (SM2). */
static void check_requests(const struct audit *a, const int64_t *paid, const int64_t *refunded)
{
    const struct sim_money *m = a->m;
    for (const struct money_request *q = m->requests; q < m->requests + m->requests_count; q++) {
        int64_t recorded = q->amount > 0 ? paid[q->method] : refunded[q->method];
        int64_t expected = q->committed && q->code == 0 ? q->amount : 0;
        if (q->amount != 0 && recorded != expected) {
            world_violation(m->w, "%s: the ledger has %lld instead of %lld for `%s`", a->n->address,
                            (long long)recorded, (long long)expected, q->line);
        }
    }
}

static void check_ledger(const struct audit *a)
{
    int64_t sum = 0, paid[MONEY_REQUESTS_MAX] = { 0 }, refunded[MONEY_REQUESTS_MAX] = { 0 };
    for (uint32_t serial = 1; serial <= ledger_count(a->store); serial++) {
        struct ledger_entry entry;
        ledger_read(a->store, serial, &entry);
        if (signed_amount(&entry) < 0) {
            check_share(a, &entry);
        }
        if ((entry.kind != LEDGER_PAYMENT && entry.kind != LEDGER_REFUND) ||
            (entry.event.len > 0 && entry.event.data[0] == SEASON_PREFIX)) {
            continue;
        }
        sum += signed_amount(&entry);
        if (entry.method.data[0] == MONEY_PREFIX) {
            size_t number = 0;
            for (size_t i = 1; i < entry.method.len; i++) {
                number = number * 10 + (size_t)(entry.method.data[i] - '0');
            }
            ASSERT(number < MONEY_REQUESTS_MAX);
            (entry.kind == LEDGER_PAYMENT ? paid : refunded)[number] += signed_amount(&entry);
        }
    }
    if (sum != a->held) { /* Invariant SM1. */
        world_violation(a->m->w, "%s: payments minus refunds are %lld, but the orders have %lld",
                        a->n->address, (long long)sum, (long long)a->held);
    }
    check_requests(a, paid, refunded);
}

/* ---- Orders and tickets ---------------------------------------------------------------------- */

/* Returns the record of a ticket code, and adds one if the code is new. */
static struct seen_code *find_code(struct sim_money *m, const char *code)
{
    unsigned i = 0;
    while (i < m->codes_count && strcmp(m->codes[i].code, code) != 0) {
        i++;
    }
    if (i == m->codes_count) {
        ASSERT(i < MONEY_CODES_MAX);
        (void)snprintf(m->codes[m->codes_count++].code, ID_BYTES, "%s", code);
    }
    return &m->codes[i];
}

/* Records the codes of a booked order, and checks that each seat has a code of its own (SM5). */
static void list_tickets(struct audit *a, const char *id, uint32_t seats)
{
    struct json_scan scan;
    struct span ticket;
    uint32_t count = 0;
    scan_list(&scan, read_command(a, "tickets", id), "tickets");
    while (json_next_element(&scan, &ticket)) {
        char code[ID_BYTES] = "";
        (void)json_find_string(ticket, "code", code, sizeof code);
        struct seen_code *seen = find_code(a->m, code);
        count += !seen->listed && !seen->must_be_void;
        seen->listed = true;
        (void)snprintf(seen->order, sizeof seen->order, "%s", id);
    }
    json_scan_free(&scan);
    if (count != seats) {
        world_violation(a->m->w, "%s: order %s has %u seats, but %u codes that may be valid",
                        a->n->address, id, seats, count);
    }
}

/* Checks that the door accepts a code if and only if a booked order lists it (SM5). */
static void check_code(struct audit *a, struct seen_code *seen)
{
    char order[ID_BYTES] = "", status[16] = "";
    struct span found = read_command(a, "ticket", seen->code);
    (void)json_find_string(found, "order", order, sizeof order);
    (void)json_find_string(found, "status", status, sizeof status);
    bool valid = strcmp(status, "booked") == 0;
    if (valid != seen->listed || (valid && strcmp(order, seen->order) != 0)) {
        world_violation(a->m->w, "%s: the code %s of order %s is wrongly %s", a->n->address,
                        seen->code, seen->order, valid ? "valid" : "void");
    }
    seen->was_void = !valid;
    seen->must_be_void |= !valid;
}

static bool audit_order(void *arg, const struct order *o)
{
    struct audit *a = arg;
    struct json_scan scan;
    struct span line;
    char id[ID_BYTES];
    (void)snprintf(id, sizeof id, "%.*s", SPAN_ARG(order_id(o)));
    struct span order = read_command(a, "order", id);
    a->held += json_find_int(order, "paid", 0) + json_find_int(order, "refund_owed", 0);
    if (o->status != ORDER_BOOKED) {
        return true;
    }
    scan_list(&scan, order, "lines");
    while (json_next_element(&scan, &line)) {
        char text[32] = "";
        (void)json_find_string(line, "text", text, sizeof text);
        a->discount -= strcmp(text, "Voucher ONCE") == 0 ? json_find_int(line, "total", 0) : 0;
    }
    json_scan_free(&scan);
    list_tickets(a, id, o->places_count);
    return true;
}

void money_audit(struct sim_money *m, struct sim_node *n, bool final)
{
    struct audit a = { .m = m, .n = n, .store = cluster_store(n->cluster) };
    struct order_filter all = { .event = store_event(a.store, span_of(MONEY_EVENT)), .status = -1 };
    for (unsigned i = 0; i < m->codes_count; i++) {
        m->codes[i].listed = false;
    }
    store_orders(a.store, &all, audit_order, &a);
    for (unsigned i = 0; i < m->codes_count; i++) {
        if (final || !m->codes[i].was_void) {
            check_code(&a, &m->codes[i]);
        }
    }
    if (a.discount > MONEY_VOUCHER) { /* Invariant SM4. */
        world_violation(m->w, "%s: a voucher of %d takes %lld off the orders", n->address,
                        MONEY_VOUCHER, (long long)a.discount);
    }
    check_ledger(&a);
    m->numbers.audits++;
    call_free(&a.call);
    policy_response_free(&a.response);
}
