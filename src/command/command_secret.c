/* Identifies the secret values in a request, so that they can be masked. It does not parse the
 * request, because logs also show invalid requests and requests for commands that no longer
 * exist. */
#include "command/command_secret.h"

#include <strings.h>

#include "base/ticket_cipher.h"

#define QUALIFIER "usher:"

static const char *const secret_options[] = { "--code", "--password", "--presale-code" };
/* These commands take a code or a search text as a positional argument, so all of their values are
 * hidden. */
static const char *const secret_commands[] = {
    "scan",  "ticket", "set-code",       "remove-code",
    "codes", "search", "set-price-list", "preview-prices"
};

/* Returns true if the arguments of `command` contain secrets. The name may have the prefix
 * "usher:". */
static bool is_secret_command(struct span command)
{
    size_t skip = sizeof QUALIFIER - 1;
    if (command.len > skip && strncasecmp(command.data, QUALIFIER, skip) == 0) {
        command = span_make(command.data + skip, command.len - skip);
    }
    for (size_t i = 0; i < sizeof secret_commands / sizeof secret_commands[0]; i++) {
        if (command.len == strlen(secret_commands[i]) &&
            strncasecmp(command.data, secret_commands[i], command.len) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_secret_option(struct span name)
{
    for (size_t i = 0; i < sizeof secret_options / sizeof secret_options[0]; i++) {
        if (span_is(name, secret_options[i])) {
            return true;
        }
    }
    return false;
}

/* Returns true if the request argument `word`, which follows `previous`, holds a secret that logs
 * must mask. Sets *shown to the number of leading bytes that are safe to show. */
bool command_hides(struct span command, struct span previous, struct span word, size_t *shown)
{
    bool option = word.len >= 2 && memcmp(word.data, "--", 2) == 0;
    const char *equals = option ? memchr(word.data, '=', word.len) : NULL;
    *shown = 0;
    if (is_secret_option(previous) || ticket_code_within(word)) {
        return true;
    }
    if (equals != NULL) {
        *shown = (size_t)(equals - word.data) + 1;
        return is_secret_option(span_make(word.data, *shown - 1)) || is_secret_command(command);
    }
    return !option && is_secret_command(command);
}
