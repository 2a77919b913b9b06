/* Implements tx:event_rechart, which replaces the chart of an event that has sold seats.
 *
 * The leader maps old seats to new seats once, and writes that mapping to the log for the other
 * nodes. Seats for which the caller names no new seat are matched by the first of these that
 * applies:
 *
 * 1. The alias (a second name for the seat), if the seat has one and the new chart uses aliases.
 *    Labels can then change freely.
 * 2. The printed position (section, row and number), if it is unique.
 * 3. The label.
 *
 * If an occupied seat has no match, it is reported and nothing changes. */
#include <lauxlib.h>
#include <string.h>

#include "base/hash.h"
#include "policy/objects/object.h"
#include "policy/objects/object_charts.h"
#include "policy/rules/rules.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"

#define REPORTED_MAX LIST_MAX /* Maximum number of seats in each list of the result. */
#define PLACES_ARG   4        /* The optional table from old labels to new ones. */
#define NUMBERS_ARG  5        /* Only for tx:event_reseat. */
#define LOST_PREFIX  POLICY_INTERNAL_PREFIX "lost-places:" /* Followed by an order's ID. */

#define SHARED_KEY (UINT32_C(1) << 31) /* Marks a slot whose key belongs to several seats. */

/* A hash table from printed positions to seats. Unlike a sort, filling it can report that the node
 * is still busy. */
struct printed {
    size_t slots_count;
    uint32_t *slots; /* Each has a seat's number + 1, or 0. They follow `keys` in memory. */
    uint64_t keys[]; /* The printed_key() of each seat. */
};

/* ---- Matching old seats to new ones ---------------------------------------------------------- */

/* Returns a hash of the position that is printed on a seat's ticket: the section name, the row name
 * and the digits at the end of the seat's label. */
static uint64_t printed_key(const struct chart *c, uint32_t seat)
{
    struct chart_row row = chart_row(c, chart_seat_row(c, seat));
    struct span label = chart_label(c, seat), section = chart_section_name(c, row.section);
    size_t digits_start = label.len;
    while (digits_start > 0 && label.data[digits_start - 1] >= '0' &&
           label.data[digits_start - 1] <= '9') {
        digits_start--;
    }
    /* If the label does not end in a digit, hash the whole label. */
    digits_start = digits_start == label.len ? 0 : digits_start;
    uint64_t key = hash64(section.data, section.len);
    key = hash64_seed(row.name.data, row.name.len, key);
    return hash64_seed(label.data + digits_start, label.len - digits_start, key);
}

/* Returns the slot that has `key`, or the empty one where it belongs. */
static uint32_t *printed_slot(const struct printed *t, uint64_t key)
{
    size_t i = key % t->slots_count;
    while (t->slots[i] != 0 && t->keys[(t->slots[i] & ~SHARED_KEY) - 1] != key) {
        i = (i + 1) % t->slots_count;
    }
    return &t->slots[i];
}

/* Returns the table of the chart's seats, and pushes the userdata that owns it. [-0, +1] */
static struct printed *push_printed(lua_State *L, const struct chart *c)
{
    uint32_t n = chart_seats(c);
    size_t slots_count = 2 * (size_t)n + 1, slots_bytes = slots_count * sizeof(uint32_t);
    struct printed *t = lua_newuserdatauv(L, sizeof *t + n * sizeof *t->keys + slots_bytes, 0);
    t->slots_count = slots_count;
    t->slots = memset(t->keys + n, 0, slots_bytes);
    for (uint32_t i = 0; i < n; i++) {
        store_busy_with_seat(vm_store(L), i);
        t->keys[i] = printed_key(c, i);
        uint32_t *slot = printed_slot(t, t->keys[i]);
        *slot = *slot == 0 ? i + 1 : *slot | SHARED_KEY;
    }
    return t;
}

/* Returns the seat whose section, row and number have the hash `key`, or -1 unless there is exactly
 * one such seat. */
static int64_t find_printed(const struct printed *t, uint64_t key)
{
    uint32_t slot = *printed_slot(t, key);
    return (slot & SHARED_KEY) != 0 ? -1 : (int64_t)slot - 1;
}

static struct span alias_of(const struct chart *c, uint32_t seat)
{
    struct chart_seat s;
    chart_seat(c, seat, &s);
    return s.alias;
}

static bool has_aliases(const struct chart *c)
{
    for (uint32_t i = 0; i < chart_seats(c); i++) {
        if (alias_of(c, i).len > 0) {
            return true;
        }
    }
    return false;
}

/* Returns the seat with exactly this alias, or -1. */
static int64_t find_alias(const struct chart *c, struct span alias)
{
    int64_t n = chart_find(c, alias);
    /* chart_find() also matches labels and may ignore case, so check its result. */
    return n >= 0 && span_eq(alias_of(c, (uint32_t)n), alias) ? n : -1;
}

/* Returns the seat with exactly this label, or -1. */
static int64_t find_label(const struct chart *c, struct span label)
{
    int64_t n = chart_find(c, label);
    /* chart_find() also matches aliases and may ignore case, so check its result. */
    return n >= 0 && span_eq(chart_label(c, (uint32_t)n), label) ? n : -1;
}

/* Returns the number plus 1 that the caller has chosen in the chart `to` for the seat or area
 * `label`, or 0. Marks it in `taken`. [-0, +0] */
static uint32_t chosen_place(lua_State *L, struct span label, const struct chart *to,
                             int64_t (*find)(const struct chart *, struct span), bool *taken)
{
    int64_t number = -1;
    if (lua_isnil(L, PLACES_ARG)) {
        return 0;
    }
    vm_push_span(L, label);
    if (lua_rawget(L, PLACES_ARG) != LUA_TNIL) {
        number = lua_type(L, -1) == LUA_TSTRING ? find(to, vm_to_span(L, -1)) : -1;
        if (number < 0 || taken[number]) {
            return (uint32_t)vm_rejectf(
                L, ERR_BADARG, "the place for %.*s is not in the new chart, or is given twice",
                SPAN_ARG(label));
        }
        taken[number] = true;
    }
    lua_pop(L, 1);
    return (uint32_t)(number + 1);
}

/* Likewise for the next of the packed `numbers`. [-0, +0] */
static uint32_t chosen_number(lua_State *L, struct reader *numbers, const struct chart *to,
                              bool *taken)
{
    uint32_t number = reader_u32(numbers);
    if (numbers->failed || number > chart_seats(to) || (number > 0 && taken[number - 1])) {
        return (uint32_t)vm_rejectf(
            L, ERR_BADARG,
            "a seat's number is missing, is not in the new chart, or is given twice");
    }
    if (number > 0) {
        taken[number - 1] = true;
    }
    return number;
}

/* Returns an array that maps each old seat to its new number + 1, or to 0 if it has no match.
 * Unless `numbers` is NULL, it has the caller's choices. Pushes the userdata that owns the array.
 * [-0, +1] */
static uint32_t *push_seat_mapping(lua_State *L, const struct chart *from, const struct chart *to,
                                   struct reader *numbers)
{
    uint32_t count = chart_seats(from), new_count = chart_seats(to);
    uint32_t *mapping = lua_newuserdatauv(L, sizeof *mapping * ((size_t)count + 1), 0);
    bool *taken = lua_newuserdatauv(L, (size_t)new_count + 1, 0);
    bool aliases = has_aliases(to);
    /* An index of the new seats by the section, row and number that are printed on a ticket. */
    const struct printed *printed = NULL;
    memset(taken, 0, (size_t)new_count + 1);
    for (uint32_t i = 0; i < count; i++) {
        store_busy_with_seat(vm_store(L), i);
        mapping[i] = numbers != NULL ? chosen_number(L, numbers, to, taken)
                                     : chosen_place(L, chart_label(from, i), to, find_label, taken);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct span alias = alias_of(from, i);
        int64_t match;
        store_busy_with_seat(vm_store(L), i);
        if (mapping[i] > 0) {
            continue;
        }
        /* Match by alias if both charts use aliases. Otherwise match by section, row and number,
         * and failing that by label. */
        if (alias.len > 0 && aliases) {
            match = find_alias(to, alias);
        } else {
            printed = printed != NULL ? printed : push_printed(L, to);
            match = find_printed(printed, printed_key(from, i));
            match = match >= 0 ? match : find_label(to, chart_label(from, i));
        }
        /* Each new seat is used only once. If there is no match, the write to `taken` goes to a
         * spare element at the end. */
        mapping[i] = match >= 0 && !taken[match] ? (uint32_t)match + 1 : 0;
        taken[match >= 0 ? match : new_count] = true;
    }
    lua_pop(L, printed != NULL ? 2 : 1); /* Pop the userdata of `taken` and `printed`. */
    return mapping;
}

/* Likewise for the areas, which are otherwise matched by name. [-0, +1] */
static uint32_t *push_area_mapping(lua_State *L, const struct chart *from, const struct chart *to)
{
    uint32_t count = chart_areas(from), new_count = chart_areas(to);
    uint32_t *mapping = lua_newuserdatauv(L, sizeof *mapping * ((size_t)count + 1), 0);
    bool *taken = lua_newuserdatauv(L, (size_t)new_count + 1, 0);
    memset(taken, 0, (size_t)new_count + 1);
    for (uint32_t i = 0; i < count; i++) {
        mapping[i] = chosen_place(L, chart_area(from, i).name, to, chart_find_area, taken);
    }
    for (uint32_t i = 0; i < count; i++) {
        struct span name = chart_area(from, i).name;
        int64_t match = chart_find_area(to, name); /* It may ignore case, unlike the effect. */
        if (mapping[i] == 0 && match >= 0 && !taken[match] &&
            span_eq(chart_area(to, (uint32_t)match).name, name)) {
            mapping[i] = (uint32_t)match + 1;
            taken[match] = true;
        }
    }
    lua_pop(L, 1);
    return mapping;
}

/* ---- Reporting the changes ------------------------------------------------------------------- */

/* Returns true if seat `a` of the old chart and seat `b` of the new one have the same row and
 * section names. */
static bool same_row(const struct chart *from, uint32_t a, const struct chart *to, uint32_t b)
{
    struct chart_row x = chart_row(from, chart_seat_row(from, a));
    struct chart_row y = chart_row(to, chart_seat_row(to, b));
    return span_eq(x.name, y.name) &&
           span_eq(chart_section_name(from, x.section), chart_section_name(to, y.section));
}

static struct span category_of(const struct chart *c, uint32_t seat)
{
    return chart_category_name(c, chart_seat_category(c, seat));
}

static void set_text(lua_State *L, const char *name, struct span text)
{
    vm_push_span(L, text);
    lua_setfield(L, -2, name);
}

/* Appends an entry for a seat to a list. The list is the field `list_name` of the table on top of
 * the stack. The entry has the seat's old label, `new_label` unless that is empty, and the order
 * and customer that occupy the seat, if any. Does nothing if the list already has REPORTED_MAX
 * entries. */
static void report_seat(lua_State *L, const char *list_name, const struct event *ev, uint32_t seat,
                        struct span new_label)
{
    const struct order *o = store_seat_order(vm_store(L), ev, seat);
    lua_getfield(L, -1, list_name);
    lua_Integer n = (lua_Integer)lua_rawlen(L, -1) + 1;
    if (n <= REPORTED_MAX) {
        lua_newtable(L);
        set_text(L, "seat", chart_label(ev->chart, seat));
        if (new_label.len > 0) {
            set_text(L, "to", new_label);
        }
        if (o != NULL) {
            set_text(L, "order", order_id(o));
            set_text(L, "customer", order_customer(o));
        }
        lua_rawseti(L, -2, n);
    }
    lua_pop(L, 1);
}

/* Pushes {kept=, moved={...}, renamed={...}, lost={...}}, which describes how the new chart `to`
 * affects the seats that are not free. A seat is lost if it has no match in the new chart. It is
 * moved if its match is in another row or section, and renamed if only the label differs. `kept`
 * counts the others. Any seat with another category is also in the list `recategorized`. Returns
 * the number of lost seats. [-0, +1] */
static uint32_t push_changes(lua_State *L, const struct event *ev, const struct chart *to,
                             const uint32_t *mapping)
{
    static const char *const lists[] = { "moved", "renamed", "lost", "recategorized" };
    uint32_t kept = 0, lost = 0;
    lua_newtable(L);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        lua_newtable(L);
        lua_setfield(L, -2, lists[i]);
    }
    for (uint32_t i = 0; i < chart_seats(ev->chart); i++) {
        store_busy_with_seat(vm_store(L), i);
        if (store_seat(vm_store(L), ev, i) == SEAT_FREE) {
            continue;
        }
        /* mapping[i] is the seat's new number + 1, or 0 if it has no match. */
        if (mapping[i] == 0) {
            lost++;
            report_seat(L, "lost", ev, i, SPAN_EMPTY);
            continue;
        }
        struct span label = chart_label(to, mapping[i] - 1);
        if (!same_row(ev->chart, i, to, mapping[i] - 1)) {
            report_seat(L, "moved", ev, i, label);
        } else if (!span_eq(label, chart_label(ev->chart, i))) {
            report_seat(L, "renamed", ev, i, label);
        } else {
            kept++;
        }
        if (!span_eq(category_of(ev->chart, i), category_of(to, mapping[i] - 1))) {
            report_seat(L, "recategorized", ev, i, label);
        }
    }
    lua_pushinteger(L, kept);
    lua_setfield(L, -2, "kept");
    return lost;
}

/* ---- Expired holds that lose places ---------------------------------------------------------- */

/* [-0, +1] */
static struct span push_lost_key(lua_State *L, struct span order)
{
    lua_pushliteral(L, LOST_PREFIX);
    vm_push_span(L, order);
    lua_concat(L, 2);
    return vm_to_span(L, -1);
}

bool rechart_took_places(lua_State *L, struct span order)
{
    struct span value;
    bool found = store_kv(vm_store(L), push_lost_key(L, order), &value);
    lua_pop(L, 1);
    return found;
}

struct loss_search {
    lua_State *L; /* The list of keys is on top of its stack. */
    uint32_t event;
    const uint32_t *seats, *areas;
};

static bool list_if_losing(void *arg, const struct order *o)
{
    const struct loss_search *search = arg;
    for (uint32_t i = 0; i < o->places_count; i++) {
        const struct place *p = &o->places[i];
        const uint32_t *mapping = p->number & PLACE_AREA ? search->areas : search->seats;
        if (p->event == search->event && mapping[p->number & ~PLACE_AREA] == 0) {
            (void)push_lost_key(search->L, order_id(o));
            lua_rawseti(search->L, -2, (lua_Integer)lua_rawlen(search->L, -2) + 1);
            break;
        }
    }
    return true;
}

/* Pushes the list of the keys that mark the expired holds with a place that has no match. The
 * effect removes such places, so the rest must not be booked late. [-0, +1] */
static void push_lost_keys(lua_State *L, const struct event *ev, const uint32_t *seats,
                           const uint32_t *areas)
{
    struct loss_search search = { L, ev->number, seats, areas };
    const struct order_filter expired = { .event = ev, .status = ORDER_EXPIRED };
    lua_newtable(L);
    store_orders(vm_store(L), &expired, list_if_losing, &search);
}

/* Sets each key of the list on top of the stack. [-1, +0] */
static void set_keys(lua_State *L)
{
    for (lua_Integer i = 1; lua_rawgeti(L, -1, i) != LUA_TNIL; i++) {
        struct effect f = { .kind = EFFECT_KV_SET,
                            .id = vm_to_span(L, -1),
                            .text = span_of("true") };
        do_effect(L, &f);
        lua_pop(L, 1);
    }
    lua_pop(L, 2);
}

/* With `numbers`, there is no report, and the store rejects the loss of an occupied seat. */
static int rechart(lua_State *L, struct reader *numbers)
{
    object_check_tx(L);
    struct store *s = vm_store(L);
    const struct event *ev = vm_check_event(L, 2);
    struct effect f = { .kind = EFFECT_EVENT_RECHART, .id2 = vm_check_span(L, 3, "chart") };
    const struct chart *to = store_chart(s, f.id2); /* f.id2 is the new chart's ID. */
    if (to == NULL) {
        return vm_rejectf(L, ERR_NOTFOUND, "there is no chart '%.*s'", SPAN_ARG(f.id2));
    }
    lua_settop(L, NUMBERS_ARG);
    bool has_places = !lua_isnil(L, PLACES_ARG);
    if (has_places) {
        luaL_checktype(L, PLACES_ARG, LUA_TTABLE);
    }
    sandbox_charge(L, (uint64_t)chart_seats(ev->chart) + chart_seats(to));
    const uint32_t *areas = push_area_mapping(L, ev->chart, to);
    const uint32_t *mapping = push_seat_mapping(L, ev->chart, to, numbers);
    uint32_t seats = chart_seats(ev->chart),
             count = seats + (has_places ? chart_areas(ev->chart) : 0);
    uint32_t lost = numbers == NULL ? push_changes(L, ev, to, mapping) : 0;
    if (lost == 0) {
        luaL_Buffer encoded;
        object_charts_track(L, ev);
        push_lost_keys(L, ev, mapping, areas);
        /* Copy the event's ID to the Lua stack, because do_effect() can move the event in
         * memory. */
        vm_push_span(L, ev->id);
        f.id = vm_to_span(L, -1);
        /* Encode the mapping as varints, each of at most 5 bytes. */
        uint8_t *bytes = (uint8_t *)luaL_buffinitsize(L, &encoded, (size_t)count * 5), *p = bytes;
        for (uint32_t i = 0; i < count; i++) {
            uint32_t n = i < seats ? mapping[i] : areas[i - seats];
            for (; n >= 0x80; n >>= 7) {
                *p++ = (uint8_t)(n | 0x80);
            }
            *p++ = (uint8_t)n;
        }
        luaL_pushresultsize(&encoded, (size_t)(p - bytes));
        f.text = vm_to_span(L, -1);
        do_effect(L, &f);
        lua_pop(L, 2);
        set_keys(L);
    }
    return numbers == NULL ? 1 : 0;
}

int tx_event_rechart(lua_State *L) { return rechart(L, NULL); }

int tx_event_reseat(lua_State *L)
{
    const struct span packed = vm_check_span(L, NUMBERS_ARG, "the seats' numbers");
    struct reader numbers;
    reader_init(&numbers, packed.data, packed.len);
    return rechart(L, &numbers);
}

int tx_chart_remove(lua_State *L)
{
    object_check_tx(L);
    struct effect f = { .kind = EFFECT_CHART_REMOVE, .id = vm_check_span(L, 2, "the chart's id") };
    do_effect(L, &f);
    return 0;
}
