/* The leader's part of a script's run. Every write of a script passes through here, which is why it
 * is not Lua. */
#include "policy/runs/run_guard.h"

#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/json_find.h"
#include "base/json_read.h"
#include "base/text.h"
#include "policy/runs/run_amounts.h"
#include "store/changed_orders.h"
#include "store/effects/effect.h"
#include "store/ledger/ledger.h"

#define STEP_PREFIX    "\1run-step:"
#define SUBJECT_PREFIX "\1run-subject:"
#define NOTE_PREFIX    "\1run-note:"
#define UNIT_PREFIX    "\1run-unit:"
#define CHANGED_PREFIX "\1run-changed:"
#define AGREED_PREFIX  "\1run-agreed:"

#define FIELD_BYTES_MAX     150     /* Three fields and a prefix fit into a key. */
#define RECORDED_WRITES_MAX 1000000 /* As in lua/features/runs/records.lua. */

enum { STEP_DIGEST, STEP_INDEX, STEP_TIME_MS, STEP_NUMBERS };

/* ---- Tags, keys and values ---- */

struct key {
    char text[KV_KEY_BYTES_MAX];
    size_t len;
};

/* Removes the text up to the next `separator` from `rest`, and returns it. */
static struct span take_field(struct span *rest, char separator)
{
    const char *end = rest->len > 0 ? memchr(rest->data, separator, rest->len) : NULL;
    if (end == NULL || end - rest->data > FIELD_BYTES_MAX) {
        return span_of("");
    }
    struct span field = { rest->data, (size_t)(end - rest->data) };
    *rest = (struct span){ end + 1, rest->len - field.len - 1 };
    return field;
}

struct span run_id_of(const struct call *call)
{
    struct span tag = call->run;
    return take_field(&tag, ' ');
}

static struct span key_begin(struct key *k, const char *prefix, const struct run_guard *g)
{
    k->len = strlen(prefix);
    memcpy(k->text, prefix, k->len);
    memcpy(k->text + k->len, g->id.data, g->id.len);
    k->len += g->id.len;
    return (struct span){ k->text, k->len };
}

static struct span key_add(struct key *k, struct span field)
{
    k->text[k->len++] = ':';
    memcpy(k->text + k->len, field.data, field.len);
    k->len += field.len;
    return (struct span){ k->text, k->len };
}

static struct span key_add_hex(struct key *k, uint64_t number)
{
    char digits[16];
    for (size_t i = sizeof digits; i-- > 0; number >>= 4) {
        digits[i] = "0123456789abcdef"[number & 15];
    }
    return key_add(k, (struct span){ digits, sizeof digits });
}

static struct span step_key(struct key *k, const struct run_guard *g)
{
    key_begin(k, STEP_PREFIX, g);
    return key_add_hex(k,
                       hash64_seed(g->text.data, g->text.len, hash64(g->step.data, g->step.len)));
}

/* Reads a JSON list of `count` integers without spaces. */
static bool read_numbers(struct span list, int64_t *numbers, int count)
{
    (void)take_field(&list, '[');
    for (int i = 0; i < count; i++) {
        if (!text_int64(take_field(&list, i + 1 < count ? ',' : ']'), &numbers[i])) {
            return false;
        }
    }
    return true;
}

static void put_numbers(struct buf *out, const int64_t *numbers, int count)
{
    for (int i = 0; i < count; i++) {
        buf_put_u8(out, i == 0 ? '[' : ',');
        json_put_int(out, numbers[i]);
    }
    buf_put_u8(out, ']');
}

/* Stores `value` and empties it. An empty value deletes the key. */
static int set(const struct run_guard *g, struct span key, struct buf *value, struct error *e)
{
    const struct effect f = { .kind = EFFECT_KV_SET, .id = key, .text = buf_span(value) };
    int rc = value->failed ? error_set(e, ERR_NOMEM, "out of memory") : store_do(g->store, &f, e);
    buf_clear(value);
    return rc;
}

/* Turns out->error into the response. Returns false. */
static bool stop(const struct run_guard *g, struct policy_response *out)
{
    error_prefix(&out->error, "run %.*s is stopped", SPAN_ARG(g->id));
    out->code = out->error.code;
    buf_clear(&out->json);
    buf_clear(&out->fields);
    buf_put_str(&out->fields, RUN_STOPPED_FIELD);
    buf_clear(&out->facts);
    out->wrote = false;
    return false;
}

/* ---- Before the write ---- */

static void repeat_step(const struct run_guard *g, struct policy *p, struct span step,
                        const struct policy_user *user, struct policy_response *out)
{
    char order[ID_BYTES_MAX + 1] = "", order2[ID_BYTES_MAX + 1] = "";
    int64_t numbers[STEP_NUMBERS] = { 0 };
    (void)read_numbers(step, numbers, STEP_NUMBERS);
    (void)json_find_string(step, "a", order, sizeof order);
    (void)json_find_string(step, "b", order2, sizeof order2);
    struct result known = { .args_digest = (uint64_t)numbers[STEP_DIGEST],
                            .index = (uint64_t)numbers[STEP_INDEX],
                            .time_ms = (uint64_t)numbers[STEP_TIME_MS],
                            .order = span_of(order),
                            .order2 = span_of(order2) };
    if (store_result_match(g->store, &known, call_digest(g->call)) || span_is(g->role, "once")) {
        policy_repeat_response_to(p, g->store, g->call, user, &known, store_index(g->store), out);
        out->order = out->order2 = SPAN_EMPTY; /* They point to this function's variables. */
        return;
    }
    (void)error_set(&out->error, ERR_CONFLICT,
                    "it has already made this `%s` with other arguments, in log entry %llu",
                    g->call->def->name, (unsigned long long)known.index);
    error_hint(&out->error,
               "the script reads changed data; make it leave out what `usher log` shows as done");
    (void)stop(g, out);
}

bool run_admit(struct run_guard *g, struct policy *p, struct store *s, const struct call *call,
               const struct policy_user *user, struct policy_response *out)
{
    g->id.len = 0;
    g->counts_all = false;
    if (call->run.len == 0 || call->dry_run || call->def->read != READ_NONE) {
        return true;
    }
    *g = (struct run_guard){ s, call, .text = call->run, .ledger_before = ledger_count(s) };
    g->id = take_field(&g->text, ' ');
    struct span token_text = take_field(&g->text, ' '), value;
    g->role = take_field(&g->text, ' ');
    g->finished_unit = take_field(&g->text, ' ');
    g->unit = take_field(&g->text, ' ');
    g->step = take_field(&g->text, ' ');
    struct key k;
    int64_t token;
    g->counts_all = token_text.len > 0 && token_text.data[0] == '+';
    if (g->counts_all) {
        (void)take_field(&token_text, '+');
    }
    if (!store_kv(s, key_begin(&k, RUN_HEAD_PREFIX, g), &value) ||
        !read_numbers(value, g->head, RUN_NUMBERS) || !text_int64(token_text, &token) ||
        token == 0 || token != g->head[RUN_TOKEN]) {
        (void)error_set(&out->error, ERR_CONFLICT, "it was resumed elsewhere, or has ended");
        error_hint(&out->error, "see `usher runs`");
        return stop(g, out);
    }
    if (g->unit.len == 0 && store_kv(s, step_key(&k, g), &value)) {
        repeat_step(g, p, value, user, out);
        return false;
    }
    return true;
}

/* ---- After the write ---- */

/* Takes the write's amounts from those that the user has agreed to. */
static int use_agreed(const struct run_guard *g, struct buf *value, struct error *e)
{
    struct buf amounts = BUF_INIT;
    run_amounts(g->store, g->call->def->name, g->ledger_before, g->counts_all, &amounts);
    const struct run_amount *all = (const void *)amounts.data;
    int rc = amounts.failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
    for (size_t i = 0; rc == 0 && i < amounts.len / sizeof *all; i++) {
        struct key k;
        key_begin(&k, AGREED_PREFIX, g);
        key_add_hex(&k, (uint64_t)g->head[RUN_AGREEMENT]);
        struct span key = key_add(&k, span_of(all[i].name)), text;
        int64_t left;
        if (store_kv(g->store, key, &text) && text_int64(text, &left) && left >= all[i].value) {
            json_put_int(value, left - all[i].value);
            rc = set(g, key, value, e);
        } else {
            rc = error_set(e, ERR_LIMIT, "the next `%s` would exceed what was agreed for \"%s\"",
                           g->call->def->name, all[i].name);
            error_hint(e, "the rest needs another review");
        }
    }
    buf_free(&amounts);
    return rc;
}

static int count_write(struct run_guard *g, struct buf *value, struct error *e)
{
    int64_t *head = g->head;
    head[RUN_WRITES]++;
    if (__builtin_add_overflow(head[RUN_MONEY],
                               run_money(g->store, g->ledger_before, g->counts_all),
                               &head[RUN_MONEY])) {
        head[RUN_MONEY] = INT64_MAX;
    }
    bool is_too_many = head[RUN_WRITES_MAX] >= 0 && head[RUN_WRITES] > head[RUN_WRITES_MAX];
    if (is_too_many || (head[RUN_MONEY_MAX] >= 0 && head[RUN_MONEY] > head[RUN_MONEY_MAX])) {
        (void)error_set(e, ERR_LIMIT, "the next `%s` would exceed its limit of %lld for %s",
                        g->call->def->name,
                        (long long)head[is_too_many ? RUN_WRITES_MAX : RUN_MONEY_MAX],
                        is_too_many ? "writes" : "money");
        error_hint(e, "if that is intended, resume it with a higher limit");
        return ERR_LIMIT;
    }
    return head[RUN_AGREEMENT] != 0 && !span_is(g->role, "untried") ? use_agreed(g, value, e) : 0;
}

struct changed_search {
    const struct run_guard *guard;
    struct span order; /* The first that was found. */
};

static void find_changed(struct changed_search *search, struct span order)
{
    const struct run_guard *g = search->guard;
    struct key k;
    struct span value;
    key_begin(&k, CHANGED_PREFIX, g);
    key_add_hex(&k, (uint64_t)g->head[RUN_TOKEN]);
    if (search->order.len == 0 && order.len > 0 && store_kv(g->store, key_add(&k, order), &value)) {
        search->order = order;
    }
}

static void find_changed_version(void *arg, const struct order *before, const struct order *after)
{
    (void)after;
    if (before != NULL) {
        find_changed(arg, order_id(before));
    }
}

/* The script may have read an order before it paused for its question, so it must leave alone those
 * that its node has listed as changed since. A payment makes no new version of an order. */
static int check_changed_orders(const struct run_guard *g, struct error *e)
{
    struct changed_search search = { g, SPAN_EMPTY };
    store_tx_changed_orders(g->store, find_changed_version, &search);
    for (uint32_t serial = g->ledger_before + 1; serial <= ledger_count(g->store); serial++) {
        struct ledger_entry entry;
        ledger_read(g->store, serial, &entry);
        find_changed(&search, entry.order);
    }
    if (search.order.len == 0) {
        return 0;
    }
    (void)error_set(e, ERR_CONFLICT,
                    "somebody else changed order %.*s before the approval, so `%s` was not made",
                    SPAN_ARG(search.order), g->call->def->name);
    error_hint(e, "the script may have read the order earlier; its next start reads it again");
    return ERR_CONFLICT;
}

static int delete_values(const struct run_guard *g, struct buf *value, struct error *e)
{
    struct key k;
    for (struct span key; (key = store_key_at(g->store, span_of(RUN_VALUE_PREFIX), 0)).len > 0;) {
        memcpy(k.text, key.data, key.len);
        if (set(g, span_make(k.text, key.len), value, e) != 0) {
            return e->code;
        }
    }
    return 0;
}

/* A changed script may name its units differently, so that their records no longer protect it. Only
 * the script or the unit that first sent a command for a subject may therefore send it again. */
static int claim_subject(const struct run_guard *g, struct buf *value, struct error *e)
{
    enum { SCRIPT, UNIT, COUNT };
    const struct call *call = g->call;
    /* An event is the subject of many unrelated writes, which only their arguments tell apart. */
    bool has_subject =
        call->values_count > 0 && store_event(g->store, call->values[0].text) == NULL;
    struct span subject = has_subject ? call->values[0].text : span_of("these arguments"), text;
    struct key k;
    key_begin(&k, SUBJECT_PREFIX, g);
    struct span key =
        key_add_hex(&k, has_subject ? call_digest_add(1, span_of(call->def->name), subject)
                                    : call_digest(call));
    int64_t first[COUNT],
        own[COUNT] = { g->head[RUN_SCRIPT], (int64_t)(hash64(g->unit.data, g->unit.len) >> 16) };
    if (!store_kv(g->store, key, &text) || !read_numbers(text, first, COUNT)) {
        put_numbers(value, own, COUNT);
        return set(g, key, value, e);
    }
    if (first[SCRIPT] == own[SCRIPT] || first[UNIT] == own[UNIT]) {
        return 0;
    }
    bool is_secret = has_subject && call->values[0].def->secret;
    (void)error_set(e, ERR_CONFLICT, "before the script was changed, it already made `%s` for %.*s",
                    call->def->name,
                    SPAN_ARG(text_beginning(is_secret ? span_of("***") : subject, 60)));
    error_hint(e, "keep its units as they were, or leave out what `usher log` shows as done");
    return ERR_CONFLICT;
}

static int store_step(const struct run_guard *g, const struct policy_response *out,
                      struct buf *value, struct error *e)
{
    const int64_t numbers[STEP_NUMBERS] = {
        [STEP_DIGEST] = (int64_t)store_result_digest(call_digest(g->call), out->entries),
        [STEP_INDEX] = (int64_t)store_index(g->store),
        [STEP_TIME_MS] = (int64_t)store_time_ms(g->store),
    };
    struct key k;
    buf_put_str(value, "{\"n\":");
    put_numbers(value, numbers, STEP_NUMBERS);
    if (out->order.len > 0) {
        json_field_string(value, "a", out->order);
    }
    if (out->order2.len > 0) {
        json_field_string(value, "b", out->order2);
    }
    buf_put_u8(value, '}');
    return set(g, step_key(&k, g), value, e);
}

/* Any operator can resume a run, so the note has no response that only an admin may see. */
static int store_note(const struct run_guard *g, const struct policy_response *out,
                      struct buf *value, struct error *e)
{
    buf_put_u8(value, '{');
    if (g->text.len > 0) {
        if (json_check(g->text, e) != 0) {
            return e->code;
        }
        json_put_key(value, "seen");
        buf_put(value, g->text.data, g->text.len);
    }
    if (span_is(g->role, "write") && g->call->def->access != ACCESS_ADMIN && out->json.len > 0 &&
        value->len + out->json.len + sizeof ",\"response\":}" <= KV_VALUE_BYTES_MAX) {
        json_put_key(value, "response");
        buf_put(value, out->json.data, out->json.len);
    }
    buf_put_u8(value, '}');
    struct key k;
    key_begin(&k, NOTE_PREFIX, g);
    key_add(&k, g->unit);
    return set(g, key_add(&k, g->step), value, e);
}

/* Replaces a unit's notes with the mark that it is finished. Without notes, it has done nothing. */
static int finish_unit(const struct run_guard *g, struct buf *value, struct error *e)
{
    struct key notes, k;
    key_begin(&notes, NOTE_PREFIX, g);
    key_add(&notes, g->finished_unit);
    struct span prefix = key_add(&notes, span_of("")), note = store_key_at(g->store, prefix, 0);
    bool is_marked = note.len > 0 && g->head[RUN_WRITES] <= RECORDED_WRITES_MAX;
    for (; note.len > 0; note = store_key_at(g->store, prefix, 0)) {
        memcpy(k.text, note.data, note.len);
        if (set(g, span_make(k.text, note.len), value, e) != 0) {
            return e->code;
        }
    }
    if (!is_marked) {
        return 0;
    }
    key_begin(&k, UNIT_PREFIX, g);
    buf_put_str(value, "true");
    return set(g, key_add(&k, g->finished_unit), value, e);
}

static int record_success(struct run_guard *g, const struct policy_response *out, struct buf *value,
                          struct error *e)
{
    bool is_mark = span_is(g->role, "mark");
    int rc = g->counts_all ? check_changed_orders(g, e) : 0;
    rc = rc != 0 || is_mark ? rc : count_write(g, value, e);
    rc = rc != 0 ? rc : delete_values(g, value, e);
    if (rc == 0 && !is_mark && g->head[RUN_WRITES] <= RECORDED_WRITES_MAX) {
        rc = claim_subject(g, value, e);
    }
    if (rc == 0 && g->unit.len > 0) {
        rc = store_note(g, out, value, e);
    } else if (rc == 0 && !is_mark && g->head[RUN_WRITES] <= RECORDED_WRITES_MAX) {
        rc = store_step(g, out, value, e);
    }
    return rc == 0 && g->finished_unit.len > 0 ? finish_unit(g, value, e) : rc;
}

bool run_record(struct run_guard *g, struct policy_response *out)
{
    if (g->id.len == 0) {
        return true;
    }
    struct buf value = BUF_INIT;
    struct key k;
    int rc = out->code == 0 ? record_success(g, out, &value, &out->error) : 0;
    if (rc == 0) {
        g->head[RUN_REJECTED] += out->code != 0;
        g->head[RUN_TIME_MS] = (int64_t)store_time_ms(g->store);
        put_numbers(&value, g->head, RUN_NUMBERS);
        rc = set(g, key_begin(&k, RUN_HEAD_PREFIX, g), &value, &out->error);
    }
    buf_free(&value);
    return rc == 0 || stop(g, out);
}

bool run_of_effect(const struct effect *f, int64_t *run)
{
    const size_t prefix = sizeof RUN_HEAD_PREFIX - 1;
    return f->kind == EFFECT_KV_SET && f->text.len > 0 && f->id.len > prefix &&
           memcmp(f->id.data, RUN_HEAD_PREFIX, prefix) == 0 &&
           text_int64(span_make(f->id.data + prefix, f->id.len - prefix), run);
}
