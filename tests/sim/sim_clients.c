/* Generates the simulated clients' requests and records the responses.
 *
 * Each client has one request at a time. It books or holds seats of one or several events, modifies
 * or releases its order, or reads a seat map or its order. It retries the request with the same ID
 * on random nodes, sometimes on two at once, until it knows the outcome. Every request is therefore
 * eventually granted or rejected, whatever happens to the nodes. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "sim_clients_impl.h"
#include "sim_money.h"
#include "sim_raft.h"
#include "sim_seasons.h"

#define ATTEMPT_TIMEOUT_MS 8000

static const char *const verbs[] = { "add-event", "book", "hold",  "confirm", "extend", "move",
                                     "release",   "give", "chart", "seats",   "seats",  "order" };

/* ---- Responses ------------------------------------------------------------------------------- */

static void field(const char *json, const char *name, char *out, size_t cap)
{
    char key[32];
    (void)snprintf(key, sizeof key, "\"%s\":\"", name);
    const char *p = strstr(json, key);
    out[0] = 0;
    if (p != NULL) {
        p += strlen(key);
        (void)snprintf(out, cap, "%.*s", (int)strcspn(p, "\""), p);
    }
}

static int status_of(const char *word)
{
    for (int s = 0; s < SEAT_STATUS_COUNT; s++) {
        if (strncmp(word, seat_status_name(s), strlen(seat_status_name(s))) == 0) {
            return s;
        }
    }
    return -1;
}

/* Parses a seat map such as {"index":17,...,"taken":{"A1":"booked"}}. Seats that are not listed are
 * free. */
static void read_map(struct op *o, const char *json)
{
    const char *index = strstr(json, "\"index\":"), *taken = strstr(json, "\"taken\":");
    o->index = index != NULL ? strtoull(index + 8, NULL, 10) : 0;
    for (unsigned seat = 0; seat < EVENT_SEATS; seat++) {
        char label[16], key[24];
        oracle_seat_label(seat, label);
        (void)snprintf(key, sizeof key, "\"%s\":\"", label);
        const char *at = taken != NULL ? strstr(taken, key) : NULL;
        o->shown[seat] = (uint8_t)(at != NULL ? status_of(at + strlen(key)) : SEAT_FREE);
    }
}

static void read_rejection(struct op *o, const char *message)
{
    char label[16];
    unsigned event, row, number;
    o->rejected_seat = -1;
    if (o->code == ERR_TAKEN && sscanf(message, "seat %15s of event %u", label, &event) == 2) {
        row = (unsigned)(label[0] - 'A');
        number = (unsigned)strtoul(label + 1, NULL, 10) - 1;
        if (event >= 1 && event <= ORACLE_EVENTS && row < ORACLE_ROWS && number < ORACLE_ROW) {
            o->rejected_seat = (int)((event - 1) * EVENT_SEATS + row * ORACLE_ROW + number);
        }
    }
}

static bool is_outcome(int code)
{
    return code != ERR_NOQUORUM && code != ERR_NOTREADY && code != ERR_UNKNOWN &&
           code != ERR_BUSY && code != ERR_NOSPACE && code != ERR_NOTLEADER && code != ERR_CANCELED;
}

static void update_client_view(struct op *o)
{
    if (o->code != 0) {
        if (o->order != NULL && !is_read(o)) {
            o->order->lapsed = o->kind != OP_MOVE || o->code != ERR_TAKEN;
        }
        return;
    }
    switch (o->kind) {
    case OP_BOOK:
    case OP_HOLD:
        o->booked = o->kind == OP_BOOK;
        memcpy(o->has, o->seats, sizeof o->has);
        break;
    case OP_CONFIRM: o->order->booked = true; break;
    case OP_MOVE: o->order->has[o->from] = o->seats[0]; break;
    case OP_RELEASE: o->order->released = true; break;
    case OP_GIVE: memcpy(o->order->customer, o->customer, sizeof o->customer); break;
    case OP_ORDER: o->order->lapsed = strcmp(o->status, "expired") == 0; break;
    case OP_ADD_EVENT: o->all->events_made++; break;
    case OP_CHART: o->all->charts_set++; break;
    default: break;
    }
}

static void count_outcome(struct op *o)
{
    struct clients_numbers *n = &o->all->n;
    if (o->kind == OP_LOCAL) {
        n->local_reads++;
    } else if (is_read(o)) {
        n->reads++;
    } else if (o->code == 0) {
        n->granted++;
    } else {
        n->rejected++;
        n->expired += o->code == ERR_EXPIRED;
    }
}

static void record_outcome(struct op *o, int code, const struct error *e, const char *json)
{
    struct sim_clients *c = o->all;
    o->code = code;
    o->known_ms = sim_now(c->w->sim);
    if (o->requested_ms > c->last_served_ms) {
        c->last_served_ms = o->requested_ms;
    }
    if (code != 0) {
        read_rejection(o, e->message);
    } else if (is_take(o)) {
        field(json, "order", o->id, sizeof o->id);
    } else if (o->kind == OP_ORDER) {
        field(json, "status", o->status, sizeof o->status);
    } else if (is_read(o)) {
        read_map(o, json);
    }
    update_client_view(o);
    count_outcome(o);
    o->next_unchecked = c->unchecked;
    c->unchecked = o;
    if (c->w->verbose) {
        (void)fprintf(stderr, "%8llu r%llu", (unsigned long long)o->known_ms,
                      (unsigned long long)o->number);
        for (size_t i = 0; i < o->argc; i++) {
            (void)fprintf(stderr, " %.*s", (int)o->argv[i].len, o->argv[i].data);
        }
        (void)fprintf(stderr, " -> %s %s (%u tries)\n", code == 0 ? "granted" : error_wire(code),
                      code == 0 ? o->id : e->message, o->tries);
    }
}

/* Checks that the response to a request's second attempt matches its known outcome. */
static void check_second_response(const struct op *o, int code, const char *json)
{
    char id[40] = "";
    if (is_read(o)) {
        return;
    }
    field(json, "order", id, sizeof id);
    if (code != o->code || (is_take(o) && code == 0 && strcmp(id, o->id) != 0)) {
        world_violation(o->all->w, "request r%llu (%s) got two different responses",
                        (unsigned long long)o->number, o->command);
    }
}

static void on_response(struct request *r, const struct answer *a)
{
    struct attempt *s = r->arg;
    struct op *o = s->op;
    int code = a->code;
    bool ghost = sim_is_ghost(s->node->env);
    s->node = NULL;
    s->service = NULL;
    o->retry_ms = sim_now(o->all->w->sim) + 20 + sim_rand(o->all->w->sim, 200);
    if (ghost || !is_outcome(code)) {
        /* The response came from a crashed node or leaves the outcome unknown, so the client
         * retries. */
        return;
    }
    char *text = a->json.len > 0 && code == 0 ? mem_strndup(a->json.data, a->json.len) : NULL;
    if (o->known_ms == NEVER) {
        record_outcome(o, code, a->error, text != NULL ? text : "");
    } else {
        check_second_response(o, code, text != NULL ? text : "");
    }
    mem_free(text);
}

/* ---- Requests -------------------------------------------------------------------------------- */

static void send_op(struct op *o, struct attempt *s)
{
    struct sim_clients *c = o->all;
    struct sim_node *n = world_random(c->w);
    if (!n->running || n->fatal || sim_is_ghost(n->env)) {
        o->retry_ms = sim_now(c->w->sim) + 50; /* The node is down, so try again later. */
        return;
    }
    s->op = o;
    s->r = (struct request){ .argv = o->argv, .argc = o->argc, .cb = on_response, .arg = s };
    s->r.user = (struct policy_user){ .name = { "", 0 }, .access = ACCESS_ADMIN };
    s->node = n;
    s->service = n->service;
    s->sent_ms = sim_now(c->w->sim);
    o->tries++;
    o->delivered_ms = o->delivered_ms == NEVER && !n->paused ? s->sent_ms : o->delivered_ms;
    c->n.sends++;
    service_submit(n->service, &s->r);
}

static struct op *op_new(struct sim_clients *c, enum op_kind kind)
{
    struct op *o = mem_zalloc(sizeof *o);
    ASSERT(o != NULL && c->number + 1 < REQUESTS_MAX);
    o->all = c;
    o->kind = kind;
    o->requested_ms = sim_now(c->w->sim);
    o->start_index = oracle_index(c->oracle);
    o->known_ms = o->delivered_ms = NEVER;
    o->rejected_seat = -1;
    *c->ops_tail = o;
    c->ops_tail = &o->next;
    o->number = ++c->number;
    c->by_number[o->number] = o;
    return o;
}

static void put_arg(struct op *o, const char *word)
{
    size_t at = strlen(o->command);
    int n = snprintf(o->command + at, sizeof o->command - at, "%s%s", at > 0 ? " " : "", word);
    ASSERT(n > 0 && at + (size_t)n < sizeof o->command);
}

static void put_seat(struct op *o, unsigned seat)
{
    char label[16], word[40];
    oracle_seat_label(seat, label);
    (void)snprintf(word, sizeof word, "%u:%s", seat / EVENT_SEATS + 1, label);
    put_arg(o, word);
}

/* Adds the request ID, splits o->command into arguments in place, and sends the request. */
static struct op *op_send(struct op *o)
{
    char word[32];
    if (!is_read(o)) {
        (void)snprintf(word, sizeof word, "--request r%llu", (unsigned long long)o->number);
        put_arg(o, word);
    }
    size_t len = strlen(o->command);
    for (size_t at = 0; at < len; at += strlen(o->command + at) + 1) {
        ASSERT(o->argc < ARGS_MAX);
        o->command[at + strcspn(o->command + at, " ")] = 0;
        o->argv[o->argc++] = span_of(o->command + at);
    }
    send_op(o, &o->attempts[0]);
    return o;
}

/* Returns true if the seat may already belong to this customer. Clients avoid such seats, because
 * the response would be the existing order. */
static bool is_own(const struct sim_clients *c, const char *customer, unsigned seat)
{
    const struct oracle_order *order = oracle_holder(c->oracle, seat);
    if (order != NULL && strcmp(order->customer, customer) == 0) {
        return true;
    }
    for (const struct op *o = c->ops; o != NULL; o = o->next) {
        if (is_granted_order(o) && !o->released && !o->lapsed &&
            strcmp(o->customer, customer) == 0) {
            for (unsigned i = 0; i < o->seats_count; i++) {
                if (o->has[i] == seat) {
                    return true;
                }
            }
        }
    }
    return false;
}

static bool has(const struct op *o, unsigned seat)
{
    for (unsigned i = 0; i < o->seats_count; i++) {
        if (o->seats[i] == seat) {
            return true;
        }
    }
    return false;
}

static struct op *request_seats(struct sim_clients *c, unsigned client)
{
    struct sim *sim = c->w->sim;
    struct op *o = op_new(c, sim_rand(sim, 2) == 0 ? OP_BOOK : OP_HOLD);
    (void)snprintf(o->customer, sizeof o->customer, "c%u-%u", client, (unsigned)sim_rand(sim, 2));
    put_arg(o, verbs[o->kind]);
    put_arg(o, "1");
    put_arg(o, o->customer);
    unsigned want = 1 + (unsigned)sim_rand(sim, OP_SEATS_MAX);
    unsigned event = sim_rand(sim, 3) == 0 ? ORACLE_EVENTS : (unsigned)sim_rand(sim, ORACLE_EVENTS);
    for (int tries = 0; o->seats_count < want && tries < 50; tries++) {
        unsigned seat = (unsigned)sim_rand(sim, ORACLE_SEATS);
        bool fits = event == ORACLE_EVENTS || seat / EVENT_SEATS == event;
        if (fits && !has(o, seat) && !is_own(c, o->customer, seat)) {
            o->seats[o->seats_count++] = seat;
            put_seat(o, seat);
        }
    }
    if (o->seats_count == 0) {
        /* No suitable seat was found. Any outcome for seat 0 is checked as usual. */
        unsigned seat = 0;
        o->seats[o->seats_count++] = seat;
        put_seat(o, seat);
    }
    if (o->kind == OP_HOLD) {
        put_arg(o, sim_rand(sim, 3) == 0 ? "--ttl 3s" : "--ttl 10m");
    }
    return op_send(o);
}

static struct op *request_order_change(struct sim_clients *c, struct op *order)
{
    struct sim *sim = c->w->sim;
    enum op_kind kind;
    switch (sim_rand(sim, 6)) {
    case 0:
    case 1: kind = order->booked ? OP_RELEASE : OP_CONFIRM; break;
    case 2: kind = order->booked ? OP_ORDER : OP_EXTEND; break;
    case 3: kind = sim_rand(sim, 4) == 0 ? OP_GIVE : OP_MOVE; break;
    case 4: kind = OP_ORDER; break;
    default: kind = OP_RELEASE; break;
    }
    struct op *o = op_new(c, kind);
    o->order = order;
    memcpy(o->customer, order->customer, sizeof o->customer);
    put_arg(o, kind == OP_RELEASE && (order->booked || sim_rand(sim, 2) == 0) ? "cancel"
                                                                              : verbs[kind]);
    put_arg(o, order->id);
    if (kind == OP_GIVE) {
        (void)snprintf(o->customer, sizeof o->customer, "g%llu", (unsigned long long)o->number);
        put_arg(o, o->customer);
    } else if (kind == OP_EXTEND) {
        put_arg(o, "--ttl 10m");
    } else if (kind == OP_MOVE) {
        o->from = (unsigned)sim_rand(sim, order->seats_count);
        unsigned old = order->has[o->from];
        do {
            o->seats[0] = old / EVENT_SEATS * EVENT_SEATS + (unsigned)sim_rand(sim, EVENT_SEATS);
        } while (is_own(c, o->customer, o->seats[0]));
        o->seats_count = 1;
        put_seat(o, old);
        put_seat(o, o->seats[0]);
    }
    return op_send(o);
}

static struct op *request_seat_map(struct sim_clients *c)
{
    struct op *o = op_new(c, sim_rand(c->w->sim, 2) == 0 ? OP_SEATS : OP_LOCAL);
    o->event = (unsigned)sim_rand(c->w->sim, ORACLE_EVENTS);
    put_arg(o, "seats");
    put_arg(o, o->event == 0 ? "1" : "2");
    if (o->kind == OP_SEATS) {
        put_arg(o, "--linearizable");
    }
    return op_send(o);
}

/* Appends the rows of the test chart as JSON, in reverse order if `reversed` is true. */
static void put_rows(struct op *o, bool reversed)
{
    char rows[128] = "[";
    for (unsigned i = 0; i < ORACLE_ROWS; i++) {
        size_t at = strlen(rows);
        (void)snprintf(rows + at, sizeof rows - at, "%s{\"row\":\"%c\",\"seats\":%d}",
                       i > 0 ? "," : "", (char)('A' + (reversed ? ORACLE_ROWS - 1 - i : i)),
                       ORACLE_ROW);
    }
    (void)snprintf(rows + strlen(rows), sizeof rows - strlen(rows), "]");
    put_arg(o, rows);
}

/* Requests the next step of a cycle: add a chart with reversed rows, switch event 1 to it, switch
 * back, and remove it. Switching renumbers the seats, and every order must keep its seats. */
static struct op *request_chart_change(struct sim_clients *c)
{
    struct op *o = op_new(c, OP_CHART);
    unsigned step = c->charts_set % 4;
    if (step == 3) {
        put_arg(o, "remove-chart " ORACLE_REVERSED);
        return op_send(o);
    }
    if (step == 0) {
        put_arg(o, "add-chart " ORACLE_REVERSED);
        put_rows(o, true);
        return op_send(o);
    }
    put_arg(o, "set-event 1 --chart");
    put_arg(o, step == 1 ? ORACLE_REVERSED : "1");
    return op_send(o);
}

/* Requests the creation of the next test event. The first client does this before anything else. */
static struct op *request_new_event(struct sim_clients *c)
{
    struct op *o = op_new(c, OP_ADD_EVENT);
    put_arg(o, "add-event");
    put_arg(o, c->events_made == 0 ? "1" : "2");
    put_rows(o, false);
    return op_send(o);
}

/* ---- Driving the clients --------------------------------------------------------------------- */

static void retry_if_due(struct sim_clients *c, struct op *o)
{
    uint64_t now = sim_now(c->w->sim);
    for (unsigned i = 0; i < 2; i++) {
        struct attempt *s = &o->attempts[i];
        if (s->node != NULL && now - s->sent_ms > ATTEMPT_TIMEOUT_MS) {
            service_cancel(s->service, &s->r);
            s->node = NULL;
            o->retry_ms = now;
        }
    }
    if (now < o->retry_ms) {
        return;
    }
    if (o->attempts[0].node == NULL) {
        send_op(o, &o->attempts[0]);
    } else if (o->attempts[1].node == NULL && !is_read(o) && now - o->attempts[0].sent_ms > 50 &&
               sim_rand(c->w->sim, 40) == 0) {
        c->n.duplicates++;
        send_op(o, &o->attempts[1]); /* Send the same request a second time, in parallel. */
    }
}

static void finish_request(struct sim_clients *c, struct client *client, const struct op *o)
{
    client->op = NULL;
    client->idle_until_ms = sim_now(c->w->sim) + sim_rand(c->w->sim, c->think_ms);
    if (is_take(o) && o->code == 0) {
        client->mine = c->by_number[o->number];
    } else if (o->order != NULL && (o->order->released || o->order->lapsed)) {
        client->mine = NULL;
    }
}

static void client_step(struct sim_clients *c, unsigned i)
{
    struct client *client = &c->clients[i];
    if (client->op != NULL && client->op->known_ms == NEVER) {
        retry_if_due(c, client->op);
        return;
    }
    if (client->op != NULL) {
        finish_request(c, client, client->op);
        return;
    }
    if (c->finishing || clients_full(c) || sim_now(c->w->sim) < client->idle_until_ms) {
        return;
    }
    uint64_t dice = sim_rand(c->w->sim, 10);
    if (c->events_made < ORACLE_EVENTS) {
        client->op = i == 0 ? request_new_event(c) : NULL;
    } else if (i == 0 && sim_rand(c->w->sim, 10) == 0) {
        client->op = request_chart_change(c);
    } else if (dice < 2) {
        client->op = request_seat_map(c);
    } else if (client->mine != NULL && dice < 8) {
        client->op = request_order_change(c, client->mine);
    } else {
        client->op = request_seats(c, i); /* The client keeps any order that it already has. */
    }
}

void clients_step(struct sim_clients *c)
{
    for (unsigned i = 0; i < c->clients_count; i++) {
        client_step(c, i);
    }
    c->cashiers_idle = sim_money_step(c->w->money, !c->finishing);
    c->cashiers_idle &= sim_seasons_step(c->w->seasons, !c->finishing);
}

bool clients_finish(struct sim_clients *c)
{
    c->finishing = true;
    clients_step(c);
    for (unsigned i = 0; i < c->clients_count; i++) {
        const struct op *o = c->clients[i].op;
        if (o != NULL && o->known_ms == NEVER) {
            return false;
        }
    }
    return c->cashiers_idle;
}

void clients_resume(struct sim_clients *c) { c->finishing = false; }
bool clients_full(const struct sim_clients *c) { return c->number + 20 > REQUESTS_MAX; }

bool clients_served_since(const struct sim_clients *c, uint64_t ms)
{
    return c->last_served_ms >= ms;
}

uint64_t clients_first_delivery_ms(const struct sim_clients *c, uint64_t ms)
{
    uint64_t first = NEVER;
    for (const struct op *o = c->ops; o != NULL; o = o->next) {
        if (o->requested_ms >= ms && o->delivered_ms < first) {
            first = o->delivered_ms;
        }
    }
    return first;
}

/* ---- Setup and teardown ---------------------------------------------------------------------- */

struct clients_numbers clients_numbers(const struct sim_clients *c)
{
    struct clients_numbers n = c->n;
    n.entries = oracle_entries(c->oracle);
    return n;
}

static void after_event(void *arg)
{
    const struct sim_clients *c = arg;
    sim_raft_check(c->w->raft);
    history_check_responses(arg);
}

struct sim_clients *clients_new(struct sim_world *w, unsigned clients, uint64_t think_ms)
{
    struct sim_clients *c = mem_zalloc(sizeof *c);
    ASSERT(c != NULL);
    c->w = w;
    c->think_ms = think_ms;
    c->clients_count = clients;
    c->clients = mem_zalloc(clients * sizeof *c->clients);
    ASSERT(c->clients != NULL);
    c->ops_tail = &c->ops;
    c->oracle = oracle_new(w, history_on_tx, c);
    w->oracle = c->oracle;
    sim_after_event(w->sim, after_event, c);
    return c;
}

void clients_free(struct sim_clients *c)
{
    while (c->ops != NULL) {
        struct op *o = c->ops;
        c->ops = o->next;
        mem_free(o);
    }
    oracle_free(c->oracle);
    mem_free(c->clients);
    mem_free(c);
}
