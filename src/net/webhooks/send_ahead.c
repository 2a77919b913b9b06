/* Invariant: of the messages up to `read`, the webhook has delivered or still owns each one, unless
 * it overlaps a lane and is at or after that lane's `from`. */
#include "net/webhooks/send_ahead.h"

#include <string.h>

#include "base/json_read.h"
#include "base/mem.h"

#define ALL_EVENTS      0
/* Keeps a checkpoint within the size of a stored value. */
#define SAVED_LANES_MAX 1000

struct event_lane {
    uint32_t topic; /* Or ALL_EVENTS. */
    struct message_place from;
    bool is_held; /* Otherwise its messages are being read again. */
};

static struct message_place place_of(const struct backlog_message *m)
{
    return (struct message_place){ m->index, m->number };
}

/* The notice of a gap stands for all of its messages, which another node may still have. */
static struct message_place first_place_of(const struct backlog_message *m)
{
    return m->gap_first != 0 ? (struct message_place){ m->gap_first, 0 } : place_of(m);
}

static bool is_before(struct message_place a, struct message_place b)
{
    return a.index != b.index ? a.index < b.index : a.number < b.number;
}

static bool has_topic(const struct backlog_message *m, uint32_t topic)
{
    size_t i = 0;
    while (i < m->topics_count && m->topics[i] != topic) {
        i++;
    }
    return i < m->topics_count || m->topics_count == 0 || topic == ALL_EVENTS;
}

bool messages_overlap(const struct backlog_message *a, const struct backlog_message *b)
{
    size_t i = 0;
    while (i < a->topics_count && !has_topic(b, a->topics[i])) {
        i++;
    }
    return i < a->topics_count || a->topics_count == 0;
}

static bool covers(const struct event_lane *lane, const struct backlog_message *m)
{
    return has_topic(m, lane->topic) && !is_before(place_of(m), lane->from);
}

static struct event_lane *add_lane(struct send_ahead *a, uint32_t topic, struct message_place from)
{
    a->lanes = mem_must_realloc(a->lanes, (a->count + 1) * sizeof *a->lanes);
    a->lanes[a->count] = (struct event_lane){ .topic = topic, .from = from };
    return &a->lanes[a->count++];
}

static void hold_topic(struct send_ahead *a, uint32_t topic, struct message_place from)
{
    size_t i = 0;
    while (i < a->count && a->lanes[i].topic != topic) {
        i++;
    }
    struct event_lane *lane = i < a->count ? &a->lanes[i] : add_lane(a, topic, from);
    lane->from = is_before(from, lane->from) ? from : lane->from;
    lane->is_held = true;
}

void send_ahead_hold(struct send_ahead *a, const struct backlog_message *m)
{
    if (m->topics_count == 0) {
        hold_topic(a, ALL_EVENTS, first_place_of(m));
    }
    for (size_t i = 0; i < m->topics_count; i++) {
        hold_topic(a, m->topics[i], place_of(m));
    }
}

bool send_ahead_holds(const struct send_ahead *a, const struct backlog_message *m)
{
    size_t i = 0;
    while (i < a->count && !(a->lanes[i].is_held && covers(&a->lanes[i], m))) {
        i++;
    }
    return i < a->count;
}

static void drop_released_lanes(struct send_ahead *a)
{
    size_t kept = 0;
    for (size_t i = 0; i < a->count; i++) {
        if (a->lanes[i].is_held) {
            a->lanes[kept++] = a->lanes[i];
        }
    }
    a->count = kept;
}

/* Moves the released lanes of a message past it. Returns whether it has any. */
static bool advance_lanes(struct send_ahead *a, const struct backlog_message *m)
{
    const struct message_place next = m->number < UINT32_MAX
                                          ? (struct message_place){ m->index, m->number + 1 }
                                          : (struct message_place){ m->index + 1, 0 };
    bool has_lane = false;
    for (size_t i = 0; i < a->count; i++) {
        if (covers(&a->lanes[i], m)) {
            a->lanes[i].from = next;
            has_lane = true;
        }
    }
    return has_lane;
}

enum message_fate send_ahead_judge(struct send_ahead *a, const struct backlog_message *m)
{
    const bool is_new = is_before(a->read, place_of(m));
    if (is_new) {
        a->read = place_of(m);
        drop_released_lanes(a);
    }
    if (send_ahead_holds(a, m)) {
        send_ahead_hold(a, m);
        return MESSAGE_HELD_BACK;
    }
    return advance_lanes(a, m) || is_new ? MESSAGE_DUE : MESSAGE_DONE;
}

uint64_t send_ahead_first(const struct send_ahead *a)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < a->count; i++) {
        if (a->lanes[i].is_held && a->lanes[i].from.index - 1 < first) {
            first = a->lanes[i].from.index - 1;
        }
    }
    return first;
}

void send_ahead_release(struct send_ahead *a)
{
    for (size_t i = 0; i < a->count; i++) {
        a->lanes[i].is_held = false;
    }
}

void send_ahead_free(struct send_ahead *a)
{
    mem_free(a->lanes);
    *a = (struct send_ahead){ 0 };
}

void send_ahead_copy(struct send_ahead *to, const struct send_ahead *from)
{
    to->read = from->read;
    for (size_t i = 0; i < from->count; i++) {
        *add_lane(to, from->lanes[i].topic, from->lanes[i].from) = from->lanes[i];
    }
}

/* The list has three numbers for `read`, and then for each lane: a topic, an index and a number. */
static void put_triple(struct buf *out, char before, uint32_t topic, struct message_place place)
{
    buf_printf(out, "%c%u,%llu,%u", before, topic, (unsigned long long)place.index, place.number);
}

void send_ahead_put(const struct send_ahead *a, struct buf *out)
{
    if (a->count > SAVED_LANES_MAX) {
        buf_put_str(out, "null");
        return;
    }
    put_triple(out, '[', ALL_EVENTS, a->read);
    for (size_t i = 0; i < a->count; i++) {
        put_triple(out, ',', a->lanes[i].topic, a->lanes[i].from);
    }
    buf_put_u8(out, ']');
}

void send_ahead_read(struct send_ahead *a, struct span json)
{
    struct json_scan s;
    uint64_t triple[3];
    json_scan_init(&s, json);
    const bool is_list = json_next(&s) == JSON_LIST;
    for (size_t n = 0; is_list && json_next(&s) == JSON_INT && s.integer >= 0; n++) {
        triple[n % 3] = (uint64_t)s.integer;
        if (n == 2) {
            a->read = (struct message_place){ triple[1], (uint32_t)triple[2] };
        } else if (n % 3 == 2) {
            add_lane(a, (uint32_t)triple[0],
                     (struct message_place){ triple[1], (uint32_t)triple[2] });
        }
    }
    json_scan_free(&s);
}
