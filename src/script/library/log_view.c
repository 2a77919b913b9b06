/* Implements node.entry(index), which decodes a committed log entry for display:
 *
 * { index, term, kind = "command" | "change" | "barrier", bytes, time,
 * transactions = { { command, words = {...}, user, request, code, effects_count,
 *                    effects = { { kind = "EFFECT_TAKE", id, is_cut } } } } }
 *
 * Secret values such as that of --code are replaced by ***. Long arguments and long lists are
 * truncated with `...`. An entry that cannot be decoded is marked as unreadable instead of raising
 * an error, because another version may have written it. */
#include "base/text.h"
#include "command/command_secret.h"
#include "policy/runs/run_guard.h"
#include "sandbox/lua_fields.h"
#include "sandbox/lua_json.h"
#include "script/library/library.h"
#include "script/library/node_password.h"
#include "script/tasks/script_vm.h"
#include "store/effects/effect.h"

#define ARGS_SHOWN      64
#define ARG_BYTES_SHOWN 200
#define EFFECTS_SHOWN   64

#define EFFECT_ID_BYTES_SHOWN 140

/* Returns the name of the enum constant `kind` as a string, such as "EFFECT_TAKE". */
static const char *effect_name(int kind)
{
    switch (kind) {
#define X(name, tag)                                                                               \
    case name: return #name;
        EFFECT_MAP(X)
#undef X
    default: return "EFFECT_UNKNOWN";
    }
}

/* [-0, +1] Pushes an argument, truncated for display. MAY_RAISE */
static void push_argument(lua_State *L, struct span argument)
{
    struct span shown = text_beginning(argument, ARG_BYTES_SHOWN);
    lua_pushlstring(L, shown.data, shown.len);
    if (shown.len < argument.len) {
        lua_pushliteral(L, "...");
        lua_concat(L, 2);
    }
}

/* Sets the `words` field of the table on top of the stack to a command's arguments, without the
 * command name. Secret values are masked, and at most ARGS_SHOWN arguments are included. */
static void set_arguments(lua_State *L, struct span args)
{
    struct reader r;
    struct masker masker = { 0 };
    reader_init(&r, args.data, args.len);
    uint64_t n = reader_varint(&r);
    lua_newtable(L);
    for (uint64_t i = 0; i < n && !r.failed && i <= ARGS_SHOWN; i++) {
        struct span argument = reader_bytes(&r);
        /* Skip item 0, the command name. The masker needs the name to know which arguments are
         * secret. Also skip an item that could not be decoded. The loop then ends, so resetting the
         * masker has no effect. */
        if (i == 0 || r.failed) {
            masker_init(&masker, script_vm(L)->scripts->registry, argument);
            continue;
        }
        size_t safe_prefix_len;
        if (masker_hides(&masker, argument, &safe_prefix_len)) {
            lua_pushlstring(L, argument.data, safe_prefix_len);
            lua_pushliteral(L, "***");
            lua_concat(L, 2);
        } else {
            push_argument(L, argument);
        }
        lua_rawseti(L, -2, (lua_Integer)i);
    }
    if (n > ARGS_SHOWN + 1) {
        lua_pushliteral(L, "...");
        lua_rawseti(L, -2, ARGS_SHOWN + 1);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "words");
}

static void push_effect(lua_State *L, const struct effect *f)
{
    struct span id = text_beginning(f->id, EFFECT_ID_BYTES_SHOWN);
    struct span rest = f->id, address = text_next_address(&rest);
    /* A customer ID or a plugin's database key may contain an email address. Show only the part of
     * the ID before the address. */
    if (address.len > 0) {
        id = text_beginning(id, (size_t)(address.data - id.data));
    }
    lua_createtable(L, 0, 3);
    fields_set_string(L, "kind", effect_name((int)f->kind));
    fields_set_span(L, "id", id);
    fields_set_bool(L, "is_cut", id.len < f->id.len);
}

/* Adds the first EFFECTS_SHOWN effects, the number of all, and their `run` to the table on top of
 * the stack. */
static void set_effects(lua_State *L, struct span effects)
{
    struct buf *scratch = &script_vm(L)->scratch;
    struct reader r;
    struct effect f;
    struct error e;
    lua_Integer shown = 0, all = 0;
    lua_newtable(L);
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, scratch, &e) == 0) {
        int64_t run;
        if (run_of_effect(&f, &run)) {
            lua_pushinteger(L, run);
            lua_setfield(L, -3, "run");
        }
        all++;
        if (shown < EFFECTS_SHOWN) {
            push_effect(L, &f);
            lua_rawseti(L, -2, ++shown);
        }
    }
    lua_setfield(L, -2, "effects");
    fields_set_integer(L, "effects_count", all);
}

static void push_transaction(lua_State *L, const struct entry_tx *tx)
{
    lua_createtable(L, 0, 6);
    fields_set_span(L, "command", tx->command);
    fields_set_span(L, "user", tx->user);
    /* Mask the request ID if it contains an email address. */
    struct span rest = tx->request;
    fields_set_span(L, "request", text_next_address(&rest).len > 0 ? span_of("***") : tx->request);
    if (tx->code != 0) {
        fields_set_string(L, "code", error_wire(tx->code));
    }
    set_arguments(L, tx->args);
    set_effects(L, tx->effects);
}

/* Adds a log entry's time and transactions to the table on top of the stack. If the entry cannot be
 * decoded, sets the field "unreadable" to the error message instead. If only a transaction cannot
 * be decoded, the list ends before that transaction. */
static void set_transactions(lua_State *L, struct span data)
{
    struct reader r;
    struct entry_head head;
    struct entry_tx tx;
    struct error e;
    lua_Integer n = 0;
    if (entry_open(&r, data.data, data.len, &head, &e) != 0) {
        fields_set_span(L, "unreadable", span_of(e.message));
        return;
    }
    script_set_integer(L, "time", head.time_ms);
    lua_newtable(L);
    for (uint32_t i = 0; i < head.transactions && entry_next(&r, &tx, &e) == 0; i++) {
        push_transaction(L, &tx);
        lua_rawseti(L, -2, ++n);
    }
    lua_json_mark_list(L);
    lua_setfield(L, -2, "transactions");
}

/* Returns the kind of a Raft log entry: "command" for transactions, "change" for a change of
 * the cluster's membership, or "barrier" for a no-op entry. */
static const char *kind_of_entry(const struct cluster_entry *entry)
{
    if (entry->command) {
        return "command";
    }
    return entry->change ? "change" : "barrier";
}

/* Implements node.entry(index), which returns a decoded log entry, or nothing if this node does not
 * have it. */
static int node_entry(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    struct cluster_entry entry;
    lua_Integer index = luaL_checkinteger(L, 1);
    if (s->cluster == NULL || index < 1 || !cluster_entry(s->cluster, (uint64_t)index, &entry)) {
        return 0;
    }
    /* Count the decoding against the script's instruction budget: one instruction per 8 bytes. */
    sandbox_charge(L, entry.data.len / 8);
    lua_createtable(L, 0, 6);
    script_set_integer(L, "index", (uint64_t)index);
    script_set_integer(L, "term", entry.term);
    script_set_integer(L, "bytes", entry.data.len);
    fields_set_string(L, "kind", kind_of_entry(&entry));
    if (entry.command && entry.data.len > 0) {
        set_transactions(L, entry.data);
    }
    return 1;
}

/* Implements node.log_range(): returns the first and last index that node.entry() can read, or
 * nothing if the node is still starting. */
static int node_log_range(lua_State *L)
{
    struct scripts *s = script_vm(L)->scripts;
    struct cluster_status st;
    if (s->cluster == NULL) {
        return 0;
    }
    cluster_status(s->cluster, &st);
    lua_pushinteger(L, (lua_Integer)cluster_first(s->cluster));
    lua_pushinteger(L, (lua_Integer)st.applied);
    return 2;
}

void log_open_lib(lua_State *L)
{
    lua_pushcfunction(L, node_hash_password);
    lua_setfield(L, -2, "hash_password");
    lua_pushcfunction(L, node_password_bits);
    lua_setfield(L, -2, "password_bits");
    lua_pushcfunction(L, node_entry);
    lua_setfield(L, -2, "entry");
    lua_pushcfunction(L, node_log_range);
    lua_setfield(L, -2, "log_range");
}
