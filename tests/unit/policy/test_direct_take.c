/* Labels: slow */
/* Checks that the C fast paths of `book` and `hold` give the same responses and effects as the Lua
 * code. */
#include "base/hash.h"
#include "base/ticket_cipher.h"
#include "lib/play.h"
#include "policy/vm/vm.h"

#define WORDS_MAX 48
#define COUNT(a)  (sizeof(a) / sizeof(a)[0])

enum { DIRECT, IN_LUA };

struct vm_pair {
    struct play play[2];
    struct policy_response answer[2];
    uint64_t seed;
    unsigned granted, rejected;
};

static const char chart_json[] =
    "{'rows':[{'name':'A','seats':12,'category':'gold'},{'name':'B','seats':12}],"
    "'areas':[{'name':'FLOOR','capacity':6}]}";

static void play_both(struct vm_pair *t, const char *line, const char *want)
{
    play(&t->play[DIRECT], line, want);
    play(&t->play[IN_LUA], line, want);
}

static void add_event(struct vm_pair *t, const char *id)
{
    char line[300];
    (void)snprintf(line, sizeof line, "add-event %s %s --currency EUR", id, chart_json);
    play_both(t, line, "{}");
}

/* Raises the store's feature level, so that bookings write to the ledger, and sets a ticket key. */
static void enable_ledger(struct store *s)
{
    static const char level[4] = { LEVEL_ORDERS_AND_PLUGINS };
    struct effect f = { .kind = EFFECT_RECORD_SET,
                        .id = span_of(FEATURE_RECORD),
                        .text = span_make(level, sizeof level) };
    struct error e = { 0 };
    store_group_begin(s, 0, 0);
    store_tx_begin(s);
    assert_int_equal(store_do(s, &f, &e), 0);
    f.id = span_of(TICKET_KEY_RECORD);
    f.text = span_of("0123456789abcdef");
    assert_int_equal(store_do(s, &f, &e), 0);
    store_tx_end(s);
    store_group_seal(s);
    store_group_commit(s);
}

/* Opens two VMs. The second has an override folder, which disables the fast path. */
static void open_pair(struct vm_pair *t, const char *policy)
{
    memset(t, 0, sizeof *t);
    assert_int_equal(unsetenv("USHER_LUA"), 0);
    play_open(&t->play[DIRECT]);
    assert_int_equal(setenv("USHER_LUA", "lua", 1), 0);
    play_open(&t->play[IN_LUA]);
    enable_ledger(t->play[DIRECT].store);
    enable_ledger(t->play[IN_LUA].store);
    add_event(t, "1");
    add_event(t, "closed");
    play_both(t, "close-event closed", "{}");
    if (policy != NULL) {
        play_both(t, policy, "");
    }
}

static void close_pair(struct vm_pair *t)
{
    for (size_t i = 0; i < 2; i++) {
        policy_response_free(&t->answer[i]);
        play_close(&t->play[i]);
    }
}

static uint64_t draw(struct vm_pair *t, uint64_t below) { return hash_mix(++t->seed, 3) % below; }

/* Picks a random entry of `words`, favoring the first. */
static struct span draw_word(struct vm_pair *t, const char *const *words, size_t count)
{
    return span_of(words[draw(t, 3) > 0 ? 0 : draw(t, count)]);
}

static size_t draw_seats(struct vm_pair *t, struct span *words)
{
    static const char *const odd[] = {
        "a3", "Z9", "FLOOR", "FLOOR*2", "A1..A3", "B2=child", "1:B4"
    };
    static char labels[WORDS_MAX][8];
    size_t count = draw(t, 20) == 0 ? 7 + draw(t, 4) : 1 + draw(t, 3);
    uint64_t first = draw(t, 24), step = draw(t, 20) > 0;
    for (size_t i = 0; i < count; i++) {
        unsigned seat = (unsigned)((first + i * step) % 24);
        (void)snprintf(labels[i], sizeof labels[i], "%c%u", seat < 12 ? 'A' : 'B', seat % 12 + 1);
        words[i] = span_of(draw(t, 20) == 0 ? odd[draw(t, COUNT(odd))] : labels[i]);
    }
    return count;
}

/* Picks random options from the command's definition, so that future options are covered too. */
static size_t draw_options(struct vm_pair *t, const struct command_def *def, struct span *words)
{
    static const char *const durations[] = { "5m", "0", "2h" };
    static const char *const metadata[] = { "{\"a\":1}", " {}", "[1]", "7" };
    static const char *const texts[] = { "SPRING", "1" };
    static char names[WORDS_MAX][40];
    size_t count = 0;
    for (const struct arg_def *a = def->args; a < def->args + def->args_count; a++) {
        if (a->option && draw(t, 6) == 0) {
            (void)snprintf(names[count], sizeof names[count], "--%s", a->name);
            words[count] = span_of(names[count]);
            words[count + 1] = a->type == ARG_DURATION ? draw_word(t, durations, COUNT(durations))
                               : a->type == ARG_JSON   ? draw_word(t, metadata, COUNT(metadata))
                               : a->type == ARG_MONEY || a->type == ARG_TIME
                                   ? span_of("900")
                                   : draw_word(t, texts, COUNT(texts));
            count += a->type == ARG_BOOL ? 1 : 2;
        }
    }
    if (draw(t, 30) == 0) {
        words[count++] = span_of("--dry-run");
    }
    return count;
}

static void assert_same_bytes(const struct buf *a, const struct buf *b)
{
    if (!span_eq(buf_span(a), buf_span(b))) {
        fail_msg("direct: %.*s\nin Lua: %.*s", SPAN_ARG(buf_span(a)), SPAN_ARG(buf_span(b)));
    }
}

static void call_both(struct vm_pair *t, const struct span *words, size_t count)
{
    const struct policy_response *a = &t->answer[DIRECT], *b = &t->answer[IN_LUA];
    struct buf effects[2] = { BUF_INIT, BUF_INIT };
    /* Make both VMs generate the same order ID. */
    t->play[DIRECT].policy->random = t->play[IN_LUA].policy->random;
    for (size_t i = 0; i < 2; i++) {
        struct call call = { 0 };
        struct error e = { 0 };
        assert_int_equal(call_parse(t->play[i].registry, count, words, &call, &e), 0);
        play_evaluate(&t->play[i], &call, false, NULL, &t->answer[i]);
        struct span made = store_tx_effects(t->play[i].store);
        buf_put(&effects[i], made.data, made.len);
        call_free(&call);
    }
    assert_string_equal(a->error.message, b->error.message);
    assert_string_equal(a->error.hint, b->error.hint);
    assert_int_equal(a->code, b->code);
    assert_same_bytes(&a->json, &b->json);
    assert_same_bytes(&a->fields, &b->fields);
    assert_same_bytes(&effects[DIRECT], &effects[IN_LUA]);
    assert_true(span_eq(a->order, b->order) && a->index == b->index && a->wrote == b->wrote);
    buf_free(&effects[DIRECT]);
    buf_free(&effects[IN_LUA]);
}

static void call_at_random(struct vm_pair *t)
{
    static const char *const events[] = { "1", "1", "closed", "none" };
    static const char *const customers[] = { "ann", "bob", "eve", "zo\xc3\xab\"" };
    struct span words[WORDS_MAX] = { span_of(draw(t, 2) == 0 ? "book" : "hold") };
    words[1] = draw_word(t, events, COUNT(events));
    words[2] = span_of(customers[draw(t, COUNT(customers))]);
    size_t count = 3 + draw_seats(t, words + 3);
    count += draw_options(t, registry_find(t->play[DIRECT].registry, words[0]), words + count);
    call_both(t, words, count);
    t->granted += t->answer[DIRECT].code == 0;
    t->rejected += t->answer[DIRECT].code != 0;
}

/* Runs a command and returns whether it took the fast path, which executes no Lua instructions
 * under the default policy. */
static bool is_direct(struct vm_pair *t, const char *line)
{
    struct play *p = &t->play[DIRECT];
    play(p, line, "{}");
    uint64_t effects = strncmp(line, "book", 4) == 0 ? 2 : 1; /* A booking has a ledger entry. */
    const uint64_t frames = 4; /* Lua may allocate call frames. A command in Lua costs over 15. */
    return p->policy->sb.spent <= effects * POLICY_INSTRUCTIONS_PER_EFFECT + frames;
}

static void compare_under(unsigned calls, const char *policy)
{
    struct vm_pair t;
    open_pair(&t, policy);
    for (unsigned i = 1; i <= calls; i++) {
        call_at_random(&t);
        if (i % 10 == 0) {
            play_both(&t, "remove-event 1 --cancel-orders", "{}");
            add_event(&t, "1");
        }
    }
    assert_in_range(t.granted, calls / 10, calls);
    assert_in_range(t.rejected, calls / 10, calls);
    close_pair(&t);
}

static void test_default_policy(void **state)
{
    (void)state;
    compare_under(1000, NULL);
}

static void test_rules_and_prices(void **state)
{
    (void)state;
    compare_under(1000, "policy local rules = require 'usher.rules' return policy { name = 'p',"
                        "rules = { rules.max_per_customer(4), rules.no_orphans() },"
                        "price = rules.price_zones { gold = 900, default = { 500, child = 100 } },"
                        "charges = { { text = 'Fee', per = 'ticket', price = 50 } } }");
}

#define WITH_RULES "policy local rules = require 'usher.rules' "

/* Each kind of bound is reached, alone and in combination with others. */
static void test_bounds_of_rules(void **state)
{
    (void)state;
    compare_under(300, WITH_RULES "return policy { rules = { rules.max_per_customer(3) } }");
    compare_under(300, WITH_RULES
                  "return policy { rules = { rules.hold_cap(2), rules.quota { child = 1 },"
                  "rules.party { min = 2, max = 7 }, rules.party { max = 2 } } }");
}

/* The rules after the built-in ones still run, whatever they return, and see the same request. */
static void test_handwritten_rules(void **state)
{
    (void)state;
    compare_under(
        1000, WITH_RULES
        "local wrapped = rules.max_per_customer(9) local check = wrapped.check "
        "function wrapped.check(tx, ask) return ask.size ~= 7 and check(tx, ask) end "
        "return policy { rules = { rules.party { max = 8 }, wrapped, function(tx, ask)"
        "  local seat = ask.seats[1].label"
        "  if seat == 'A1' then return end"
        "  if seat == 'A2' then return nil, { message = ask.after, seat = ask.seats[1] } end"
        "  if seat == 'A3' then deny { message = ask.command, code = 'LIMIT' } end"
        "  if seat == 'A4' then error('a mistake', 2) end"
        "  if seat == 'A5' then return 'text' end"
        "  if seat == 'A6' then tx:set('a', 1) end"
        "  if seat == 'A7' then ask.user.roles.vip = true end"
        "  if seat == 'A8' then ask.customer = 'ann' end"
        "  if seat == 'A9' then return ask.sise end"
        "  return seat == 'B1' and 1 or true, 'ignored' end,"
        "rules.max_per_customer(2, { exempt = { 'vip' } }),"
        "rule { name = 's', seat = function(_, _, seat) return seat.label ~= 'B7' end },"
        "function(_, ask) return ask.seats[1].label ~= 'B9' end } }");
}

/* A price list may lack a category or a ticket type, and the policy may change it. */
static void test_price_lists(void **state)
{
    (void)state;
    compare_under(300, WITH_RULES
                  "return policy { price = rules.price_zones { gold = { 9, child = 1 } } }");
    compare_under(300,
                  WITH_RULES "local zones, n = { gold = 1, default = 2 }, 0 "
                             "local odd = { 3, 4.0, 4.5, -1, '5', 1 << 62, { 6 }, { child = 7 },"
                             "  setmetatable({}, { __index = function() return 8 end }) } "
                             "return policy { price = rules.price_zones(zones), hooks = { take ="
                             "  function() n = n + 1 zones.gold = odd[n % 10] end } }");
}

/* A `charges` function returns random combinations of valid and invalid members. */
static void test_charges_functions(void **state)
{
    (void)state;
    compare_under(
        1000,
        "policy local n = 1 "
        "local function draw(below) n = n * 48271 % 2147483647 return n % below end "
        "local values = { { 'text', 'A', '', 7, ('x'):rep(60), ('x'):rep(61), string.char(255) },"
        "  { 'price', -50, 0, 1.0, 1000000000000, 1000000000001, '1' }, { 'other', 1, true, 'x' },"
        "  { 'percent', 7.7, -10, 0, 100, 100.001, 0.0005, 0 / 0 }, { 1, 'x', 1 },"
        "  { 'per', 'ticket', 'order', 'seat' }, { 'included', true, false, 1 },"
        "  { 'refundable', true, false }, { 'same_base', true, false }, { 'skip_free', true, false "
        "} } "
        "return policy { price = function(_, _, seat) return draw(3) * 500 end,"
        "charges = function(tx, ask, event)"
        "  local list = {}"
        "  for i = 1, draw(20) == 0 and 8 + draw(2) or draw(3) do"
        "    list[i] = { text = event.id .. i, [draw(2) == 0 and 'price' or 'percent'] = ask.price "
        "% 7 + 1 }"
        "    for _ = 1, i < 3 and draw(3) or 0 do"
        "      local one = values[1 + draw(#values)]"
        "      list[i][one[1]] = one[2 + draw(#one)] end end"
        "  return ({ false, 'x', { 1 }, list[1], { [2] = list[1] }, { list[1], list[1] } "
        "})[draw(60)]"
        "    or draw(30) > 0 and list or nil end }");
}

/* A TAKEN rejection from a rule or hook gets the Lua command's suggestions, and earlier effects of
 * hooks are undone. */
static void test_hooks_and_their_rejections(void **state)
{
    (void)state;
    compare_under(1000,
                  "policy return policy { name = 'p', rules = { rule { name = 'r', code = 'TAKEN',"
                  "check = function(tx, ask) return ask.seats[1].label ~= 'A5', 'kept' end } },"
                  "hooks = { take = function(tx, order)"
                  "  tx:set('last', { order.id, tx:codes(order).SPRING })"
                  "  if order.customer == 'eve' and #order.seats == 1 then error 'a mistake' end"
                  "  if order.customer == 'bob' then"
                  "    tx:book { customer = 'guide', event = '1', seats = { 'B12' } } end end } }");
}

/* Typical calls take the fast path. */
static void test_usual_calls_run_no_lua(void **state)
{
    (void)state;
    struct vm_pair t;
    open_pair(&t, NULL);
    assert_true(is_direct(&t, "book 1 ann A1 A2"));
    assert_true(is_direct(&t, "hold 1 ann A3 --ttl 5m --metadata {'a':1}"));
    assert_true(is_direct(&t, "book 1 ann B1 --method card --reference r1"));
    assert_true(is_direct(&t, "book 1 ann B2 --unpaid"));
    assert_false(is_direct(&t, "book 1 ann A4..A5"));
    close_pair(&t);
}

/* An argument that the fast path does not know must reach the Lua command, even if a known argument
 * has the same type. Changing the name of each option simulates a newly added one. */
static void test_unknown_arguments_run_lua(void **state)
{
    (void)state;
    struct vm_pair t;
    open_pair(&t, NULL);
    const char *const commands[] = { "book", "hold" };
    for (size_t i = 0; i < COUNT(commands); i++) {
        const struct command_def *def =
            registry_find(t.play[DIRECT].registry, span_of(commands[i]));
        for (size_t k = 0; k < def->args_count; k++) {
            if (def->args[k].option) {
                def->args[k].name[0] = 'x';
            }
        }
    }
    assert_false(is_direct(&t, "book 1 ann A1 --xode SPRING"));
    assert_false(is_direct(&t, "book 1 ann A2 --xetadata {'a':1}"));
    assert_false(is_direct(&t, "hold 1 ann A3 --xtl 5m"));
    assert_true(is_direct(&t, "book 1 ann A4"));

    /* Loading a policy replaces the definitions, so the usual options are known again. */
    play(&t.play[DIRECT], "policy return policy {}", "");
    assert_true(is_direct(&t, "hold 1 ann A5 --ttl 5m --metadata {'a':1}"));
    close_pair(&t);
}

static void test_own_command_wins(void **state)
{
    (void)state;
    assert_int_equal(unsetenv("USHER_LUA"), 0);
    PLAY({ "add-event 1 {'rows':[{'name':'A','seats':4}]}", "{}" },
         { "policy return policy { name = 'p', commands = { command { name = 'book', group = 'g',"
           "summary = 's', example = 'book', args = { { 'event', 'event' }, { 'customer', "
           "'customer' }, { 'seats', 'seat', many = true } },"
           "run = function() return { own = true } end } } }",
           "" },
         { "book 1 ann A1", "{'own':true}" }, { "hold 1 ann A1", "{'status':'held'}" });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_default_policy),
        cmocka_unit_test(test_rules_and_prices),
        cmocka_unit_test(test_bounds_of_rules),
        cmocka_unit_test(test_handwritten_rules),
        cmocka_unit_test(test_price_lists),
        cmocka_unit_test(test_charges_functions),
        cmocka_unit_test(test_hooks_and_their_rejections),
        cmocka_unit_test(test_usual_calls_run_no_lua),
        cmocka_unit_test(test_unknown_arguments_run_lua),
        cmocka_unit_test(test_own_command_wins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
