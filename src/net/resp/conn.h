/* Private declarations of the RESP server. Only its own files and their tests include this header.
 *
 * A connection keeps its requests in arrival order. They may complete in any order, but their
 * responses are sent in arrival order. The first request writes its response directly to conn->out.
 * Later requests buffer theirs until all earlier ones are complete.
 *
 * Invariants:
 *   N1 Responses are sent in the order of the requests.
 *   N2 A request is freed when its complete response has moved to conn->out, or when the
 *      connection closes. In the second case, it is canceled in the service first.
 *   N3 Nothing is parsed while the connection's pending requests or output exceed their limits.
 *   N4 Nothing is parsed after a protocol error.
 *   N5 A connection has postponed messages only while it has no pending requests. */
#ifndef USHER_NET_CONN_H
#define USHER_NET_CONN_H

#include <uv.h>

#include "base/buf.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/queue.h"
#include "cluster/recovery/backup_stream.h"
#include "net/resp/resp.h"
#include "service/requests/transaction.h"

enum request_state {
    REQUEST_DONE,     /* The response is complete. */
    REQUEST_SERVICE,  /* The request was submitted to the service and has no result yet. */
    REQUEST_AUTH,     /* A background thread is checking the password. Parsing is paused. */
    REQUEST_WAITING,  /* A console statement that is waiting for an earlier one. */
    REQUEST_RUNNING,  /* A console statement or a backup that is running. */
    REQUEST_DEFERRED, /* A command inside an EXEC or BATCH that has not started yet. */
};

struct resp_request {
    struct resp_request *next;
    struct resp_conn *conn;
    struct request request;
    struct span *argv;
    size_t argc, argv_cap;
    struct buf arg_bytes; /* Storage for the bytes that argv points to. */
    struct buf response;  /* Buffers the response while earlier requests are pending. */
    size_t counted;       /* Bytes that this request adds to conn->pending_bytes. */
    enum request_state state;
    /* True if the request is one of the commands in an EXEC or BATCH. Its response is then an
     * element of the array that the EXEC or BATCH returns. */
    bool part;
    bool write; /* True for a write that resend detection tracks (see resend_detection.c). */
    /* True if this command belongs to an EXEC after WATCH, and is sent to the leader as part of
     * that EXEC's transaction. */
    bool at_leader;
    bool push; /* True if this is a queued push message, not a client's request. */
};

/* Parser state for the request that is being read (see parse.c). */
struct resp_input {
    struct buf rest; /* Input that was read but not parsed yet. */
    size_t rest_at;
    struct resp_request *building; /* NULL between requests and while a request is being skipped. */
    size_t args_left;              /* Number of arguments still to read. */
    size_t arg_bytes_left; /* Bytes still to read of the current argument, including CR LF. */
    /* `in_arg` is true while an argument's bytes are being read. `skipping` is true while the rest
     * of an oversized request is discarded. */
    bool in_arg, skipping;
};

struct subscription {
    struct subscription *next;
    struct resp_conn *conn;
    struct watch *watch; /* Set for a channel of the form event:ID. */
    /* For a channel of the form event:ID:INDEX, this reads the changes to that event. It is NULL
     * for other channels. A Redis Sentinel channel such as +switch-master has neither `watch` nor
     * `reader`. */
    struct event_reader *reader;
    /* Sequence number of the SUBSCRIBE request, whose response must precede the first push. */
    uint64_t after;
    bool is_pattern; /* `channel` is a pattern of PSUBSCRIBE. */
    char channel[ID_BYTES_MAX + 32];
};

/* An event named in WATCH. EXEC runs only if the event has not changed. */
struct guard {
    struct guard *next;
    struct event_guard known;
    bool fresh; /* True until the leader has responded to the WATCH that named this event. */
    size_t event_len;
    char event[];
};

/* The state of a connection's WATCH and MULTI. */
struct multi {
    struct resp_request *first, **end; /* The queued requests. */
    size_t count, bytes;
    /* `open` is true between MULTI and EXEC or DISCARD. `failed` is true if a request could not be
     * queued during that time. */
    bool open, failed;
    bool waiting; /* True while WATCH or EXEC waits for the leader. Parsing is paused. */
    struct guard *guards;
};

struct auth_job;
struct conn_backup;

/* Per-connection state for detecting writes that a client library resends automatically (see
 * resend_detection.c). */
struct resend_state {
    /* The time within which a repeated write counts as a resend (the user's `resends` setting), or
     * 0 if the user has no such setting. */
    uint64_t window_ms;
    /* Hashes of the write commands that arrived before any write on this connection had completed.
     * These commands might be retries from a client that has just reconnected. */
    uint64_t *writes;
    size_t count, cap;
    /* True once a write command has completed on this connection. From then on, the node treats
     * every write command on the connection as new, and never as a client's retry. */
    bool write_completed;
    bool is_library; /* The client has sent CLIENT SETINFO. */
};

#define LOST_WRITES 64

/* Recent write requests whose clients disconnected before they got a response. If one of them
 * is sent again, it must not sell again. */
struct lost_writes {
    struct {
        uint64_t hash, at_ms;
    } list[LOST_WRITES];
    /* The number of writes ever recorded. `list` keeps only the newest ones, up to LOST_WRITES. */
    size_t count;
};

struct resp_conn {
    struct resp_conn *next, *prev;
    struct resp *server;
    struct env_stream *stream; /* A plain or TLS stream. */
    const struct env_ops *stream_ops;
    struct env_defer flush;
    struct resp_input in;

    QUEUE(struct resp_request) requests;
    size_t pending;       /* Number of requests in the queue `requests`. */
    size_t pending_bytes; /* Total size of the queued requests' arguments. */
    /* Running totals: how many requests were ever added to the queue, and how many were removed. */
    uint64_t appended, collected;
    struct resp_request *next_part; /* The next command of an EXEC or BATCH to run. */
    size_t parts_running; /* The number of commands of an EXEC or BATCH that are running. */
    bool parts_write;     /* True if the running commands of an EXEC or BATCH are writes. */
    /* The response to EXEC or BATCH is an array. The array's header waits in the output buffer
     * until the first element is ready. This field is the header's length while the buffer holds
     * nothing else, and otherwise 0. */
    size_t lone_header_len;
    struct multi multi;

    struct buf out; /* Output that has not been passed to the stream yet. */
    /* The unsent bytes of pub/sub messages. `pushed_out` counts those in the output buffer,
     * `pushed_sending` those passed to the stream (an upper bound), and `pushed_queued` those
     * queued behind pending responses. */
    size_t pushed_out, pushed_sending, pushed_queued;
    /* True while the stream has unsent bytes. Further responses accumulate in `out` until the
     * stream has sent those bytes. */
    bool writing;
    /* The number of unsent bytes that this connection has added to the total in server->unsent. */
    size_t counted_unsent;

    struct policy_user user;
    /* Newest log index seen, so that the connection reads its own writes (see request.h). */
    uint64_t seen_index;
    struct resend_state resends;
    bool authenticated, resp3, reading, eof, closing;
    bool ending; /* True if the connection closes after all output has been sent. */
    unsigned failures;
    uint64_t id, accepted_ms;
    uint64_t last_request_ms; /* Time of the last request, or accepted_ms if there was none. */
    uint64_t partial_ms;      /* Time since which a request has been incomplete, or 0. */
    /* Start of the timeout for a client that has stopped reading. It is set when output begins to
     * wait in the stream, and again whenever the client reads some of it. It is 0 if no output is
     * waiting. */
    uint64_t stalled_ms;
    size_t stalled_bytes; /* The stream's unsent bytes at the last check for progress. */
    struct buf name;      /* The name set by CLIENT SETNAME. */
    struct auth_job *auth;

    struct subscription *subs;
    size_t subs_count;
    bool pushes_blocked; /* True if push messages are waiting for output to drain. */
    /* The messages that follow `out`, as an array of struct postponed, and the size of their texts.
     */
    struct buf postponed;
    size_t postponed_bytes;
    bool awaits_round; /* True while the connection is in server->round.waiting. */
    struct resp_conn *older, *newer;

    struct session *session;
    struct task *task;
    struct resp_request *running;
    /* `task_paused` is true while the console statement is paused because the client is not reading
     * its output. `starting` is true while start_statement() is running. */
    bool task_paused, starting;
    struct conn_backup *backup;
    /* Time at which the connection is closed after the server has sent its FIN, or 0 before the
     * FIN. Input is discarded until that time. */
    uint64_t linger_ms;
};

/* The current round of push messages (see push.c). */
struct push_round {
    struct env_timer *timer; /* Begins the next round. It runs while `is_open` is true. */
    bool is_open;
    size_t connections, bytes; /* What this round has served. */
    DEQUE(struct resp_conn) waiting;
    const struct resp_conn *serving; /* This one gets all its messages, even in a full round. */
};

struct resp {
    struct resp_options o;
    struct resp_conn *conns;
    size_t count;
    size_t unsent; /* Total output of all connections that clients have not read yet. */
    struct resp_request *spare; /* Released requests that are kept for reuse. */
    size_t spare_count;
    uv_timer_t sweep;
    uint64_t next_id;
    size_t others_up; /* Number of other reachable nodes at the last sentinel_sweep(). */
    struct push_round round;
    struct lost_writes lost;
    uint64_t unique; /* Counter that makes generated request IDs unique. */
    /* The most recent command name that was not found in the table of protocol-level commands, such
     * as PING. If the same name arrives again, the table lookup is skipped. */
    char last_non_verb[16];
    size_t last_non_verb_len;
    uint64_t started_ms, commands, commands_counted, commands_last_s;
    /* Queued password checks. The first one is running on a background thread. */
    QUEUE(struct auth_job) auth_jobs;
    /* `closing` is set by resp_close(), and `draining` by resp_drain(). `sweep_closed` is true once
     * libuv has closed the timer `sweep`. */
    bool closing, sweep_closed, draining;
    void (*drained)(void *arg);
    void *drain_arg;
    void (*cb)(void *arg);
    void *arg;
};

/* conn.c */
/* Closes the connection after all its output has been sent. No more requests are parsed. */
void resp_conn_end(struct resp_conn *c);
/* Closes the connection immediately. Its pending responses are not sent. */
void resp_conn_kill(struct resp_conn *c);
/* Schedules sending the connection's output at the end of this event loop iteration. */
void resp_conn_schedule_flush(struct resp_conn *c);
/* Frees a closing server if its timer, connections and password checks are all gone. Then calls its
 * close callback. */
void resp_free_when_closed(struct resp *r);
/* Resumes reading from the connection if `on` is true, and pauses reading otherwise. */
void resp_conn_set_reading(struct resp_conn *c, bool on);
/* Returns the number of unsent bytes, in c->out and in the stream together. */
size_t resp_conn_unsent(const struct resp_conn *c);

/* pipeline.c */
/* Returns an empty request that belongs to no connection yet, or NULL if out of memory. */
struct resp_request *request_new(struct resp *r);
/* Frees a request, or keeps its memory for reuse. */
void request_free(struct resp *r, struct resp_request *req);
void requests_free(struct resp *r, struct resp_request *list);
/* Exchanges the arguments of two requests without copying their bytes. */
void request_swap_args(struct resp_request *a, struct resp_request *b);
/* Appends a request to the connection's pipeline, and counts it toward the pipeline's limits. */
void request_append(struct resp_conn *c, struct resp_request *req);
/* Returns the buffer to write the response to. */
struct buf *resp_output(struct resp_request *req);
/* Marks the response as complete. May free `req`. */
void resp_complete(struct resp_request *req);
/* Moves completed responses to conn->out, in order. Stops at the first unfinished request, after
 * moving the output that it has produced so far. */
void resp_collect_responses(struct resp_conn *c);

/* parse.c */
/* Parses input until a flow control limit is reached, and buffers the rest. */
void parse_feed(struct resp_conn *c, const char *bytes, size_t len);
/* Continues parsing the buffered input. */
void parse_buffered(struct resp_conn *c);
/* Sends an error and closes the connection because the rest of a request did not arrive in time. */
void parse_timed_out(struct resp_conn *c);
/* Frees the connection's partly parsed request and its unparsed input. */
void parse_free(struct resp_conn *c);
/* Returns true if the next request may be parsed: the connection is open, the pending requests and
 * output are below their limits, and no earlier request has paused parsing. Parsing pauses during a
 * password check (c->auth), while EXEC or BATCH has commands left to start (c->next_part), and
 * while WATCH or EXEC waits for the leader (c->multi.waiting). */
bool resp_conn_can_parse(const struct resp_conn *c);
/* Splits a line at spaces and tabs into the arguments of `req`. Single or double quotes protect
 * spaces. Inside double quotes, a backslash escapes the next character. Returns false if the quotes
 * are unbalanced, there are too many arguments or memory runs out. Call request_resolve_args()
 * afterwards to set the argument pointers. */
bool parse_line(struct resp_request *req, const char *p, const char *end);
/* Appends a copy of one argument. Call request_resolve_args() after the last one. Returns false if
 * there are too many arguments or memory runs out. */
bool request_add_arg(struct resp_request *req, struct span word);
/* Points each entry of req->argv at its bytes in req->arg_bytes. That buffer must not grow
 * afterwards. */
void request_resolve_args(struct resp_request *req);

/* The following functions are in verbs.c. A verb is a command that the RESP server implements
 * itself, such as PING. The individual verbs are declared in verbs.h. */
/* Runs one parsed request, or queues it inside MULTI. */
void verb_dispatch(struct resp_conn *c, struct resp_request *req);
/* Completes the request with an error response. */
void verb_error(struct resp_request *req, const struct error *e);
/* Completes the request with the response +OK. */
void verb_ok(struct resp_request *req);
void verb_fail(struct resp_request *req, int code, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* batch_verb.c: runs the requests in `list` and responds to `req` with an array of their
 * responses. */
void parts_begin(struct resp_conn *c, struct resp_request *req, struct resp_request *list,
                 size_t count);
/* Starts the commands of an EXEC or BATCH that are ready to run. Consecutive write commands start
 * together, and any other request runs alone. */
void parts_run(struct resp_conn *c);

/* multi_verbs.c: discards all MULTI and WATCH state. */
void multi_free(struct resp_conn *c);

/* auth_verbs.c */
/* Makes the connection unauthenticated again. */
void auth_reset(struct resp_conn *c);
/* Detaches a closing connection from its pending password check. */
void auth_detach(struct resp_conn *c);

/* push.c */
/* Ends all subscriptions. */
void push_free(struct resp_conn *c);
/* Moves the connection's postponed messages to its output, without waiting for its round. */
void push_write_postponed(struct resp_conn *c);
/* The callback of round.timer. `arg` is the server. */
void push_next_round(void *arg);
/* Sends push messages that had to wait. Called at least once per second. */
void push_resume(struct resp_conn *c);
/* Returns true if the connection is subscribed to at least one event. */
bool push_follows_event(const struct resp_conn *c);
/* Sends `text` to all subscribers of the channel. */
void push_publish(struct resp *r, const char *channel, struct span text);
/* Extracts the ID from `event:ID`. Returns false for any other channel name. */
bool push_parse_channel(struct span channel, struct span *event);

/* sentinel_verbs.c */
/* Notifies Sentinel clients when a node has become unreachable. Called once per second. */
void sentinel_sweep(struct resp *r);

/* resend_detection.c */
/* Adds a generated request ID to a write that has none, so that an automatic resend does not run
 * twice. `name_index` is the index of the command name in req->argv. */
void resends_assign_id(struct resp_conn *c, struct resp_request *req, size_t name_index);
/* Records the pending writes of a client that has disconnected. A write that has a request ID is
 * skipped. */
void resends_record_lost(struct resp_conn *c);
void resends_free(struct resp_conn *c);

/* console_verbs.c */
/* Starts the connection's next console statement, or resumes a paused one. */
void console_pump(struct resp_conn *c);
/* Frees the connection's console session, if it has one. After RESET, unfinished statements fail
 * with ERR_CANCELED. */
void console_free(struct resp_conn *c);
/* Returns true if the connection is running something that must stop when the client disconnects: a
 * statement, a script or a node command that streams output. */
bool console_is_streaming(const struct resp_conn *c);

/* backup_verb.c */
/* Requests the next chunk of a running backup if the output buffer has space. */
void backup_pump(struct resp_conn *c);
/* Cancels the connection's backup, if one is running. The client gets ERR_CANCELED unless the
 * connection is closing. */
void backup_free(struct resp_conn *c);
/* Appends a JSON object that describes the backup. */
void backup_facts(struct buf *b, const struct backup_head *h, uint64_t bytes);

/* out.c: these functions append RESP values to a buffer. */
void put_simple(struct buf *b, const char *text);
/* Appends a RESP error. Control characters become '?', so that they cannot break the framing. */
void put_error(struct buf *b, const struct error *e);
void put_int(struct buf *b, int64_t v);
void put_bulk(struct buf *b, struct span s);
void put_text(struct buf *b, const char *s);
void put_array(struct buf *b, size_t n);
/* Appends the header of a map with `pairs` entries. RESP2 has no maps, so it gets a flat array. */
void put_map(struct buf *b, bool resp3, size_t pairs);
/* Appends the header of a push message with `n` elements. RESP2 uses an array instead. */
void put_push(struct buf *b, bool resp3, size_t n);
/* Appends the header of a set with `n` elements, which is an array in RESP2. */
void put_set(struct buf *b, bool resp3, size_t n);
/* Appends a null, which is a null bulk string in RESP2. */
void put_null(struct buf *b, bool resp3);

#endif
