/* Tests the history of committed changes: lookups, and the range that it reports as covered. */
#include "service_world.h"

#include "service/watching/change_history.h"
#include "service/watching/change_record.h"

static struct span text_of(char out[128], const char *event, uint64_t index)
{
    (void)snprintf(out, 128,
                   "{\"event\":\"%s\",\"index\":%llu,\"changes\":["
                   "{\"seat\":\"A%llu\",\"status\":\"held\"}]}",
                   event, (unsigned long long)index, (unsigned long long)index);
    return span_of(out);
}

static void put(struct change_history *h, const char *event, uint64_t index)
{
    char seat[24];
    struct buf record = BUF_INIT;
    (void)snprintf(seat, sizeof seat, "A%llu", (unsigned long long)index);
    change_record_put(&record, &(struct place_change){ .name = span_of(seat), .to = SEAT_HELD });
    history_put(h, &(struct event_change){
                       .event = span_of(event), .index = index, .record = buf_span(&record) });
    buf_free(&record);
}

static void expect(struct change_history *h, const char *event, uint64_t after,
                   const uint64_t *indices)
{
    struct history_cursor cursor = { 0 };
    struct change_view change = { .index = after };
    char text[128];
    for (; *indices != 0; indices++) {
        assert_true(history_next(h, span_of(event), change.index, &cursor, &change));
        assert_int_equal(change.index, *indices);
        assert_true(span_eq(change.json, text_of(text, event, *indices)));
    }
    assert_false(history_next(h, span_of(event), change.index, &cursor, &change));
    assert_false(history_has(h, span_of(event), change.index));
}

/* The changes of each event are returned in order, starting from any index. */
static void test_returns_changes_in_order(void **state)
{
    (void)state;
    struct change_history *h = history_new();
    uint64_t from, reached;
    assert_false(history_range(h, &from, &reached));
    for (uint64_t i = 11; i <= 20; i++) {
        put(h, i % 2 == 0 ? "even" : "odd", i);
    }
    history_advance(h, 25);
    assert_true(history_range(h, &from, &reached));
    assert_int_equal(from, 10);
    assert_int_equal(reached, 25);
    expect(h, "even", 10, (const uint64_t[]){ 12, 14, 16, 18, 20, 0 });
    expect(h, "odd", 15, (const uint64_t[]){ 17, 19, 0 });
    expect(h, "odd", 19, (const uint64_t[]){ 0 });
    expect(h, "none", 0, (const uint64_t[]){ 0 });
    history_discard_through(h, 26);
    assert_true(history_range(h, &from, &reached));
    assert_int_equal(from, 26);
    expect(h, "even", 10, (const uint64_t[]){ 0 });
    history_reset(h);
    assert_false(history_range(h, &from, &reached));
    history_free(h);
}

/* The history stays within its memory limit by dropping the oldest changes. A cursor to a dropped
 * change is still safe to use. */
static void test_drops_oldest_at_memory_limit(void **state)
{
    (void)state;
    enum { BYTES = 1 << 20 };
    int64_t live = mem_test_live();
    struct change_history *h = history_new();
    struct history_cursor cursor = { 0 };
    struct change_view change;
    uint64_t from, reached, last = 3 * CHANGES_KEPT_BYTES / BYTES;
    char *text = calloc(1, BYTES);
    put(h, "1", 1);
    assert_true(history_next(h, span_of("1"), 0, &cursor, &change));
    for (uint64_t i = 2; i <= last; i++) {
        history_put(h, &(struct event_change){
                           .event = span_of("1"), .index = i, .json = span_make(text, BYTES) });
    }
    assert_true(history_range(h, &from, &reached));
    assert_int_equal(reached, last);
    assert_in_range(last - from, CHANGES_KEPT_BYTES / BYTES - 1, CHANGES_KEPT_BYTES / BYTES);
    assert_true(history_next(h, span_of("1"), 1, &cursor, &change));
    assert_int_equal(change.index, from + 1);
    assert_true(history_exceeds(h, span_of("1"), from, BYTES));
    assert_false(history_exceeds(h, span_of("1"), last - 1, 2 * BYTES));
    /* A change that would evict all others is not stored, and the covered range reflects that. */
    char *large = calloc(1, CHANGES_KEPT_BYTES);
    history_put(h, &(struct event_change){ .event = span_of("2"),
                                           .index = last + 1,
                                           .record = span_make(large, CHANGES_KEPT_BYTES) });
    assert_true(history_range(h, &from, &reached));
    assert_int_equal(from, last + 1);
    free(large);
    free(text);
    history_free(h);
    assert_int_equal(mem_test_live(), live);
}

/* The JSON of an area includes the count and previous status. JSON is built only once, and an
 * event's removal has JSON too. */
static void test_builds_json_once(void **state)
{
    (void)state;
    int64_t live = mem_test_live();
    struct change_history *h = history_new();
    struct buf record = BUF_INIT;
    struct history_cursor cursor = { 0 };
    struct change_view first, again;
    change_record_put(
        &record,
        &(struct place_change){ .name = span_of("a \"b\""), .from = SEAT_HELD, .to = SEAT_BOOKED });
    change_record_put(&record, &(struct place_change){ .name = span_of("FLOOR"),
                                                       .count = 300,
                                                       .from = SEAT_BOOKED,
                                                       .to = SEAT_FREE });
    history_put(h, &(struct event_change){
                       .event = span_of("1"), .index = 7, .record = buf_span(&record) });
    history_put(h, &(struct event_change){
                       .event = span_of("1"), .index = 8, .record = SPAN_EMPTY, .removed = true });
    buf_free(&record);
    assert_true(history_next(h, span_of("1"), 0, &cursor, &first));
    assert_true(span_is(first.json, "{\"event\":\"1\",\"index\":7,\"changes\":["
                                    "{\"seat\":\"a \\\"b\\\"\",\"status\":\"booked\"},"
                                    "{\"area\":\"FLOOR\",\"status\":\"free\",\"count\":300,"
                                    "\"was\":\"booked\"}]}"));
    assert_true(history_next(h, span_of("1"), 0, &(struct history_cursor){ 0 }, &again));
    assert_ptr_equal(again.json.data, first.json.data);
    assert_true(history_next(h, span_of("1"), 7, &cursor, &again));
    assert_true(again.removed);
    assert_true(
        span_is(again.json, "{\"event\":\"1\",\"index\":8,\"changes\":[],\"removed\":true}"));
    history_free(h);
    assert_int_equal(mem_test_live(), live);
}

/* If there is no memory for a change's JSON, the covered range excludes it, so the reader fetches
 * the full state instead of skipping it. */
static void test_allocation_failure_shrinks_range(void **state)
{
    (void)state;
    struct change_history *h = history_new();
    struct history_cursor cursor = { 0 };
    struct change_view change;
    uint64_t from, reached;
    put(h, "1", 7);
    mem_test_fail_at(1);
    assert_false(history_next(h, span_of("1"), 6, &cursor, &change));
    mem_test_fail_at(0);
    assert_true(history_range(h, &from, &reached));
    assert_int_equal(from, 7);
    history_free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_returns_changes_in_order),
        cmocka_unit_test(test_drops_oldest_at_memory_limit),
        cmocka_unit_test(test_builds_json_once),
        cmocka_unit_test(test_allocation_failure_shrinks_range),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
