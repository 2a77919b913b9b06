/* Shared by the files of the RESP server; nobody else but their tests includes it.
 *
 * A connection holds its requests in the order of their arrival, each with its answer. The
 * requests are answered in any order and written in theirs: the answer of the first one goes
 * straight into conn->out, the others are kept until it is their turn.
 *
 * Invariants
 *   N1 answers leave in the order of the requests
 *   N2 a request is freed when its answer is complete and written, or when the connection dies;
 *      before that it is canceled with the service
 *   N3 nothing is parsed while the connection owes or waits for more than its limits
 *   N4 a connection that was told of a protocol error parses nothing more */
#ifndef USHER_NET_CONN_H
#define USHER_NET_CONN_H

#include <uv.h>

#include "base/buf.h"
#include "base/limits.h"
#include "cluster/recovery/backup_stream.h"
#include "net/resp/resp.h"
#include "service/requests/transaction.h"

enum request_state {
    REQUEST_DONE,    /* its answer is complete */
    REQUEST_SERVICE, /* with the service */
    REQUEST_AUTH,    /* its password is checked by a worker; nothing is parsed meanwhile */
    REQUEST_WAITING, /* a console statement whose turn has not come */
    REQUEST_RUNNING, /* the console statement that runs, or a backup */
    REQUEST_HELD,    /* a part of an EXEC or BATCH whose turn has not come */
};

struct resp_request {
    struct resp_request *next;
    struct resp_conn *conn;
    struct request request;
    struct span *argv;
    size_t argc, argv_cap;
    struct buf words;  /* the bytes of argv */
    struct buf answer; /* while others are in front of it */
    size_t counted;    /* what conn->owed_bytes has of it */
    enum request_state state;
    bool part;      /* its answer is an element of an array that has begun in front of it */
    bool write;     /* its answer settles what was sent before it (repeats.c) */
    bool at_leader; /* a part of an EXEC after WATCH that is in the transaction */
    bool push;      /* it is none: an answer that nobody asked for */
};

/* What is known of the request that is being read (parse.c). */
struct resp_input {
    struct buf rest; /* read and not parsed yet */
    size_t rest_at;
    struct resp_request *building; /* NULL: none has begun, or it is being passed over */
    size_t words;                  /* still to come */
    size_t word_bytes;             /* still to come of the present word, with its CR LF */
    bool in_word, passing;         /* too large: refused, the rest of it is thrown away */
};

struct subscription {
    struct subscription *next;
    struct resp_conn *conn;
    struct watch *watch;         /* event:ID */
    struct event_reader *reader; /* event:ID:INDEX; both NULL: nothing happens on the channel */
    uint64_t after;              /* number of the request that is answered before the first push */
    char channel[ID_BYTES_MAX + 32];
};

/* An event that an EXEC depends on. */
struct guard {
    struct guard *next;
    struct event_guard known;
    bool fresh; /* its WATCH waits for the leader */
    size_t event_len;
    char event[];
};

/* Between MULTI and EXEC. */
struct multi {
    struct resp_request *first, **end; /* queued */
    size_t count, bytes;
    bool open, failed; /* one could not be queued */
    bool waiting;      /* WATCH or EXEC waits for the leader; nothing is parsed meanwhile */
    struct guard *guards;
};

struct auth_job;
struct conn_backup;

/* Of one connection, for libraries that send writes again by themselves (repeats.c). */
struct repeats {
    uint64_t window_ms; /* `resends` of its user */
    uint64_t *writes;   /* hashes of those sent before one was answered */
    size_t count, cap;
    bool settled; /* one was answered: what comes now is new */
};

#define LOST_WRITES 64

/* Writes whose clients went away before the answer, for a warning when they come again. */
struct lost_writes {
    struct {
        uint64_t hash, at_ms;
    } list[LOST_WRITES];
    size_t count;     /* ever; the newest LOST_WRITES are there */
    uint64_t told_ms; /* when the log was told of one */
};

struct resp_conn {
    struct resp_conn *next, *prev;
    struct resp *server;
    struct env_stream *stream; /* plain or with TLS */
    const struct env_ops *stream_ops;
    struct env_defer flush;
    struct resp_input in;

    struct resp_request *head, *tail;
    size_t owed;                  /* requests among them */
    size_t owed_bytes;            /* of their words */
    uint64_t appended, collected; /* requests since the beginning */
    struct resp_request *held;    /* the next part of an EXEC or BATCH to run */
    size_t parts_open;            /* parts that run */
    bool parts_write;             /* they are writes */
    size_t lone_head; /* bytes of `out` that only begin their array: not worth a write */
    struct multi multi;

    struct buf out; /* to be written */
    /* Bytes of pushes in `out` and in the stream, at most, and among the requests. */
    size_t pushed_out, pushed_sending, pushed_behind;
    bool writing;   /* the stream has bytes: answers gather in `out` until it is drained */
    size_t waiting; /* what of both the server has counted in `untaken` */

    struct policy_user user;
    uint64_t seen_index; /* request.h: a connection reads its own writes */
    struct repeats repeats;
    bool authenticated, resp3, reading, eof, ending /* close when written */, closing;
    unsigned failures;
    uint64_t id, accepted_ms, asked_ms /* last, or accepted */, partial_ms, stalled_ms;
    size_t untaken;  /* when stalled_ms was set */
    struct buf name; /* CLIENT SETNAME */
    struct auth_job *auth;

    struct subscription *subs;
    size_t subs_count;
    bool pushes_wait; /* for room */

    struct session *session;
    struct task *task;
    struct resp_request *running;
    bool task_paused, starting;
    struct conn_backup *backup;
    uint64_t linger_ms; /* told that nothing more comes; until then what it sends is thrown away */
};

struct resp {
    struct resp_options o;
    struct resp_conn *conns;
    size_t count;
    size_t untaken; /* bytes that wait until clients read */
    struct resp_request *spare;
    size_t spare_count;
    uv_timer_t sweep;
    uint64_t next_id;
    size_t others_up; /* nodes, as sentinel_sweep() saw them last */
    struct lost_writes lost;
    uint64_t unique;  /* of the next request id that is made here */
    char no_verb[16]; /* the last first word that was none, of so many bytes */
    size_t no_verb_len;
    uint64_t started_ms, commands, commands_counted, commands_last_s;
    struct auth_job *auth_first, *auth_last; /* the first is with a worker */
    bool closing, sweep_closed, draining;
    void (*drained)(void *arg);
    void *drain_arg;
    void (*cb)(void *arg);
    void *arg;
};

/* conn.c */
void resp_conn_end(struct resp_conn *c);   /* close when everything has been written */
void resp_conn_kill(struct resp_conn *c);  /* close now */
void resp_conn_touch(struct resp_conn *c); /* something was written or done: flush this turn */
void resp_finish(struct resp *r);
void resp_conn_read(struct resp_conn *c, bool on);
size_t resp_conn_unsent(const struct resp_conn *c); /* bytes in `out` and in the stream */

/* pipeline.c */
struct resp_request *request_new(struct resp *r); /* NULL: out of memory */
void request_free(struct resp *r, struct resp_request *x);
void requests_free(struct resp *r, struct resp_request *list);
void request_swap_words(struct resp_request *a, struct resp_request *b);
void request_append(struct resp_conn *c, struct resp_request *x);
struct buf *answer_out(struct resp_request *x); /* where its answer goes now */
void answer_done(struct resp_request *x);       /* its answer is complete */
void answers_collect(struct resp_conn *c);      /* moves what is complete to conn->out */

/* parse.c */
/* Parses bytes that were read, as far as the limits allow, and keeps the rest. */
void parse_feed(struct resp_conn *c, const char *bytes, size_t len);
void parse_rest(struct resp_conn *c); /* goes on with what was kept */
void parse_late(struct resp_conn *c); /* a request did not end in time: says so and ends */
void parse_free(struct resp_conn *c);
bool resp_conn_has_room(const struct resp_conn *c);
/* Splits a line at blanks into the words of x; "..." and '...' keep them. False: the quotes do
 * not match, or there are too many words. The words' data is set by request_words(). */
bool parse_line(struct resp_request *x, const char *p, const char *end);
bool request_add_word(struct resp_request *x, struct span word); /* the same for one word */
void request_words(struct resp_request *x);

/* verbs.c; verbs.h has the verbs themselves */
void verb_dispatch(struct resp_conn *c, struct resp_request *x); /* one parsed request */
void verb_error(struct resp_request *x, const struct error *e);  /* answers it with the error */
void verb_ok(struct resp_request *x);
void verb_fail(struct resp_request *x, int code, const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* batch_verb.c: x is answered with the requests of `list` as an array. */
void parts_begin(struct resp_conn *c, struct resp_request *x, struct resp_request *list,
                 size_t count);
void parts_run(struct resp_conn *c); /* those whose turn has come */

void multi_free(struct resp_conn *c); /* multi_verbs.c: as if there had been none */

/* auth_verbs.c */
void auth_reset(struct resp_conn *c);  /* nobody again */
void auth_forget(struct resp_conn *c); /* it dies while a password of it is being checked */

/* push.c */
void push_free(struct resp_conn *c);   /* ends every subscription */
void push_resume(struct resp_conn *c); /* once a second: what had to wait may go on */
bool push_follows_event(const struct resp_conn *c);
void push_publish(struct resp *r, const char *channel, struct span text); /* to its subscribers */
bool push_event(struct span channel, struct span *event);                 /* of `event:ID` */

/* sentinel_verbs.c */
void sentinel_sweep(struct resp *r); /* once a second: tells of a node that has gone */

/* repeats.c */
/* Gives a request for the service that may come twice an id, when its user wants that. */
void repeats_mark(struct resp_conn *c, struct resp_request *x, size_t skip);
void repeats_lose(struct resp_conn *c); /* its client has gone */
void repeats_free(struct resp_conn *c);

/* console_verbs.c */
void console_pump(struct resp_conn *c); /* starts the next statement, resumes a paused one */
void console_free(struct resp_conn *c);
/* Something runs for it that ends with its client: a statement, a script, a node command that
 * streams. */
bool console_streams(const struct resp_conn *c);

/* backup_verb.c */
void backup_pump(struct resp_conn *c); /* asks for the next piece when there is room */
void backup_free(struct resp_conn *c);
void backup_facts(struct buf *b, const struct backup_head *h, uint64_t bytes); /* JSON */

/* drain.c: the end of a connection. True while it may stay open although it is done. */
bool drain_linger(struct resp_conn *c);
void drain_check(struct resp *r);

/* out.c: RESP values */
void put_simple(struct buf *b, const char *text);
void put_error(struct buf *b, const struct error *e);
void put_int(struct buf *b, int64_t v);
void put_bulk(struct buf *b, struct span s);
void put_text(struct buf *b, const char *s);
void put_array(struct buf *b, size_t n);
void put_map(struct buf *b, bool resp3, size_t pairs);
void put_push(struct buf *b, bool resp3, size_t n);
void put_set(struct buf *b, bool resp3, size_t n);
void put_null(struct buf *b, bool resp3);

#endif
