/* Labels: slow */
/* Checks that mistakes in a policy are reported with their source line and never grant a request by
 * accident. test_policy_bundles.c covers mistakes that are found while loading. */
#include "policy_fixture.h"

#define RULES(text)                                                                                \
    {                                                                                              \
        "policy return policy {\n rules = { " text " } }", ""                                      \
    }
#define CHECK(body) RULES("rule { name = 'x', check = function(tx, ask) " body " end }")

/* A check that returns nothing, or a rejection without the leading nil, is an error. true or a
 * number allows the request, and nil or false rejects it. */
static void test_check_must_return_a_verdict(void **state)
{
    (void)state;
    PLAY(
        VENUE, CHECK("if ask.size > 9 then return nil, 'no' end"),
        { "book 1 ann A1",
          "!INTERNAL the check of the rule 'x' (policy.lua:2) returned nothing: end "
          "it with `return true`" },
        CHECK("return { message = 'no' }"),
        { "book 1 ann A1", "!INTERNAL (policy.lua:2) returned a table: end it with" },
        CHECK("return 'no'"), { "book 1 ann A1", "!INTERNAL returned a string" },
        CHECK("return nil, 5"), { "book 1 ann A1", "!INTERNAL returned a number as its rejection" },
        CHECK("return nil, { msg = 'no' }"),
        { "book 1 ann A1",
          "!INTERNAL (policy.lua:2) returned an invalid rejection: unknown key 'msg'; did you mean "
          "'message'?" },
        CHECK("return nil, { code = 'NO' }"),
        { "book 1 ann A1", "!INTERNAL there is no code 'NO'; known are BADARG" },
        CHECK("return nil"), { "book 1 ann A1", "!DENIED the rule x rejects this request" },
        CHECK("return false"), { "book 1 ann A1", "!DENIED the rule x rejects this request" },
        CHECK("return ask.size"), { "book 1 ann A1", "{}" });
}

/* The members of a rejection are type-checked whether it is returned or raised. A raised table
 * without a message is an error. */
static void test_malformed_rejections(void **state)
{
    (void)state;
    PLAY(VENUE, CHECK("return nil, { message = {} }"),
         { "book 1 ann A1", "!INTERNAL the check of the rule 'x' (policy.lua:2) returned an "
                            "invalid rejection: message is a table, not a string" },
         CHECK("return nil, { message = 5, hint = 6 }"), { "book 1 ann A1", "!DENIED 5; 6" },
         { "book 1 ann A1 --dry-run", "!DENIED 5; 6" }, CHECK("return nil, { seat = 5 }"),
         { "book 1 ann A1", "!INTERNAL (policy.lua:2) returned an invalid rejection: seat is a "
                            "number, not a seat or its label" },
         CHECK("\n deny { seat = 5 }"),
         { "book 1 ann A1", "!INTERNAL policy.lua:3: deny: seat is a number" },
         CHECK("return nil, { alternative = 'A2' }"),
         { "book 1 ann A1", "!INTERNAL alternative is a string, not a list of seats" },
         CHECK("error { code = 'X' }"),
         { "book 1 ann A1",
           "!INTERNAL the check of the rule 'x' (policy.lua:2) raised: there is no code 'X'" },
         CHECK("error {}"),
         { "book 1 ann A1", "!INTERNAL (policy.lua:2) raised a table without a message: use deny" },
         CHECK("error { message = 'no' }"), { "book 1 ann A1", "!DENIED no" },
         RULES("rule { name = 'x', seat = function(tx, ask) error {} end }"),
         { "book 1 ann A1",
           "!INTERNAL the seat of the rule 'x' (policy.lua:2) raised a table without a message" },
         { "best 1 ann 1",
           "!INTERNAL the seat of the rule 'x' (policy.lua:2) raised a table without a message" });
}

/* A rule that triggers the rules again hits the depth limit, and the error gives the offending
 * line. */
static void test_recursive_rules(void **state)
{
    (void)state;
    PLAY(VENUE,
         CHECK("\n return (tx:best { event = ask.event, customer = 'z', count = 1 }) ~= nil"),
         { "book 1 ann A1", "!INTERNAL policy.lua:3: rules are nested more than 8 deep: tx:best "
                            "and tx:judge also run the rule that calls them" },
         CHECK("\n return tx:judge { verb = 'take', customer = 'z', seats = { '1:A2' } }"),
         { "book 1 ann A1", "!INTERNAL policy.lua:3: rules are nested more than 8 deep" },
         CHECK("if ask.customer == 'z' then return true end return tx:judge { verb = 'take', "
               "customer = 'z', seats = { '1:A2' } }"),
         { "book 1 ann A1", "{}" });
}

/* A rejection from a `seat` rule refers to that seat unless it names another. */
static void test_seat_rule_rejection_names_seat(void **state)
{
    (void)state;
    PLAY(VENUE,
         RULES("rule { name = 'x', seat = function(tx, ask, seat) if seat.label == 'B1' then deny "
               "'SEAT is kept' end return true end }"),
         { "book 1 ann B1", "!DENIED B1 is kept; possible: B2 {'seat':'B1','alternative':['B2']}" },
         RULES("rule { name = 'x', seat = function(tx, ask, seat) deny { message = 'SEAT is kept', "
               "seat = 'A4' } end }"),
         { "book 1 ann B1", "!DENIED A4 is kept {'seat':'A4'}" });
}

/* A rule may suggest alternatives as labels. They are shown only if all rules would allow them. */
static void test_alternatives_as_labels(void **state)
{
    (void)state;
#define ONLY(alternative)                                                                          \
    CHECK("if ask.seats[1].label ~= 'A1' then return true end return nil, { message = 'no', "      \
          "seat = 'A1', alternative = " alternative " }")
    PLAY(VENUE, ONLY("{ 'B2' }"), { "book 1 ann A1", "!DENIED no; possible: B2" },
         ONLY("{ ask.event:seat 'B2' }"), { "book 1 ann A1", "!DENIED no; possible: B2" },
         ONLY("{ 'Z9' }"), { "book 1 ann A1", "!DENIED no; possible: A2" });
#undef ONLY
}

/* Reading an unknown field of an ask raises an error, while absent optional fields are nil. */
static void test_ask_is_strict(void **state)
{
    (void)state;
    PLAY(VENUE, CHECK("\n return ask.costumer ~= 'bob'"),
         { "book 1 ann A1",
           "!INTERNAL policy.lua:3: ask has no field 'costumer'; did you mean 'customer'?" },
         CHECK("return ask[1]"),
         { "book 1 ann A1", "!INTERNAL policy.lua:2: ask has no field '1'" },
         CHECK("return not (ask.order or ask.metadata or ask.expires_at or ask.count or "
               "ask.exchange or ask.codes.x or ask.user.roles.x)"),
         { "book 1 ann A1", "{}" },
         { "policy return policy { price = function(tx, ask) return ask.sise end }", "" },
         { "book 1 ann A2", "!INTERNAL policy.lua:1: ask has no field 'sise'" });
}

/* Prices must be integers, and numeric strings are not converted. */
static void test_prices_must_be_integers(void **state)
{
    (void)state;
#define PRICE(value) { "policy return policy {\n price = function() return " value " end }", "" }
    PLAY(VENUE, PRICE("'100'"),
         { "book 1 ann A1", "!INTERNAL a price function must return a nonnegative integer in minor "
                            "units, but the one at policy.lua:2 returned the string '100'" },
         PRICE("' 0x10 '"), { "book 1 ann A1", "!INTERNAL returned the string ' 0x10 '" },
         PRICE("nil"), { "book 1 ann A1", "!INTERNAL the one at policy.lua:2 returned nil" },
         PRICE("1.5"), { "book 1 ann A1", "!INTERNAL returned 1.5" }, PRICE("100"),
         { "book 1 ann A1", "{'price':100}" });
#undef PRICE
}

/* SEAT in a message is replaced by the label of the seat or area, or by "a seat" if there is
 * none. */
static void test_seat_in_messages(void **state)
{
    (void)state;
    PLAY({ "add-event 1 {'rows':[{'row':'A','seats':5}],'areas':[{'name':'FLOOR','capacity':5,"
           "'category':'standing'}]}",
           "{}" },
         { "policy local rules = require 'usher.rules' return policy { price = rules.price_zones { "
           "stalls = 5 } }",
           "" },
         { "book 1 ann A1", "!DENIED A1 has no price {'rule':'price_zones','seat':'A1'}" },
         { "book 1 ann FLOOR*2", "!DENIED FLOOR has no price {'seat':'FLOOR'}" },
         { "best 1 ann 2", "!DENIED A1 has no price {'seat':'A1'}" },
         { "best 1 ann 2 --category standing", "!DENIED FLOOR has no price" },
         CHECK("return nil, 'SEAT is not for you, nor are SEATS'"),
         { "book 1 ann A1", "!DENIED a seat is not for you, nor are SEATS" },
         CHECK("return nil, { message = 'no SEAT', seat = ask.event:area 'FLOOR' }"),
         { "book 1 ann A1", "!DENIED no FLOOR" });
}

#define COMMAND(args, body)                                                                        \
    {                                                                                              \
        "policy return policy { commands = { command { name = 'c', summary = 's', example = 'c', " \
        "args = { " args " }, run = function(tx, req)\n " body " end } } }",                       \
            ""                                                                                     \
    }

/* A category argument is looked up in the preceding event, or in the events of the preceding
 * order. */
static void test_category_argument(void **state)
{
    (void)state;
    PLAY(
        VENUE, { "o = book 1 ann A1", "{}" },
        COMMAND("{ 'event', 'event' }, { 'category', 'category' }", "return { is = req.category }"),
        { "c 1 gold", "{'is':'gold'}" },
        { "c 1 golf", "!NOTFOUND event 1 has no category 'golf'; its categories are" },
        { "c 2 gold", "!NOTFOUND" },
        COMMAND("{ 'order', 'order' }, { 'category', 'category' }", "return { is = req.category }"),
        { "c $o gold", "{'is':'gold'}" },
        { "c $o golf", "!NOTFOUND event 1 has no category 'golf'" },
        COMMAND("{ 'category', 'category' }", "return { is = req.category }"),
        { "c golf", "{'is':'golf'}" });
}

/* A command can reject a request by returning nil, message, code, which undoes its effects. */
static void test_command_rejects_by_returning_nil(void **state)
{
    (void)state;
    PLAY(VENUE, COMMAND("", "tx:set('k', 1) return nil, 'not now', 'CONFLICT'"),
         { "c", "!CONFLICT not now" }, { "get k", "!NOTFOUND" },
         COMMAND("", "return nil, 'not now'"), { "c", "!DENIED not now" },
         COMMAND("", "return nil, 'not now', 'NO'"),
         { "c", "!INTERNAL command 'c' returned the unknown error code 'NO'" },
         COMMAND("", "return nil, { message = 'x', code = 'LIMIT' }"), { "c", "!LIMIT x" },
         COMMAND("", "tx:set('k', 1) return nil, 404"),
         { "c", "!INTERNAL command 'c' returned nil and a number; to reject a request" },
         { "get k", "!NOTFOUND" });
}

/* If a command omits a required argument of a tx method, the error is INTERNAL and does not blame
 * the client. */
static void test_missing_tx_arguments_are_internal_errors(void **state)
{
    (void)state;
    PLAY(VENUE, COMMAND("", "return tx:book { customer = 'ann', seats = { 'A3' } }"),
         { "c", "!INTERNAL policy.lua:2: seat 'A3' has no event" },
         COMMAND("", "return tx:book { customer = 'ann', seats = { { seat = 'A3' } } }"),
         { "c", "!INTERNAL policy.lua:2: seat 'A3' has no event" },
         COMMAND("", "return tx:book { seats = { '1:A3' } }"),
         { "c", "!INTERNAL policy.lua:2: tx:book: customer is missing" },
         COMMAND("", "return tx:best { event = tx:event '1' }"),
         { "c", "!INTERNAL policy.lua:2: tx:best: count is missing" },
         COMMAND("", "return tx:best { event = tx:event '1', count = 0 }"),
         { "c", "!BADARG a party" }, { "book 1 ann X9", "!NOTFOUND" },
         { "policy return policy {\n best = { score = function() end } }", "" },
         { "best 1 ann 2",
           "!INTERNAL tx:best: a score must return a number, but the function at policy.lua:2 "
           "returned nil" });
}

/* An out-of-memory error gives the source line, both in a request and while loading. */
static void test_out_of_memory_reports_line(void **state)
{
    (void)state;
    PLAY(VENUE,
         { "policy return policy { rules = { rule { name = 'r', check = function(tx, ask)\n"
           "local s = 'x'\nwhile true do s = s .. s end end } } }",
           "" },
         { "book 1 ann A1", "!INTERNAL ran out of memory at policy.lua:3" },
         { "policy local s = 'x'\nwhile true do s = s .. s end",
           "!policy.lua:2: the policy ran out of memory while loading" });
}

/* An argument may have any name, including `command`. */
static void test_argument_called_command(void **state)
{
    (void)state;
    PLAY(VENUE, COMMAND("{ 'command', 'string' }", "return { it = req.command }"),
         { "c ferry", "{'it':'ferry'}" });
}

/* The policy VM reads every userdata as one of its objects, so scripts cannot create secrets. */
static void test_policy_cannot_create_secrets(void **state)
{
    (void)state;
    PLAY(VENUE, { DO("", "return { s = require('engine.codecs').crypto.secret('a', 'b') }"), "" },
         { "t 1", "!INTERNAL module 'engine.codecs' not found" },
         { DO("", "return { s = require('usher.crypto').secret('a', 'b') }"), "" },
         { "t 1", "!INTERNAL secret" },
         { DO("", "return { s = require('usher.crypto').base64 'a' }"), "" },
         { "t 1", "{'s':'YQ=='}" });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_check_must_return_a_verdict),
        cmocka_unit_test(test_malformed_rejections),
        cmocka_unit_test(test_recursive_rules),
        cmocka_unit_test(test_seat_rule_rejection_names_seat),
        cmocka_unit_test(test_alternatives_as_labels),
        cmocka_unit_test(test_ask_is_strict),
        cmocka_unit_test(test_prices_must_be_integers),
        cmocka_unit_test(test_seat_in_messages),
        cmocka_unit_test(test_category_argument),
        cmocka_unit_test(test_command_rejects_by_returning_nil),
        cmocka_unit_test(test_missing_tx_arguments_are_internal_errors),
        cmocka_unit_test(test_out_of_memory_reports_line),
        cmocka_unit_test(test_argument_called_command),
        cmocka_unit_test(test_policy_cannot_create_secrets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
