/* Lists what a restore to a point in time leaves out, by comparing the restored state with the
 * newest state in the archive. Contact details come from the newest state, so a person who was
 * erased in the meantime is not listed by name. */
#include "console/programs/data/restore_later.h"

#include "base/json.h"
#include "store/jobs.h"
#include "store/ledger/ledger.h"
#include "store/order_fields.h"

struct comparison {
    struct buf *out;
    const struct store *restored, *newest;
    uint64_t index; /* The last entry of the restored state. */
};

static void begin_item(struct buf *out)
{
    json_put_comma(out);
    buf_put_u8(out, '{');
}

/* Appends the JSON fields `event`, which is the event of the order's first seat, and `seats`. A
 * seat at a different event is written as EVENT/SEAT. A standing area is written as AREA:COUNT. */
static void put_seats(const struct comparison *c, const struct order *o)
{
    struct buf labels = BUF_INIT;
    struct span removed = store_order_field(c->newest, o, ORDER_REMOVED_PLACES);
    struct span event = SPAN_EMPTY;
    uint32_t ticket = 0;
    for (uint32_t i = 0; i < o->places_count; ticket += o->places[i++].count) {
        const struct place *p = &o->places[i];
        const struct event *ev = store_event_number(c->newest, p->event);
        /* If the event has been removed, the order has saved the event's ID and the seat's label in
         * a row for this ticket. */
        struct span saved = order_ticket_row(removed, ticket);
        struct order_row row;
        (void)order_row_next(ORDER_REMOVED_PLACES, &saved, &row);
        struct span id = ev != NULL ? ev->id : row.text[REMOVED_EVENT];
        struct span label = row.text[REMOVED_SEAT];
        if (ev != NULL) {
            label = p->number & PLACE_AREA ? chart_area(ev->chart, p->number & ~PLACE_AREA).name
                                           : chart_label(ev->chart, p->number);
        }
        event = i == 0 ? id : event;
        buf_put_str(&labels, i > 0 ? " " : "");
        if (!span_eq(id, event)) {
            buf_printf(&labels, "%.*s/", SPAN_ARG(id));
        }
        buf_put(&labels, label.data, label.len);
        if (p->number & PLACE_AREA) {
            buf_printf(&labels, ":%u", p->count);
        }
    }
    json_field_string(c->out, "event", event);
    json_field_string(c->out, "seats", buf_span(&labels));
    buf_free(&labels);
}

/* Appends the order `o` as JSON if it was created or changed after the restore point. `o` comes
 * from the archive's newest state. */
static bool put_order(void *arg, const struct order *o)
{
    const struct comparison *c = arg;
    const struct order *before = store_order(c->restored, order_id(o));
    struct order_row contact;
    if (o->index <= c->index) { /* The order's last change is part of the restored state. */
        return true;
    }
    begin_item(c->out);
    json_field_string(c->out, "order", order_id(o));
    json_field_int(c->out, "index", (int64_t)o->index);
    json_field_string(c->out, "status", span_of(order_status_name(o->status)));
    json_field_string(c->out, "restored",
                      span_of(before != NULL ? order_status_name(before->status) : "missing"));
    put_seats(c, o);
    json_field_int(c->out, "price", o->price);
    json_field_string(c->out, "customer", order_customer(o));
    if (store_order_row(c->newest, o, ORDER_CONTACT, &contact)) {
        json_field_string(c->out, "name", contact.text[CONTACT_NAME]);
        json_field_string(c->out, "email", contact.text[CONTACT_EMAIL]);
    }
    buf_put_u8(c->out, '}');
    return true;
}

/* Appends the payments and refunds that were recorded after the restored point. */
static void put_payments(const struct comparison *c)
{
    for (uint32_t n = ledger_count(c->restored); n < ledger_count(c->newest); n++) {
        struct ledger_entry entry;
        ledger_read(c->newest, n + 1, &entry);
        if (entry.kind == LEDGER_PAYMENT || entry.kind == LEDGER_REFUND) {
            begin_item(c->out);
            json_field_string(c->out, "order", entry.order);
            json_field_string(c->out, "kind", span_of(ledger_kind_name(entry.kind)));
            json_field_int(c->out, "at", (int64_t)entry.time_ms);
            json_field_int(c->out, "amount", entry.amount);
            json_field_string(c->out, "currency", entry.currency);
            json_field_string(c->out, "method", entry.method);
            json_field_string(c->out, "reference", entry.reference);
            buf_put_u8(c->out, '}');
        }
    }
}

/* Appends the jobs of queue `q` that finished or were removed after the restore point. These are
 * the jobs that are pending in the restored state but missing from the archive's newest state. */
static bool put_finished_jobs(void *arg, const struct job_queue *q)
{
    const struct comparison *c = arg;
    struct job job, in_newest;
    /* Visit the jobs in every pending state. Each jobs_next() returns the job after job.id. */
    for (enum job_state state = JOB_WAITING; state < JOB_DEAD; state++) {
        for (job.id = SPAN_EMPTY; jobs_next(c->restored, q, state, job.id, &job);) {
            if (!jobs_find(c->newest, q, job.id, &in_newest)) {
                begin_item(c->out);
                json_field_string(c->out, "job", job.id);
                json_put_key(c->out, "queue");
                buf_printf(c->out, "\"%.*s/%.*s\"}", SPAN_ARG(q->owner), SPAN_ARG(q->name));
            }
        }
    }
    return true;
}

static void begin_list(struct buf *out, const char *key)
{
    json_put_key(out, key);
    buf_put_u8(out, '[');
}

/* Appends JSON lists of the orders, payments and finished jobs that a restore leaves out. It
 * compares `restored`, the state at log entry `index`, with the later state `newest`. */
void restore_put_later(struct buf *out, const struct store *restored, uint64_t index,
                       const struct store *newest)
{
    struct comparison c = { out, restored, newest, index };
    /* A status of -1 matches orders of any status. */
    const struct order_filter all = { .customer = SPAN_EMPTY, .status = -1, .after = SPAN_EMPTY };
    begin_list(out, "later_orders");
    store_orders(newest, &all, put_order, &c);
    buf_put_u8(out, ']');
    begin_list(out, "later_payments");
    put_payments(&c);
    buf_put_u8(out, ']');
    begin_list(out, "finished_jobs");
    jobs_each_queue(restored, SPAN_EMPTY, put_finished_jobs, &c);
    buf_put_u8(out, ']');
}
