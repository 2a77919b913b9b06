/* A leader before version 0.3.0 sends no metadata ("facts", see command/answer_facts.h) with a
 * response. This file recovers the metadata from the response's JSON or error text. If memory runs
 * out, the `facts` buffer is marked as failed. */
#include "base/json.h"
#include "base/json_find.h"
#include "base/limits.h"
#include "base/released_texts.h"
#include "command/answer_facts.h"
#include "service/requests/requests.h"

/* Buffer size for the command that fetches a list's next page. The longest such command contains
 * two quoted keys. */
#define NEXT_BYTES_MAX 2048

/* Returns the number of seats and standing tickets in an order's JSON. */
static uint64_t count_seats(struct span order)
{
    struct span list, place;
    struct json_scan s;
    uint64_t seats = 0;
    if (!json_find(order, "seats", &list)) {
        return 0;
    }
    json_scan_init(&s, list);
    if (json_next(&s) == JSON_LIST) {
        while (json_next_element(&s, &place)) {
            seats += (uint64_t)json_find_int(place, "count", 1); /* A seat has no "count". */
        }
    }
    json_scan_free(&s);
    return seats;
}

/* Appends an order's ID, customer, state, expiry and seat count to `facts`, if `json` describes an
 * order. */
static void put_order(struct buf *facts, struct span json)
{
    char text[ID_BYTES_MAX + 1];
    if (!json_find_string(json, "order", text, sizeof text)) {
        return;
    }
    facts_put_text(facts, FACT_ORDER, span_of(text));
    if (json_find_string(json, "customer", text, sizeof text)) {
        facts_put_text(facts, FACT_CUSTOMER, span_of(text));
    }
    if (json_find_string(json, "status", text, sizeof text)) {
        facts_put_number(facts, FACT_ORDER_STATE,
                         strcmp(text, "held") == 0     ? FACT_ORDER_HELD
                         : strcmp(text, "booked") == 0 ? FACT_ORDER_BOOKED
                                                       : FACT_ORDER_OTHER);
    }
    facts_put_number(facts, FACT_EXPIRES_MS, (uint64_t)json_find_int(json, "expires_at", 0));
    facts_put_number(facts, FACT_SEATS, count_seats(json));
}

/* Reads the log index from the JSON response, and appends it to `facts`. The leader writes the log
 * index as the last member, so a member "index" in any other position is ignored. */
static void put_index(struct buf *facts, struct span json)
{
    struct span raw;
    /* The value is last if only one byte, the closing brace, follows it. */
    if (json_find(json, "index", &raw) && raw.data + raw.len + 1 == json.data + json.len) {
        int64_t index = json_find_int(json, "index", 0);
        if (index > 0) {
            facts_put_number(facts, FACT_INDEX, (uint64_t)index);
            facts_put_index_member(facts, json.len, (uint64_t)index);
        }
    }
}

void old_leader_result(struct buf *facts, struct span json)
{
    char next[NEXT_BYTES_MAX];
    /* An incomplete list ends with {"more":true,"next":...}, the command for its next page. */
    struct span last = json_last_element(json), more;
    if (json_find(last, "more", &more) && span_is(more, "true") &&
        json_find_string(last, "next", next, sizeof next)) {
        facts_put_text(facts, FACT_NEXT, span_of(next));
    }
    put_order(facts, json);
    put_index(facts, json);
}

/* A leader older than version 0.3.0 sends errors only as text, so the metadata is recovered from
 * that text. */
void old_leader_error(struct buf *facts, int code, struct span message, struct span hint,
                      struct span fields)
{
    struct span reused = span_of(RELEASED_ID_REUSED);
    struct buf all_fields = BUF_INIT;
    /* Recognize two errors by their message text: a reused request ID, and lack of memory. */
    if (code == ERR_CONFLICT && message.len >= reused.len &&
        span_eq(span_make(message.data, reused.len), reused)) {
        facts_put_number(facts, FACT_REASON, REASON_REQUEST_ID_REUSED);
    } else if (code == ERR_INTERNAL && span_is(message, "out of memory; nothing was done")) {
        facts_put_number(facts, FACT_REASON, REASON_OUT_OF_MEMORY);
    }
    /* If the error's hint suggests other seats, write those seats as JSON fields. Then append the
     * error's own JSON fields (`fields`). */
    (void)offer_put_from_hint(&all_fields, OFFER_FREE_NEARBY, hint);
    (void)offer_put_from_hint(&all_fields, OFFER_POSSIBLE, hint);
    if (all_fields.len > 0 && fields.len > 0) {
        json_put_comma(&all_fields);
    }
    buf_put(&all_fields, fields.data, fields.len);
    facts_put_text(facts, FACT_FIELDS, buf_span(&all_fields));
    facts_put_text(facts, FACT_MESSAGE, message);
    facts->failed = facts->failed || all_fields.failed;
    buf_free(&all_fields);
}
