/* Generates the cashiers' requests. Like the other clients, a cashier retries each request with the
 * same ID on random nodes until it knows the outcome. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_find.h"
#include "base/mem.h"
#include "sim_money_impl.h"
#include "sim_oracle.h"

#define ATTEMPT_TIMEOUT_MS 8000
#define THINK_MS           600
#define AUDIT_EVERY        4
#define ROW_SEATS          12

/* ---- Responses ------------------------------------------------------------------------------- */

static unsigned number_of(const struct sim_money *m, const struct money_request *q)
{
    return (unsigned)(q - m->requests);
}

/* Returns an empty span if the list has no element. */
static struct span last_element(struct span list)
{
    struct json_scan s;
    struct span last = SPAN_EMPTY, element;
    json_scan_init(&s, list);
    if (json_next(&s) == JSON_LIST) {
        while (json_next_element(&s, &element)) {
            last = element;
        }
    }
    json_scan_free(&s);
    return last;
}

/* Makes the order in a response the one that the cashier works on. */
static void remember_order(struct cashier *c, struct span order)
{
    struct span seats;
    if (json_find(order, "seats", &seats)) {
        (void)json_find_string(order, "order", c->order, sizeof c->order);
        (void)json_find_string(last_element(seats), "seat", c->seat, sizeof c->seat);
    }
}

static void read_granted(struct cashier *c, const struct money_request *q, struct span json)
{
    struct span orders;
    if (q->kind == MONEY_ADD_EVENT) {
        c->m->has_event = true;
    } else if (q->kind == MONEY_START) {
        (void)json_find_string(json, "payment", c->payment, sizeof c->payment);
        c->payment_amount = json_find_int(json, "amount", 1);
        c->payment_request = number_of(c->m, q);
    } else if (q->kind == MONEY_SPLIT && json_find(json, "orders", &orders)) {
        remember_order(c, last_element(orders));
    } else if (q->kind == MONEY_BOOK || q->kind == MONEY_MOVE) {
        remember_order(c, json);
    }
}

static bool leaves_outcome_open(int code)
{
    return code == ERR_NOQUORUM || code == ERR_NOTREADY || code == ERR_UNKNOWN ||
           code == ERR_BUSY || code == ERR_NOSPACE || code == ERR_NOTLEADER || code == ERR_CANCELED;
}

static void on_response(struct request *r, const struct answer *a)
{
    struct cashier *c = r->arg;
    struct sim_money *m = c->m;
    struct money_request *q = c->open;
    bool ghost = sim_is_ghost(c->node->env);
    c->node = NULL;
    c->due_ms = sim_now(m->w->sim) + 20 + sim_rand(m->w->sim, THINK_MS);
    if (ghost || leaves_outcome_open(a->code)) {
        return;
    }
    if (m->w->verbose) {
        (void)fprintf(stderr, "%8llu %s -> %s\n", (unsigned long long)sim_now(m->w->sim), q->line,
                      a->code == 0 ? "granted" : a->error->message);
    }
    if (!q->committed || q->code != a->code || a->code == ERR_INTERNAL) {
        world_violation(m->w, "`%s` got a response that the log does not justify: %s", q->line,
                        a->code == 0 ? "granted" : a->error->message);
    }
    c->open = NULL;
    m->numbers.granted += a->code == 0;
    m->numbers.rejected += a->code != 0;
    if (a->code == 0) {
        read_granted(c, q, a->json);
    }
}

void sim_money_committed(struct sim_money *m, struct span request, int code)
{
    char number[16];
    (void)snprintf(number, sizeof number, "%.*s", (int)request.len - 1, request.data + 1);
    struct money_request *q = &m->requests[strtoul(number, NULL, 10)];
    if (q->committed) { /* Invariant O5. */
        world_violation(m->w, "`%s` is in the log twice", q->line);
    }
    q->committed = true;
    q->code = code;
    bool voids = q->kind == MONEY_GIVE || q->kind == MONEY_REISSUE;
    for (unsigned i = 0; i < m->codes_count && code == 0; i++) {
        struct seen_code *seen = &m->codes[i];
        if (strcmp(seen->order, q->order) != 0) {
            continue;
        }
        seen->must_be_void |= voids;
        if (q->kind == MONEY_SPLIT) { /* Either part may have the code now. */
            seen->order[0] = 0;
        }
    }
}

/* ---- Requests -------------------------------------------------------------------------------- */

/* Makes a command line the cashier's open request, and adds the request ID. */
__attribute__((format(printf, 3, 4))) static struct money_request *
open_request(struct cashier *c, enum money_kind kind, const char *format, ...)
{
    unsigned number = c->m->requests_count++;
    struct money_request *q = c->open = &c->m->requests[number];
    va_list args;
    va_start(args, format);
    int len = vsnprintf(q->line, sizeof q->line, format, args);
    va_end(args);
    ASSERT(len > 0 && (size_t)len + 20 < sizeof q->line);
    (void)snprintf(q->line + len, 20, " --request %c%u", MONEY_PREFIX, number);
    for (const char *at = q->line; *at != 0; at += strspn(at, " ")) {
        q->argv[q->argc++] = span_make(at, strcspn(at, " "));
        at += strcspn(at, " ");
    }
    q->kind = kind;
    q->method = number;
    memcpy(q->order, c->order, sizeof q->order);
    return q;
}

static unsigned roll(const struct cashier *c, unsigned sides)
{
    return (unsigned)sim_rand(c->m->w->sim, sides);
}

static void request_booking(struct cashier *c)
{
    unsigned first = 1 + roll(c, ROW_SEATS - 2), last = first + 1 + roll(c, 2);
    char row = (char)('A' + roll(c, 3));
    const char *code = roll(c, 2) == 0 ? " --code ONCE" : "";
    const char *payment = roll(c, 2) == 0 ? "--unpaid" : "--method cash";
    (void)open_request(c, MONEY_BOOK, "book " MONEY_EVENT " m%u %c%u..%c%u %s%s",
                       c->m->requests_count, row, first, row, last, payment, code);
}

/* Settles or expires the cashier's payment attempt. Sometimes the amount is wrong, so that the
 * payment must be returned. */
static void request_end_of_attempt(struct cashier *c)
{
    if (roll(c, 4) == 0) {
        (void)open_request(c, MONEY_EXPIRE, "expire-payment %s", c->payment);
    } else {
        int64_t amount = c->payment_amount + (roll(c, 4) == 0);
        struct money_request *q =
            open_request(c, MONEY_SETTLE, "settle %s %lld EUR", c->payment, (long long)amount);
        q->amount = amount;
        q->method = c->payment_request;
    }
    c->payment[0] = 0;
}

static void request_order_change(struct cashier *c)
{
    unsigned number = c->m->requests_count, amount = 1 + roll(c, 2000), seat = roll(c, ROW_SEATS);
    const char *id = c->order;
    switch (roll(c, 12)) {
    case 0:
    case 1:
        open_request(c, MONEY_PAY, "pay %s %u --overpay --method m%u", id, amount, number)->amount =
            amount;
        break;
    case 2:
    case 3: /* Without a reference, only the request ID keeps a retry from refunding twice. */
        open_request(c, MONEY_REFUND, "refund %s %u --method m%u", id, amount, number)->amount =
            -(int64_t)amount;
        break;
    case 4:
        open_request(c, MONEY_REFUND, "refund %s %u --method m%u --reference r%u", id, amount,
                     number, number)
            ->amount = -(int64_t)amount;
        break;
    case 5: (void)open_request(c, MONEY_SPLIT, "split %s %s", id, c->seat); break;
    case 6:
        (void)open_request(c, MONEY_CANCEL, "cancel %s %s", id, seat % 2 == 0 ? c->seat : "");
        break;
    case 7: (void)open_request(c, MONEY_MOVE, "move %s %s C%u", id, c->seat, seat + 1); break;
    case 8: (void)open_request(c, MONEY_GIVE, "give %s m%u", id, number); break;
    case 9: (void)open_request(c, MONEY_REISSUE, "reissue %s", id); break;
    default: (void)open_request(c, MONEY_START, "start-payment %s --provider m%u", id, number);
    }
}

static void choose_request(struct cashier *c)
{
    if (c->m->requests_count == 0) {
        (void)open_request(
            c, MONEY_ADD_EVENT,
            "add-event " MONEY_EVENT " [{\"row\":\"A\",\"seats\":%d},{\"row\":\"B\","
            "\"seats\":%d},{\"row\":\"C\",\"seats\":%d}] --rules paid --currency EUR",
            ROW_SEATS, ROW_SEATS, ROW_SEATS);
    } else if (!c->m->has_event) {
        return;
    } else if (c->payment[0] != 0 && roll(c, 3) != 0) {
        request_end_of_attempt(c);
    } else if (c->order[0] == 0 || roll(c, 5) == 0) {
        request_booking(c);
    } else {
        request_order_change(c);
    }
}

static void send_request(struct cashier *c)
{
    struct sim_node *n = world_random(c->m->w);
    if (n->running && !n->fatal && !sim_is_ghost(n->env)) {
        c->r = (struct request){ .argv = c->open->argv,
                                 .argc = c->open->argc,
                                 .user = { .name = { "", 0 }, .access = ACCESS_ADMIN },
                                 .cb = on_response,
                                 .arg = c };
        c->node = n;
        c->due_ms = sim_now(c->m->w->sim) + ATTEMPT_TIMEOUT_MS;
        service_submit(n->service, &c->r);
    }
}

/* Audits a node that has applied exactly the committed log, if there is one. */
static void audit_if_possible(struct sim_money *m)
{
    for (unsigned i = 0; i < m->w->count; i++) {
        struct sim_node *n = &m->w->nodes[i];
        if (!n->running || n->fatal || sim_is_ghost(n->env)) {
            continue;
        }
        const struct store *s = cluster_store(n->cluster);
        if (store_groups_in_flight(s) == 0 && store_index(s) == oracle_index(m->w->oracle)) {
            money_audit(m, n, false);
            m->audit_at = m->numbers.granted + AUDIT_EVERY;
            return;
        }
    }
}

bool sim_money_step(struct sim_money *m, bool start)
{
    bool finished = true;
    if (m->numbers.granted >= m->audit_at) {
        audit_if_possible(m);
    }
    for (struct cashier *c = m->cashiers; c < m->cashiers + CASHIERS; c++) {
        bool due = sim_now(m->w->sim) >= c->due_ms;
        if (due && c->node != NULL) {
            service_cancel(c->node->service, &c->r);
            c->node = NULL;
        }
        if (due && c->open == NULL && start && m->requests_count < MONEY_REQUESTS_MAX) {
            choose_request(c);
        }
        if (due && c->open != NULL) {
            send_request(c);
        }
        finished = finished && c->open == NULL;
    }
    return finished;
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

void sim_money_check(struct sim_money *m, struct sim_node *n)
{
    if (m->has_event) {
        money_audit(m, n, true);
    }
}

struct sim_money_numbers sim_money_numbers(const struct sim_money *m)
{
    struct sim_money_numbers numbers = m->numbers;
    for (const struct money_request *q = m->requests; q < m->requests + m->requests_count; q++) {
        numbers.payments += q->committed && q->code == 0 && q->amount > 0;
        numbers.refunds += q->committed && q->code == 0 && q->amount < 0;
    }
    for (unsigned i = 0; i < m->codes_count; i++) {
        numbers.void_codes += m->codes[i].was_void;
    }
    return numbers;
}

struct sim_money *sim_money_new(struct sim_world *w)
{
    struct sim_money *m = mem_must_alloc(sizeof *m);
    *m = (struct sim_money){ .w = w, .audit_at = 2 };
    for (unsigned i = 0; i < CASHIERS; i++) {
        m->cashiers[i].m = m;
    }
    return m;
}

void sim_money_free(struct sim_money *m) { mem_free(m); }
