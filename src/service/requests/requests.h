/* The stages that process a pending request: batching, reading, forwarding and expiring it. Only
 * files of the service include this header. */
#ifndef USHER_SERVICE_REQUESTS_H
#define USHER_SERVICE_REQUESTS_H

#include "base/buf.h"
#include "service/requests/pending.h"
#include "service/requests/response_group.h"
#include "service/service_impl.h"

/* ---- Event loop callbacks, whose argument is the service (service_turn.c) -------------------- */

/* Processes pending requests at the end of an event loop iteration. */
void service_turn(void *service);
/* Checks deadlines and resends forwarded requests. Runs periodically while any request is pending.
 * It also resumes evaluation after a failed leadership check. */
void service_tick(void *service);

/* ---- Writing log entries (batch.c) ----------------------------------------------------------- */

struct batches *batches_new(void); /* Returns NULL if memory runs out. */
/* Frees the state for batching writes, including responses that are still waiting for their log
 * entry to commit. `b` may be NULL. */
void batches_free(struct batches *b);

/* Evaluates the requests in s->queue until the time budget is used up or the cluster accepts no
 * more entries. It also runs background work that is due. It postpones the work to a later event
 * loop iteration if waiting for more requests is worthwhile, or if this iteration has used up its
 * time. */
void batch_run(struct service *s);
/* Releases the responses that were waiting for the log entry at `index`, so that they are sent.
 * Call this when an entry that this node proposed has been committed. */
void batch_committed(struct service *s, uint64_t index);
/* Retries or fails the requests of the log entries that were undone when this node lost leadership.
 * `first` is the index of the oldest such entry. */
void batch_undone(struct service *s, uint64_t first);

/* ---- Evaluating requests into a batch (batch_fill.c) ----------------------------------------- */

/* The batch being filled. It owns none of the objects that it points to. */
struct batch {
    uint64_t index, time_ms, stop_ns;
    struct policy_response *response; /* Response to the request being evaluated. */
    struct buf *entry;
    struct response_group *evaluated;
    struct response_group *immediate; /* Rejections that are sent without waiting for a commit. */
    uint32_t transactions, requests;
};

/* Evaluates requests from s->queue. Stops when the queue is empty, when the batch's log entry is
 * full, or at the time b->stop_ns. The response to each write is added to b->evaluated or
 * b->immediate. Read requests are moved to s->reads. */
void batch_fill(struct service *s, struct batch *b);
/* Implements request_sink.stop_sales. */
void batch_stop_sales(struct service *s, bool is_stopped);

/* ---- Holding writes back (write_hold.c) ------------------------------------------------------ */

/* Implements request_sink.hold_writes. */
void write_hold_set(struct service *s, const uint64_t *session, uint64_t ms);
/* Takes the writes that must wait out of s->queue, or returns them to it if the hold has ended. */
void write_hold_filter(struct service *s);

/* ---- Waiting for computations (computations.c) ----------------------------------------------- */

struct computations *computations_new(struct service *s); /* Returns NULL if memory runs out. */
void computations_stop(struct computations *all); /* Cancels the running computation, if any. */
void computations_free(struct computations *all); /* `all` may be NULL. */

/* Evaluates the command of `p` into b->response. Returns false if it needs a computation first. The
 * store is then unchanged, and the request is kept until it returns to s->queue. */
bool computations_evaluate(struct service *s, const struct batch *b, struct pending *p);
/* Keeps the request, and returns true, if an earlier one of its client waits for a computation. */
bool computations_hold_back(struct service *s, struct pending *p);
/* Returns all kept requests to the front of s->queue. */
void computations_requeue(struct service *s);
/* Frees the results of the last computation, and cancels the running one, if no request can need
 * them any more. */
void computations_drop_unused(struct service *s);

/* ---- Reading the committed state (read_window.c) --------------------------------------------- */

struct read_windows *read_windows_new(void); /* Returns NULL if memory runs out. */
/* Frees the state for batching reads, including responses that are still waiting for a leadership
 * check. `w` may be NULL. */
void read_windows_free(struct read_windows *w);

/* Evaluates the reads that are queued in s->reads. It stops early once it has used READS_TIME_NS or
 * the responses exceed WINDOW_BYTES_MAX. */
void read_window_run(struct service *s);
/* Rejects a read because this node did not reach the required log index in time. */
void reject_index_timeout(struct pending *p);

/* ---- Forwarding requests to the leader (forward.c) ------------------------------------------- */

/* FRAME_* is the first byte of a frame and gives its kind. In a FRAME_RESPONSES frame, each request
 * number is followed by an OUTCOME_* byte, which says whether the request succeeded, failed or
 * reached a node that is not the leader. */
enum { FRAME_REQUESTS = 1, FRAME_RESPONSES = 2 };
enum { OUTCOME_OK, OUTCOME_ERROR, OUTCOME_NOT_LEADER };

/* A reserved request number in response frames. A record with this number is not a response. It
 * holds the metadata (command/answer_facts.h) of the response that follows it. */
#define FACTS_NUMBER 0

#define FORWARD_ROLES_MAX  64 /* Maximum number of roles sent for one user. */
/* In the role list of a forwarded request, an entry that starts with this byte holds a guest's
 * customer ID. */
#define FORWARD_GUEST_MARK '\1'
/* In the role list of a forwarded request, a first entry that starts with this byte holds the
 * user's staff role. */
#define FORWARD_STAFF_MARK '\2'
/* Marks an entry in the role list of a forwarded request. The entry holds policy_user.guest_share,
 * which is the limit on unpaid seats for the guest's IP address. The entry is optional, and comes
 * after the FORWARD_GUEST_MARK entry. */
#define FORWARD_SHARE_MARK '\3'
/* Marks the optional entry after those, which has policy_user.guest_spent as one digit. */
#define FORWARD_SPENT_MARK '\4'
/* A first entry that starts with this byte stands for policy_user.is_node. */
#define FORWARD_NODE_MARK  '\5'

struct forwarding *forwarding_new(struct env *env); /* Returns NULL if memory runs out. */
void forwarding_free(struct forwarding *f);         /* `f` may be NULL. */

/* Adds the request to the next frame and keeps it until the leader responds. If the request cannot
 * be forwarded, the request is rejected and freed. */
void forward_send(struct pending *p);
/* Sends the frame of buffered requests to the leader. If sending fails, the requests are marked to
 * be sent again. */
void forward_flush(struct service *s);
/* Moves all forwarded requests back to s->queue. Called when the leader changes. */
void forward_requeue_all(struct service *s);
/* Sends requests again if they could not be sent or their response is overdue. It also frees the
 * requests that have already failed or were cancelled. */
void forward_resend(struct service *s, uint64_t now);
/* Processes the body of a FRAME_RESPONSES frame. Returns false if it is malformed. */
bool forward_receive_responses(struct service *s, const uint8_t *data, size_t len);

/* ---- Receiving forwarded requests (forwarded.c) ---------------------------------------------- */

/* Processes the body of a FRAME_REQUESTS frame from the node at `address`. Returns false if it is
 * malformed. */
bool forwarded_receive(struct service *s, const char *address, const uint8_t *data, size_t len);
void forwarded_flush(struct service *s); /* Sends the buffered responses to the other nodes. */
/* Frees the response buffers for all peers that have forwarded requests to this node. */
void forwarded_free(struct service *s);

/* ---- Requests that cannot be served (deadlines.c) -------------------------------------------- */

/* Sends an error to every overdue request. The requests are freed later, by the queues that hold
 * them. */
void deadlines_check(struct service *s);

/* Returns whether this node is outside any cluster (bootstrapping, quarantined or removed), in
 * which case waiting for a leader cannot help. */
bool is_outside_cluster(const struct service *s);
/* Sets `e` to the reason why requests cannot be served now, with a hint on what to do. */
void error_no_leader(struct service *s, struct error *e);

/* ---- Commands that a script runs on this node (node_commands.c) ------------------------------ */

/* Returns the state for node commands, or NULL if memory runs out. Free it with mem_free(). */
struct node_commands *node_commands_new(const struct service_options *o);

/* Passes the request to the scripts, which respond with service_answer(), possibly before this
 * function returns. On error, the caller still owns the request. */
int node_command_run(struct pending *p, struct error *e);
/* Asks the script to stop because its client has disconnected. */
void node_command_cancel(struct pending *p);
/* Frees a running node command without sending a response. Called at shutdown, after the scripts
 * have stopped. */
void node_command_drop(struct pending *p);

/* These functions let a script stream output to its client, and check whether the client is still
 * reading. They implement request_sink.output and request_sink.listens. If node_command_output()
 * returns false, the command should wait because the client is not keeping up. If text.data is
 * NULL, nothing is sent, and the call only checks whether the command should wait. */
bool node_command_output(struct service *s, struct request *r, const char *kind, struct span text);
bool node_command_has_reader(struct service *s, struct request *r);

#endif
