/* Converts named arguments into a command's argument list. The values are collected first and then
 * written in the order of the command's definition: options, then positional arguments. */
#include "net/http/reading/named_arguments.h"

#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/json_read.h"
#include "base/limits.h"
#include "base/text.h"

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
    struct buf text;  /* The bytes of all values, one after another. */
    struct buf given; /* An array of `count` elements of struct collected_value. */
    size_t count;
    struct error *e;
};

static bool same_name(struct span given, const char *name)
{
    size_t i = 0;
    for (; i < given.len && name[i] != 0; i++) {
        char given_char = given.data[i] == '_' ? '-' : given.data[i];
        char name_char = name[i] == '_' ? '-' : name[i];
        if (given_char != name_char) {
            return false;
        }
    }
    return i == given.len && name[i] == 0;
}

/* Returns the definition of the argument called `name`, or NULL. Searches the command's own
 * arguments first, and then the options that every command accepts. */
static const struct arg_def *find_argument(const struct command_def *command, struct span name)
{
    for (size_t i = 0; i < command->args_count; i++) {
        if (same_name(name, command->args[i].name)) {
            return &command->args[i];
        }
    }
    for (size_t i = 0; i < COMMON_COUNT; i++) {
        if (same_name(name, common_options[i].name)) {
            return &common_options[i];
        }
    }
    return NULL;
}

/* Reports an unknown argument name, suggesting a similar one if possible. Returns ERR_BADARG. */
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
    }
    return ERR_BADARG;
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
    return g->text.failed || g->given.failed ? error_set(g->e, ERR_NOMEM, "out of memory") : 0;
}

/* Stores a value for the boolean option `def` if `on` is true. An option that is false is left out
 * of the argument list. */
static int collect_flag(struct collector *g, const struct arg_def *def, bool on)
{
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
        if (!def->option || def->type != ARG_BOOL) {
            arg_list_add(out, text);
        }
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

/* Appends the collected options and then the positional arguments to `out`, and frees the
 * collector's buffers. `rc` is the result of collecting them, and is returned unchanged. If `rc` is
 * an error, nothing is appended, but the buffers are still freed. */
static int write_args(struct collector *g, int rc, struct arg_list *out)
{
    const struct command_def *c = g->command;
    for (size_t i = 0; rc == 0 && i < c->args_count; i++) {
        if (c->args[i].option) {
            put_values(g, &c->args[i], out);
        }
    }
    for (size_t i = 0; rc == 0 && i < COMMON_COUNT; i++) {
        put_values(g, &common_options[i], out);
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

/* Collects one JSON value as a value of the argument `def`. `token` is the JSON value's first
 * token. `from` points to the value in the JSON text, and may include leading whitespace. */
static int collect_json_value(struct collector *g, const struct arg_def *def, struct json_scan *s,
                              enum json_token token, const char *from)
{
    struct span text = s->text, raw;
    bool nested = token == JSON_LIST || token == JSON_OBJECT;
    if (token == JSON_STRING && def->type != ARG_JSON) {
        return collect(g, def, text);
    }
    if (def->type == ARG_BOOL && def->option) {
        if (token == JSON_TRUE || token == JSON_FALSE) {
            return collect_flag(g, def, token == JSON_TRUE);
        }
        return error_set(g->e, ERR_BADARG, "%s: expected true or false", def->name);
    }
    /* Only these three types accept a list or an object, which they receive as JSON text. */
    if (nested && def->type != ARG_JSON && def->type != ARG_SEAT && def->type != ARG_STRING) {
        return error_set(g->e, ERR_BADARG, "%s: expected a single value", def->name);
    }
    if (!json_skip(s, token, from, &raw)) {
        *g->e = s->error;
        return g->e->code;
    }
    return collect(g, def, raw);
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
        *g->e = s->error;
        rc = g->e->code;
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

/* Reads the JSON value of the argument `def` from `s`, and collects it. A JSON list is handled in
 * one of three ways:
 * - If the argument may be repeated (def->many), each element is a separate value.
 * - Otherwise, if the argument accepts comma-separated values, the elements are joined with commas.
 * - Otherwise the whole list is one value. */
static int collect_member(struct collector *g, const struct arg_def *def, struct json_scan *s)
{
    const char *value_start = s->p;
    enum json_token token = json_next(s);
    if (token == JSON_NULL && def->type != ARG_JSON) {
        return 0; /* A null value is treated as absent. */
    }
    if (token == JSON_LIST && !def->many && takes_commas(def)) {
        return collect_comma_list(g, def, s);
    }
    if (token != JSON_LIST || !def->many) {
        if (token == JSON_FAILED) {
            *g->e = s->error;
            return g->e->code;
        }
        return collect_json_value(g, def, s, token, value_start);
    }
    while (true) {
        value_start = s->p;
        token = json_next(s);
        if (token == JSON_LIST_END) {
            return 0;
        }
        if (token == JSON_FAILED) {
            *g->e = s->error;
            return g->e->code;
        }
        while (*value_start == ' ' || *value_start == '\t' || *value_start == '\n' ||
               *value_start == '\r' || *value_start == ',') {
            value_start++; /* Skip the comma and whitespace before the list element. */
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
    if (token != JSON_OBJECT && token != JSON_FAILED) {
        return error_set(g->e, ERR_BADARG,
                         "the arguments must be a JSON object: {\"name\": value}");
    }
    while (token != JSON_FAILED) {
        token = json_next(s);
        if (token == JSON_OBJECT_END) {
            token = json_next(s);
        }
        if (token == JSON_DONE) {
            return 0;
        }
        if (token == JSON_KEY) {
            const struct arg_def *def = find_argument(g->command, s->text);
            int rc = def == NULL ? unknown_argument(g, s->text) : collect_member(g, def, s);
            if (rc != 0) {
                return rc;
            }
        }
    }
    *g->e = s->error;
    return g->e->code;
}

int named_arguments_json(const struct command_def *def, struct span json, struct span request,
                         struct arg_list *out, struct error *e)
{
    struct collector g = { .command = def, .e = e };
    struct json_scan s;
    int rc = 0;
    if (request.len > 0) {
        rc = collect(&g, &common_options[0], request); /* Element 0 is the option --request. */
    }
    if (rc == 0 && json.len > 0) {
        json_scan_init(&s, json);
        rc = collect_object(&g, &s);
        json_scan_free(&s);
    }
    return write_args(&g, rc, out);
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

static int collect_query_pair(struct collector *g, struct span pair, struct buf *scratch)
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
    if (!ok) {
        return error_set(g->e, ERR_NOMEM, "out of memory");
    }
    const char *text = scratch->data != NULL ? (const char *)scratch->data : "";
    struct span name = span_make(text, name_len);
    struct span value = span_make(text + name_len, scratch->len - name_len);
    const struct arg_def *def = find_argument(g->command, name);
    if (def == NULL) {
        return unknown_argument(g, name);
    }
    if (def->type != ARG_BOOL || !def->option) {
        return collect(g, def, value);
    }
    /* A boolean option without a value, as in "?full", is true. */
    bool on = value.len == 0 || span_is(value, "true") || span_is(value, "1");
    if (!on && !span_is(value, "false") && !span_is(value, "0")) {
        return error_set(g->e, ERR_BADARG, "%s: expected true or false", def->name);
    }
    return collect_flag(g, def, on);
}

int named_arguments_query(const struct command_def *def, const struct span *positionals,
                          size_t count, struct span query, struct arg_list *out, struct error *e)
{
    struct collector g = { .command = def, .e = e };
    struct buf scratch = BUF_INIT;
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < count && i < def->args_count; i++) {
        rc = collect(&g, &def->args[i], positionals[i]);
    }
    while (rc == 0 && query.len > 0) {
        const char *end = memchr(query.data, '&', query.len);
        size_t n = end != NULL ? (size_t)(end - query.data) : query.len;
        if (n > 0) {
            rc = collect_query_pair(&g, span_make(query.data, n), &scratch);
        }
        n += end != NULL; /* Also skip the "&". */
        query = span_make(query.data + n, query.len - n);
    }
    buf_free(&scratch);
    return write_args(&g, rc, out);
}
