/* Implements USHER.BACKUP, which streams a backup to a client that writes it to a file
 * (see docs/reference/resp.md).
 *
 *   ["data", bytes] ...   the file, in chunks
 *   ["done", status, error, facts]   `facts` is a JSON object that describes the backup
 *
 * The next chunk is produced only when the client has read most of the pending output, so a slow
 * client keeps at most two chunks in memory. The backup is canceled if the client disconnects.
 * Responses to later requests wait until it is complete. A connection can run one backup at a
 * time. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "cluster/recovery/backup_stream.h"
#include "net/resp/verbs.h"

struct conn_backup {
    struct resp_conn *conn;
    struct resp_request *request;
    struct cluster_backup *backup;
    bool chunk_pending; /* True while a chunk is being produced. */
    bool temporary;     /* The client does not keep the file, so it is not the last backup. */
};

void backup_facts(struct buf *b, const struct backup_head *h, uint64_t bytes)
{
    char text[24];
    buf_put_str(b, "{");
    json_field_int(b, "index", (int64_t)h->index);
    json_field_int(b, "bytes", (int64_t)bytes);
    (void)snprintf(text, sizeof text, "%016" PRIx64, h->digest);
    json_field_string(b, "digest", span_of(text));
    json_field_int(b, "time", (int64_t)h->time_ms);
    (void)snprintf(text, sizeof text, "%016" PRIx64, h->cluster_id);
    json_field_string(b, "cluster", span_of(text));
    json_field_string(b, "node", span_of(h->address));
    buf_put_str(b, "}");
}

/* Sends the final "done" message and frees the backup. `e` is NULL on success. */
static void end_backup(struct conn_backup *x, const struct error *e)
{
    char line[ERROR_MESSAGE_BYTES + ERROR_HINT_BYTES + 64] = "";
    struct buf facts = BUF_INIT;
    struct buf *b = resp_output(x->request);
    if (e != NULL) {
        (void)error_format(e, line, sizeof line);
    } else {
        if (!x->temporary) {
            cluster_backup_completed(x->backup);
        }
        backup_facts(&facts, cluster_backup_head(x->backup), cluster_backup_bytes(x->backup));
    }
    put_array(b, 4);
    put_text(b, "done");
    put_int(b, e != NULL ? 1 : 0); /* The exit status. */
    put_text(b, line);
    put_bulk(b, span_make((const char *)facts.data, facts.len));
    buf_free(&facts);
    struct resp_request *request = x->request;
    struct resp_conn *c = x->conn;
    c->backup = NULL;
    cluster_backup_free(x->backup);
    mem_free(x);
    resp_complete(request);
}

static void on_chunk(void *arg, int status, const struct error *e, struct buf *bytes, bool last)
{
    struct conn_backup *x = arg;
    x->chunk_pending = false;
    if (status == 0) {
        struct buf *b = resp_output(x->request);
        put_array(b, 2);
        put_text(b, "data");
        put_bulk(b, span_make((const char *)bytes->data, bytes->len));
    }
    if (status != 0 || last) {
        end_backup(x, status != 0 ? e : NULL);
    } else {
        resp_conn_schedule_flush(x->conn); /* The flush calls backup_pump() for the next chunk. */
    }
}

void backup_pump(struct resp_conn *c)
{
    struct conn_backup *x = c->backup;
    if (x == NULL || x->chunk_pending || c->closing) {
        return;
    }
    if (c->eof) { /* The client has closed its side, which cancels the backup. */
        resp_conn_kill(c);
        return;
    }
    if (resp_conn_unsent(c) + x->request->response.len <= STREAM_BYTES_SOFT / 2) {
        x->chunk_pending = true;
        cluster_backup_next(x->backup, on_chunk, x);
    }
}

void backup_free(struct resp_conn *c)
{
    struct conn_backup *x = c->backup;
    if (x != NULL) {
        c->backup = NULL;
        cluster_backup_free(x->backup);
        if (!c->closing) {
            verb_fail(x->request, ERR_CANCELED, "", "the backup was canceled");
        }
        mem_free(x);
    }
}

void backup_verb(struct resp_conn *c, struct resp_request *req)
{
    bool allow_stale = req->argc == 2 && span_is(req->argv[1], "--stale");
    bool temporary = req->argc == 2 && span_is(req->argv[1], "--temporary");
    struct cluster *cluster = service_cluster(c->server->o.service);
    if (req->argc == 2 && !allow_stale && !temporary) {
        verb_fail(req, ERR_BADARG, "USHER.BACKUP [--stale|--temporary]",
                  "unknown option for USHER.BACKUP");
    } else if (cluster == NULL) {
        verb_fail(req, ERR_NOTREADY, "try again in a moment", "this node is starting");
    } else if (c->backup != NULL) {
        verb_fail(req, ERR_BUSY, "wait for it, or use another connection",
                  "a backup is already running on this connection");
    } else {
        struct conn_backup *state = mem_zalloc(sizeof *state);
        if (state != NULL && (state->backup = cluster_backup_new(cluster, allow_stale)) != NULL) {
            state->conn = c;
            state->request = req;
            state->temporary = temporary;
            req->state = REQUEST_RUNNING;
            c->backup = state;
            resp_conn_schedule_flush(c);
        } else {
            mem_free(state);
            verb_fail(req, ERR_NOMEM, "try again", "out of memory");
        }
    }
}
