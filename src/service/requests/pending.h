/* A request on its way through this node.
 *
 * It is in exactly one container, whose kind is its state, and the container frees it:
 *
 *   QUEUED     s->queue: undecided (leader busy, or no leader known)
 *   FLIGHT     an answer group: evaluated, its answer waits for a commit or a proof
 *   FORWARDED  forward.c: with the leader
 *   READ       s->reads: to be read in the next window
 *   PROVING    an answer group: waits for the proof that this node leads
 *   INDEX      the cluster: --min-index has not been reached
 *   NODE       node_commands.c: a script carries it out
 *
 * Answering only marks it, so that a deadline, a lost connection and the real answer can come in
 * any order. It is answered once at most, and a canceled one never. */
#ifndef USHER_SERVICE_PENDING_H
#define USHER_SERVICE_PENDING_H

#include "service/service_impl.h"

enum pending_state {
    PENDING_FREE,
    PENDING_QUEUED,
    PENDING_FLIGHT,
    PENDING_FORWARDED,
    PENDING_READ,
    PENDING_PROVING,
    PENDING_INDEX,
    PENDING_NODE,
    PENDING_STATES
};

/* Words that outlive the buffer they came in: a frame of another node, or the words of a node
 * command whose client may go away. The last who refers to them frees them. */
struct kept_words {
    unsigned refs;
    struct buf bytes;
    struct span *spans;
    const char **roles;
};
/* A copy of the bytes, with room for so many spans and roles. NULL: out of memory. */
struct kept_words *kept_words_new(const uint8_t *data, size_t len, size_t spans, size_t roles);
void kept_words_unref(struct kept_words *w);

/* Where a request came from, and so where its answer goes. */
struct pending_origin {
    void (*answer)(struct pending *p, const struct answer *a);
    /* Tells the other node that nothing was decided. NULL: the request is of this node. */
    void (*give_back)(struct pending *p);
};

struct pending {
    struct pending *next;                /* in its container's list */
    struct pending *all_next, *all_prev; /* of all that are alive: pending_first() */
    struct service *service;
    const struct pending_origin *origin;
    struct request *r;         /* of a surface; NULL: of another node, canceled or answered */
    struct asking_node *asker; /* of another node; NULL: of a surface (forward.c) */
    struct kept_words *words;  /* of another node: what argv points into */
    const struct span *argv;
    size_t argc;
    struct policy_user user;
    uint64_t deadline_ms;
    uint64_t begun_ns; /* of a surface: when it came */
    struct span id;    /* request id made here or by the node that forwards it; may be empty */

    uint64_t number;                 /* FORWARDED: ours; of another node: its own */
    uint64_t resend_ms;              /* FORWARDED: when it is sent again */
    uint64_t frame;                  /* FORWARDED: number of the frame that carried it */
    uint64_t min_index;              /* INDEX */
    struct node_run *run;            /* NODE */
    struct transaction *transaction; /* that it is a part of; `number` is its position there */

    /* FLIGHT: the answer, in the text of its group. */
    int code, reason;
    uint64_t answer_index;
    uint32_t answer_at, json_len, message_len, hint_len, fields_len, facts_len;

    uint8_t state, resends;
    bool answered;
    bool wrote;            /* FLIGHT: it is in the group's entry */
    bool maybe;            /* its outcome may already be in a log */
    bool is_read;          /* a transaction command that never writes */
    bool is_admin;         /* of a surface: its command needs admin access */
    bool proved;           /* a linearizable read whose leadership is proved */
    bool sent;             /* FORWARDED: a frame left with it */
    bool waits_for_others; /* INDEX: only another session of this node was told of that index */
    bool waited_for_others;
    bool reached; /* --min-index has been waited for */

    uint64_t parsed; /* registry_changes() when `call` was made from the words; 0: not yet */
    char id_text[32];
    struct call call; /* the words, checked; its memory outlives the request */
};

/* NULL: out of memory. The pool is freed when all are answered. */
struct pending_pool *pending_pool_new(struct env *env);
void pending_pool_free(struct pending_pool *pool);
size_t pending_count(const struct service *s); /* that are alive */
/* The newest that is alive; all_next leads on. */
struct pending *pending_first(const struct service *s);

/* NULL: out of memory. */
struct pending *pending_new(struct service *s, const struct pending_origin *origin);
void pending_free(struct pending *p);
void pending_move(struct pending *p, enum pending_state to);
void pending_push(struct pending_list *l, struct pending *p);
void pending_push_front(struct pending_list *l, struct pending *p);
struct pending *pending_pop(struct pending_list *l); /* NULL: it is empty */

/* Makes p->call from the words and checks the right to it: once, and again only when the registry
 * has changed since. On error it is tried anew the next time. */
int pending_parse(struct pending *p, struct error *e);
/* The command of a request that has just arrived. NULL: unknown or not allowed, e says so. Words
 * that do not parse are refused by whoever decides the request: the leader may know more options
 * than this node, and a new policy may be on its way. */
const struct command_def *pending_find_command(struct pending *p, struct error *e);
/* Gives it a request id of this node's making unless it has one. */
void pending_make_id(struct pending *p);

/* Puts it where it is decided (again): s->queue or s->reads. What another node has sent goes back
 * there when this one does not lead. */
void pending_route(struct pending *p);
/* Of another node: gives it back undecided, frees it and returns true. */
bool pending_give_back(struct pending *p);

/* Tells whoever asked; the container still has to free it. */
void pending_answer(struct pending *p, const struct answer *a);
void pending_refuse(struct pending *p, const struct error *e);
/* The outcome is not known: UNKNOWN, why, and what to do. */
void pending_answer_unknown(struct pending *p, const char *why);

/* Starts the tick that looks after deadlines. */
void service_start_tick(struct service *s);

#endif
