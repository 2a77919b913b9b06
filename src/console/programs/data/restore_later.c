/* Lists what a restore to a point in time leaves out, by comparing the restored state with the
 * newest state in the archive. Contact details come from the newest state. A customer whose
 * personal data was erased after the restore point is therefore not listed by name. */
#include "console/programs/data/restore_later.h"

#include "base/json.h"
#include "store/jobs.h"
#include "store/ledger/ledger.h"
#include "store/order_fields.h"

struct comparison {
    struct buf *out;
    const struct store *restored, *newest;
    uint64_t index; /* The index of the last log entry that the restored state includes. */
};

static void begin_item(struct buf *out)
{
    json_put_comma(out);
    buf_put_u8(out, '{');
}

/* Appends two JSON fields for an order. `event` is the event of the order's first seat. `seats`
 * lists the order's seats, separated by spaces. A seat at a different event is written as
 * EVENT/SEAT. A standing area is written as AREA:COUNT. */
static void put_seats(const struct comparison *c, const struct order *o)
{
    struct buf labels = BUF_INIT;
    struct span removed = store_order_field(c->newest, o, ORDER_REMOVED_PLACES);
    struct span first_event = SPAN_EMPTY;
    /* Each entry of o->places is one seat, or `count` tickets in a standing area. `ticket` is the
     * position of the entry's first ticket among all tickets of the order. */
    uint32_t ticket = 0;
    for (uint32_t i = 0; i < o->places_count; ticket += o->places[i++].count) {
        const struct place *p = &o->places[i];
        const struct event *ev = store_event_number(c->newest, p->event);
        /* `ev` is NULL if the event has been removed. In that case, the order has saved the event's
         * ID and the seat's label for each ticket. Read these saved values into `row`. */
        struct span saved = order_ticket_row(removed, ticket);
        struct order_row row;
        (void)order_row_next(ORDER_REMOVED_PLACES, &saved, &row);
        struct span event_id = ev != NULL ? ev->id : row.text[REMOVED_EVENT];
        struct span label = row.text[REMOVED_SEAT];
        if (ev != NULL) {
            label = p->number & PLACE_AREA ? chart_area(ev->chart, p->number & ~PLACE_AREA).name
                                           : chart_label(ev->chart, p->number);
        }
        first_event = i == 0 ? event_id : first_event;
        buf_put_str(&labels, i > 0 ? " " : "");
        if (!span_eq(event_id, first_event)) {
            buf_printf(&labels, "%.*s/", SPAN_ARG(event_id));
        }
        buf_put(&labels, label.data, label.len);
        if (p->number & PLACE_AREA) {
            buf_printf(&labels, ":%u", p->count);
        }
    }
    json_field_string(c->out, "event", first_event);
    json_field_string(c->out, "seats", buf_span(&labels));
    buf_free(&labels);
}

/* Appends the order `o` as JSON if it was created or changed after the restore point. `o` comes
 * from the archive's newest state. The JSON field `restored` is the order's status in the restored
 * state. Always returns true, so that the iteration over the orders continues. */
static bool put_order(void *arg, const struct order *o)
{
    const struct comparison *c = arg;
    const struct order *before = store_order(c->restored, order_id(o));
    struct order_row contact;
    /* o->index is the log index of the order's last change. */
    if (o->index <= c->index) {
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

static void put_payments(const struct comparison *c)
{
    for (uint32_t n = ledger_count(c->restored); n < ledger_count(c->newest); n++) {
        struct ledger_entry entry;
        ledger_read(c->newest, n + 1, &entry); /* Ledger entries are numbered from 1. */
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
