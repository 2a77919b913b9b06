/* Labels: slow */
/* Tests the strings in a request: seat arguments, text that needs escaping, and strings that a rule
 * removes from a script's table while they are still in use. */
#include "policy_fixture.h"

/* Lua code that allocates enough strings of 25 and 50 bytes to overwrite any that were freed. */
#define ALLOCATE(times)                                                                            \
    "local t = {} for i = 1, " #times " do t[i % 100] = ('Z'):rep(i % 2 * 25 + 20) .. 10000 + i "  \
    "end"
#define REUSE_MEMORY ALLOCATE(10000)

/* Seat arguments can be ranges, areas, typed, at other events or JSON. Each mistake gets a specific
 * error. */
static void test_seat_arguments(void **state)
{
    (void)state;
    static const char show[] = DO(
        "", "local o = json.list {} for i, p in ipairs(req.seats) do o[i] = p.event.id .. ':' .. "
            "p.label .. '*' .. p.count .. '=' .. (p.type or '') .. (p.data and p.data.x or '') end "
            "return { o = o }");
    PLAY(VENUE, { "add-event 2 [{'row':'A','seats':2}]", "{}" }, { show, "" },
         { "t 1 A1", "{'o':['1:A1*1=']}" }, { "t 1 a1", "{'o':['1:A1*1=']}" },
         { "t 1 A1..A3", "{'o':['1:A1*1=','1:A2*1=','1:A3*1=']}" },
         { "t 1 A3..A2=kid", "{'o':['1:A2*1=kid','1:A3*1=kid']}" },
         { "t 1 FLOOR*3 2:A1", "{'o':['1:FLOOR*3=','2:A1*1=']}" },
         { "t 1 {'seat':'A1','event':'2','type':'kid','data':{'x':7}}", "{'o':['2:A1*1=kid7']}" },
         { "t 1", "{'o':[]}" }, { "t 1 A1 A1", "!BADARG A1 is given twice {'seat':'A1'}" },
         { "t 1 A1..A3 A2", "!BADARG A2 is given twice" },
         { "t 1 A2 A1 A2", "!BADARG A2 is given twice" },
         { "t 1 A1 A3 A2 A3", "!BADARG A3 is given" },
         { "t 1 2:A1 A1 2:A1", "!BADARG A1 is given twice" },
         { "t 1 2:A1 A1", "{'o':['2:A1*1=','1:A1*1=']}" }, { "t 1 Z1", "!NOTFOUND 'Z1'" },
         { "t 1 A11", "!NOTFOUND did you mean" }, { "t 1 A1..B1", "!BADARG one row" },
         { "t 1 A1*2", "!BADARG a seat" }, { "t 1 9:A1", "!NOTFOUND event '9'" },
         { "t 9 A1", "!NOTFOUND event '9'" }, { "book 1 ann A1..A4 FLOOR*21", "!TAKEN FLOOR" });
}

/* Strings of maximum length are escaped correctly in every part of an order's response. */
static void test_escapes(void **state)
{
    (void)state;
#define QUOTES "''''''''''''''''''''''''''''''''''''''''"
#define LONG   QUOTES QUOTES QUOTES "''''''''" /* This is 128 bytes long. */
    PLAY(VENUE, { "book 1 " LONG " A1=" QUOTES " A2=" QUOTES " FLOOR*12=" QUOTES, "{}" },
         { "add-event " LONG " [{'row':'A','seats':9,'category':'stalls'}]", "{}" },
         { "book 1 ''' A3=''", "{'customer':'\\'\\'\\'','seats':[{'event':'1','seat':'A3',"
                               "'type':'\\'\\''}],'lines':[{'type':'\\'\\'','count':1}]}" },
         { "book " LONG " ann A1", "{'seats':[{'seat':'A1'}]}" });
}

/* The ticket types survive if a rule empties the script's list of seats and then allocates enough
 * to reuse the freed memory. */
static void test_list_emptied_by_rule(void **state)
{
    (void)state;
#define TYPE "child-of-a-member-of-the-friends-of-the-house"
    PLAY(VENUE,
         { DO("rules = { function() for i = #kept, 1, -1 do kept[i] = nil end local t = {} "
              "for i = 1, 30000 do t[i % 100] = 'ZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZ' .. 10000 "
              "+ i "
              "end return true end },",
              "kept = req.seats return tx:book { customer = 'c', seats = kept }"),
           "" },
         { "t 1 A1=" TYPE " A2", "{'seats':[{'seat':'A1','type':'" TYPE "'},{'seat':'A2'}]}" });
}

/* The customer and metadata survive if a rule removes them from the script's argument table. */
static void test_table_emptied_by_rule(void **state)
{
    (void)state;
#define EMPTY                                                                                      \
    "rules = { { on = { 'take', 'confirm' }, check = function(tx, ask) if kept then "              \
    "kept.customer, kept.metadata = nil, nil end local t = {} for i = 1, 30000 do "                \
    "t[i % 100] = 'ZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZZ' .. 10000 + i end "                     \
    "if kept and kept.count and ask.gains[1].label:find 'A' then deny('not ' .. ask.customer) "    \
    "end if ask.customer:find 'Z' then deny 'somebody else' end return true end } },"
    PLAY(VENUE,
         { DO(EMPTY, "if req.mode == 'best' then kept = { count = 2, event = req.event } "
                     "kept.customer = ('c'):rep(50) local seats = tx:best(kept) or {} kept = nil "
                     "return { n = #seats } end "
                     "if req.mode == 'confirm' then local o = tx:hold { customer = 'c', seats = "
                     "req.seats, ttl = '9s' } kept = {} kept.metadata = '{\"n\":\"' .. "
                     "('m'):rep(40) .. '\"}' return tx:confirm(o, kept) end "
                     "kept = { seats = req.seats } kept.customer = ('c'):rep(50) "
                     "kept.metadata = '{\"n\":\"' .. ('m'):rep(40) .. '\"}' return tx:book(kept)"),
           "" },
         { "t 1 --mode best", "{'n':2}" },
         { "t 1 A2 --mode confirm",
           "{'metadata':{'n':'mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm'}}" },
         { "t 1 A1", "{'customer':'cccccccccccccccccccccccccccccccccccccccccccccccccc',"
                     "'metadata':{'n':'mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm'}}" });
}

/* The customer and metadata of tx:judge survive if Lua code that it calls removes them from the
 * argument table. */
static void test_judge_table_emptied_by_rule(void **state)
{
    (void)state;
    PLAY(VENUE,
         { DO("rules = { function(tx, ask) return nil, ask.customer .. ' ' .. "
              "ask.metadata:sub(7, 10) end },",
              "kept = { verb = 'take', customer = ('c'):rep(50) } "
              "kept.metadata = '{\"n\":\"' .. ('m'):rep(42) .. '\"}' "
              "kept.seats = { setmetatable({ seat = 'A1', event = '1' }, { __index = function() "
              "kept.customer, kept.metadata = nil, nil " REUSE_MEMORY " end }) } "
              "local _, rejection = tx:judge(kept) return { seen = rejection.message }"),
           "" },
         { "t 1", "{'seen':'cccccccccccccccccccccccccccccccccccccccccccccccccc mmmm'}" });
}

/* A chart's fields may be inherited, or computed by an __index function. That function runs for
 * every missing field, so each call allocates less, to stay far from the limit on CPU time. */
static void test_chart_with_computed_fields(void **state)
{
    (void)state;
    PLAY(VENUE,
         { DO("", "local function computed(t, field, letter) return setmetatable(t, { __index = "
                  "function(_, key) if key == field then return letter:rep(25) end " ALLOCATE(
                      3000) " end }) end "
                            "tx:chart_put('c', { areas = { computed({ capacity = 1 }, 'name', 'a') "
                            "}, rows = { "
                            "computed({ name = 'B', seats = { computed({}, 'label', 'b') } }, "
                            "'section', 's'), "
                            "computed({ name = 'P', seats = 1 }, 'prefix', 'p'), "
                            "setmetatable({ seats = 1 }, { __index = { name = 'R' } }) } }) "
                            "local e = tx:event_put { id = '2', chart = 'c' } "
                            "return { a = e:areas()[1].name, b = e:rows()[1][1].label, s = "
                            "e:rows()[1].section, "
                            "p = e:rows()[2][1].label, r = e:rows()[3].name }"),
           "" },
         { "t 1", "{'a':'aaaaaaaaaaaaaaaaaaaaaaaaa','b':'bbbbbbbbbbbbbbbbbbbbbbbbb',"
                  "'s':'sssssssssssssssssssssssss','p':'ppppppppppppppppppppppppp1','r':'R'}" });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_seat_arguments),
        cmocka_unit_test(test_escapes),
        cmocka_unit_test(test_list_emptied_by_rule),
        cmocka_unit_test(test_table_emptied_by_rule),
        cmocka_unit_test(test_judge_table_emptied_by_rule),
        cmocka_unit_test(test_chart_with_computed_fields),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
