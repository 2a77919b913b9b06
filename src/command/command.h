/* Command definitions, the registry that holds them, and the parser for requests. One definition
 * serves the console, the command line, RESP, HTTP, scripts, OpenAPI and the manual.
 *
 * Definitions are written in Lua as `command{...}`. The policy VM defines transaction commands, and
 * the script VMs define node commands. */
#ifndef USHER_COMMAND_H
#define USHER_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"

enum arg_type {
    ARG_STRING,
    ARG_INT,
    ARG_BOOL,
    ARG_JSON,
    ARG_DURATION,
    ARG_TIME,
    ARG_MONEY,
    ARG_EVENT,
    ARG_SEAT,
    ARG_ORDER,
    ARG_CHART,
    ARG_CUSTOMER,
    ARG_CATEGORY,
    ARG_NODE,
    ARG_FILE,
    ARG_ONE_OF,
};
/* Returns the name of an argument type (an ARG_ constant), or "?" if the type is unknown. */
const char *arg_type_name(int type);
/* Returns the default help text for an argument type, or NULL. Help, prompts and tab completion use
 * it if an argument has no help of its own. `is_many` says that it takes several values. */
const char *arg_type_help(int type, bool is_many);
int arg_type_parse(struct span name); /* Returns -1 for an unknown name. */

enum access_level { ACCESS_PUBLIC, ACCESS_CLIENT, ACCESS_OPERATOR, ACCESS_ADMIN };
/* Returns the name of an access level (an ACCESS_ constant), or "?" if the level is unknown. */
const char *access_name(int level);
int access_parse(struct span name); /* Returns -1 for an unknown name. */

/* The staff roles in ascending order (see permission.h). STAFF_UNSET means that a user has no role,
 * or that a command declares none. STAFF_NONE marks a command or a route that no staff role may
 * use; a user never has it. */
enum staff_role { STAFF_UNSET, STAFF_DOOR, STAFF_CASHIER, STAFF_MANAGER, STAFF_NONE };
const char *staff_role_name(int role);  /* `role` must not be STAFF_UNSET. */
int staff_role_parse(struct span name); /* Returns -1 for an unknown name. */

/* Whom a command is for. Help, tab completion and the manual leave out Usher's own steps. */
enum command_audience { AUDIENCE_PEOPLE, AUDIENCE_PAGES, AUDIENCE_USHER };
const char *audience_name(int audience);
int audience_parse(struct span name); /* Returns -1 for an unknown name. */

enum command_kind { COMMAND_TRANSACTION, COMMAND_NODE };
/* Says whether a command only reads, and if so, which consistency level it uses by default. It
 * applies only to commands of kind COMMAND_TRANSACTION. */
enum command_read { READ_NONE /* The command writes. */, READ_LOCAL, READ_LINEARIZABLE };

struct arg_def {
    char *name, *help, *dflt; /* `help` and `dflt` (the default value) may be NULL. */
    /* The text that stands for the value in the usage line, such as "ADDRESS". If it is NULL, the
     * text is derived from the argument's type or name. */
    char *meta;
    /* The name of another command, or NULL. A request that has this option runs the named command
     * instead. Built-in commands use this field to run a variant on a single node, without writing
     * the request to the replicated log. */
    char *runs;
    /* The kind of value (lua/base/argument_kinds.lua), or NULL. It does not affect parsing. */
    char *means;
    int type;       /* enum arg_type */
    char **choices; /* For ARG_ONE_OF, a NULL-terminated list. */
    /* The argument may repeat. Allowed for options and for the last positional argument. */
    bool many;
    bool pairs; /* The values are pairs (old seat, new seat), so a seat can appear twice. */
    /* For ARG_JSON, also accept text that does not look like JSON. For ARG_ORDER, also accept the
     * ID of a deleted order that has ledger entries. */
    bool or_text;
    bool optional;
    /* Omitting the list means "all". An empty list has the same words, so it is an error. */
    bool empty_is_all;
    bool secret;   /* The value is masked wherever requests are shown (command_secret.h). */
    bool personal; /* It is about a person, which also makes it secret. */
    /* Whether omitting it widens what the command lists or changes. */
    enum arg_selects { SELECTS_UNDECLARED, SELECTS_NO, SELECTS_YES } selects;
    bool completes;     /* The argument has its own `complete` function for tab completion. */
    bool option;        /* It is written as --name. An ARG_BOOL option takes no value. */
    struct arg_bounds { /* The numbers that a guest may pass. INT64_MAX stands for no maximum. */
        bool is_declared;
        int64_t min, max;
    } guest_bounds;
};

/* How long an overloaded node keeps serving a guest command to newcomers: until it is full, until
 * the load is twice its limit, or always. */
enum guest_priority { PRIORITY_NORMAL, PRIORITY_HIGH, PRIORITY_ALWAYS };

/* What guests of the shop may do with a command; see docs/sell/policies.md. Arguments are
 * identified by their names, lists are NULL-terminated, and every pointer except `args` may be
 * NULL. */
struct guest_def {
    /* The URL path after /shop/, or NULL if the command has no route of its own. */
    char *route;
    char **args;       /* The arguments that a guest may pass. */
    char *customer;    /* The argument that receives the guest's customer ID. */
    char *order;       /* The argument that names an order. That order must belong to the guest. */
    char *contact;     /* The argument that receives the guest's validated contact details. */
    int access;        /* The access level that the guest has for this command. */
    int priority;      /* enum guest_priority */
    bool held;         /* If true, a guest can use the command only on an unconfirmed order. */
    bool reserves;     /* The requested seats count toward the limits for the guest's IP address. */
    bool books;        /* The command completes a sale. */
    bool waiting_list; /* The command joins or leaves a waiting list. */
    bool shared;       /* The command is a read whose response is the same for every guest. */
    bool has_form;     /* The shop shows a form for the command. */
    char **statuses; /* If the response is a list, guests see only the rows with these statuses. */
    char **public_fields; /* The fields of an order that are shown to guests who do not own it. */
};

struct command_def {
    char *name, *group, *summary, *example;
    char **aliases; /* A NULL-terminated list. */
    /* `since`, `description`, `response` and `errors` document the command for help, OpenAPI and
     * the manual. Each of their strings may be NULL. */
    char *since;       /* The version of Usher that introduced the command. */
    char *description; /* Paragraphs, separated by empty lines. */
    /* The type of the command's response, in the notation of lua/node/api/schema.lua. */
    char *response;
    /* For each error code, a text that says when the command returns that error. */
    char *errors[ERR_COUNT_];
    /* What a built-in node command does in a script's dry run (lua/node/scripts/dry_run.lua), or
     * NULL. */
    char *in_dry_run;
    /* "reports" or "changes" for a built-in command about the node that receives it, or NULL. */
    char *about_node;
    bool secret;       /* Logs mask all of its values (command_secret.h). */
    int audience;      /* enum command_audience */
    bool console_only; /* The command needs a terminal, so OpenAPI omits it. */
    /* True if one of the options makes another command run instead (see arg_def.runs). */
    bool delegates;
    char *plugin; /* The plugin that defines the command, or NULL. */
    int kind, access, read;
    int staff_role;       /* The declared enum staff_role. Use command_staff_role() for checks. */
    struct arg_def *args; /* The positional arguments, followed by the options. */
    size_t args_count;
    struct guest_def *guest; /* NULL if guests may not call the command. */
    /* The number of references besides the first. It is 0 if the definition has one owner. */
    unsigned refs;
};
/* Drops one reference. After the last one, frees the definition and everything in it with
 * mem_free(). `def` may be NULL. */
void command_def_free(struct command_def *def);
/* Validates a definition. Returns 0 or ERR_BADARG. registry_add() calls this. */
int command_def_check(const struct command_def *def, struct error *e);
/* Returns whether `name` is an option that all commands share, such as --request. A command may not
 * define an option with such a name. */
bool command_option_reserved(struct span name);

/* The registry maps command names and aliases to definitions. A new definition replaces an earlier
 * one that has the same name and the same kind (transaction command or node command).
 *
 * registry_add() returns ERR_BADARG if the definition is invalid. It returns ERR_CONFLICT if the
 * name belongs to a command of the other kind, or if an alias belongs to another command.
 *
 * Otherwise equal names are no conflict, so that a new built-in command breaks nobody's code. The
 * command of a policy or script hides that of a plugin, and both hide a built-in one. Only the
 * names of the first release's commands are reserved: nothing hides those. */
struct registry;
struct registry *registry_new(void);
void registry_free(struct registry *r);
int registry_add(struct registry *r, struct command_def *def /* owned on success */,
                 struct error *e);
/* Makes `to` hold the commands of `from` and no others. Aborts if memory runs out. */
void registry_copy(struct registry *to, const struct registry *from);
void registry_remove_kind(struct registry *r, int kind);
/* The prefix that selects a built-in command even if another command hides it. It does not bypass
 * a policy's replacement. */
#define COMMAND_QUALIFIER "usher:"
/* Returns the command with this name, alias or qualified name ("usher:NAME"), ignoring case, or
 * NULL. */
const struct command_def *registry_find(const struct registry *r, struct span name);
/* Returns the built-in command with this name or alias, even if it is hidden or replaced, or NULL.
 * It searches all commands. */
const struct command_def *registry_built_in(const struct registry *r, struct span name);
/* Returns the command with this name or alias if nothing can hide it, and otherwise NULL. */
const struct command_def *registry_owner(const struct registry *r, struct span name);
/* Returns a counter that increases whenever the definitions change. */
uint64_t registry_changes(const struct registry *r);
/* Returns the command name or alias that is most similar to `name`, for a "did you mean" hint, or
 * NULL. Similarity is the number of typos: characters that are added, missing, replaced or swapped.
 * Ties are broken alphabetically. */
const char *registry_nearest(const struct registry *r, struct span name);
/* Returns the visible command whose `guest` declaration has this route, or NULL. A plugin's command
 * comes last. */
const struct command_def *registry_find_route(const struct registry *r, struct span route);
/* registry_count() returns the number of visible commands, and registry_at() returns the i-th of
 * them, sorted by name. */
size_t registry_count(const struct registry *r);
const struct command_def *registry_at(const struct registry *r, size_t i);
/* Returns whether two option names, both written without the leading `--`, are equal. Hyphens and
 * underscores are equivalent. */
bool option_name_is(struct span given, const char *name);
/* Returns whether `word` is `--`, `--NAME` or `--NAME=VALUE`. A text of several lines is a value
 * even if it begins with dashes, as a Lua comment or a plan's heading does. */
bool command_word_is_option(struct span word);
/* Returns whether `word` is `--request` or `--request=ID`. Do not call it for a word that follows
 * the separator `--`, because such a word is never an option. */
bool command_names_request(struct span word);
/* Appends the usage, such as "hold EVENT CUSTOMER SEAT... [--ttl DURATION] [--code CODE]...". */
void command_usage(const struct command_def *def, struct buf *out);
/* Appends the definition as a JSON object, for help, tab completion and OpenAPI. */
void command_json(const struct command_def *def, struct buf *out);
/* Like command_json(), but omits `staff_role`, `since`, `description`, `response`, `errors`,
 * `guest`, `audience` and `console_only`. This is cheaper for code that reads the definition again
 * for every request. */
void command_brief_json(const struct command_def *def, struct buf *out);

/* One argument value of a parsed request. Its syntax is valid, but the event, order or seat that it
 * names may not exist. Its memory belongs to the `struct call`. */
struct call_value {
    const struct arg_def *def;
    /* The value as text. For a flag it is "true", and for a choice it is spelled as in the
     * definition. */
    struct span text;
    /* The value of an integer, an amount of money, a duration (in ms) or a boolean. To read a point
     * in time, use call_time_ms(). */
    int64_t number;
    bool plain; /* The value is a simple seat label such as A1, which needs no parsing. */
    bool given; /* False if this is the default value. */
};
/* Returns a time argument in ms since 1970. A duration such as "2h" counts back from `now_ms`. */
static inline int64_t call_time_ms(const struct call_value *v, uint64_t now_ms)
{
    /* A duration is stored as a negative number, and a point in time as itself. */
    int64_t now = (int64_t)now_ms, ago = -v->number;
    if (ago <= 0) {
        return v->number;
    }
    return now > ago ? now - ago : 0;
}
struct call {
    const struct command_def *def;
    /* The argument values, in the order of the command's definition. A repeated argument has
     * several values. */
    struct call_value *values;
    size_t values_count;
    struct span request; /* The value of --request. It may be empty. */
    struct span run;     /* The value of RUN_OPTION. It may be empty. */
    bool dry_run;
    /* True if the request used usher:NAME to call a built-in command that is hidden by another
     * command with the same name. */
    bool shadowed;
    uint64_t min_index; /* The value of --min-index, or 0. */
    int read;           /* enum command_read, after applying --local or --linearizable */
    /* --local was given, so the read may miss this client's own recent writes. */
    bool any_age;
    bool wants_values; /* See struct request. Parsing does not set it. */
    struct buf arena;
    /* The encoded arguments: a varint count, then each argument with its length. The first is the
     * command's canonical name, and --request is left out. `values` point into this buffer. */
    struct buf argv;
};
/* The option with which a script's node marks a write as part of a run (docs/internals/runs.md).
 * Like --request, it is not one of the encoded arguments. */
#define RUN_OPTION "--usher-run"
/* Returns whether `id` has 1 to ID_BYTES_MAX bytes of UTF-8, and no control characters. */
bool command_is_request_id(struct span id);
/* Returns the digest of a call that has one more value than the call with `digest`. */
uint64_t call_digest_add(uint64_t digest, struct span name, struct span value);
/* Parses a request whose first argument is the command. Returns 0 on success. Returns ERR_NOTFOUND
 * for an unknown command, ERR_BADARG for an invalid argument (the hint is then the usage), or
 * ERR_TOOBIG if the request exceeds REQUEST_ARGS_MAX or REQUEST_BYTES_MAX.
 *
 * `out` must be zeroed or come from an earlier call, whose memory is then reused. It is empty after
 * an error. The call holds a reference to its definition, which stays valid even if the registry
 * replaces it. To detect a replacement, compare out->def with the result of registry_find(). */
int call_parse(const struct registry *r, size_t argc, const struct span *argv, struct call *out,
               struct error *e);
void call_free(struct call *c);
/* Returns a hash of the command and its values. It distinguishes a retry from a different request
 * with the same request ID. */
uint64_t call_digest(const struct call *c);
/* Returns the first value of the argument or option with this name, or NULL. */
const struct call_value *call_value(const struct call *c, const char *name);

/* Returns whether guests may pass the command's argument that is called `name`. Hyphens and
 * underscores are equivalent. */
bool guest_may_pass(const struct guest_def *guest, struct span name);
/* Returns whether a policy's replacement that omits `guest` gets the declaration of a built-in
 * command with this `since`. A later command may have its name by chance, and must not open it. */
bool guest_declaration_is_inherited(const char *since);
/* Checks a shop guest's call against the command's `guest` declaration. It does not check who owns
 * the order that the call names. `customer` is the guest's customer ID, or "" to accept any.
 * Returns ERR_NOPERM if guests may not call the command, and ERR_BADARG for an argument that they
 * may not pass. */
int guest_check_call(const struct call *c, const char *customer, struct error *e);

/* Validates the syntax of one argument value, and sets v->number and v->plain. For a choice or a
 * boolean, it also normalizes v->text. The ERR_BADARG message does not name the argument. */
int arg_check(const struct arg_def *def, struct call_value *v, struct error *e);

/* A parsed seat argument. The syntax is [EVENT:]LABEL, LABEL..LABEL or AREA*COUNT, optionally
 * followed by =TYPE, or a JSON object with "seat", "event", "type", "count" and "data". The spans
 * point into the parsed text, or into `scratch` if a JSON string has escapes. */
struct seat_word {
    struct span event; /* The seat's event, or empty for the event that the command names. */
    struct span label;
    struct span to; /* The end of a range, or empty. */
    /* The number of tickets for a standing area, as in FLOOR*3, or 0 if no count was given. */
    uint32_t count;
    struct span type; /* The ticket type, or empty. */
    struct span data; /* The JSON text of the seat's "data" member, or empty. */
};
/* Parses a seat argument, which is either plain text or a JSON object. `e` may be NULL. */
int seat_word_parse(struct span text, struct buf *scratch, struct seat_word *out, struct error *e);

#endif
