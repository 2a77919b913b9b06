/* Identifies the secret values in a request, so that they can be masked. It does not validate the
 * request, because logs also show invalid requests and requests for commands that no longer exist.
 * A value that the command's definition does not account for could be any secret, so it is
 * masked. */
#include "command/command_secret.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/json_find.h"
#include "base/program.h"
#include "base/text.h"
#include "base/ticket_cipher.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* The names in this file are defaults for users' commands and for copies of released ones. They
 * must not change: our own commands declare `secret` or `personal`. */
static const char *const secret_names[] = { "code",  "presale-code", "password", "email",
                                            "phone", "contact",      "metadata", "answers" };

/* A shorter value is not masked inside a message, because it could match ordinary words. */
#define SCRUBBED_BYTES_MIN 4
#define SECRET_MASK_BYTES  3

/* A ticket's code has four groups of five symbols. */
enum { CODE_GROUP = 5, CODE_SYMBOLS = 20, BARCODE_DIGITS_MIN = 8 };

/* These commands take a code, a search text or part of another request as a positional argument,
 * so the values of all their arguments are hidden. A program may add more. */
static const char *const secret_commands[] = { "search", "complete", "complete-argument",
                                               "complete-order", NULL };

/* `list` may be NULL. */
static bool is_listed(const char *const *list, struct span command)
{
    for (; list != NULL && *list != NULL; list++) {
        if (command.len == strlen(*list) && strncasecmp(command.data, *list, command.len) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns true if `command` is one of those, ignoring case. The name may have the
 * prefix "usher:". */
static bool is_secret_command(struct span command)
{
    size_t skip = sizeof COMMAND_QUALIFIER - 1;
    if (command.len > skip && strncasecmp(command.data, COMMAND_QUALIFIER, skip) == 0) {
        command = span_make(command.data + skip, command.len - skip);
    }
    return is_listed(secret_commands, command) || is_listed(this_program.secret_commands, command);
}

static bool is_secret_name(struct span name)
{
    for (size_t i = 0; i < COUNT(secret_names); i++) {
        if (option_name_is(name, secret_names[i])) {
            return true;
        }
    }
    return false;
}

void command_mark_secrets(struct command_def *def)
{
    /* If the command takes `email` or `phone`, its argument `name` is assumed to be a person's
     * name, and is therefore secret. */
    bool has_contact = false, has_metadata = false;
    for (size_t i = 0; i < def->args_count; i++) {
        const char *name = def->args[i].name;
        has_contact = has_contact || strcmp(name, "email") == 0 || strcmp(name, "phone") == 0;
        has_metadata = has_metadata || strcmp(name, "metadata") == 0;
    }
    def->secret = def->secret || (def->name != NULL && is_secret_command(span_of(def->name)));
    for (size_t i = 0; i < def->args_count; i++) {
        struct arg_def *a = &def->args[i];
        /* An argument is secret in any of these cases:
         * - Its definition declares it secret.
         * - Its name is listed in `secret_names`.
         * - It names a ticket, by its code or its barcode.
         * - It holds a person's name.
         * - It is merged into metadata.
         * - It is a positional argument or the cursor of a secret command. */
        a->secret = a->secret || is_secret_name(span_of(a->name)) ||
                    (a->means != NULL && strcmp(a->means, "ticket") == 0) ||
                    (has_contact && strcmp(a->name, "name") == 0) ||
                    (has_metadata && strcmp(a->name, "merge") == 0) ||
                    (def->secret && (!a->option || strcmp(a->name, "after") == 0));
    }
}

static bool is_token(const struct arg_def *a) { return a->secret && strcmp(a->name, "token") == 0; }

bool command_has_token(const struct command_def *def)
{
    for (size_t i = 0; i < def->args_count; i++) {
        if (is_token(&def->args[i])) {
            return true;
        }
    }
    return false;
}

struct span call_storable_argv(const struct call *call, struct buf *scratch)
{
    struct span argv = buf_span(&call->argv), stored = argv;
    for (const struct call_value *v = call->values; v < call->values + call->values_count; v++) {
        size_t at = (uintptr_t)v->text.data - (uintptr_t)argv.data;
        if (!is_token(v->def) || at >= argv.len) { /* A default value is not among the arguments. */
            continue;
        }
        if (stored.data == argv.data) {
            buf_clear(scratch);
            buf_put(scratch, argv.data, argv.len);
            stored = buf_span(scratch);
        }
        if (scratch->failed) {
            return SPAN_EMPTY;
        }
        memset(scratch->data + at, '*', v->text.len);
    }
    return stored;
}

void masker_init(struct masker *m, const struct registry *registry, struct span command)
{
    masker_init_def(m, registry_find(registry, command));
}

void masker_init_def(struct masker *m, const struct command_def *def)
{
    *m = (struct masker){ .def = def, .all_secret = def == NULL || def->secret };
}

/* Returns what the word after the option `name` is: NEXT_VALUE for the option's value, NEXT_SECRET
 * for a secret value, or NEXT_ANY if the option takes no value. */
static int value_after(const struct masker *m, struct span name)
{
    for (size_t i = 0; m->def != NULL && i < m->def->args_count; i++) {
        const struct arg_def *a = &m->def->args[i];
        if (a->option && option_name_is(name, a->name)) {
            if (a->type == ARG_BOOL) {
                return NEXT_ANY;
            }
            return a->secret ? NEXT_SECRET : NEXT_VALUE;
        }
    }
    /* Of the options that all commands share, only --request and --min-index take a value. */
    if (span_is(name, "request") || option_name_is(name, "min-index")) {
        return NEXT_VALUE;
    }
    return name.len == 0 || command_option_reserved(name) ? NEXT_ANY : NEXT_SECRET;
}

static bool has_shape_of_code(struct span name)
{
    size_t symbols = 0;
    for (size_t i = 0; i < name.len; i++) {
        if (isalnum((unsigned char)name.data[i])) {
            symbols++;
        } else if ((name.data[i] != '-' && name.data[i] != ' ') || symbols % CODE_GROUP != 0) {
            return false;
        }
    }
    return symbols == CODE_SYMBOLS;
}

/* Returns whether a value for a seat may name a ticket instead: by its code, however that is typed,
 * or by an imported barcode. No seat's label has that many digits. */
static bool may_name_ticket(struct span word)
{
    const char *equals = memchr(word.data, '=', word.len);
    size_t end = equals != NULL ? (size_t)(equals - word.data) : word.len, start = end, digits = 0;
    for (; start > 0 && word.data[start - 1] != ':'; start--) {
        digits += word.data[start - 1] >= '0' && word.data[start - 1] <= '9';
    }
    struct span name = span_make(word.data + start, end - start);
    bool is_range = memchr(name.data, '.', name.len) != NULL;
    return !is_range && (digits >= BARCODE_DIGITS_MIN || has_shape_of_code(name));
}

/* Returns whether the request's next positional value is secret, and advances `m` to the following
 * one. */
static bool next_positional_is_secret(struct masker *m, struct span word)
{
    if (m->def == NULL || m->positional == m->def->args_count ||
        m->def->args[m->positional].option) {
        return true;
    }
    const struct arg_def *a = &m->def->args[m->positional];
    m->positional += !a->many;
    bool is_seat = a->type == ARG_SEAT || (a->means != NULL && strcmp(a->means, "seat") == 0);
    return a->secret || (is_seat && word.len > 0 && word.data[0] != '{' && may_name_ticket(word));
}

/* Returns true if `word` must be masked because of its content, whichever argument it belongs to.
 * That applies to a word that contains a ticket code or an email address. It also applies to a seat
 * in JSON form that has "data", which describes the ticket's holder. */
static bool has_secret_content(struct span word)
{
    struct span rest = word, unused;
    return ticket_code_within(word) || text_next_address(&rest).len > 0 ||
           (word.len > 0 && word.data[0] == '{' && json_find(word, "seat", &unused) &&
            json_find(word, "data", &unused));
}

bool masker_hides(struct masker *m, struct span word, size_t *shown)
{
    /* m->next is NEXT_ANY unless the previous word was an option that still needs its value. */
    int expected = m->next;
    m->next = NEXT_ANY;
    *shown = 0;
    /* The word is the value of the preceding option. */
    if (expected != NEXT_ANY) {
        return expected == NEXT_SECRET || m->all_secret || has_secret_content(word);
    }
    if (m->options_ended || !command_word_is_option(word)) {
        return next_positional_is_secret(m, word) || m->all_secret || has_secret_content(word);
    }
    /* The word is "--name", "--name=value", or the separator "--" that ends the options. */
    const char *equals = memchr(word.data, '=', word.len);
    size_t len = equals != NULL ? (size_t)(equals - word.data) : word.len;
    int value_kind = value_after(m, span_make(word.data + 2, len - 2));
    m->options_ended = word.len == 2;
    if (equals == NULL) {
        m->next = value_kind;
        return has_secret_content(word);
    }
    *shown = len + 1;
    return value_kind == NEXT_SECRET || m->all_secret || has_secret_content(word);
}

void secret_scrub(char *message, struct span secret)
{
    if (secret.len < SCRUBBED_BYTES_MIN) {
        return;
    }
    for (size_t at = 0, len = strlen(message); at + secret.len <= len; at++) {
        if (text_ieq(span_make(message + at, secret.len), secret)) {
            memset(message + at, '*', SECRET_MASK_BYTES);
            memmove(message + at + SECRET_MASK_BYTES, message + at + secret.len,
                    len - at - secret.len + 1);
            len -= secret.len - SECRET_MASK_BYTES;
        }
    }
}
