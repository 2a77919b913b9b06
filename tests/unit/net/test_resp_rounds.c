/* Tests that changes reach a crowd of subscribers in rounds of a limited size, and in order. */
#include "base/limits.h"
#include "resp_world.h"
#include "service/watching/change_record.h"
#include "service/watching/seat_watch.h"

#define CROWD (5 * PUSH_ROUND_CONNECTIONS)

struct subscriber {
    int fd;
    const char *channel;
    struct buf want, got;
};

static struct resp_world w;
static struct subscriber crowd[CROWD];

static void start(const char *channel)
{
    world_start(&w, false);
    world_deadline(&w, 60000);
    feed_notify_commit(w.service, 1);
    for (int i = 0; i < CROWD; i++) {
        struct subscriber *s = &crowd[i];
        char line[64];
        *s = (struct subscriber){ .fd = world_connect(&w), .channel = channel };
        world_write(&w, s->fd, line, (size_t)sprintf(line, "SUBSCRIBE %s\r\n", channel));
        buf_printf(&s->want, "*3\r\n$9\r\nsubscribe\r\n$%zu\r\n%s\r\n:1\r\n", strlen(channel),
                   channel);
        assert_false(world_read(&w, s->fd, &s->got, s->want.len));
    }
}

static void stop(void)
{
    world_stop(&w);
    for (int i = 0; i < CROWD; i++) {
        (void)close(crowd[i].fd);
        buf_free(&crowd[i].want);
        buf_free(&crowd[i].got);
    }
}

/* Commits the blocking of `seats` seats. Returns the size of the message. */
static size_t publish(uint64_t index, int seats)
{
    struct buf record = BUF_INIT, json = BUF_INIT;
    for (int i = 0; i < seats; i++) {
        change_record_put(&record,
                          &(struct place_change){ .name = span_of("A1"), .to = SEAT_BLOCKED });
    }
    struct event_change change = { span_of("1"), index, buf_span(&record), SPAN_EMPTY, false };
    change_record_json(&json, change.event, index, change.record, false);
    size_t bytes = json.len;
    for (int i = 0; i < CROWD; i++) {
        struct subscriber *s = &crowd[i];
        buf_printf(&s->want, "*3\r\n$7\r\nmessage\r\n$%zu\r\n%s\r\n$%zu\r\n%.*s\r\n",
                   strlen(s->channel), s->channel, bytes, SPAN_ARG(buf_span(&json)));
    }
    watch_publish(w.service, &change);
    feed_notify_commit(w.service, index);
    buf_free(&record);
    buf_free(&json);
    return bytes;
}

/* Returns true if the subscriber has got something new. */
static bool receive(struct subscriber *s)
{
    char piece[65536];
    size_t before = s->got.len;
    for (ssize_t n; (n = read(s->fd, piece, sizeof piece)) > 0;) {
        buf_put(&s->got, piece, (size_t)n);
    }
    return s->got.len > before;
}

/* Waits until all have what they want. Returns the most that one loop iteration has served. */
static size_t deliver(void)
{
    size_t most = 0;
    for (bool is_missing = true; is_missing;) {
        size_t served = 0;
        is_missing = false;
        world_step(&w);
        for (int i = 0; i < CROWD; i++) {
            served += receive(&crowd[i]);
            is_missing |= crowd[i].got.len < crowd[i].want.len;
        }
        most = served > most ? served : most;
        assert_false(w.late);
    }
    for (int i = 0; i < CROWD; i++) {
        assert_true(span_eq(buf_span(&crowd[i].got), buf_span(&crowd[i].want)));
    }
    return most;
}

/* The first iteration has two rounds if the timer is already due. */
static void check_rounds(const char *channel)
{
    start(channel);
    (void)publish(2, 1);
    (void)publish(3, 2);
    assert_in_range(deliver(), 1, 2 * PUSH_ROUND_CONNECTIONS);
    size_t bytes = publish(4, 3000);
    assert_in_range(deliver(), 1, 2 * (PUSH_ROUND_BYTES / bytes + 1));
    stop();
}

static void test_rounds_without_an_index(void **state)
{
    (void)state;
    check_rounds("event:1");
}

static void test_rounds_with_an_index(void **state)
{
    (void)state;
    check_rounds("event:1:1");
}

static void test_a_response_follows_earlier_changes(void **state)
{
    (void)state;
    start("event:1");
    (void)publish(2, 1);
    for (int i = 0; i < CROWD; i++) {
        assert_int_equal(write(crowd[i].fd, "UNSUBSCRIBE\r\n", 13), 13);
        buf_put_str(&crowd[i].want, "*3\r\n$11\r\nunsubscribe\r\n$7\r\nevent:1\r\n:0\r\n");
    }
    (void)deliver();
    stop();
}

static void on_drained(void *arg) { (void)arg; }

static void test_a_stopping_node_sends_what_is_left(void **state)
{
    (void)state;
    start("event:1");
    (void)publish(2, 1);
    resp_drain(w.resp, on_drained, NULL);
    (void)deliver();
    stop();
}

static void test_closing_with_messages_left(void **state)
{
    (void)state;
    start("event:1");
    (void)publish(2, 1);
    watch_notify_gap(w.service);
    while (resp_connections(w.resp) > 0) {
        world_step(&w);
        assert_false(w.late);
    }
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rounds_without_an_index),
        cmocka_unit_test(test_rounds_with_an_index),
        cmocka_unit_test(test_a_response_follows_earlier_changes),
        cmocka_unit_test(test_a_stopping_node_sends_what_is_left),
        cmocka_unit_test(test_closing_with_messages_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
