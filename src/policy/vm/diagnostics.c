/* Collects printed text, tracebacks and the costs of rules. See diagnostics.h.
 *
 * The sandbox normally counts instructions in steps of 1,000, which is more than most rules use.
 * Counting each instruction is much slower, so only dry runs and a sample of requests do that. */
#include "policy/vm/diagnostics.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "command/answer_facts.h"
#include "policy/vm/atomic.h"
#include "sandbox/blame.h"

#define SAMPLE_INTERVAL   1024 /* One in this many write requests is measured. */
#define PRINTED_BYTES_MAX (64 * 1024)
#define FRAMES_MAX        16

void diagnostics_begin(struct policy *p, bool is_plugin)
{
    struct diagnostics *d = &p->diagnostics;
    /* If an operator makes a dry run, the response shows the diagnostics. In addition, one in every
     * SAMPLE_INTERVAL real write requests is measured for the metrics. */
    d->in_response = p->dry_run && p->user != NULL && p->user->access >= ACCESS_OPERATOR;
    d->is_sample = !p->dry_run && !p->read_only && d->requests++ % SAMPLE_INTERVAL == 0;
    /* Counting each instruction is slow, and a payment plugin makes a dry run for every purchase.
     */
    p->sb.counts_exactly = (d->in_response && !is_plugin) || d->is_sample || p->sb.on_count != NULL;
    buf_clear(&d->printed);
    buf_clear(&d->traceback);
    d->truncated = false;
    d->error[0] = 0;
}

/* Returns the accumulated metrics of the rule named in `cost`, adding an entry if necessary. If the
 * table of metrics is full, it is emptied first, because most of its entries then belong to rules
 * of earlier policies. */
static struct rule_total *total_of(struct diagnostics *d, const struct rule_cost *cost)
{
    for (size_t i = 0; i < d->totals_count; i++) {
        if (strcmp(d->totals[i].cost.name, cost->name) == 0) {
            return &d->totals[i];
        }
    }
    d->totals_count %= RULE_TOTALS_MAX; /* If the table is full, reset its count to 0. */
    struct rule_total *total = &d->totals[d->totals_count++];
    *total = (struct rule_total){ .cost = *cost };
    total->cost.instructions = 0;
    return total;
}

void diagnostics_end(struct policy *p)
{
    struct diagnostics *d = &p->diagnostics;
    const struct rule_costs *costs = &p->rule_state.costs;
    for (size_t i = 0; d->is_sample && i < costs->count; i++) {
        struct rule_total *total = total_of(d, &costs->list[i]);
        total->cost.instructions += costs->list[i].instructions;
        total->samples++;
    }
    d->in_response = d->is_sample = p->sb.counts_exactly = false;
}

void policy_count_rejection(struct policy *p, const struct policy_response *response)
{
    struct rule_cost cost = { 0 };
    struct span rule = facts_read(buf_span(&response->facts)).rule;
    if (rule.len > 0 && !policy_response_is_failure(response)) {
        rule = text_beginning(rule, sizeof cost.name - 1);
        memcpy(cost.name, rule.data, rule.len);
        total_of(&p->diagnostics, &cost)->rejections++;
    }
}

void diagnostics_free(struct policy *p)
{
    buf_free(&p->diagnostics.printed);
    buf_free(&p->diagnostics.traceback);
}

/* ---- Printed text and tracebacks ---- */

static _Thread_local bool are_specs_muted;

void diagnostics_mute_specs(bool is_muted) { are_specs_muted = is_muted; }

void diagnostics_print(struct policy *p, struct span line)
{
    struct diagnostics *d = &p->diagnostics;
    if (d->in_spec && !d->is_traced && !are_specs_muted) {
        (void)printf("%.*s\n", SPAN_ARG(line));
    }
    /* `in_response` is set in an operator's dry run, and `is_traced` is set in the debugger. */
    if (!(d->in_response || d->is_traced) || d->truncated) {
        return;
    }
    d->truncated = d->printed.len + line.len > PRINTED_BYTES_MAX;
    line = d->truncated ? span_of("(the rest is omitted)") : line;
    buf_put(&d->printed, line.data, line.len);
    buf_put_u8(&d->printed, '\n');
}

int diagnostics_warn(lua_State *L)
{
    struct diagnostics *d = &vm_of(L)->diagnostics;
    struct span text = text_beginning(span_of(luaL_checkstring(L, 1)), sizeof d->warning - 1);
    if (!span_is(text, d->warning)) {
        memcpy(d->warning, text.data, text.len);
        d->warning[text.len] = 0;
        diagnostics_print(vm_of(L), span_of(lua_pushfstring(L, "warning: %s", d->warning)));
    }
    return 0;
}

const char *policy_warning(const struct policy *p) { return p->diagnostics.warning; }

/* ---- Wrong calls of `tx` in hooks ----
 *
 * A command passes its sender's arguments to `tx`, so a rejection is the sender's fault. A hook
 * chooses its arguments itself. */

static int stack_depth(lua_State *L)
{
    lua_Debug frame;
    int depth = 0;
    while (depth < SANDBOX_CALLS_MAX && lua_getstack(L, depth, &frame)) {
        depth++;
    }
    return depth;
}

/* Returns whether the rejection on top of the stack says that a call makes no sense. Other codes,
 * such as TAKEN and LIMIT, and the rejections by rules are ordinary results. [-0, +0] */
static bool blames_arguments(lua_State *L)
{
    size_t len = 0;
    lua_pushliteral(L, "rule");
    const bool has_rule = lua_rawget(L, -2) != LUA_TNIL;
    lua_pushliteral(L, "code");
    const char *name = lua_rawget(L, -3) == LUA_TSTRING ? lua_tolstring(L, -1, &len) : "";
    const int code = error_from_wire(name, len);
    lua_pop(L, 2);
    return !has_rule && (code == ERR_BADARG || code == ERR_CONFLICT || code == ERR_NOTFOUND ||
                         code == ERR_TOOBIG);
}

/* [-0, +0] */
static bool is_method_of_tx(lua_State *L, int level)
{
    lua_Debug frame;
    if (!lua_getstack(L, level, &frame) || !lua_getinfo(L, "n", &frame) ||
        strcmp(frame.namewhat, "method") != 0 || lua_getlocal(L, &frame, 1) == NULL) {
        return false;
    }
    const int top = lua_gettop(L);
    const bool is_tx =
        luaL_getmetafield(L, -1, "__name") == LUA_TSTRING && strcmp(lua_tostring(L, -1), "tx") == 0;
    lua_settop(L, top - 1);
    return is_tx;
}

static bool is_latest_rejection(lua_State *L, int index)
{
    index = lua_absindex(L, index);
    lua_rawgetp(L, LUA_REGISTRYINDEX, &vm_of(L)->diagnostics.wrong_call);
    const bool is_latest = lua_rawequal(L, -1, index);
    lua_pop(L, 1);
    return is_latest;
}

/* Notes the cause of the rejection on top of the stack, unless it is only raised again. */
static void note_rejection(lua_State *L)
{
    struct diagnostics *d = &vm_of(L)->diagnostics;
    lua_Debug frame;
    if (is_latest_rejection(L, -1)) {
        return;
    }
    d->wrong_call.where[0] = 0;
    d->wrong_call.is_in_hook = false;
    lua_pushvalue(L, -1);
    lua_rawsetp(L, LUA_REGISTRYINDEX, &d->wrong_call);
    if (vm_of(L)->rule_state.hook_depth == 0 || vm_of(L)->wrote_too_much || !blames_arguments(L)) {
        return;
    }
    for (int level = 1; level < SANDBOX_CALLS_MAX && lua_getstack(L, level, &frame); level++) {
        (void)lua_getinfo(L, "Sl", &frame);
        if (frame.currentline > 0 && !blame_is_builtin(frame.short_src)) {
            if (is_method_of_tx(L, level - 1)) {
                sandbox_where(L, d->wrong_call.where);
                d->wrong_call.calls = stack_depth(L) - level;
            }
            return;
        }
    }
}

const char *diagnostics_wrong_call(lua_State *L, int index)
{
    const struct diagnostics *d = &vm_of(L)->diagnostics;
    return d->wrong_call.is_in_hook && is_latest_rejection(L, index) ? d->wrong_call.where : NULL;
}

/* ---- Errors ---- */

int diagnostics_on_error(lua_State *L)
{
    struct diagnostics *d = &vm_of(L)->diagnostics;
    if (!vm_of(L)->sb.over) {
        blame_author(L, L);
    }
    if (vm_of(L)->call != NULL && !vm_of(L)->sb.over && lua_istable(L, -1)) {
        note_rejection(L);
    }
    lua_Debug author;
    if (vm_of(L)->call == NULL && lua_istable(L, -1) && blame_frame(L, &author) &&
        !blame_is_builtin(author.short_src)) {
        sandbox_where(L, vm_of(L)->rejected.where);
    }
    if (!diagnostics_wanted(vm_of(L))) {
        return 1;
    }
    const char *message = lua_type(L, 1) == LUA_TSTRING ? lua_tostring(L, 1) : NULL;
    /* Record no traceback if the error is not a string (`message` is NULL) or was rethrown. An
     * error counts as rethrown if its message contains the previous message, `d->error`. */
    if (message == NULL || (d->error[0] != 0 && strstr(message, d->error) != NULL)) {
        return 1;
    }
    (void)snprintf(d->error, sizeof d->error, "%s", message);
    buf_clear(&d->traceback);
    lua_Debug frame;
    for (int level = 1, recorded = 0; recorded < FRAMES_MAX && lua_getstack(L, level, &frame);
         level++) {
        (void)lua_getinfo(L, "Sl", &frame);
        /* Leave out C functions, which have no line, and the engine's own Lua files. */
        if (frame.currentline > 0 && !vm_is_engine_file(frame.short_src)) {
            buf_printf(&d->traceback, "%s:%d\n", frame.short_src, frame.currentline);
            recorded++;
        }
    }
    return 1;
}

int diagnostics_pcall_above_handler(lua_State *L, int args, int results)
{
    int handler = lua_gettop(L) - args;
    lua_pushcfunction(L, diagnostics_on_error);
    lua_insert(L, handler);
    int status = atomic_pcall(L, args, results, handler);
    struct diagnostics *d = &vm_of(L)->diagnostics;
    if (status != LUA_OK && vm_of(L)->rule_state.hook_depth > 0 && d->wrong_call.where[0] != 0) {
        /* If the author's function is still running, only a built-in hook has failed. */
        d->wrong_call.is_in_hook |= d->wrong_call.calls > stack_depth(L);
    }
    return status;
}

int diagnostics_pcall(lua_State *L, int args, int results)
{
    if (!lua_checkstack(L, 1)) {
        return atomic_pcall(L, args, results, 0);
    }
    int handler = lua_gettop(L) - args;
    int status = diagnostics_pcall_above_handler(L, args, results);
    lua_remove(L, handler);
    return status;
}

/* Removes the first line from `text`, in which every line ends with a newline, and returns it. */
static struct span take_line(struct span *text)
{
    const char *end = memchr(text->data, '\n', text->len);
    struct span line = span_make(text->data, (size_t)(end - text->data));
    *text = span_make(end + 1, text->len - line.len - 1);
    return line;
}

/* Appends a JSON member whose name is `key` and whose value is a list with one string per line of
 * `lines`. Appends nothing if `lines` is empty or ran out of memory. */
static void put_lines(struct buf *out, const char *key, const struct buf *lines)
{
    if (lines->len == 0 || lines->failed) {
        return;
    }
    json_put_key(out, key);
    buf_put_u8(out, '[');
    for (struct span rest = buf_span(lines); rest.len > 0;) {
        json_put_comma(out);
        json_put_string(out, take_line(&rest));
    }
    buf_put_u8(out, ']');
}

void diagnostics_put(const struct policy *p, struct buf *out)
{
    const struct rule_costs *costs = &p->rule_state.costs;
    put_lines(out, "printed", &p->diagnostics.printed);
    if (!p->diagnostics.in_response || costs->count == 0) {
        return;
    }
    json_put_key(out, "costs");
    buf_put_u8(out, '[');
    for (size_t i = 0; i < costs->count; i++) {
        json_put_comma(out);
        buf_put_u8(out, '{');
        json_field_string(out, "rule", span_of(costs->list[i].name));
        json_field_int(out, "instructions", (int64_t)costs->list[i].instructions);
        buf_put_u8(out, '}');
    }
    buf_put_u8(out, ']');
}

/* Appends `label` to the error's hint, followed by as many whole lines of `lines` as fit. Adds
 * "..." if some lines were left out. */
static void add_to_hint(struct error *e, const char *label, struct span lines)
{
    static const char more[] = " ...";
    size_t len = strlen(e->hint);
    /* The format is "OLD HINT; LABEL: LINE | LINE ...". The size checks always leave space for the
     * final " ..." (`more`) and a NUL byte. */
    if (lines.len == 0 || len + strlen("; :") + strlen(label) + sizeof more > sizeof e->hint) {
        return;
    }
    len +=
        (size_t)snprintf(e->hint + len, sizeof e->hint - len, "%s%s:", len > 0 ? "; " : "", label);
    for (const char *gap = " "; lines.len > 0; gap = " | ") {
        struct span line = take_line(&lines);
        if (len + strlen(gap) + line.len + sizeof more > sizeof e->hint) {
            memcpy(e->hint + len, more, sizeof more);
            return;
        }
        len += (size_t)snprintf(e->hint + len, sizeof e->hint - len, "%s", gap);
        for (size_t i = 0; i < line.len; i++) {
            e->hint[len++] = (char)((unsigned char)line.data[i] < ' ' ? ' ' : line.data[i]);
        }
        e->hint[len] = 0;
    }
}

void diagnostics_explain(const struct policy *p, struct policy_response *out)
{
    const struct diagnostics *d = &p->diagnostics;
    bool has_traceback = out->code == ERR_INTERNAL && !d->traceback.failed;
    if (has_traceback) {
        put_lines(&out->fields, "traceback", &d->traceback);
    }
    if (d->in_response && has_traceback) {
        add_to_hint(&out->error, "traceback", buf_span(&d->traceback));
    }
    if (d->in_response && !d->printed.failed) {
        add_to_hint(&out->error, "printed", buf_span(&d->printed));
    }
}

/* ---- Metrics ---- */

#define LABEL_BYTES (2 * sizeof((struct rule_cost *)NULL)->name)

/* Writes a rule's name to `label` with the escapes of a Prometheus label, and returns `label`. */
static const char *label_of(const struct rule_total *total, char label[LABEL_BYTES])
{
    size_t len = 0;
    for (const char *c = total->cost.name; *c != 0; c++) {
        if (strchr("\"\\\n", *c) != NULL) {
            label[len++] = '\\';
        }
        label[len++] = (char)(*c == '\n' ? 'n' : *c);
    }
    label[len] = 0;
    return label;
}

void policy_metrics(const struct policy *p, struct buf *out)
{
    const struct diagnostics *d = &p->diagnostics;
    char label[LABEL_BYTES];
    buf_put_str(out, "# HELP usher_rule_samples_total Measured requests in which a rule ran. The "
                     "leader measures one request in 1,024.\n"
                     "# TYPE usher_rule_samples_total counter\n");
    for (size_t i = 0; i < d->totals_count; i++) {
        buf_printf(out, "usher_rule_samples_total{rule=\"%s\"} %llu\n",
                   label_of(&d->totals[i], label), (unsigned long long)d->totals[i].samples);
    }
    buf_put_str(out,
                "# HELP usher_rule_instructions_total Lua instructions that a rule used in the "
                "measured requests.\n# TYPE usher_rule_instructions_total counter\n");
    for (size_t i = 0; i < d->totals_count; i++) {
        buf_printf(out, "usher_rule_instructions_total{rule=\"%s\"} %llu\n",
                   label_of(&d->totals[i], label),
                   (unsigned long long)d->totals[i].cost.instructions);
    }
    buf_put_str(out, "# HELP usher_rule_rejections_total Requests that a rule has rejected while "
                     "this node was the leader, without dry runs.\n"
                     "# TYPE usher_rule_rejections_total counter\n");
    for (size_t i = 0; i < d->totals_count; i++) {
        buf_printf(out, "usher_rule_rejections_total{rule=\"%s\"} %llu\n",
                   label_of(&d->totals[i], label), (unsigned long long)d->totals[i].rejections);
    }
}
