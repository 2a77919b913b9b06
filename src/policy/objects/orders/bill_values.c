/* Converts the lines of bills to Lua tables. */
#include "policy/objects/orders/bill_values.h"

#include <lauxlib.h>

#include "policy/vm/vm_values.h"
#include "sandbox/lua_json.h"

static void set_text(lua_State *L, const char *name, struct span text)
{
    if (text.len > 0) {
        lua_pushlstring(L, text.data, text.len);
        lua_setfield(L, -2, name);
    }
}

static void set_boolean(lua_State *L, const char *name, bool value)
{
    lua_pushboolean(L, value);
    lua_setfield(L, -2, name);
}

static void set_if_true(lua_State *L, const char *name, bool value)
{
    if (value) {
        set_boolean(L, name, true);
    }
}

static void push_tax(lua_State *L, const struct bill_tax *tax)
{
    lua_createtable(L, 0, 5);
    set_text(L, "name", tax->name);
    if (tax->rate % 1000 != 0) {
        lua_pushnumber(L, tax->rate / 1000.0);
        lua_setfield(L, -2, "percent");
    } else if (tax->rate != 0) {
        vm_set_integer(L, "percent", tax->rate / 1000);
    }
    set_boolean(L, "included", tax->included);
    vm_set_integer(L, "base", tax->base);
    vm_set_integer(L, "amount", tax->amount);
}

static void push_line(lua_State *L, const struct bill_line *line)
{
    static const char *const names[BILL_TEXTS] = { "event", "seat",   "category", "type",
                                                   "text",  "source", "item" };
    lua_createtable(L, 0, 16);
    set_text(L, "kind", span_of(bill_kind_name(line->kind)));
    for (unsigned i = 0; i < BILL_TEXTS; i++) {
        set_text(L, names[i], line->text[i]);
    }
    vm_set_integer(L, "count", line->count);
    vm_set_integer(L, "net", line->amount - bill_line_tax(line));
    vm_set_integer(L, "gross", line->amount);
    set_boolean(L, "refundable", (line->flags & BILL_NOT_REFUNDABLE) == 0);
    set_if_true(L, "credit", bill_line_is_credit(line));
    set_if_true(L, "kept", (line->flags & BILL_KEPT) != 0);
    set_if_true(L, "liability", (line->flags & BILL_LIABILITY) != 0);
    set_if_true(L, "unmarked", (line->flags & BILL_UNMARKED) != 0);
    lua_createtable(L, (int)line->taxes_count, 0);
    for (uint32_t i = 0; i < line->taxes_count; i++) {
        push_tax(L, &line->taxes[i]);
        lua_rawseti(L, -2, (lua_Integer)i + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "taxes");
}

void bill_append_lines(lua_State *L, struct span lines, const struct ledger_entry *entry)
{
    struct bill_line line;
    lua_Integer count = (lua_Integer)lua_rawlen(L, -1);
    luaL_checkstack(L, LUA_MINSTACK, NULL);
    for (struct bill_reader r = { .bytes = lines }; bill_next_line(&r, &line);) {
        push_line(L, &line);
        if (entry != NULL) {
            vm_set_integer(L, "entry", entry->serial);
            vm_set_integer(L, "at", (int64_t)entry->time_ms);
            set_if_true(L, "opening", entry->opening);
        }
        lua_rawseti(L, -2, ++count);
    }
}
