/* Tests the intrusive queue: its order, and its first and last pointers after each kind of
 * removal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/queue.h"

struct letter {
    int number;
    struct letter *next;
};

struct post {
    QUEUE(struct letter) letters;
};

static void check_numbers(const struct post *p, const int *numbers, size_t count)
{
    size_t i = 0;
    const struct letter *last = NULL;
    for (const struct letter *l = p->letters.first; l != NULL; l = l->next) {
        assert_true(i < count);
        assert_int_equal(l->number, numbers[i++]);
        last = l;
    }
    assert_int_equal(i, count);
    assert_ptr_equal(p->letters.last, last);
}

/* Items leave in the order they were added, and an emptied queue can be reused. */
static void test_first_in_first_out(void **state)
{
    (void)state;
    struct post p = { 0 };
    struct letter a = { .number = 1 }, b = { .number = 2 };
    check_numbers(&p, NULL, 0);
    for (int round = 0; round < 2; round++) {
        QUEUE_PUSH(&p.letters, &a, next);
        QUEUE_PUSH(&p.letters, &b, next);
        check_numbers(&p, (const int[]){ 1, 2 }, 2);
        QUEUE_POP(&p.letters, next);
        check_numbers(&p, (const int[]){ 2 }, 1);
        QUEUE_POP(&p.letters, next);
        check_numbers(&p, NULL, 0);
    }
}

/* The first, a middle, the last and the only item can each be removed. */
static void test_remove_from_any_position(void **state)
{
    (void)state;
    struct post p = { 0 };
    struct letter l[4] = { { .number = 0 }, { .number = 1 }, { .number = 2 }, { .number = 3 } };
    for (size_t i = 0; i < 4; i++) {
        QUEUE_PUSH(&p.letters, &l[i], next);
    }
    QUEUE_REMOVE(&p.letters, &l[1], next);
    check_numbers(&p, (const int[]){ 0, 2, 3 }, 3);
    QUEUE_REMOVE(&p.letters, &l[3], next);
    check_numbers(&p, (const int[]){ 0, 2 }, 2);
    QUEUE_REMOVE(&p.letters, &l[0], next);
    check_numbers(&p, (const int[]){ 2 }, 1);
    QUEUE_REMOVE(&p.letters, &l[2], next);
    check_numbers(&p, NULL, 0);
    QUEUE_PUSH(&p.letters, &l[1], next);
    check_numbers(&p, (const int[]){ 1 }, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_first_in_first_out),
        cmocka_unit_test(test_remove_from_any_position),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
