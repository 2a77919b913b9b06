/* Turns the ledger into the rows of the tables `ledger`, `ticket_sales`, `lines`, `taxes` and
 * `journal` (lua/features/export/schema.lua), without the texts that may contain a code. */
#include "policy/engine/ledger_scan.h"

#include "base/json.h"
#include "base/payment_methods.h"
#include "sandbox/lua_fields.h"
#include "store/ledger/entry_rows.h"
#include "store/ledger/ledger.h"

#define RATE_PER_PERCENT (BILL_FULL_RATE / 100)

struct ledger_scan {
    lua_State *L;
    struct row_sink ledger, ticket_sales, lines, taxes, journal;
    int aliases, entries; /* The stack indexes of these fields of the visitor, or 0. */
    int64_t journal_from_ms, journal_until_ms, journal_after;
    int64_t line; /* The number of the current line among all lines of all bills. */
    struct buf *json;
};

/* Returns whether `order` has an alias, and then replaces it. The table keeps the text alive. */
static bool replace_by_alias(const struct ledger_scan *scan, struct span *order)
{
    if (scan->aliases == 0 || order->len == 0) {
        return false;
    }
    lua_pushlstring(scan->L, order->data, order->len);
    bool has_alias = lua_rawget(scan->L, scan->aliases) == LUA_TSTRING;
    if (has_alias) {
        order->data = lua_tolstring(scan->L, -1, &order->len);
    }
    lua_pop(scan->L, 1);
    return has_alias;
}

/* A reference may have a part of a gift card's code, or the order's ID. */
static void hide_secrets(const struct ledger_scan *scan, struct ledger_entry *e)
{
    bool has_alias = replace_by_alias(scan, &e->order);
    has_alias |= replace_by_alias(scan, &e->other_order);
    if (has_alias || payment_method_of(e->method)->is_prepaid) {
        e->reference = SPAN_EMPTY;
    }
}

/* The text of a discount often names the voucher. */
static struct cell public_text(const struct bill_line *line)
{
    bool is_secret = line->kind == BILL_DISCOUNT || span_is(line->text[BILL_SOURCE], "code");
    return is_secret ? NO_CELL : cell_text(line->text[BILL_TEXT]);
}

/* ---- The ledger's own tables ---- */

static bool is_chosen(const struct ledger_scan *scan, uint32_t serial)
{
    if (scan->entries == 0) {
        return true;
    }
    bool is_listed = lua_rawgeti(scan->L, scan->entries, serial) != LUA_TNIL;
    lua_pop(scan->L, 1);
    return is_listed;
}

static void put_entry(const struct ledger_scan *scan, struct ledger_entry *e)
{
    ROW_PUT(scan->ledger, cell_int(e->serial), cell_text(e->order), cell_text(e->other_order),
            cell_text(e->method), cell_text(e->reference),
            cell_text(span_of(ledger_kind_name(e->kind))), cell_int((int64_t)e->time_ms),
            cell_text(e->event), cell_text(e->currency), cell_int(e->amount), cell_int(e->sold),
            cell_unless_zero(e->payment), cell_text(e->user));
    for (struct ledger_line sold; ledger_next_line(e, &sold);) {
        ROW_PUT(scan->ticket_sales, cell_int(e->serial), cell_text(sold.event),
                cell_text(sold.category), cell_text(sold.type), cell_int(sold.count),
                cell_int(sold.amount));
    }
}

static void put_line(const struct ledger_scan *scan, uint32_t serial, const struct bill_line *line)
{
    const struct span *t = line->text;
    ROW_PUT(scan->lines, cell_int(scan->line), cell_int(serial),
            cell_text(span_of(bill_kind_name(line->kind))), public_text(line),
            cell_text(t[BILL_SOURCE]), cell_text(t[BILL_EVENT]), cell_text(t[BILL_PLACE]),
            cell_text(t[BILL_CATEGORY]), cell_text(t[BILL_TYPE]), cell_text(t[BILL_ITEM_ID]),
            cell_int(line->count), cell_int(line->amount - bill_line_tax(line)),
            cell_int(line->amount), cell_int(bill_line_is_credit(line)),
            cell_int((line->flags & BILL_LIABILITY) != 0));
    for (const struct bill_tax *tax = line->taxes; tax < line->taxes + line->taxes_count; tax++) {
        const struct cell percent = { CELL_REAL, .real = tax->rate * 100.0 / BILL_FULL_RATE };
        ROW_PUT(scan->taxes, cell_int(scan->line), cell_text(tax->name),
                tax->rate != 0 ? percent : NO_CELL, cell_int(tax->included), cell_int(tax->base),
                cell_int(tax->amount));
    }
}

/* ---- The journal ---- */

static bool is_in_journal(const struct ledger_scan *scan, const struct ledger_entry *e)
{
    int64_t at = (int64_t)e->time_ms;
    bool is_new = at >= scan->journal_from_ms || e->serial > scan->journal_after;
    return at < scan->journal_until_ms && is_new && !span_is(e->user, LEDGER_IMPORT_USER);
}

/* It always has a decimal point, so that SQLite reads it as a real number. */
static void put_percent(struct buf *out, int32_t rate)
{
    if (rate == 0) {
        buf_put_str(out, "null");
        return;
    }
    json_put_int(out, rate / RATE_PER_PERCENT);
    buf_put_u8(out, '.');
    do {
        rate = rate % RATE_PER_PERCENT * 10;
        buf_put_u8(out, (uint8_t)('0' + rate / RATE_PER_PERCENT));
    } while (rate % RATE_PER_PERCENT != 0);
}

static struct cell taxes_as_json(const struct ledger_scan *scan, const struct bill_line *line)
{
    struct buf *out = scan->json;
    buf_clear(out);
    for (const struct bill_tax *tax = line->taxes; tax < line->taxes + line->taxes_count; tax++) {
        buf_put_str(out, tax == line->taxes ? "[{\"name\":" : ",{\"name\":");
        if (tax->name.len > 0) {
            json_put_string(out, tax->name);
        } else {
            buf_put_str(out, "null");
        }
        json_put_key(out, "percent");
        put_percent(out, tax->rate);
        json_field_int(out, "base", tax->base);
        json_field_int(out, "amount", tax->amount);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
    if (out->failed) {
        luaL_error(scan->L, "out of memory");
    }
    return line->taxes_count > 0 ? cell_text(buf_span(out)) : NO_CELL;
}

static void put_journal_line(const struct ledger_scan *scan, const struct ledger_entry *e,
                             const struct bill_line *line)
{
    const struct span *t = line->text;
    int64_t tax = bill_line_tax(line);
    ROW_PUT(scan->journal, cell_int(e->serial), cell_int((int64_t)e->time_ms), cell_text(e->order),
            cell_text(span_of(bill_kind_name(line->kind))), public_text(line),
            cell_text(t[BILL_EVENT]), cell_text(t[BILL_PLACE]), cell_text(t[BILL_CATEGORY]),
            cell_text(t[BILL_TYPE]), cell_text(t[BILL_ITEM_ID]), cell_text(t[BILL_SOURCE]),
            cell_text(e->user), cell_int(line->count), cell_text(e->currency),
            cell_int(line->amount - tax), cell_int(tax), cell_int(line->amount), NO_CELL, NO_CELL,
            NO_CELL, cell_int(bill_line_is_credit(line)),
            cell_int((line->flags & BILL_LIABILITY) != 0), taxes_as_json(scan, line),
            cell_int(scan->line));
}

/* Adds the rows for a sale that no line explains, and for the money that the entry moves. */
static void put_journal_totals(const struct ledger_scan *scan, const struct ledger_entry *e,
                               bool has_lines)
{
    enum { KIND = 3, EVENT = 5, USER = 11, CURRENCY = 13, GROSS = 16, RECEIVED, METHOD, REFERENCE };
    struct cell row[24] = { cell_int(e->serial),         cell_int((int64_t)e->time_ms),
                            cell_text(e->order),         [EVENT] = cell_text(e->event),
                            [USER] = cell_text(e->user), [CURRENCY] = cell_text(e->currency) };
    if (e->sold != 0 && !has_lines) {
        row[KIND] = cell_text(span_of("not_recorded"));
        row[GROSS] = cell_int(e->sold);
        (void)row_sink_put(&scan->journal, row, sizeof row / sizeof row[0]);
    }
    bool gives = e->kind == LEDGER_REFUND || e->kind == LEDGER_TRANSFER_OUT;
    if (gives || e->kind == LEDGER_PAYMENT || e->kind == LEDGER_TRANSFER_IN) {
        row[KIND] = cell_text(span_of(ledger_kind_name(e->kind)));
        row[GROSS] = NO_CELL;
        row[RECEIVED] = cell_int(gives ? -e->amount : e->amount);
        row[METHOD] = cell_text(e->method);
        row[REFERENCE] = cell_text(e->reference);
        (void)row_sink_put(&scan->journal, row, sizeof row / sizeof row[0]);
    }
}

/* ---- The scan ---- */

static void visit_entry(struct ledger_scan *scan, struct ledger_entry *e)
{
    bool in_tables = is_chosen(scan, e->serial), in_journal = is_in_journal(scan, e);
    bool has_lines = !e->opening && e->bill.len > 0;
    bool wants_lines = scan->lines.index != 0 || scan->taxes.index != 0 || scan->journal.index != 0;
    hide_secrets(scan, e);
    if (in_tables) {
        put_entry(scan, e);
    }
    struct bill_reader bill = { .bytes = has_lines && wants_lines ? e->bill : SPAN_EMPTY };
    for (struct bill_line line; bill_next_line(&bill, &line);) {
        scan->line++;
        if (in_tables) {
            put_line(scan, e->serial, &line);
        }
        if (in_journal) {
            put_journal_line(scan, e, &line);
        }
    }
    if (in_journal) {
        put_journal_totals(scan, e, has_lines);
    }
}

static int free_buffer(lua_State *L)
{
    buf_free(lua_touserdata(L, 1));
    return 0;
}

static struct buf *push_buffer(lua_State *L)
{
    struct buf *b = lua_newuserdatauv(L, sizeof *b, 0);
    buf_init(b);
    lua_createtable(L, 0, 1);
    lua_pushcfunction(L, free_buffer);
    lua_setfield(L, -2, "__gc");
    lua_setmetatable(L, -2);
    return b;
}

/* Pushes a field, and returns its stack index, or 0 unless it is a table. */
static int push_table(lua_State *L, int visitor, const char *name)
{
    return lua_getfield(L, visitor, name) == LUA_TTABLE ? lua_gettop(L) : 0;
}

uint32_t ledger_scan(lua_State *L, int visitor, const struct store *s, struct scan_progress *p)
{
    struct ledger_scan scan = { .L = L, .json = push_buffer(L) };
    scan.aliases = push_table(L, visitor, "aliases");
    scan.entries = push_table(L, visitor, "entries");
    scan.ledger = row_sink_open(L, visitor, "ledger");
    scan.ticket_sales = row_sink_open(L, visitor, "ticket_sales");
    scan.lines = row_sink_open(L, visitor, "lines");
    scan.taxes = row_sink_open(L, visitor, "taxes");
    scan.journal = row_sink_open(L, visitor, "journal");
    int period = push_table(L, visitor, "period");
    if (period != 0 && scan.journal.index != 0) {
        scan.journal_from_ms = fields_integer(L, period, "from");
        scan.journal_until_ms = fields_integer(L, period, "before");
        scan.journal_after = fields_integer(L, period, "after_entry");
    }
    uint32_t last = 0;
    for (uint32_t serial = 1; serial <= ledger_count(s); serial++) {
        struct ledger_entry entry;
        ledger_read(s, serial, &entry);
        scan_advance(p);
        if (entry.order.len > 0) { /* Otherwise it is retired. */
            visit_entry(&scan, &entry);
            last = serial;
        }
    }
    return last;
}
