/* Reads and writes the cluster record "membership".
 *
 * The record holds the running membership change and the results of recent ones, so a requester can
 * get its result from a new leader too. It is replicated and is part of the digest and of snapshots
 * (see docs/internals/storage-formats.md).
 *
 * A change moves from IDLE to RUNNING and back to IDLE. If it times out or is cancelled, it passes
 * through UNDOING, which removes the new node again. The record does not store which action comes
 * next. member_operation.c derives the next action from the Raft configuration, so the record
 * cannot contradict the configuration.
 *
 * A record that cannot be decoded counts as idle, and the next change overwrites it. Corruption of
 * the record is still detected, through the state checksum (digest). */
#define LOG_MODULE "member"

#include "cluster/members/members.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "cluster/log/cluster_log.h"
#include "cluster/members/members_state.h"

#define RECORD_NAME    "membership"
#define RECORD_VERSION 1

/* Reads a length-prefixed string into a NUL-terminated buffer, truncating it if necessary. */
static void get_text(struct reader *r, char *out, size_t cap)
{
    struct span s = reader_bytes(r);
    (void)snprintf(out, cap, "%.*s", (int)s.len, s.len > 0 ? s.data : "");
}

static void put_result(struct buf *b, const struct member_result *m)
{
    buf_put_u64(b, m->id);
    buf_put_u8(b, m->failed);
    buf_put_span(b, span_of(m->text));
}

static void get_result(struct reader *r, struct member_result *m)
{
    m->id = reader_u64(r);
    m->failed = reader_u8(r);
    get_text(r, m->text, sizeof m->text);
}

static void encode_record(const struct member_op *op, struct buf *b)
{
    buf_put_u8(b, RECORD_VERSION);
    buf_put_u8(b, op->kind);
    buf_put_u8(b, op->step);
    buf_put_u64(b, op->id);
    buf_put_u64(b, op->deadline_ms);
    buf_put_u64(b, op->node_id);
    buf_put_span(b, span_of(op->address));
    buf_put_u64(b, op->old_id);
    buf_put_span(b, span_of(op->old));
    put_result(b, &op->now); /* The result to record once a failed change has been undone. */
    /* Count the used slots of op->results. An unused slot has ID 0. */
    unsigned result_count = 0;
    while (result_count < MEMBER_RESULTS_KEPT && op->results[result_count].id != 0) {
        result_count++;
    }
    buf_put_u8(b, (uint8_t)result_count);
    for (unsigned i = 0; i < result_count; i++) {
        put_result(b, &op->results[i]);
    }
    if (op->force) {
        buf_put_u8(b, 1);
    }
}

/* Decodes the membership record. Returns false if it is malformed or has an unknown version. */
static bool decode_record(struct span bytes, struct member_op *op)
{
    struct reader r;
    reader_init(&r, bytes.data, bytes.len);
    uint8_t version = reader_u8(&r);
    op->kind = reader_u8(&r);
    op->step = reader_u8(&r);
    op->id = reader_u64(&r);
    op->deadline_ms = reader_u64(&r);
    op->node_id = reader_u64(&r);
    get_text(&r, op->address, sizeof op->address);
    op->old_id = reader_u64(&r);
    get_text(&r, op->old, sizeof op->old);
    get_result(&r, &op->now); /* `now` is used only while a failed change is being undone. */
    uint8_t result_count = reader_u8(&r);
    for (unsigned i = 0; i < result_count && i < MEMBER_RESULTS_KEPT; i++) {
        get_result(&r, &op->results[i]);
    }
    op->force = reader_left(&r) > 0 && reader_u8(&r) != 0;
    /* The valid kinds in a record are CHANGE_NONE, CHANGE_ADD, CHANGE_REMOVE and CHANGE_REPLACE,
     * which are the first values of their enum. */
    return !r.failed && version == RECORD_VERSION && result_count <= MEMBER_RESULTS_KEPT &&
           op->step <= MEMBER_UNDOING && op->kind <= CHANGE_REPLACE;
}

void member_load(const struct cluster *c, struct member_op *op)
{
    struct span bytes = store_record(c->store, span_of(RECORD_NAME));
    memset(op, 0, sizeof *op);
    if (bytes.len > 0 && !decode_record(bytes, op)) {
        memset(op, 0, sizeof *op);
    }
}

bool member_is_joining(const struct cluster *c)
{
    struct member_op op;
    member_load(c, &op);
    return op.step == MEMBER_RUNNING && op.kind != CHANGE_REMOVE;
}

const struct member_result *member_result_of(const struct member_op *op, uint64_t id)
{
    for (unsigned i = 0; i < MEMBER_RESULTS_KEPT; i++) {
        if (op->results[i].id == id) {
            return &op->results[i];
        }
    }
    return NULL;
}

void member_end(struct member_op *op, const struct member_result *result)
{
    memmove(op->results + 1, op->results, (MEMBER_RESULTS_KEPT - 1) * sizeof op->results[0]);
    op->results[0] = *result;
    op->results[0].id = op->id;
    op->step = MEMBER_IDLE;
    op->kind = CHANGE_NONE;
    op->force = false;
    op->id = op->deadline_ms = op->node_id = op->old_id = 0;
    op->address[0] = op->old[0] = '\0';
    memset(&op->now, 0, sizeof op->now); /* Clear the pending result of a failed change. */
}

int member_save(struct cluster *c, const struct member_op *op, struct error *e)
{
    struct error ignored = { 0 };
    e = e != NULL ? e : &ignored;
    struct buf bytes = BUF_INIT;
    encode_record(op, &bytes);
    int rv = bytes.failed
                 ? error_set(e, ERR_NOMEM, "out of memory")
                 : record_save(c, RECORD_NAME, span_make((const char *)bytes.data, bytes.len),
                               &c->members_state->record_index, e);
    buf_free(&bytes);
    return rv;
}
