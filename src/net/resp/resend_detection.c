/* Detects writes that a client library resends automatically after it loses its connection. Without
 * a request ID, a resent write would book twice, because a node cannot know whether the client
 * received the first response.
 *
 * Each write that could be resent gets a generated ID (see
 * service/requests/resend.h). The ID tells the leader whether the write may be a resend. A write
 * may be a resend if it arrives on a new connection before any write on that connection has
 * completed. A library sends all its resends right after it reconnects. Once a write has completed,
 * later writes therefore count as new and are executed even if they are identical.
 *
 * With the setting `resends`, a resend gets the first write's response. Without it, a resend that
 * would sell again is refused. Only a client that names its library with CLIENT SETINFO pays for
 * that on every write. Any other is checked against the writes that lost connections left behind on
 * this node, because a person who runs redis-cli twice means it. */
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "net/resp/conn.h"
#include "service/requests/resend.h"

#define LOST_MS 10000

/* Returns the position of `--` in req->argv, or req->argc if there is none. */
static size_t options_end(const struct resp_request *req)
{
    size_t i = 1;
    while (i < req->argc && !span_is(req->argv[i], "--")) {
        i++;
    }
    return i;
}

static bool has_request_id(const struct resp_request *req)
{
    for (size_t i = 1, end = options_end(req); i < end; i++) {
        if (command_names_request(req->argv[i])) {
            return true;
        }
    }
    return false;
}

/* Adds the option `--request ID` to a request. If the request has the separator `--`, the option is
 * inserted before it, because arguments after the separator are not parsed as options. */
static void add_request_id(struct resp_request *req, const char *id)
{
    size_t insert_at = options_end(req), tail_count = req->argc - insert_at;
    if (request_add_arg(req, span_of("--request")) && request_add_arg(req, span_of(id))) {
        request_resolve_args(req);
        /* "--request" and the ID are now the last two arguments. Move them to `insert_at`, where
         * the options end. */
        struct span option[2] = { req->argv[insert_at + tail_count],
                                  req->argv[insert_at + tail_count + 1] };
        memmove(req->argv + insert_at + 2, req->argv + insert_at, tail_count * sizeof *req->argv);
        memcpy(req->argv + insert_at, option, sizeof option);
    }
}

/* Returns true if the request runs a command that changes the replicated state. `name_index` is the
 * position of the command name in req->argv. */
static bool is_write(const struct resp_conn *c, const struct resp_request *req, size_t name_index)
{
    const struct command_def *def =
        registry_find(service_registry(c->server->o.service), req->argv[name_index]);
    /* READ_NONE means that the command writes. */
    return def != NULL && def->kind == COMMAND_TRANSACTION && def->read == READ_NONE;
}

/* Adds a write's hash to the connection's list of possible resends. Returns the number of writes
 * with that hash, including this one. If memory runs out, the list stays unchanged, but the return
 * value is the same. */
static unsigned count_identical(struct resend_state *r, uint64_t hash)
{
    unsigned n = 1;
    for (size_t i = 0; i < r->count; i++) {
        n += r->writes[i] == hash;
    }
    if (r->count == r->cap) {
        size_t cap = r->cap == 0 ? 8 : r->cap * 2;
        uint64_t *writes = mem_realloc(r->writes, cap * sizeof *writes);
        if (writes == NULL) {
            return n;
        }
        r->writes = writes;
        r->cap = cap;
    }
    r->writes[r->count++] = hash;
    return n;
}

/* Returns true if the write with this hash was pending on a recently lost connection. */
static bool was_lost(const struct resp_conn *c, uint64_t hash, uint64_t now)
{
    const struct lost_writes *l = &c->server->lost;
    for (size_t i = 0; i < l->count && i < LOST_WRITES; i++) {
        if (l->list[i].hash == hash && now < l->list[i].at_ms + LOST_MS) {
            return true;
        }
    }
    return false;
}

void resends_assign_id(struct resp_conn *c, struct resp_request *req, size_t name_index)
{
    struct resend_state *r = &c->resends;
    uint64_t now = uv_now(c->server->o.loop);
    /* A client library resends right after it reconnects. A write can therefore be a resend only if
     * the connection is recent and none of its writes has completed yet. */
    uint64_t window_ms = r->window_ms != 0 ? r->window_ms : LOST_MS;
    bool may_be_resend = !r->write_completed && now <= c->accepted_ms + window_ms;
    bool is_tracked = r->window_ms != 0 || r->is_library;
    if ((!is_tracked && (!may_be_resend || c->server->lost.count == 0)) ||
        !is_write(c, req, name_index) || has_request_id(req)) {
        return;
    }
    uint64_t hash = hash64(req->arg_bytes.data, req->arg_bytes.len);
    req->write = true;
    if (!is_tracked && !was_lost(c, hash, now)) {
        return;
    }
    enum resend_mode mode = r->is_library ? RESEND_REFUSE : RESEND_LOST;
    char id_text[RESEND_ID_BYTES];
    /* `back` is 0 if this write is certainly new. A value N above 0 means that this write might be
     * a retry of the Nth most recent identical write. */
    struct resend id = { .mode = r->window_ms != 0 ? RESEND_REPLAY : mode,
                         .window_ms = window_ms,
                         .back = may_be_resend ? count_identical(r, hash) : 0,
                         .name = hash64(c->name.data, c->name.len),
                         .unique = c->server->unique++ };
    resend_id(&id, id_text);
    add_request_id(req, id_text);
}

void resends_record_lost(struct resp_conn *c)
{
    struct lost_writes *l = &c->server->lost;
    for (const struct resp_request *req = c->requests.first; req != NULL; req = req->next) {
        /* Select the writes that the service has not finished. The service sets `impl` only while
         * it is processing a request. */
        if (req->state == REQUEST_SERVICE && req->request.impl != NULL &&
            is_write(c, req, /*name_index=*/0) && !has_request_id(req)) {
            /* `list` is a ring buffer. When it is full, the oldest entry is overwritten. */
            l->list[l->count % LOST_WRITES].hash = hash64(req->arg_bytes.data, req->arg_bytes.len);
            l->list[l->count++ % LOST_WRITES].at_ms = uv_now(c->server->o.loop);
        }
    }
}

void resends_free(struct resp_conn *c)
{
    mem_free(c->resends.writes);
    c->resends = (struct resend_state){ 0 };
}
