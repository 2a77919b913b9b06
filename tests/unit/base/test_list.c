/* Tests the intrusive doubly linked list. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/list.h"

struct item {
    struct item *next, *prev;
};

static void test_unlink_from_any_position(void **state)
{
    (void)state;
    for (int removed = 0; removed < 3; removed++) {
        struct item items[3], *list = NULL;
        for (int i = 2; i >= 0; i--) {
            LIST_PUSH(&list, &items[i]);
        }
        LIST_UNLINK(&list, &items[removed]);
        struct item *first = &items[removed == 0 ? 1 : 0], *last = &items[removed == 2 ? 1 : 2];
        assert_ptr_equal(list, first);
        assert_null(first->prev);
        assert_ptr_equal(first->next, last);
        assert_ptr_equal(last->prev, first);
        assert_null(last->next);
        LIST_UNLINK(&list, last);
        LIST_UNLINK(&list, first);
        assert_null(list);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(test_unlink_from_any_position) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
