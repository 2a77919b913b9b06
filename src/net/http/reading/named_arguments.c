/* Converts named arguments into a command's argument list. The values are collected first and then
 * written in the order of the command's definition: options, then positional arguments. */
#include "net/http/reading/named_arguments.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/json_find.h"
#include "base/json_read.h"
#include "base/limits.h"
#include "base/text.h"
#include "policy/policy.h"

#define TRUNCATED(s) (int)((s).len < 60 ? (s).len : 60), (s).data != NULL ? (s).data : ""

/* The options that every command accepts. */
static const struct arg_def common_options[] = {
    { .name = "request", .type = ARG_STRING, .option = true },
    { .name = "dry-run", .type = ARG_BOOL, .option = true },
    { .name = "min-index", .type = ARG_INT, .option = true },
    { .name = "local", .type = ARG_BOOL, .option = true },
    { .name = "linearizable", .type = ARG_BOOL, .option = true },
};
#define COMMON_COUNT (sizeof common_options / sizeof common_options[0])

struct collected_value {
    const struct arg_def *def;
    size_t at, len; /* Position of the value in the collector's `text`. */
};

struct collector {
    const struct command_def *command;
    const struct guest_def *guest; /* NULL unless the request is from a guest. */
    struct span contact;           /* The JSON of a guest's contact details. */
    struct buf text;               /* The bytes of all values, one after another. */
    struct buf given;              /* An array of `count` elements of struct collected_value. */
    size_t count;
    bool has_option;
    struct error *e;
};

/* Returns the definition of the argument called `name`, or NULL. Searches the command's own
 * arguments first, and then the options that every command accepts. */
static const struct arg_def *find_argument(const struct command_def *command, struct span name)
{
    for (size_t i = 0; i < command->args_count; i++) {
        if (option_name_is(name, command->args[i].name)) {
            return &command->args[i];
        }
    }
    for (size_t i = 0; i < COMMON_COUNT; i++) {
        if (option_name_is(name, common_options[i].name)) {
            return &common_options[i];
        }
    }
    return NULL;
}

/* Reports an unknown argument name, with a similar one or else all. Returns ERR_BADARG. */
static int unknown_argument(struct collector *g, struct span name)
{
    const char *best = NULL;
    /* Start with the largest edit distance that a suggested name may have: 1, plus 1 for every
     * three bytes of the unknown name. */
    unsigned best_distance = 1 + (unsigned)(name.len / 3);
    (void)error_set(g->e, ERR_BADARG, "%s has no argument '%.*s'", g->command->name,
                    TRUNCATED(name));
    for (size_t i = 0; i < g->command->args_count; i++) {
        unsigned d = text_distance(name, span_of(g->command->args[i].name), best_distance);
        if (d <= best_distance) {
            best = g->command->args[i].name;
            best_distance = d;
        }
    }
    if (best != NULL) {
        error_hint(g->e, "did you mean '%s'?", best);
    } else if (g->command->args_count > 0) {
        struct buf names = BUF_INIT;
        for (size_t i = 0; i < g->command->args_count; i++) {
            buf_printf(&names, " %s", g->command->args[i].name);
        }
        error_hint(g->e, "its arguments are:%.*s", SPAN_ARG(buf_span(&names)));
        buf_free(&names);
    }
    return ERR_BADARG;
}

/* Returns the definition of an argument that the request names, or NULL with an error. */
static const struct arg_def *find_given(struct collector *g, struct span name)
{
    if (g->guest != NULL && !guest_may_pass(g->guest, name)) {
        struct buf names = BUF_INIT;
        for (char **arg = g->guest->args; *arg != NULL; arg++) {
            buf_printf(&names, " %s", *arg);
        }
        (void)error_set(g->e, ERR_BADARG, "guests cannot pass '%.*s' here", TRUNCATED(name));
        error_hint(g->e, "possible:%.*s%s", SPAN_ARG(buf_span(&names)),
                   g->guest->contact != NULL ? " contact" : "");
        buf_free(&names);
        return NULL;
    }
    const struct arg_def *def = find_argument(g->command, name);
    if (def == NULL) {
        (void)unknown_argument(g, name);
    }
    return def;
}

/* Stores one value for the argument `def`. Fails if the argument takes a single value and already
 * has one. */
static int collect(struct collector *g, const struct arg_def *def, struct span text)
{
    struct collected_value value = { def, g->text.len, text.len };
    const struct collected_value *earlier_values =
        (const struct collected_value *)(const void *)g->given.data;
    for (size_t i = 0; !def->many && i < g->count; i++) {
        if (earlier_values[i].def == def) {
            return error_set(g->e, ERR_BADARG, "%s: given twice", def->name);
        }
    }
    if (g->count >= REQUEST_ARGS_MAX) {
        return error_set(g->e, ERR_TOOBIG, "a request can have at most %d arguments",
                         REQUEST_ARGS_MAX);
    }
    buf_put(&g->text, text.data, text.len);
    buf_put(&g->given, &value, sizeof value);
    g->count++;
    g->has_option |= def->option;
    return g->text.failed || g->given.failed ? error_set(g->e, ERR_NOMEM, "out of memory") : 0;
}

static bool is_flag(const struct arg_def *def) { return def->type == ARG_BOOL && def->option; }

/* Stores the boolean option `def` if `text` means true. An option that is false is left out of the
 * argument list. */
static int collect_flag(struct collector *g, const struct arg_def *def, struct span text)
{
    bool on = false;
    if (!text_bool(text, &on)) {
        return error_set(g->e, ERR_BADARG, "%s: expected true or false", def->name);
    }
    return on ? collect(g, def, span_of("true")) : 0;
}

/* ---- Writing the argument list --------------------------------------------------------------- */

static bool begins_with_dashes(struct span s)
{
    return s.len >= 2 && s.data[0] == '-' && s.data[1] == '-';
}

/* Appends all collected values of one argument to `out`, each preceded by --NAME if it is an
 * option. */
static void put_values(const struct collector *g, const struct arg_def *def, struct arg_list *out)
{
    const struct collected_value *all = (const struct collected_value *)(const void *)g->given.data;
    for (size_t i = 0; i < g->count; i++) {
        struct span text = span_make((const char *)g->text.data + all[i].at, all[i].len);
        if (all[i].def != def) {
            continue;
        }
        if (def->option) {
            char name[NAME_BYTES_MAX + 3]; /* The 3 extra bytes are for "--" and the NUL. */
            int n = snprintf(name, sizeof name, "--%s", def->name);
            bool fits = (size_t)n < sizeof name;
            arg_list_add(out, span_make(name, fits ? (size_t)n : sizeof name - 1));
        }
        if (!is_flag(def)) {
            arg_list_add(out, text);
        }
    }
}

static void put_options(const struct collector *g, struct arg_list *out)
{
    const struct command_def *c = g->command;
    for (size_t i = 0; i < c->args_count; i++) {
        if (c->args[i].option) {
            put_values(g, &c->args[i], out);
        }
    }
    for (size_t i = 0; i < COMMON_COUNT; i++) {
        put_values(g, &common_options[i], out);
    }
}

/* Returns true if a positional argument starts with "--". A "--" separator must then precede the
 * positional arguments, so that none is parsed as an option. */
static bool needs_dashes(const struct collector *g)
{
    const struct collected_value *all = (const struct collected_value *)(const void *)g->given.data;
    for (size_t i = 0; i < g->count; i++) {
        if (!all[i].def->option &&
            begins_with_dashes(span_make((const char *)g->text.data + all[i].at, all[i].len))) {
            return true;
        }
    }
    return false;
}

static bool is_among_first(const struct collector *g, size_t count, const struct arg_def *def)
{
    const struct collected_value *all = (const struct collected_value *)(const void *)g->given.data;
    for (size_t i = 0; i < count; i++) {
        if (all[i].def == def) {
            return true;
        }
    }
    return false;
}

static bool is_given(const struct collector *g, const struct arg_def *def)
{
    return is_among_first(g, g->count, def);
}

/* Keeps a positional value from taking the place of an omitted one before it. The omitted argument
 * gets its default, and it is an error if it has none. */
static int fill_gaps(struct collector *g)
{
    const struct command_def *c = g->command;
    size_t end = c->args_count;
    while (end > 0 && (c->args[end - 1].option || !is_given(g, &c->args[end - 1]))) {
        end--;
    }
    int rc = 0;
    for (size_t i = 0; rc == 0 && i + 1 < end; i++) {
        const struct arg_def *def = &c->args[i];
        if (!def->option && !is_given(g, def)) {
            rc = def->dflt != NULL ? collect(g, def, span_of(def->dflt))
                                   : error_set(g->e, ERR_BADARG, "%s needs %s", c->name, def->name);
        }
    }
    return rc;
}

/* Appends the collected options and then the positional arguments to `out`, and frees the
 * collector's buffers. `rc` is the result of collecting them, and is returned unchanged. If `rc` is
 * an error, nothing is appended, but the buffers are still freed. */
static int write_args(struct collector *g, int rc, struct arg_list *out)
{
    const struct command_def *c = g->command;
    if (rc == 0 && g->has_option) {
        put_options(g, out);
    }
    if (rc == 0 && needs_dashes(g)) {
        arg_list_add(out, span_of("--"));
    }
    for (size_t i = 0; rc == 0 && i < c->args_count; i++) {
        if (!c->args[i].option) {
            put_values(g, &c->args[i], out);
        }
    }
    buf_free(&g->text);
    buf_free(&g->given);
    return rc;
}

/* ---- JSON --------------------------------------------------------------------------------- */

static int scan_error(struct collector *g, const struct json_scan *s)
{
    *g->e = s->error;
    return g->e->code;
}

/* Collects one JSON value as a value of the argument `def`. `token` is the JSON value's first
 * token. `from` points to the value in the JSON text, and may include leading whitespace. */
static int collect_json_value(struct collector *g, const struct arg_def *def, struct json_scan *s,
                              enum json_token token, const char *from)
{
    struct span text = s->text, raw;
    if (token == JSON_FAILED) {
        return scan_error(g, s);
    }
    bool nested = token == JSON_LIST || token == JSON_OBJECT;
    if (is_flag(def)) {
        if (token == JSON_TRUE || token == JSON_FALSE) {
            return collect_flag(g, def, span_of(token == JSON_TRUE ? "true" : "false"));
        }
        if (token == JSON_INT && (s->integer == 0 || s->integer == 1)) {
            return collect_flag(g, def, span_of(s->integer == 1 ? "true" : "false"));
        }
        return collect_flag(g, def, token == JSON_STRING ? text : SPAN_EMPTY);
    }
    if (token == JSON_STRING && def->type != ARG_JSON) {
        return collect(g, def, text);
    }
    /* Only these three types accept a list or an object, which they receive as JSON text. */
    if (nested && def->type != ARG_JSON && def->type != ARG_SEAT && def->type != ARG_STRING) {
        return error_set(g->e, ERR_BADARG, "%s: expected a single value", def->name);
    }
    return json_skip(s, token, from, &raw) ? collect(g, def, raw) : scan_error(g, s);
}

/* Returns true if the argument accepts several comma-separated values. Such an argument is
 * recognized by its placeholder in the usage text (def->meta), which has the form
 * "NAME[,NAME...]". */
static bool takes_commas(const struct arg_def *def)
{
    return def->type == ARG_STRING && def->meta != NULL && strstr(def->meta, "[,") != NULL;
}

/* Reads the rest of a JSON array from `s` and collects its elements as one comma-separated
 * value. */
static int collect_comma_list(struct collector *g, const struct arg_def *def, struct json_scan *s)
{
    struct buf joined = BUF_INIT;
    enum json_token token;
    int rc = 0;
    /* Continue while the element is an integer, or a non-empty string without a comma. */
    while ((token = json_next(s)) == JSON_INT || (token == JSON_STRING && s->text.len > 0 &&
                                                  memchr(s->text.data, ',', s->text.len) == NULL)) {
        buf_put_str(&joined, joined.len > 0 ? "," : "");
        if (token == JSON_INT) {
            json_put_int(&joined, s->integer);
        } else {
            buf_put(&joined, s->text.data, s->text.len);
        }
    }
    if (token == JSON_FAILED) {
        rc = scan_error(g, s);
    } else if (joined.failed) {
        rc = error_set(g->e, ERR_NOMEM, "out of memory");
    } else if (token != JSON_LIST_END || joined.len == 0) {
        rc = error_set(g->e, ERR_BADARG, "%s: expected a list of one or more names without commas",
                       def->name);
    } else {
        rc = collect(g, def, buf_span(&joined));
    }
    buf_free(&joined);
    return rc;
}

/* Returns true if null can be the argument's value. For any other, null counts as omitted. */
static bool takes_null(const struct arg_def *def)
{
    struct span means = span_of(def->means != NULL ? def->means : "");
    return def->type == ARG_JSON && !span_is(means, "object") && !span_is(means, "attributes");
}

/* Reads the JSON value of the argument `def` from `s`, and collects it. A JSON list is handled in
 * one of three ways:
 * - If the argument may be repeated (def->many), each element is a separate value.
 * - Otherwise, if the argument accepts comma-separated values, the elements are joined with commas.
 * - Otherwise the whole list is one value. */
static int collect_member(struct collector *g, const struct arg_def *def, struct json_scan *s)
{
    const char *value_start = s->p;
    enum json_token token = json_next(s);
    if (token == JSON_NULL && !takes_null(def)) {
        return 0;
    }
    if (token == JSON_LIST && !def->many && takes_commas(def)) {
        return collect_comma_list(g, def, s);
    }
    if (token != JSON_LIST || !def->many) {
        return collect_json_value(g, def, s, token, value_start);
    }
    for (size_t earlier = g->count;;) {
        value_start = s->p;
        token = json_next(s);
        if (token == JSON_LIST_END && def->empty_is_all && g->count == earlier) {
            (void)error_set(g->e, ERR_BADARG,
                            "`%s` is an empty list; omit the argument to mean all", def->name);
            error_hint(g->e, "to mean none, send no request");
            return ERR_BADARG;
        }
        if (token == JSON_LIST_END) {
            return 0;
        }
        while (value_start < s->p && strchr(" \t\n\r,", *value_start) != NULL) {
            value_start++;
        }
        int rc = collect_json_value(g, def, s, token, value_start);
        if (rc != 0) {
            return rc;
        }
    }
}

static int collect_object(struct collector *g, struct json_scan *s)
{
    enum json_token token = json_next(s);
    int rc = 0;
    if (token != JSON_OBJECT && token != JSON_FAILED) {
        return error_set(g->e, ERR_BADARG,
                         "the arguments must be a JSON object: {\"name\": value}");
    }
    while (rc == 0 && json_next(s) == JSON_KEY) {
        if (g->guest != NULL && g->guest->contact != NULL && span_is(s->text, "contact")) {
            const char *from = s->p;
            rc = json_skip(s, json_next(s), from, &g->contact) ? 0 : scan_error(g, s);
        } else {
            const struct arg_def *def = find_given(g, s->text);
            rc = def != NULL ? collect_member(g, def, s) : ERR_BADARG;
        }
    }
    return rc != 0 || json_next(s) == JSON_DONE ? rc : scan_error(g, s);
}

/* ---- URLs ------------------------------------------------------------------------------------ */

bool percent_decode(struct span text, bool plus_is_space, struct buf *out)
{
    for (size_t i = 0; i < text.len; i++) {
        char c = text.data[i];
        /* `high` and `low` are the two digits of a %XX escape, or -1 if there is no such digit. */
        int high = c == '%' && i + 2 < text.len ? text_hex_digit(text.data[i + 1]) : -1;
        int low = high >= 0 ? text_hex_digit(text.data[i + 2]) : -1;
        if (low >= 0) {
            c = (char)(high * 16 + low);
            i += 2;
        } else if (c == '+' && plus_is_space) {
            c = ' ';
        }
        buf_put_u8(out, (uint8_t)c);
    }
    return !out->failed;
}

/* Decodes one NAME=VALUE pair of a query into `scratch`. Returns false if out of memory. */
static bool decode_pair(struct span pair, struct buf *scratch, struct span *name,
                        struct span *value)
{
    const char *equal = memchr(pair.data, '=', pair.len);
    size_t encoded_name_len = equal != NULL ? (size_t)(equal - pair.data) : pair.len;
    buf_clear(scratch);
    bool ok =
        percent_decode(span_make(pair.data, encoded_name_len), /*plus_is_space=*/true, scratch);
    size_t name_len = scratch->len;
    ok = ok &&
         (equal == NULL || percent_decode(span_make(equal + 1, pair.len - encoded_name_len - 1),
                                          /*plus_is_space=*/true, scratch));
    const char *text = scratch->data != NULL ? (const char *)scratch->data : "";
    *name = span_make(text, name_len);
    *value = span_make(text + name_len, scratch->len - name_len);
    return ok;
}

static int collect_parameter(struct collector *g, struct span name, struct span value)
{
    const struct arg_def *def = find_given(g, name);
    if (def == NULL) {
        return ERR_BADARG;
    }
    if (!is_flag(def)) {
        return collect(g, def, value);
    }
    /* A boolean option without a value, as in "?full", is true. */
    return collect_flag(g, def, value.len > 0 ? value : span_of("true"));
}

struct span query_next(struct span *query)
{
    const char *end = memchr(query->data, '&', query->len);
    struct span pair =
        span_make(query->data, end != NULL ? (size_t)(end - query->data) : query->len);
    *query = end != NULL ? span_make(end + 1, query->len - pair.len - 1) : SPAN_EMPTY;
    return pair;
}

/* Returns the next letter of a name in lower case, and skips - and _. At the end, and for a final
 * "s", it returns -1. */
static int next_letter(struct span name, size_t *at)
{
    while (*at < name.len && (name.data[*at] == '-' || name.data[*at] == '_')) {
        ++*at;
    }
    int letter = *at < name.len ? tolower((unsigned char)name.data[(*at)++]) : -1;
    return letter == 's' && *at == name.len ? -1 : letter;
}

/* Returns whether two names differ at most in case, separators and a plural ending. */
static bool is_same_word(struct span a, struct span b)
{
    for (size_t i = 0, j = 0;;) {
        int letter = next_letter(a, &i);
        if (letter != next_letter(b, &j)) {
            return false;
        }
        if (letter < 0) {
            return true;
        }
    }
}

/* Rejects a parameter of the `added_query` that is another spelling of an argument which the
 * request lacks. Ignoring `dryRun` or `seat` would make a write do more than was asked. */
static int check_spelling(struct collector *g, size_t earlier, struct span name)
{
    const struct command_def *c = g->command;
    for (size_t i = 0; i < c->args_count + COMMON_COUNT; i++) {
        const struct arg_def *def =
            i < c->args_count ? &c->args[i] : &common_options[i - c->args_count];
        if (is_same_word(name, span_of(def->name)) && !is_among_first(g, earlier, def)) {
            (void)error_set(g->e, ERR_BADARG, "%s has no argument '%.*s'", c->name,
                            TRUNCATED(name));
            error_hint(g->e, "did you mean '%s'?", def->name);
            return ERR_BADARG;
        }
    }
    return 0;
}

/* Collects the parameters of a query. `is_added` says that it is the `added_query`. */
static int collect_query(struct collector *g, struct span query, bool is_added, struct buf *scratch)
{
    const size_t earlier = g->count;
    int rc = 0;
    while (rc == 0 && query.len > 0) {
        struct span pair = query_next(&query), name, value;
        if (!decode_pair(pair, scratch, &name, &value)) {
            return error_set(g->e, ERR_NOMEM, "out of memory");
        }
        const struct arg_def *def = find_argument(g->command, name);
        if (is_added && def == NULL) {
            rc = check_spelling(g, earlier, name);
        } else if (pair.len > 0 && !(is_added && is_among_first(g, earlier, def))) {
            rc = collect_parameter(g, name, value);
        }
    }
    return rc;
}

/* ---- The request ----------------------------------------------------------------------------- */

/* Collects a value that the server supplies for a guest. A policy's replacement may lack
 * the argument that its inherited declaration names. */
static int supply(struct collector *g, const char *name, struct span value)
{
    const struct arg_def *def = find_argument(g->command, span_of(name));
    return def != NULL ? collect(g, def, value) : unknown_argument(g, span_of(name));
}

static int supply_contact(struct collector *g, struct policy *policy, struct buf *scratch)
{
    if (g->contact.len == 0) {
        return error_set(g->e, ERR_BADARG,
                         "contact: {\"name\", \"email\", \"consent\": true} is required");
    }
    buf_clear(scratch);
    int rc = policy_check_contact(policy, g->contact, scratch, g->e);
    if (rc == 0 && scratch->failed) {
        return error_set(g->e, ERR_NOMEM, "out of memory");
    }
    return rc != 0 ? rc : supply(g, g->guest->contact, buf_span(scratch));
}

int named_arguments_put(const struct command_def *def, const struct named_arguments *given,
                        struct arg_list *out, struct error *e)
{
    struct collector g = { .command = def, .e = e };
    struct buf scratch = BUF_INIT;
    int rc = 0;
    if (given->guest != NULL && (g.guest = def->guest) == NULL) {
        return error_set(e, ERR_NOPERM, "guests cannot call '%s'", def->name);
    }
    if (given->first.len > 0 && def->args_count > 0) {
        rc = collect(&g, &def->args[0], given->first);
    }
    if (rc == 0 && given->request.len > 0) {
        rc = collect(&g, &common_options[0], given->request);
    }
    if (rc == 0) {
        rc = collect_query(&g, given->query, /*is_added=*/false, &scratch);
    }
    if (rc == 0 && given->json.len > 0) {
        struct json_scan s;
        json_scan_init(&s, given->json);
        rc = collect_object(&g, &s);
        json_scan_free(&s);
    }
    if (rc == 0) {
        rc = collect_query(&g, given->added_query, /*is_added=*/true, &scratch);
    }
    if (rc == 0 && g.guest != NULL && g.guest->contact != NULL) {
        rc = supply_contact(&g, given->policy, &scratch);
    }
    if (rc == 0 && g.guest != NULL && g.guest->customer != NULL) {
        rc = supply(&g, g.guest->customer, span_of(given->guest));
    }
    buf_free(&scratch);
    return write_args(&g, rc == 0 ? fill_gaps(&g) : rc, out);
}
