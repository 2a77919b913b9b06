/* Checks that prefetching for upcoming calls never changes an outcome, whatever their arguments
 * are. */
#include "lib/play.h"

#define CALLS (4 * POLICY_LOOK_AHEAD)

static void look_at(struct play *p, const char *event, const char *seat, size_t count)
{
    const struct span words[] = { span_of("book"), span_of(event), span_of("ann"), span_of(seat) };
    const struct call *calls[CALLS];
    struct call call = { 0 };
    struct error e = { 0 };
    assert_int_equal(call_parse(p->registry, 4, words, &call, &e), 0);
    for (size_t i = 0; i < count; i++) {
        calls[i] = &call;
    }
    uint64_t digest = store_digest(p->store);
    policy_look_ahead(p->policy, p->store, calls, count);
    assert_true(store_digest(p->store) == digest);
    call_free(&call);
}

/* The store rejects duplicate IDs, so each successful booking proves that its ID was new. */
static void test_ids_are_used_once(void **state)
{
    (void)state;
    struct play p;
    play_open(&p);
    play(&p, "add-event 1 {'areas':[{'name':'FLOOR','capacity':900}]}", "{}");
    play(&p, "add-event 2 {'rows':[{'name':'A','seats':4}]}", "{}");
    for (size_t count = 0; count <= CALLS; count++) {
        look_at(&p, "1", "FLOOR", count);
        look_at(&p, "2", count % 2 == 0 ? "Z9" : "A1..A2", count);
        look_at(&p, "none", "A1", count);
        for (size_t i = 0; i < 1 + count * 7 % 20; i++) {
            play(&p, "book 1 ann FLOOR", "{'status':'booked'}");
        }
    }
    play_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_ids_are_used_once) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
