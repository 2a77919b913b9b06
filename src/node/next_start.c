/* The worker uses only the node's options and `web`, which never change. The keys, which a reload
 * replaces, are compared on the event loop. */
#include "node/next_start.h"

#include <errno.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/address.h"
#include "base/json.h"
#include "base/mem.h"
#include "node/node_impl.h"

/* A start, a snapshot and each segment of the log create a few files. */
#define INODES_ERROR 16
#define INODES_WARN  1000

struct trial {
    struct env_job job;
    struct node *node;
    struct config next;
    bool is_loaded, fails;
    struct buf rows;
};

static void add_row(struct trial *t, const char *check, bool is_error, const struct error *e,
                    const char *advice)
{
    struct buf text = BUF_INIT;
    buf_printf(&text, "%s: %s", t->node->o->address, e->message);
    json_put_comma(&t->rows);
    buf_put_u8(&t->rows, '{');
    json_field_string(&t->rows, "check", span_of(check));
    json_field_string(&t->rows, "status", span_of(is_error ? "error" : "warn"));
    json_field_string(&t->rows, "text", buf_span(&text));
    json_field_string(&t->rows, "advice", span_of(advice));
    buf_put_u8(&t->rows, '}');
    buf_free(&text);
    t->fails = t->fails || is_error;
}

/* Returns `nodes_count` if the profile lacks the address. */
static size_t position_of(const struct config *config, const char *address)
{
    size_t i = 0;
    while (i < config->nodes_count && strcmp(config->nodes[i], address) != 0) {
        i++;
    }
    return i;
}

static unsigned port_of(const char *address)
{
    char host[ADDRESS_BYTES_MAX + 1], port[ADDRESS_PORT_BYTES];
    return address_split(address, host, sizeof host, port);
}

static const char *listen_address(const struct config *config, const char *address)
{
    return config->listen != NULL ? config->listen : address;
}

/* At a port that the node itself has now, only the host can be tried. */
static int try_address(const struct node *n, const char *address, struct error *e)
{
    char host[ADDRESS_BYTES_MAX + 1], digits[ADDRESS_PORT_BYTES];
    const unsigned port = address_split(address, host, sizeof host, digits);
    const bool is_own = port == port_of(listen_address(n->o->config, n->o->address)) ||
                        port == port_of(n->web.address) || port == port_of(n->web.redirect);
    const int failure = port != 0 ? machine_try_bind(host, is_own ? "0" : digits) : 0;
    return failure == 0
               ? 0
               : error_set(e, ERR_IO, "cannot listen on %s: %s", address, strerror(failure));
}

static int try_addresses(const struct node *n, const struct config *next, struct error *e)
{
    struct profile_web web;
    const struct node_options *o = n->o;
    if (position_of(next, o->address) == next->nodes_count &&
        position_of(o->config, o->address) < o->config->nodes_count) {
        return error_set(e, ERR_BADARG, "%s: %s.nodes lacks this node", next->file, next->profile);
    }
    int code = profile_web(next, o->address, &web, e);
    code = code != 0 ? code : try_address(n, listen_address(next, o->address), e);
    code = code != 0 ? code : try_address(n, web.address, e);
    code = code != 0 ? code : try_address(n, web.redirect, e);
    profile_web_free(&web);
    return code;
}

static int try_start(struct trial *t, struct error *e)
{
    const struct node_options *o = t->node->o;
    if (access(o->dir, R_OK | W_OK | X_OK) != 0) {
        return error_set(e, ERR_IO, "cannot use %s: %s", o->dir, strerror(errno));
    }
    if (o->config->file == NULL) {
        return 0;
    }
    int code =
        config_load_changed(o->config->file, o->config->profile, o->config->changes, &t->next, e);
    t->is_loaded = code == 0;
    code = code != 0 ? code : profile_check_start(&t->next, e);
    return code != 0 ? code : try_addresses(t->node, &t->next, e);
}

static const char *data_of(const struct config *config)
{
    return config->data != NULL ? config->data : "data";
}

static bool has_data(const struct config *config, const char *address)
{
    struct buf dir = BUF_INIT;
    buf_printf(&dir, "%s/%s/%s%c", data_of(config), config->profile, address, 0);
    const bool exists = dir.failed || access((const char *)dir.data, F_OK) == 0;
    buf_free(&dir);
    return exists;
}

/* The only node of a machine is found by its data, so --id matters only among several. */
static bool shares_machine(const struct config *config, const char *address)
{
    for (char *const *node = config->nodes; *node != NULL; node++) {
        if (strcmp(*node, address) != 0 && has_data(config, *node)) {
            return true;
        }
    }
    return false;
}

/* Finds what would make the next start that of a node without this one's data or code. */
static int check_sameness(const struct trial *t, struct error *e)
{
    const struct node_options *o = t->node->o;
    const struct config *next = &t->next;
    const size_t id = position_of(o->config, o->address), next_id = position_of(next, o->address);
    if (id < o->config->nodes_count && id != next_id && shares_machine(next, o->address)) {
        return error_set(e, ERR_BADARG, "%s: %s.nodes now makes this node --id %zu instead of %zu",
                         next->file, next->profile, next_id, id);
    }
    if (!has_data(next, o->address) && strcmp(data_of(next), data_of(o->config)) != 0) {
        return error_set(e, ERR_BADARG, "%s: %s.data lacks this node's data, which is in %s",
                         next->file, next->profile, o->dir);
    }
    return profile_check_extras(next, e);
}

static void check_inodes(struct trial *t, const char *folder)
{
    struct statvfs disk;
    struct error e = { 0 };
    /* A file system without a limit reports 0 in all. */
    if (folder == NULL || statvfs(folder, &disk) != 0 || disk.f_files == 0) {
        return;
    }
    const bool is_error = disk.f_favail < INODES_ERROR;
    if (is_error || (disk.f_favail < INODES_WARN && disk.f_favail < disk.f_files / 10)) {
        (void)error_set(&e, ERR_NOSPACE, "the disk of %s has %llu free inodes", folder,
                        (unsigned long long)disk.f_favail);
        add_row(t, "disk", is_error, &e,
                "delete files that are not the node's (`du --inodes` finds them): without inodes, "
                "it can neither extend its log nor start");
    }
}

static void run(struct env_job *job)
{
    struct trial *t = job->arg;
    struct error e = { 0 };
    buf_put_u8(&t->rows, '[');
    if (try_start(t, &e) != 0) {
        error_prefix(&e, "the next start would fail");
        add_row(t, "start", true, &e,
                "put the file back, or correct it, before this node stops; `usher config check` "
                "tests the profile");
    } else if (t->is_loaded && check_sameness(t, &e) != 0) {
        error_prefix(&e, "the next start would differ");
        add_row(t, "start", false, &e,
                "correct the profile, the file or the command that starts this node");
    }
    for (size_t i = 0; t->is_loaded && t->next.missing_inputs[i] != NULL; i++) {
        (void)error_set(&e, ERR_BADARG, "%s", t->next.missing_inputs[i]);
        add_row(t, "profile", false, &e, "`usher config show` prints the profile that results");
    }
    check_inodes(t, t->node->o->dir);
    check_inodes(t, t->node->o->config->archive.dir);
}

/* Returns whether `next` has none of the keys that are in use. Both lists end with NULL. */
static bool lacks_all(char *const *next, char *const *in_use)
{
    for (char *const *key = next; *key != NULL; key++) {
        for (char *const *used = in_use; *used != NULL; used++) {
            if (strcmp(*key, *used) == 0) {
                return false;
            }
        }
    }
    return in_use[0] != NULL;
}

static void check_keys(struct trial *t)
{
    const struct config *running = scripts_profile(t->node->scripts);
    char *const master_key[] = { running->master_key, NULL };
    struct error e = { 0 };
    if (lacks_all(t->next.master_keys, master_key)) {
        (void)error_set(&e, ERR_BADARG, "the next start would lack the master key that is in use");
        add_row(t, "start", false, &e,
                "put it back, or list it in `former_master_keys`: it opens the backups and the "
                "stored secrets");
    }
    if (t->next.nodes_count > 1 && lacks_all(t->next.secrets, running->secrets)) {
        (void)error_set(&e, ERR_BADARG, "the next start would lack the secret that is in use");
        add_row(t, "start", false, &e,
                "put it back, or the other nodes reject this one; docs/operate/configure.md shows "
                "how to rotate it");
    }
}

static void done(struct env_job *job)
{
    struct trial *t = job->arg;
    struct next_start *s = &t->node->next_start;
    if (t->is_loaded) {
        check_keys(t);
        config_free(&t->next);
    }
    buf_put_u8(&t->rows, ']');
    buf_free(&s->rows);
    *s = (struct next_start){ .finished = s->finished + 1, .fails = t->fails, .rows = t->rows };
    mem_free(t);
}

struct start_trials next_start_try(struct node *n, uint64_t wanted)
{
    struct next_start *s = &n->next_start;
    if (s->finished < wanted && !s->is_running && !n->stopping) {
        struct trial *t = mem_must_alloc(sizeof *t);
        *t = (struct trial){ .job = { .run = run, .done = done, .arg = t }, .node = n };
        s->is_running = true;
        n->env->ops->job(n->env, &t->job);
    }
    const bool has_rows = s->rows.len > 0 && !s->rows.failed;
    return (struct start_trials){ .finished = s->finished,
                                  .is_running = s->is_running,
                                  .rows = has_rows ? buf_span(&s->rows) : span_of("[]") };
}

void next_start_free(struct next_start *s) { buf_free(&s->rows); }
