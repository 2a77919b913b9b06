/* Implements CLIENT and COMMAND, which client libraries send when they connect. */
#include <string.h>

#include "base/text.h"
#include "net/resp/verbs.h"

void admin_client(struct resp_conn *c, struct resp_request *req)
{
    struct span sub = req->argc > 1 ? req->argv[1] : span_of("");
    if (text_ieq(sub, span_of("SETNAME")) && req->argc == 3) {
        if (req->argv[2].len > ID_BYTES_MAX) {
            verb_fail(req, ERR_TOOBIG, "use a shorter name",
                      "a client name can have at most %d bytes", ID_BYTES_MAX);
            return;
        }
        buf_clear(&c->name);
        buf_put(&c->name, req->argv[2].data, req->argv[2].len);
        verb_ok(req);
    } else if (text_ieq(sub, span_of("GETNAME")) && req->argc == 2) {
        if (c->name.len > 0) {
            put_bulk(resp_output(req), span_make((const char *)c->name.data, c->name.len));
        } else {
            put_null(resp_output(req), c->resp3);
        }
        resp_complete(req);
    } else if (text_ieq(sub, span_of("ID")) && req->argc == 2) {
        put_int(resp_output(req), (int64_t)c->id);
        resp_complete(req);
    } else if (text_ieq(sub, span_of("SETINFO")) && req->argc == 4) {
        c->resends.is_library = true;
        verb_ok(req);
    } else {
        verb_fail(req, ERR_BADARG, "CLIENT SETNAME NAME | GETNAME | SETINFO KEY VALUE | ID",
                  "unknown CLIENT subcommand");
    }
}

/* ---- COMMAND --------------------------------------------------------------------- */

/* Returns true if the output of COMMAND includes this protocol-level command. The USHER.* commands
 * are left out. */
static bool is_listed(const struct resp_verb *v) { return strchr(v->name, '.') == NULL; }

static size_t command_count(const struct registry *r)
{
    size_t n = registry_count(r);
    for (size_t i = 0; verb_at(i) != NULL; i++) {
        n += is_listed(verb_at(i)) && registry_find(r, span_of(verb_at(i)->name)) == NULL;
    }
    return n;
}

/* Returns the command's arity as Redis defines it. A positive value is the exact number of
 * arguments, and a negative value is the minimum. Both include the command name. */
static int64_t arity(const struct command_def *def)
{
    int64_t required = 1;
    /* A command that declares no arguments is reported as variadic: its arity is a minimum. */
    bool variadic = def->args_count == 0;
    for (size_t i = 0; i < def->args_count; i++) {
        const struct arg_def *a = &def->args[i];
        if (a->option || a->optional || a->many || a->dflt != NULL) {
            variadic = true;
        }
        if (!a->option && !a->optional && a->dflt == NULL) {
            required++;
        }
    }
    return variadic ? -required : required;
}

/* Writes one COMMAND entry with the ten fields of Redis 7. `redis_arity` is the number of arguments
 * including the command name. A value of -N means at least N. */
static void put_entry(struct resp_conn *c, struct buf *b, const char *name, int64_t redis_arity,
                      bool read_only)
{
    char lower[ID_BYTES_MAX + 1];
    size_t len = 0;
    for (; name[len] != 0 && len < ID_BYTES_MAX; len++) {
        lower[len] =
            (char)(name[len] >= 'A' && name[len] <= 'Z' ? name[len] + ('a' - 'A') : name[len]);
    }
    put_array(b, 10);
    put_bulk(b, span_make(lower, len));
    put_int(b, redis_arity);
    put_set(b, c->resp3, 1); /* The flags. */
    put_simple(b, read_only ? "readonly" : "write");
    /* First key, last key and key step are 0, because commands have no keys to route by. */
    put_int(b, 0);
    put_int(b, 0);
    put_int(b, 0);
    put_set(b, c->resp3, 1); /* The ACL categories. */
    put_simple(b, read_only ? "@read" : "@write");
    /* The last three fields (tips, key specifications and subcommands) are empty. */
    put_array(b, 0);
    put_array(b, 0);
    put_array(b, 0);
}

/* Appends the COMMAND entry of a protocol-level command. As in Redis, an arity of -N means at least
 * N arguments. */
static void put_verb(struct resp_conn *c, struct buf *b, const struct resp_verb *v)
{
    int64_t n = (int64_t)v->argc_min;
    put_entry(c, b, v->name, v->argc_min == v->argc_max ? n : -n, true); /* Always read-only. */
}

static void put_command(struct resp_conn *c, struct buf *b, const struct command_def *def)
{
    put_entry(c, b, def->name, arity(def), def->read != READ_NONE);
}

static void command_list(struct resp_conn *c, struct resp_request *req, bool names)
{
    const struct registry *r = service_registry(c->server->o.service);
    struct buf *b = resp_output(req);
    put_array(b, command_count(r));
    for (size_t i = 0; verb_at(i) != NULL; i++) {
        const struct resp_verb *v = verb_at(i);
        /* Skip unlisted commands. Also skip a name that a registered command has too, because the
         * loop over the registry below lists it. */
        if (!is_listed(v) || registry_find(r, span_of(v->name)) != NULL) {
            continue;
        }
        if (names) {
            put_text(b, v->name);
        } else {
            put_verb(c, b, v);
        }
    }
    for (size_t i = 0; i < registry_count(r); i++) {
        if (names) {
            put_text(b, registry_at(r, i)->name);
        } else {
            put_command(c, b, registry_at(r, i));
        }
    }
    resp_complete(req);
}

static void command_info(struct resp_conn *c, struct resp_request *req)
{
    const struct registry *r = service_registry(c->server->o.service);
    struct buf *b = resp_output(req);
    put_array(b, req->argc - 2);
    for (size_t i = 2; i < req->argc; i++) {
        const struct command_def *def = registry_find(r, req->argv[i]);
        const struct resp_verb *v = verb_named(req->argv[i]);
        if (def != NULL) {
            put_command(c, b, def);
        } else if (v != NULL) {
            put_verb(c, b, v);
        } else {
            buf_put_str(b, c->resp3 ? "_\r\n" : "*-1\r\n"); /* A null array. */
        }
    }
    resp_complete(req);
}

static void put_doc(struct resp_conn *c, struct buf *b, const struct command_def *def)
{
    struct buf usage = BUF_INIT;
    command_usage(def, &usage);
    put_text(b, def->name);
    put_map(b, c->resp3, 4);
    put_text(b, "summary");
    put_text(b, def->summary != NULL ? def->summary : "");
    put_text(b, "since");
    put_text(b, def->since != NULL ? def->since : "");
    put_text(b, "group");
    put_text(b, def->group);
    put_text(b, "usage");
    put_bulk(b, span_make(usage.data != NULL ? (const char *)usage.data : "", usage.len));
    buf_free(&usage);
}

static void command_docs(struct resp_conn *c, struct resp_request *req)
{
    const struct registry *r = service_registry(c->server->o.service);
    struct buf *b = resp_output(req);
    size_t known = 0;
    if (req->argc == 2) {
        put_map(b, c->resp3, registry_count(r));
        for (size_t i = 0; i < registry_count(r); i++) {
            put_doc(c, b, registry_at(r, i));
        }
        resp_complete(req);
        return;
    }
    /* The map starts with its size and omits unknown commands, so count the known ones first. */
    for (size_t i = 2; i < req->argc; i++) {
        known += registry_find(r, req->argv[i]) != NULL;
    }
    put_map(b, c->resp3, known);
    for (size_t i = 2; i < req->argc; i++) {
        const struct command_def *def = registry_find(r, req->argv[i]);
        if (def != NULL) {
            put_doc(c, b, def);
        }
    }
    resp_complete(req);
}

void admin_command(struct resp_conn *c, struct resp_request *req)
{
    struct span sub = req->argc > 1 ? req->argv[1] : span_of("");
    if (req->argc == 1 || (req->argc == 2 && text_ieq(sub, span_of("INFO")))) {
        command_list(c, req, false); /* Full entries. */
    } else if (req->argc == 2 && text_ieq(sub, span_of("LIST"))) {
        command_list(c, req, true); /* Only the names. */
    } else if (text_ieq(sub, span_of("INFO"))) {
        command_info(c, req);
    } else if (text_ieq(sub, span_of("COUNT")) && req->argc == 2) {
        put_int(resp_output(req), (int64_t)command_count(service_registry(c->server->o.service)));
        resp_complete(req);
    } else if (text_ieq(sub, span_of("DOCS"))) {
        command_docs(c, req);
    } else {
        verb_fail(req, ERR_BADARG, "COMMAND [COUNT | LIST | INFO [NAME...] | DOCS [NAME...]]",
                  "unknown COMMAND subcommand");
    }
}
