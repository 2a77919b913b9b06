/* Parses the arguments of a request into validated values, in the order in which the command's
 * definition lists them.
 *
 * This is on the hot path: `HOLD 1 ann A1 A2` takes at most two allocations and well under a
 * microsecond. The arguments are copied once, and the values point into that copy. A call has two
 * buffers:
 *
 * - `argv` holds the encoded arguments, as they are forwarded and logged. Its largest possible size
 *   is reserved first, so that spans into it never move.
 * - `arena` is an array of struct call_value. Its first part holds the call's values. Its second
 *   part collects the options during parsing. At the end, the options are copied to the first part,
 *   in the order of the command's definition.
 *
 * The first invalid argument ends the parse. The error names the argument, and its hint is the
 * usage.
 *
 * Invariants:
 * 1. values_count <= values_cap, the number of values that the arena was sized for.
 * 2. argv and arena are never reallocated once a value points into them.
 * 3. call_digest() depends only on the names and values that were given. It does not depend on the
 *    order of options in the request, the spelling of the command, or defaults. A retry after an
 *    upgrade has the same digest, provided that the definition keeps these arguments in the same
 *    relative order. */
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/limits.h"
#include "base/text.h"
#include "command/command.h"
#include "command/command_secret.h"

#define SHOWN_BYTES(s) ((s).len < 60 ? (s).len : 60)
#define SHOWN(s)       (int)SHOWN_BYTES(s), (s).data != NULL ? (s).data : ""

/* The maximum size of the varint that precedes each encoded argument and gives its length. */
#define LENGTH_PREFIX_BYTES_MAX 10

struct parse {
    struct call *call;
    const struct command_def *def;
    const struct span *argv;
    size_t argc, at;
    struct call_value *options; /* The options' values, in the order of the request. */
    size_t options_count, values_cap;
    size_t commas_left; /* How many more values the lists of events have room for. */
    /* The definition of the argument that receives the next positional value. */
    const struct arg_def *positional;
    const struct arg_def *end; /* Just past the last argument definition. */
    size_t words;              /* The number of arguments copied to call->argv. */
    bool seen_request, seen_min_index;
    struct error *e;
};

/* Shortens a usage line that does not fit in a hint. It drops the last options, and refers to the
 * help of the command `name` instead. */
static void shorten_usage(struct buf *usage, const char *name)
{
    static const char help_prefix[] = " ... (see `help ";
    /* The number of bytes that remain in a hint after the prefix "usage: ". */
    const size_t room = ERROR_HINT_BYTES - sizeof "usage: ";
    if (usage->len <= room) {
        return;
    }
    /* Truncate the usage text just before a " [", and append " ... (see `help NAME`)". Use the last
     * " [" for which the result fits. */
    for (size_t end = room; end > 0; end--) {
        bool starts_option = usage->data[end - 1] == ' ' && usage->data[end] == '[';
        if (starts_option && end + strlen(help_prefix) + strlen(name) + strlen("`)") <= room) {
            usage->len = end - 1;
            buf_put_str(usage, help_prefix);
            buf_put_str(usage, name);
            buf_put_str(usage, "`)");
            return;
        }
    }
}

/* Sets the error's hint to the command's usage line, unless the error has a hint. Returns
 * `code`. */
static int add_usage(struct parse *p, int code)
{
    if (p->e != NULL && p->e->hint[0] == 0) {
        struct buf usage = BUF_INIT;
        command_usage(p->def, &usage);
        shorten_usage(&usage, p->def->name);
        error_hint(p->e, "usage: %.*s", (int)usage.len,
                   usage.data != NULL ? (const char *)usage.data : "");
        buf_free(&usage);
    }
    return code;
}

/* ---- argv ---------------------------------------------------------------- */

/* Appends an argument to the call's encoded arguments, and returns the copy. */
static struct span put_word(struct parse *p, struct span word)
{
    struct buf *b = &p->call->argv;
    buf_put_varint(b, word.len);
    ASSERT(!b->failed && b->cap - b->len >= word.len);
    char *at = (char *)b->data + b->len;
    if (word.len > 0) {
        memcpy(at, word.data, word.len);
        b->len += word.len;
    }
    p->words++;
    return span_make(at, word.len);
}

/* Writes the number of arguments into the first two bytes of the encoded arguments. The number is a
 * varint that is always padded to two bytes, because its space is reserved before the arguments are
 * counted. */
static void put_count(struct parse *p)
{
    uint8_t *at = p->call->argv.data;
    /* A varint stores 7 bits per byte, lowest bits first. 0x80 means that another byte follows. */
    at[0] = (uint8_t)(0x80 | (p->words & 0x7f));
    at[1] = (uint8_t)(p->words >> 7);
}

_Static_assert(REQUEST_ARGS_MAX < 1 << 14, "the count of words is kept in two varint bytes");

/* ---- Values -------------------------------------------------------------- */

/* Validates `text` as a value of the argument `def`, and stores it in `v`. */
static int put_value(struct parse *p, struct call_value *v, const struct arg_def *def,
                     struct span text)
{
    *v = (struct call_value){ .def = def, .text = text, .given = true };
    int rc = arg_check(def, v, p->e);
    if (rc != 0) {
        /* A mistyped choice is no secret, and a JSON error quotes only what is not JSON. */
        if (p->e != NULL && def->secret && def->type != ARG_ONE_OF && def->type != ARG_JSON) {
            secret_scrub(p->e->message, span_make(v->text.data, SHOWN_BYTES(v->text)));
        }
        error_prefix(p->e, "%s%s", def->option ? "--" : "", def->name);
        return add_usage(p, rc);
    }
    return 0;
}

/* No ID has a comma, so several events can also be written as "1,2". A user's command that declares
 * them as text may split them itself. */
static bool takes_event_list(const struct command_def *def, const struct arg_def *a)
{
    return a->many && (a->type == ARG_EVENT || (a->type == ARG_STRING && def->since != NULL &&
                                                a->means != NULL && !strcmp(a->means, "event")));
}

/* Returns how many values the request's lists of events may add to the number of its words. */
static size_t count_list_commas(const struct parse *p)
{
    const struct arg_def *a = p->def->args, *end = a + p->def->args_count;
    while (a != end && !takes_event_list(p->def, a)) {
        a++;
    }
    size_t commas = 0;
    for (size_t i = 1; a != end && i < p->argc; i++) {
        for (size_t k = 0; k < p->argv[i].len && p->argc + commas < REQUEST_ARGS_MAX; k++) {
            commas += p->argv[i].data[k] == ',';
        }
    }
    return commas;
}

/* Appends the values of one word to `values`, which has `*count` so far. */
static int put_values(struct parse *p, struct call_value *values, size_t *count,
                      const struct arg_def *def, struct span text)
{
    while (p->commas_left > 0 && takes_event_list(p->def, def)) {
        const char *comma = memchr(text.data, ',', text.len);
        if (comma == NULL) {
            break;
        }
        size_t len = (size_t)(comma - text.data);
        int rc = put_value(p, &values[(*count)++], def, span_make(text.data, len));
        if (rc != 0) {
            return rc;
        }
        p->commas_left--;
        text = span_make(comma + 1, text.len - len - 1);
    }
    return put_value(p, &values[(*count)++], def, text);
}

/* Assigns `text` to the next positional argument. Fails if the command takes no more. */
static int take_positional(struct parse *p, struct span text)
{
    if (p->positional == p->end || p->positional->option) {
        error_set(p->e, ERR_BADARG, "unexpected extra argument '%.*s'", SHOWN(text));
        return add_usage(p, ERR_BADARG);
    }
    const struct arg_def *def = p->positional;
    p->positional += !def->many; /* A repeating argument also receives all further values. */
    ASSERT(p->call->values_count < p->values_cap);
    return put_values(p, p->call->values, &p->call->values_count, def, text);
}

/* ---- Options ------------------------------------------------------------- */

bool option_name_is(struct span given, const char *name)
{
    size_t i = 0;
    for (; i < given.len && name[i] != 0; i++) {
        char a = given.data[i] == '_' ? '-' : given.data[i], b = name[i] == '_' ? '-' : name[i];
        if (a != b) {
            return false;
        }
    }
    return i == given.len && name[i] == 0;
}

/* Sets *value to the value of the option `name`. If the option was written as --name=VALUE,
 * `inlined` holds that value. Otherwise this consumes the next argument, and fails if there is
 * none. */
static int option_value(struct parse *p, struct span name, struct span inlined, struct span *value)
{
    if (inlined.data != NULL) {
        *value = inlined;
        return 0;
    }
    if (p->at + 1 >= p->argc) {
        error_set(p->e, ERR_BADARG, "--%.*s needs a value", SHOWN(name));
        return add_usage(p, ERR_BADARG);
    }
    *value = p->argv[++p->at];
    return 0;
}

/* Returns the option name that is most similar to the misspelled `name`, or NULL if none is close.
 * The candidates are the command's own options and the options that all commands share. */
static const char *nearest_option(struct parse *p, struct span name)
{
    static const char *const common[] = { "request", "dry-run",      "min-index",
                                          "local",   "linearizable", NULL };
    const char *best = text_nearest(name, common);
    for (const struct arg_def *a = p->def->args; a != p->end; a++) {
        /* text_nearest() returns NULL if no name in its list is similar enough. Pass it only this
         * option's name, to test whether the option is a candidate. */
        const char *const single_name[] = { a->name, NULL };
        const char *candidate = a->option ? text_nearest(name, single_name) : NULL;
        if (candidate != NULL &&
            (best == NULL || text_distance(name, span_of(candidate), TEXT_DISTANCE_MAX) <
                                 text_distance(name, span_of(best), TEXT_DISTANCE_MAX))) {
            best = candidate;
        }
    }
    return best;
}

static int unknown_option(struct parse *p, struct span name)
{
    const char *near = nearest_option(p, name);
    if (near != NULL) {
        error_set(p->e, ERR_BADARG, "unknown option --%.*s, did you mean --%s?", SHOWN(name), near);
    } else {
        error_set(p->e, ERR_BADARG, "unknown option --%.*s", SHOWN(name));
    }
    return add_usage(p, ERR_BADARG);
}

/* Returns ERR_BADARG if the flag `name`, which takes no value, was written as --name=VALUE.
 * `inlined` is the text after '=', and its data is NULL if there is none. */
static int reject_inline_value(struct parse *p, struct span name, struct span inlined)
{
    if (inlined.data == NULL) {
        return 0;
    }
    error_set(p->e, ERR_BADARG, "--%.*s takes no value", SHOWN(name));
    return add_usage(p, ERR_BADARG);
}

bool command_word_is_option(struct span word)
{
    if (word.len < 2 || memcmp(word.data, "--", 2) != 0) {
        return false;
    }
    size_t name_end = 2;
    while (name_end < word.len && word.data[name_end] != '=' && word.data[name_end] != ' ' &&
           word.data[name_end] != '\n') {
        name_end++;
    }
    return name_end == word.len || word.data[name_end] == '=' ||
           memchr(word.data, '\n', word.len) == NULL;
}

bool command_names_request(struct span word)
{
    static const char name[] = "--request";
    size_t n = sizeof name - 1;
    return word.len >= n && memcmp(word.data, name, n) == 0 &&
           (word.len == n || word.data[n] == '=');
}

bool command_is_request_id(struct span id)
{
    if (text_is_id(id)) {
        return true;
    }
    for (size_t i = 0; i < id.len; i++) {
        if ((unsigned char)id.data[i] < ' ' || id.data[i] == 0x7f) {
            return false;
        }
    }
    /* `--request --dry-run` lacks its ID, and must not make a real write. */
    return id.len > 0 && id.len <= ID_BYTES_MAX && text_is_utf8(id) && !command_word_is_option(id);
}

static int parse_request_option(struct parse *p, struct span inlined)
{
    struct span value = { 0 };
    int rc = option_value(p, span_of("request"), inlined, &value);
    if (rc != 0) {
        return rc;
    }
    if (p->seen_request || !command_is_request_id(value)) {
        error_set(p->e, ERR_BADARG,
                  p->seen_request ? "--request was given twice"
                                  : "--request: '%.*s' is not a valid ID, which is 1 to 128 bytes "
                                    "of text, and no option",
                  SHOWN(value));
        return add_usage(p, ERR_BADARG);
    }
    p->seen_request = true;
    p->call->request = value; /* call_parse() copies the ID into the call's buffer later. */
    return 0;
}

/* Parses --min-index, and copies it to call->argv, so that it is forwarded with the request.
 * `inlined` is the text after '=', if any. */
static int parse_min_index_option(struct parse *p, struct span inlined)
{
    struct span value = { 0 };
    int64_t n;
    int rc = option_value(p, span_of("min-index"), inlined, &value);
    if (rc != 0) {
        return rc;
    }
    if (p->seen_min_index || !text_int64(value, &n) || n < 0) {
        error_set(p->e, ERR_BADARG,
                  p->seen_min_index ? "--min-index was given twice"
                                    : "--min-index: '%.*s' is not a log index",
                  SHOWN(value));
        return add_usage(p, ERR_BADARG);
    }
    p->seen_min_index = true;
    p->call->min_index = (uint64_t)n;
    /* Copy the option's words. Without '=', the name and the value are two separate words. */
    if (inlined.data == NULL) {
        put_word(p, p->argv[p->at - 1]);
    }
    put_word(p, p->argv[p->at]);
    return 0;
}

/* Parses an option that all commands share, such as --request or --dry-run. Sets *known to false if
 * `name` is not a shared option. `inlined` is the text after '=', if any. */
static int parse_common_option(struct parse *p, struct span name, struct span inlined, bool *known)
{
    const struct command_def *def = p->def;
    bool local = option_name_is(name, "local"), linearizable = option_name_is(name, "linearizable");
    bool dry_run = option_name_is(name, "dry-run"), min_index = option_name_is(name, "min-index");
    *known = true;
    if (option_name_is(name, "request")) {
        return parse_request_option(p, inlined);
    }
    if (span_is(name, &RUN_OPTION[2])) {
        return option_value(p, name, inlined, &p->call->run);
    }
    if (dry_run && def->kind != COMMAND_TRANSACTION) {
        error_set(p->e, ERR_BADARG, "'%s' does not support --dry-run", def->name);
        return add_usage(p, ERR_BADARG);
    }
    if ((local || linearizable || min_index) &&
        (def->kind != COMMAND_TRANSACTION || def->read == READ_NONE)) {
        error_set(p->e, ERR_BADARG, "--%.*s only applies to reads, and '%s' is not a read",
                  SHOWN(name), def->name);
        return add_usage(p, ERR_BADARG);
    }
    if (min_index) {
        return parse_min_index_option(p, inlined);
    }
    if (!dry_run && !local && !linearizable) {
        *known = false;
        return 0;
    }
    if (dry_run) {
        p->call->dry_run = true;
    } else {
        p->call->read = local ? READ_LOCAL : READ_LINEARIZABLE;
        p->call->any_age = local; /* --local accepts a state of any age. */
    }
    put_word(p, p->argv[p->at]);
    return reject_inline_value(p, name, inlined);
}

static const struct arg_def *find_option(const struct parse *p, struct span name)
{
    for (const struct arg_def *a = p->def->args; a != p->end; a++) {
        if (a->option && option_name_is(name, a->name)) {
            return a;
        }
    }
    return NULL;
}

/* Parses an option that the command itself defines. `inlined` is the text after '=', if any. */
static int parse_command_option(struct parse *p, const struct arg_def *def, struct span inlined)
{
    struct span word = p->argv[p->at];
    /* The value of a flag that is written without "=VALUE". */
    struct span text = span_make("true", 4);
    if (!def->many) {
        for (size_t i = 0; i < p->options_count; i++) {
            if (p->options[i].def == def) {
                error_set(p->e, ERR_BADARG, "--%s was given twice", def->name);
                return add_usage(p, ERR_BADARG);
            }
        }
    }
    struct span word_copy = put_word(p, word);
    /* The call may outlive the caller's argv, so the value must point into call->argv, where
     * put_word() copies each word. */
    if (inlined.data != NULL) {
        text = span_make(word_copy.data + (inlined.data - word.data), inlined.len);
    } else if (def->type != ARG_BOOL) {
        int rc = option_value(p, span_of(def->name), inlined, &text);
        if (rc != 0) {
            return rc;
        }
        text = put_word(p, text);
    }
    ASSERT(p->options_count < p->values_cap - p->def->args_count);
    return put_values(p, p->options, &p->options_count, def, text);
}

/* Parses the option at p->argv[p->at], which is "--name" or "--name=value". */
static int take_option(struct parse *p)
{
    struct span word = p->argv[p->at];
    struct span name = span_make(word.data + 2, word.len - 2), inlined = { 0 };
    const char *equals = memchr(name.data, '=', name.len);
    if (equals != NULL) {
        inlined = span_make(equals + 1, (size_t)(name.data + name.len - equals - 1));
        name.len = (size_t)(equals - name.data);
    }
    const struct arg_def *def = find_option(p, name);
    if (def != NULL) {
        return parse_command_option(p, def, inlined);
    }
    bool known;
    int rc = parse_common_option(p, name, inlined, &known);
    return known ? rc : unknown_option(p, name);
}

/* ---- Putting it together ------------------------------------------------- */

static int missing_argument(struct parse *p)
{
    const struct arg_def *def = p->positional;
    error_set(p->e, ERR_BADARG, "%s needs %s", p->def->name, def->name);
    if (def->help != NULL) {
        error_set(p->e, ERR_BADARG, "%s needs %s (%s)", p->def->name, def->name, def->help);
    }
    return add_usage(p, ERR_BADARG);
}

static bool was_given(const struct call *c, const struct arg_def *def)
{
    for (size_t i = 0; i < c->values_count; i++) {
        if (c->values[i].def == def) {
            return true;
        }
    }
    return false;
}

static void put_default(struct parse *p, const struct arg_def *def)
{
    ASSERT(p->call->values_count < p->values_cap);
    struct call_value *v = &p->call->values[p->call->values_count++];
    *v = (struct call_value){ .def = def, .text = span_of(def->dflt) };
    (void)arg_check(def, v, NULL); /* The default was validated with the definition. */
}

/* Completes the call's values: appends the defaults of the omitted positional arguments, followed
 * by the options in definition order. Fails if a required argument is missing. */
static int finish_values(struct parse *p)
{
    struct call *c = p->call;
    const struct arg_def *a = p->positional;
    /* `a` is the next positional argument. It has no value yet, unless it is a repeating argument
     * (`many`). */
    bool is_required = a != p->end && !a->option && !a->optional && a->dflt == NULL;
    if (is_required && !(a->many && was_given(c, a))) {
        return missing_argument(p);
    }
    for (; a != p->end; a++) {
        bool given = !a->option && was_given(c, a);
        for (size_t i = 0; a->option && i < p->options_count; i++) {
            if (p->options[i].def == a) {
                ASSERT(c->values_count < p->values_cap);
                c->values[c->values_count++] = p->options[i];
                given = true;
            }
        }
        if (!given && a->dflt != NULL) {
            put_default(p, a);
        }
    }
    return 0;
}

uint64_t call_digest_add(uint64_t digest, struct span name, struct span value)
{
    return hash_mix(digest, hash64_seed(value.data, value.len, hash64(name.data, name.len)));
}

uint64_t call_digest(const struct call *c)
{
    uint64_t digest = hash64(c->def->name, strlen(c->def->name));
    for (size_t i = 0; i < c->values_count; i++) {
        const struct call_value *v = &c->values[i];
        if (v->given) {
            digest = call_digest_add(digest, span_of(v->def->name), v->text);
        }
    }
    return digest;
}

/* Parses all arguments after the command name. After "--", every argument is positional. */
static int parse_words(struct parse *p)
{
    bool options_ended = false;
    for (p->at = 1; p->at < p->argc; p->at++) {
        struct span word = p->argv[p->at];
        bool is_option = !options_ended && command_word_is_option(word);
        int rc = 0;
        if (is_option && word.len == 2) {
            options_ended = true;
            put_word(p, word);
        } else if (is_option) {
            rc = take_option(p);
        } else {
            rc = take_positional(p, put_word(p, word));
        }
        if (rc != 0) {
            return rc;
        }
    }
    return finish_values(p);
}

/* Checks a request against the size limits, and sets `bytes` to an upper bound for its encoded
 * size. */
static int check_size(size_t argc, const struct span *argv, size_t *bytes, struct error *e)
{
    *bytes = 0;
    if (argc > REQUEST_ARGS_MAX) {
        return error_set(e, ERR_TOOBIG, "%zu arguments: a request can have at most %d", argc,
                         REQUEST_ARGS_MAX);
    }
    for (size_t i = 0; i < argc; i++) {
        *bytes += argv[i].len + LENGTH_PREFIX_BYTES_MAX;
        /* *bytes includes a length prefix for each argument. REQUEST_BYTES_MAX limits only the
         * arguments' text, so the prefixes are added to the limit too. */
        if (argv[i].len > REQUEST_BYTES_MAX ||
            *bytes > REQUEST_BYTES_MAX + LENGTH_PREFIX_BYTES_MAX * argc) {
            return error_set(e, ERR_TOOBIG, "the request is over %d bytes", REQUEST_BYTES_MAX);
        }
    }
    return 0;
}

static int unknown_command(const struct registry *r, struct span name, struct error *e)
{
    const char *near = registry_nearest(r, name);
    if (name.len == 0) {
        return error_set(e, ERR_NOTFOUND, "no command was given");
    }
    error_set(e, ERR_NOTFOUND, "unknown command '%.*s'", SHOWN(name));
    if (e != NULL) {
        e->reason = REASON_UNKNOWN_COMMAND;
    }
    if (near != NULL) {
        error_hint(e, "did you mean '%s'?", near);
    }
    return ERR_NOTFOUND;
}

/* Reserves all memory for the call, and writes the command's canonical name as the first argument.
 * `bytes` is an upper bound for the encoded size of the request's arguments. */
static int reserve_memory(struct parse *p, size_t bytes)
{
    struct call *c = p->call;
    /* Allow one value for each word of the request, plus one for each declared argument. */
    p->commas_left = count_list_commas(p);
    p->values_cap = p->argc + p->commas_left + p->def->args_count;
    /* The arena holds the final values, followed by temporary space for the options. */
    size_t arena_values = p->values_cap + p->argc + p->commas_left;
    /* Add space for the command's full name, because the request may use a shorter alias. The extra
     * 32 bytes hold the name's length and the number of arguments. */
    size_t argv_bytes = bytes + strlen(p->def->name) + 32;
    if (!buf_reserve(&c->arena, arena_values * sizeof(struct call_value)) ||
        !buf_reserve(&c->argv, argv_bytes)) {
        (void)error_set(p->e, ERR_NOMEM, "out of memory");
        return ERR_NOMEM;
    }
    c->arena.len = arena_values * sizeof(struct call_value);
    c->values = (struct call_value *)(void *)c->arena.data;
    p->options = c->values + p->values_cap;
    c->argv.len = 2; /* put_count() later writes the number of arguments into these two bytes. */
    /* If the client wrote "usher:NAME" and plain NAME means another command, keep the prefix. */
    put_word(p, c->shadowed ? p->argv[0] : span_of(p->def->name));
    return 0;
}

/* Returns the command to run for a request. That is normally `def`. However, an option's definition
 * can name another command in its `runs` field. If the request has such an option, that other
 * command is returned. */
static const struct command_def *find_delegate(const struct registry *r,
                                               const struct command_def *def, size_t argc,
                                               const struct span *argv)
{
    /* find_option() needs only these two members. */
    struct parse p = { .def = def, .end = def->args + def->args_count };
    for (size_t i = 1; i < argc && !span_is(argv[i], "--"); i++) {
        const char *equals = argv[i].len > 2 ? memchr(argv[i].data, '=', argv[i].len) : NULL;
        size_t len = equals != NULL ? (size_t)(equals - argv[i].data) : argv[i].len;
        bool is_option = len > 2 && memcmp(argv[i].data, "--", 2) == 0;
        const struct arg_def *option =
            is_option ? find_option(&p, span_make(argv[i].data + 2, len - 2)) : NULL;
        const struct command_def *delegate =
            option != NULL && option->runs != NULL ? registry_find(r, span_of(option->runs)) : NULL;
        if (delegate != NULL) {
            return delegate;
        }
    }
    return def;
}

/* Empties a call but keeps its buffers for reuse. */
static void call_clear(struct call *c)
{
    struct buf arena = c->arena, argv = c->argv;
    /* Release the reference to the command definition. The cast only removes `const`. */
    command_def_free((struct command_def *)(uintptr_t)c->def);
    buf_clear(&arena);
    buf_clear(&argv);
    *c = (struct call){ .arena = arena, .argv = argv };
}

/* Gives the call its own copy of a value that must not be one of the encoded arguments, at `offset`
 * in the spare capacity after them. */
static void keep_unencoded(struct call *c, struct span *value, size_t offset)
{
    if (value->len > 0) {
        ASSERT(c->argv.cap - c->argv.len >= offset + value->len);
        value->data = memcpy(c->argv.data + c->argv.len + offset, value->data, value->len);
    }
}

int call_parse(const struct registry *r, size_t argc, const struct span *argv, struct call *out,
               struct error *e)
{
    size_t bytes;
    call_clear(out);
    int rc = check_size(argc, argv, &bytes, e);
    if (rc != 0) {
        return rc;
    }
    const struct command_def *def = argc > 0 ? registry_find(r, argv[0]) : NULL;
    if (def == NULL) {
        return unknown_command(r, argc > 0 ? argv[0] : (struct span){ 0 }, e);
    }
    def = def->delegates ? find_delegate(r, def, argc, argv) : def;
    struct parse p = { .call = out, .def = def, .argv = argv, .argc = argc, .e = e };
    p.positional = def->args;
    p.end = def->args_count > 0 ? def->args + def->args_count : def->args;
    out->def = def;
    out->read = def->read;
    /* True if the client wrote "usher:NAME", and plain NAME means another command. */
    out->shadowed = memchr(argv[0].data, ':', argv[0].len) != NULL &&
                    registry_find(r, span_of(def->name)) != def;
    error_clear(e);
    rc = reserve_memory(&p, bytes);
    if (rc == 0) {
        rc = parse_words(&p);
    }
    if (rc != 0) {
        /* def->refs has not been incremented yet, so keep call_clear() from releasing `def`. */
        out->def = NULL;
        call_clear(out);
        return rc;
    }
    put_count(&p);
    keep_unencoded(out, &out->request, 0);
    keep_unencoded(out, &out->run, out->request.len);
    /* The call keeps its definition alive. The cast only removes `const`. */
    ((struct command_def *)(uintptr_t)def)->refs++;
    return 0;
}

void call_free(struct call *c)
{
    call_clear(c);
    buf_free(&c->arena);
    buf_free(&c->argv);
    memset(c, 0, sizeof *c);
}

const struct call_value *call_value(const struct call *c, const char *name)
{
    for (size_t i = 0; i < c->values_count; i++) {
        if (strcmp(c->values[i].def->name, name) == 0) {
            return &c->values[i];
        }
    }
    return NULL;
}
