/* Exports a chart in the table format that tx:chart_put accepts, or as strings for tx:compute. */
#include "policy/tx/tx_plan.h"

#include <lauxlib.h>

#include "policy/objects/object.h"
#include "policy/tx/tx.h"
#include "policy/vm/vm_values.h"
#include "sandbox/lua_fields.h"

static void set_text(lua_State *L, const char *name, struct span text)
{
    if (text.len > 0) {
        fields_set_span(L, name, text);
    }
}

static void set_flag(lua_State *L, const char *name, bool on)
{
    if (on) {
        fields_set_bool(L, name, true);
    }
}

/* Pushes a table that describes one seat. [-0, +1] */
static void push_seat(lua_State *L, const struct chart *c, uint32_t number)
{
    struct chart_seat seat;
    chart_seat(c, number, &seat);
    lua_createtable(L, 0, 5);
    set_text(L, "label", seat.label);
    set_text(L, "alias", seat.alias);
    set_text(L, "category", chart_category_name(c, seat.category));
    if (seat.table >= 0) {
        set_text(L, "table", chart_table_name(c, (uint32_t)seat.table));
    }
    if (chart_has_xy(c)) {
        fields_set_number(L, "x", (lua_Number)seat.x);
        fields_set_number(L, "y", (lua_Number)seat.y);
    }
    set_flag(L, "accessible", seat.flags & CHART_ACCESSIBLE);
    set_flag(L, "companion", seat.flags & CHART_COMPANION);
    set_flag(L, "restricted", seat.flags & CHART_RESTRICTED);
    set_flag(L, "aisle_after", seat.flags & CHART_AISLE_AFTER);
}

void plan_push(lua_State *L, const struct store *s, const struct chart *c)
{
    lua_createtable(L, 0, 2);
    lua_createtable(L, (int)chart_rows(c), 0);
    for (uint32_t r = 0; r < chart_rows(c); r++) {
        struct chart_row row = chart_row(c, r);
        lua_createtable(L, 0, 3);
        set_text(L, "name", row.name);
        set_text(L, "section", chart_section_name(c, row.section));
        lua_createtable(L, (int)row.count, 0);
        for (uint32_t i = 0; i < row.count; i++) {
            store_busy_with_seat(s, row.first + i);
            push_seat(L, c, row.first + i);
            lua_rawseti(L, -2, (lua_Integer)i + 1);
        }
        lua_setfield(L, -2, "seats");
        lua_rawseti(L, -2, (lua_Integer)r + 1);
    }
    lua_setfield(L, -2, "rows");
    lua_createtable(L, (int)chart_areas(c), 0);
    for (uint32_t a = 0; a < chart_areas(c); a++) {
        struct chart_area area = chart_area(c, a);
        lua_createtable(L, 0, 3);
        set_text(L, "name", area.name);
        set_text(L, "category", chart_category_name(c, area.category));
        fields_set_integer(L, "capacity", area.capacity);
        lua_rawseti(L, -2, (lua_Integer)a + 1);
    }
    lua_setfield(L, -2, "areas");
}

int tx_chart_plan(lua_State *L)
{
    object_check_tx(L);
    const struct chart *c = store_chart(vm_store(L), vm_check_span(L, 2, "the chart's id"));
    if (c == NULL) {
        return 0;
    }
    sandbox_charge(L, (uint64_t)chart_seats(c) * PLAN_INSTRUCTIONS_PER_SEAT);
    plan_push(L, vm_store(L), c);
    return 1;
}

int tx_chart_encoded(lua_State *L)
{
    object_check_tx(L);
    const struct chart *c = store_chart(vm_store(L), vm_check_span(L, 2, "the chart's id"));
    if (c == NULL) {
        return 0;
    }
    sandbox_charge(L, chart_seats(c));
    vm_push_span(L, chart_encoded(c));
    return 1;
}

int tx_occupants(lua_State *L)
{
    object_check_tx(L);
    const struct store *s = vm_store(L);
    const struct event *ev = vm_check_event(L, 2);
    luaL_Buffer packed;
    sandbox_charge(L, chart_seats(ev->chart));
    luaL_buffinit(L, &packed);
    for (uint32_t i = 0; i < chart_seats(ev->chart); i++) {
        const struct order *o = store_seat_order(s, ev, i);
        struct span text = span_of("");
        char kind = 'f';
        if (o != NULL) {
            kind = 'o';
            text = order_id(o);
        } else if (store_seat(s, ev, i) == SEAT_BLOCKED) {
            kind = 'b';
            text = store_seat_reason(s, ev, i);
        }
        const char head[] = { kind, (char)(text.len & 0xff), (char)(text.len >> 8) };
        luaL_addlstring(&packed, head, sizeof head);
        luaL_addlstring(&packed, text.data, text.len);
    }
    luaL_pushresult(&packed);
    return 1;
}
