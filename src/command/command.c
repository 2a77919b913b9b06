/* Validates command definitions and writes their usage and their JSON. command_parse.c parses whole
 * requests, and command_value.c parses single values. */
#include "command/command.h"

#include <ctype.h>
#include <string.h>

#include "base/json.h"
#include "base/json_read.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/text.h"
#include "command/permission.h"

/* The most names, values and brackets in a guest's JSON argument. It is enough for 200 tickets with
 * 32 answers each. */
#define GUEST_JSON_TOKENS_MAX 16384

static const char *const type_names[] = {
    [ARG_STRING] = "string",     [ARG_INT] = "int",           [ARG_BOOL] = "bool",
    [ARG_JSON] = "json",         [ARG_DURATION] = "duration", [ARG_TIME] = "time",
    [ARG_MONEY] = "money",       [ARG_EVENT] = "event",       [ARG_SEAT] = "seat",
    [ARG_ORDER] = "order",       [ARG_CHART] = "chart",       [ARG_CUSTOMER] = "customer",
    [ARG_CATEGORY] = "category", [ARG_NODE] = "node",         [ARG_FILE] = "file",
    [ARG_ONE_OF] = "one_of",     [ARG_ONE_OF + 1] = NULL,
};
static const char *const level_names[] = { "public", "client", "operator", "admin", NULL };
static const char *const staff_role_names[] = { "door", "cashier", "manager", "none", NULL };
static const char *const read_names[] = { NULL, "local", "linearizable" };
static const char *const reserved[] = { "request",   "dry-run", "dry_run",     "min-index",
                                        "min_index", "local",   "linearizable" };

/* Returns the position of `name` in a NULL-terminated list, or -1. */
static int name_index(const char *const *names, struct span name)
{
    for (int i = 0; names[i] != NULL; i++) {
        if (span_is(name, names[i])) {
            return i;
        }
    }
    return -1;
}

const char *arg_type_name(int type)
{
    /* ARG_ONE_OF is the last value of enum arg_type. */
    return type >= 0 && type <= ARG_ONE_OF ? type_names[type] : "?";
}
const char *arg_type_help(int type, bool is_many)
{
    switch (type) {
    case ARG_INT: return "an integer";
    case ARG_JSON: return "JSON text";
    case ARG_DURATION: return "a number of seconds, or a duration such as 90s, 15m or 2h";
    case ARG_TIME: return "a time such as 2026-05-01T10:00, or milliseconds since 1970";
    case ARG_MONEY: return "an amount in minor units, such as cents";
    case ARG_EVENT: return "the event's ID";
    case ARG_SEAT: return is_many ? "seats, such as A1, A1..A8 or FLOOR*3" : "a seat, such as A1";
    case ARG_ORDER: return "the order's ID";
    case ARG_CHART: return "the chart's ID";
    case ARG_CUSTOMER: return "the customer's ID, which you choose";
    case ARG_CATEGORY: return "a seat category, as listed by `event`";
    case ARG_NODE: return "host:port, as listed by `nodes`";
    default: return NULL;
    }
}

int arg_type_parse(struct span name) { return name_index(type_names, name); }
const char *access_name(int level)
{
    return level >= 0 && level <= ACCESS_ADMIN ? level_names[level] : "?";
}

int access_parse(struct span name) { return name_index(level_names, name); }

static const char *const audience_names[] = { "people", "pages", "usher", NULL };
const char *audience_name(int audience) { return audience_names[audience]; }
int audience_parse(struct span name) { return name_index(audience_names, name); }

const char *staff_role_name(int role) { return staff_role_names[role - STAFF_DOOR]; }
int staff_role_parse(struct span name)
{
    int index = name_index(staff_role_names, name);
    return index < 0 ? -1 : STAFF_DOOR + index;
}

bool command_option_reserved(struct span name)
{
    for (size_t i = 0; i < sizeof reserved / sizeof reserved[0]; i++) {
        if (text_ieq(name, span_of(reserved[i]))) {
            return true;
        }
    }
    return false;
}

/* ---- Definitions --------------------------------------------------------- */

/* Frees a NULL-terminated list and its strings. `list` may be NULL. */
static void free_list(char **list)
{
    for (char **p = list; p != NULL && *p != NULL; p++) {
        mem_free(*p);
    }
    mem_free(list);
}

static void free_guest(struct guest_def *guest)
{
    if (guest != NULL) {
        mem_free(guest->route);
        mem_free(guest->customer);
        mem_free(guest->order);
        mem_free(guest->contact);
        free_list(guest->args);
        free_list(guest->statuses);
        free_list(guest->public_fields);
        mem_free(guest);
    }
}

void command_def_free(struct command_def *def)
{
    if (def == NULL) {
        return;
    }
    /* `refs` is the number of references minus one, so 0 means that this is the last reference. */
    if (def->refs > 0) {
        def->refs--;
        return;
    }
    for (size_t i = 0; i < def->args_count; i++) {
        struct arg_def *a = &def->args[i];
        mem_free(a->name);
        mem_free(a->help);
        mem_free(a->dflt);
        mem_free(a->meta);
        mem_free(a->means);
        mem_free(a->runs);
        free_list(a->choices);
    }
    mem_free(def->args);
    mem_free(def->name);
    mem_free(def->group);
    mem_free(def->in_dry_run);
    mem_free(def->about_node);
    mem_free(def->summary);
    mem_free(def->example);
    mem_free(def->since);
    mem_free(def->plugin);
    mem_free(def->description);
    mem_free(def->response);
    for (int code = 0; code < ERR_COUNT_; code++) {
        mem_free(def->errors[code]);
    }
    free_list(def->aliases);
    free_guest(def->guest);
    mem_free(def);
}

/* Returns whether a command or argument name is valid. It must start with a lowercase letter, and
 * have at most 40 lowercase letters, digits, hyphens and underscores. */
static bool name_ok(const char *name)
{
    size_t n = name == NULL ? 0 : strlen(name);
    if (n == 0 || n > 40 || !islower((unsigned char)name[0])) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)name[i];
        if (!islower(c) && !isdigit(c) && c != '-' && c != '_') {
            return false;
        }
    }
    return true;
}

static int check_default(const struct arg_def *a, struct error *e)
{
    if (a->dflt == NULL) {
        return 0;
    }
    struct call_value v = { .def = a, .text = span_of(a->dflt) };
    int rc = arg_check(a, &v, e);
    if (rc != 0) {
        error_prefix(e, "the default of '%s'", a->name);
    }
    return rc;
}

static int check_args(const struct command_def *def, struct error *e)
{
    bool seen_option = false;
    const struct arg_def *previous = NULL; /* The previous positional argument. */
    for (size_t i = 0; i < def->args_count; i++) {
        const struct arg_def *a = &def->args[i];
        if (!name_ok(a->name)) {
            return error_set(e, ERR_BADARG, "invalid argument name '%s'", a->name ? a->name : "");
        }
        for (size_t j = 0; j < i; j++) {
            if (strcmp(def->args[j].name, a->name) == 0) {
                return error_set(e, ERR_BADARG, "two arguments are called '%s'", a->name);
            }
        }
        /* The common option --dry-run applies only to transaction commands, so a node command may
         * define its own option with that name. */
        bool own_dry_run = def->kind == COMMAND_NODE && strcmp(a->name, "dry-run") == 0;
        if (a->option && !own_dry_run && command_option_reserved(span_of(a->name))) {
            return error_set(e, ERR_BADARG, "--%s is reserved for a common option", a->name);
        }
        if (a->type == ARG_ONE_OF && (a->choices == NULL || a->choices[0] == NULL)) {
            return error_set(e, ERR_BADARG, "'%s' has no choices", a->name);
        }
        if (!a->option) {
            bool optional = a->optional || a->dflt != NULL;
            if (seen_option || (previous != NULL && previous->many)) {
                return error_set(e, ERR_BADARG,
                                 "'%s' cannot follow an option or a repeating argument", a->name);
            }
            if (previous != NULL && (previous->optional || previous->dflt != NULL) && !optional) {
                return error_set(e, ERR_BADARG, "'%s' is required after an optional argument",
                                 a->name);
            }
            previous = a;
        }
        seen_option = seen_option || a->option;
        int rc = check_default(a, e);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int command_def_check(const struct command_def *def, struct error *e)
{
    int rc = 0;
    if (!name_ok(def->name)) {
        return error_set(e, ERR_BADARG, "'%s' is not a valid command name",
                         def->name ? def->name : "");
    }
    for (char **a = def->aliases; a != NULL && *a != NULL; a++) {
        if (!name_ok(*a)) {
            rc = error_set(e, ERR_BADARG, "'%s' is not a valid alias", *a);
        }
    }
    if (rc == 0) {
        rc = check_args(def, e);
    }
    if (rc != 0) {
        error_prefix(e, "command %s", def->name);
    }
    return rc;
}

/* ---- Guests -------------------------------------------------------------- */

bool guest_may_pass(const struct guest_def *guest, struct span name)
{
    for (char **allowed = guest->args; *allowed != NULL; allowed++) {
        if (option_name_is(name, *allowed) ||
            (strcmp(*allowed, "dry-run") == 0 && option_name_is(name, "as-quoted"))) {
            return true;
        }
    }
    return false;
}

/* Versions before 0.3.0 had no `guest` declarations. */
bool guest_declaration_is_inherited(const char *since)
{
    return strcmp(since, "0.1.0") == 0 || strcmp(since, "0.2.0") == 0;
}

static bool is_named(const struct arg_def *arg, const char *name)
{
    return name != NULL && strcmp(arg->name, name) == 0;
}

/* Returns how many bytes a guest may pass in an argument. The limit for seats applies to each seat,
 * and any other limit to all values of the argument together. */
static size_t guest_bytes_max(const struct command_def *def, const struct arg_def *arg)
{
    if (arg->type == ARG_SEAT) {
        return GUEST_SEAT_BYTES_MAX;
    }
    if (is_named(arg, "code")) {
        return GUEST_CODES_BYTES_MAX;
    }
    /* Built-in commands, and all that sell tickets, check each answer against its question. */
    bool has_questions = def->since != NULL || def->guest->reserves || def->guest->books;
    return has_questions && is_named(arg, "answers") ? GUEST_BODY_BYTES_MAX
                                                     : GUEST_ARGUMENT_BYTES_MAX;
}

/* Returns whether a JSON text is so finely divided that decoding it could exhaust the CPU budget.
 */
static bool has_too_many_tokens(struct span json)
{
    struct json_scan s;
    enum json_token token;
    size_t count = 0;
    json_scan_init(&s, json);
    do {
        token = json_next(&s);
    } while (token != JSON_DONE && token != JSON_FAILED && ++count <= GUEST_JSON_TOKENS_MAX);
    json_scan_free(&s);
    return count > GUEST_JSON_TOKENS_MAX;
}

static int check_guest_size(const struct call *c, const struct arg_def *arg, struct error *e)
{
    size_t bytes = 0, most = 0;
    for (size_t i = 0; i < c->values_count && bytes <= most; i++) {
        const struct call_value *v = &c->values[i];
        if (v->def != arg || !v->given) {
            continue;
        }
        most = guest_bytes_max(c->def, arg);
        bytes = (arg->type == ARG_SEAT ? 0 : bytes) + v->text.len;
        if (arg->type == ARG_JSON && v->text.len > GUEST_JSON_TOKENS_MAX &&
            has_too_many_tokens(v->text)) {
            return error_set(e, ERR_TOOBIG, "%s: guests can pass at most %d names and values",
                             arg->name, GUEST_JSON_TOKENS_MAX);
        }
    }
    return bytes <= most ? 0
                         : error_set(e, ERR_TOOBIG, "%s: guests can pass at most %zu bytes%s",
                                     arg->name, most, arg->type == ARG_SEAT ? " per seat" : "");
}

/* The check must use the parsed call and not the raw words. If a guest omits a positional argument,
 * the later values shift into other arguments, which guests might not be allowed to set. */
int guest_check_call(const struct call *c, const char *customer, struct error *e)
{
    const struct guest_def *guest = c->def->guest;
    if (guest == NULL) {
        return error_set(e, ERR_NOPERM, "guests cannot call '%s'", c->def->name);
    }
    for (size_t i = 0; i < c->values_count; i++) {
        const struct call_value *v = &c->values[i];
        /* The server itself fills in the arguments for the customer ID and the contact details. Any
         * other argument that the request sets must be one that the command allows for guests. */
        if (is_named(v->def, guest->customer)) {
            if (customer[0] != 0 && !span_is(v->text, customer)) {
                return error_set(e, ERR_BADARG, "an argument is missing, or '%s' is not the guest",
                                 v->def->name);
            }
        } else if (v->given && !is_named(v->def, guest->contact) &&
                   !guest_may_pass(guest, span_of(v->def->name))) {
            return error_set(e, ERR_BADARG, "guests cannot pass '%s' here", v->def->name);
        }
    }
    for (size_t i = 0; i < c->def->args_count; i++) {
        if (check_guest_size(c, &c->def->args[i], e) != 0) {
            return e->code;
        }
    }
    return 0;
}

/* ---- Usage and JSON ------------------------------------------------------ */

static void put_upper(struct buf *out, const char *name, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        buf_put_u8(out, (uint8_t)toupper((unsigned char)name[i]));
    }
}

/* Appends the placeholder for an argument's value in the usage line. The first of these that
 * applies is used:
 * - The placeholder that the argument declares (`meta`).
 * - The argument's choices, separated by "|".
 * - DURATION, JSON or N, for an option whose type is a duration, JSON or an integer.
 * - The argument's name in upper case, without a plural "s" if the argument repeats. */
static void put_meta(struct buf *out, const struct arg_def *a)
{
    if (a->meta != NULL) {
        buf_put_str(out, a->meta);
    } else if (a->type == ARG_ONE_OF) {
        for (char **c = a->choices; *c != NULL; c++) {
            buf_put_str(out, c == a->choices ? "" : "|");
            buf_put_str(out, *c);
        }
    } else if (a->option && a->type == ARG_DURATION) {
        buf_put_str(out, "DURATION");
    } else if (a->option && a->type == ARG_JSON) {
        buf_put_str(out, "JSON");
    } else if (a->option && a->type == ARG_INT) {
        buf_put_str(out, "N");
    } else {
        size_t len = strlen(a->name);
        bool is_plural = a->many && len > 1 && a->name[len - 1] == 's';
        put_upper(out, a->name, is_plural ? len - 1 : len);
    }
}

void command_usage(const struct command_def *def, struct buf *out)
{
    buf_put_str(out, def->name);
    for (size_t i = 0; i < def->args_count; i++) {
        const struct arg_def *a = &def->args[i];
        bool optional = a->option || a->optional || a->dflt != NULL;
        buf_put_str(out, optional ? " [" : " ");
        if (a->option) {
            buf_put_str(out, "--");
            buf_put_str(out, a->name);
            buf_put_str(out, a->type == ARG_BOOL ? "" : " ");
        }
        if (!a->option || a->type != ARG_BOOL) {
            put_meta(out, a);
        }
        /* The dots go inside the brackets for a positional argument, as in "[SEAT...]", and after
         * them for an option, as in "[--code CODE]...". */
        if (optional && a->many && !a->option) {
            buf_put_str(out, "...]");
        } else {
            buf_put_str(out, optional ? "]" : "");
            buf_put_str(out, a->many ? "..." : "");
        }
    }
}

/* Appends a JSON member whose value is a NULL-terminated list of strings. NULL gives an empty
 * array. */
static void put_list(struct buf *out, const char *key, char **list)
{
    json_put_key(out, key);
    buf_put_u8(out, '[');
    for (char **p = list; p != NULL && *p != NULL; p++) {
        json_put_comma(out);
        json_put_string(out, span_of(*p));
    }
    buf_put_u8(out, ']');
}

static void put_arg(struct buf *out, const struct arg_def *a)
{
    json_put_comma(out);
    buf_put_u8(out, '{');
    json_field_string(out, "name", span_of(a->name));
    json_field_string(out, "type", span_of(arg_type_name(a->type)));
    json_field_bool(out, "option", a->option);
    json_field_bool(out, "required", !a->option && !a->optional && a->dflt == NULL);
    json_field_bool(out, "many", a->many);
    struct buf placeholder = BUF_INIT;
    put_meta(&placeholder, a);
    json_field_string(out, "value", span_make((const char *)placeholder.data, placeholder.len));
    buf_free(&placeholder);
    if (a->choices != NULL) {
        put_list(out, "choices", a->choices);
    }
    if (a->dflt != NULL) {
        json_field_string(out, "default", span_of(a->dflt));
    }
    if (a->secret) {
        json_field_bool(out, "secret", true);
    }
    if (a->completes) {
        json_field_bool(out, "complete", true);
    }
    const char *help = a->help != NULL ? a->help : arg_type_help(a->type, a->many);
    if (help != NULL) {
        json_field_string(out, "help", span_of(help));
    }
    if (a->means != NULL) {
        json_field_string(out, "means", span_of(a->means));
    }
    if (a->personal) {
        json_field_bool(out, "personal", true);
    }
    if (a->selects != SELECTS_UNDECLARED) {
        json_field_bool(out, "selects", a->selects == SELECTS_YES);
    }
    if (a->empty_is_all) {
        json_field_bool(out, "empty_is_all", true);
    }
    buf_put_u8(out, '}');
}

static void put_brief_fields(struct buf *out, const struct command_def *def)
{
    struct buf usage = BUF_INIT;
    command_usage(def, &usage);
    json_field_string(out, "name", span_of(def->name));
    put_list(out, "aliases", def->aliases);
    json_field_string(out, "kind", span_of(def->kind == COMMAND_NODE ? "node" : "transaction"));
    json_field_string(out, "group", span_of(def->group));
    json_field_string(out, "access", span_of(access_name(def->access)));
    if (def->kind == COMMAND_TRANSACTION && def->read != READ_NONE) {
        json_field_string(out, "read", span_of(read_names[def->read]));
    }
    if (def->in_dry_run != NULL && strcmp(def->in_dry_run, "run") == 0) {
        json_field_bool(out, "read_only", true);
    }
    if (def->response != NULL) {
        json_field_string(out, "response", span_of(def->response));
    }
    json_field_string(out, "summary", span_of(def->summary ? def->summary : ""));
    json_field_string(out, "usage", span_make((const char *)usage.data, usage.len));
    json_field_string(out, "example", span_of(def->example ? def->example : ""));
    json_put_key(out, "args");
    buf_put_u8(out, '[');
    for (size_t i = 0; i < def->args_count; i++) {
        put_arg(out, &def->args[i]);
    }
    buf_put_u8(out, ']');
    buf_free(&usage);
}

void command_brief_json(const struct command_def *def, struct buf *out)
{
    buf_put_u8(out, '{');
    put_brief_fields(out, def);
    buf_put_u8(out, '}');
}

/* Appends a JSON string member, unless `text` is NULL. */
static void put_optional(struct buf *out, const char *key, const char *text)
{
    if (text != NULL) {
        json_field_string(out, key, span_of(text));
    }
}

static void put_errors(struct buf *out, const struct command_def *def)
{
    json_put_key(out, "errors");
    buf_put_u8(out, '{');
    for (int code = ERR_OK + 1; code < ERR_COUNT_; code++) {
        put_optional(out, error_wire(code), def->errors[code]);
    }
    buf_put_u8(out, '}');
}

static void put_guest_bounds(struct buf *out, const struct command_def *def)
{
    bool has_any = false;
    for (const struct arg_def *arg = def->args; arg < def->args + def->args_count; arg++) {
        if (!arg->guest_bounds.is_declared) {
            continue;
        }
        if (!has_any) {
            json_put_key(out, "bounds");
            buf_put_u8(out, '{');
            has_any = true;
        }
        json_put_key(out, arg->name);
        buf_put_u8(out, '{');
        json_field_int(out, "min", arg->guest_bounds.min);
        if (arg->guest_bounds.max < INT64_MAX) {
            json_field_int(out, "max", arg->guest_bounds.max);
        }
        buf_put_u8(out, '}');
    }
    if (has_any) {
        buf_put_u8(out, '}');
    }
}

/* Appends the JSON member "guest", which describes how shop guests call the command over HTTP.
 * Appends nothing if the command has no shop route. */
static void put_guest(struct buf *out, const struct command_def *def)
{
    const struct guest_def *guest = def->guest;
    if (guest == NULL || guest->route == NULL) {
        return;
    }
    json_put_key(out, "guest");
    buf_put_u8(out, '{');
    json_field_string(out, "route", span_of(guest->route));
    put_list(out, "args", guest->args);
    json_field_bool(out, "contact", guest->contact != NULL);
    put_guest_bounds(out, def);
    buf_put_u8(out, '}');
}

void command_json(const struct command_def *def, struct buf *out)
{
    buf_put_u8(out, '{');
    put_brief_fields(out, def);
    put_optional(out, "staff_role", staff_role_name(command_staff_role(def)));
    put_optional(out, "since", def->since);
    put_optional(out, "plugin", def->plugin);
    put_optional(out, "description", def->description);
    put_optional(out, "about_node", def->about_node);
    put_errors(out, def);
    put_guest(out, def);
    if (def->audience != AUDIENCE_PEOPLE) {
        put_optional(out, "audience", audience_name(def->audience));
    }
    if (def->console_only) {
        json_field_bool(out, "console_only", true);
    }
    buf_put_u8(out, '}');
}
