/* Labels: slow */
/* Tests that scripts cannot use an object that no longer refers to anything. */
#include "policy_fixture.h"

/* A command that runs `body`. The chart `small` has only the seats A1 and X2. */
#define WITH_CHART(body)                                                                           \
    {                                                                                              \
        DO("", "local e = req.event tx:chart_put('small', { rows = { { name = 'A', seats = { "     \
               "{ label = 'A1' }, { label = 'X2' } } } } }) " body),                               \
            ""                                                                                     \
    }
#define CHANGED(kind)                                                                              \
    {                                                                                              \
        "t 1 B3", "!INTERNAL this " kind " cannot be used after its event's chart has changed"     \
    }

/* A numbered row whose labels would be too long is rejected for that reason. */
static void test_long_label_prefix(void **state)
{
    (void)state;
    PLAY(VENUE,
         { DO("", "tx:chart_put('c', { rows = { { name = ('r'):rep(65), seats = 2 } } })"), "" },
         { "t 1 B3", "!BADARG a label must be 1 to 64" },
         { DO("", "tx:chart_put('c', { rows = { { name = 'A', prefix = ('p'):rep(500), seats = 2 "
                  "} } })"),
           "" },
         { "t 1 B3", "!BADARG a label must be 1 to 64" });
}

/* Using a seat, row, area or place that the event's new chart lacks raises an error. */
static void test_objects_of_replaced_chart(void **state)
{
    (void)state;
    PLAY(
        VENUE, WITH_CHART("local s = e:seat 'B3' tx:event_rechart(e, 'small') return { s.label }"),
        CHANGED("seat"),
        WITH_CHART("local s = e:seat 'A2' tx:event_set(e, { chart = 'small' }) return { s.label }"),
        CHANGED("seat"),
        WITH_CHART("local r = e:rows()[2] tx:event_rechart(e, 'small') return { #r }"),
        CHANGED("row"),
        WITH_CHART("local a = e:areas()[1] tx:event_rechart(e, 'small') return { a = a }"),
        CHANGED("area"),
        WITH_CHART("tx:event_rechart(e, 'small') return tx:best { event = e, customer = 'c', count "
                   "= 1, avoid = req.seats }"),
        CHANGED("place"),
        WITH_CHART("tx:event_rechart(e, 'small') return { s = tostring(req.seats[1]) }"),
        { "t 1 B3", "{'s':'place'}" });
}

/* An object stays usable if the new chart has the same seat at the same position. Seats that are
 * looked up after the change belong to the new chart. */
static void test_objects_that_both_charts_have(void **state)
{
    (void)state;
    PLAY(VENUE,
         WITH_CHART("local a1, a2 = e:seat 'A1', e:seat 'A2' tx:event_rechart(e, 'small') "
                    "return { a = a1.label, same = a1 == e:seat 'A1', x = e:rows()[1][2].label, "
                    "old = pcall(function() return a2.label end) }"),
         { "t 1", "{'a':'A1','same':true,'x':'X2','old':false}" });
}

/* Undoing a change of chart, or the creation of an event, invalidates the objects that were created
 * in the meantime. The next event gets the number of the undone one. */
static void test_objects_of_undone_chart(void **state)
{
    (void)state;
    PLAY(VENUE,
         WITH_CHART("local s tx:attempt(function() tx:event_rechart(e, 'small') s = e:seat 'X2' "
                    "error 'undo' end) return { s.label }"),
         CHANGED("seat"),
         WITH_CHART(
             "local s tx:attempt(function() s = tx:event_put { id = '2', chart = e.chart }:seat "
             "'B3' "
             "error 'undo' end) tx:event_put { id = '3', chart = 'small' } return { s.label }"),
         CHANGED("seat"),
         WITH_CHART("local s = e:seat 'B3' tx:attempt(function() tx:event_rechart(e, 'small') "
                    "error 'undo' end) return { s = s.label }"),
         { "t 1", "{'s':'B3'}" });
}

/* The __index function of a seat's table cannot change the chart that the caller is searching. */
static void test_chart_cannot_change_while_seats_are_read(void **state)
{
    (void)state;
    PLAY(VENUE,
         WITH_CHART("local seat = setmetatable({ seat = 'A1' }, { __index = function() "
                    "tx:event_rechart(e, 'small') end }) "
                    "return tx:best { event = e, customer = 'c', count = 1, avoid = { seat } }"),
         { "t 1", "!INTERNAL cannot change anything" },
         WITH_CHART("return tx:book { customer = 'c', seats = { setmetatable({ seat = 'A1' }, "
                    "{ __index = { event = e } }) } }"),
         { "t 1", "{'seats':[{'event':'1','seat':'A1'}]}" });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_long_label_prefix),
        cmocka_unit_test(test_objects_of_replaced_chart),
        cmocka_unit_test(test_objects_that_both_charts_have),
        cmocka_unit_test(test_objects_of_undone_chart),
        cmocka_unit_test(test_chart_cannot_change_while_seats_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
