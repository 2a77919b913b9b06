/* The leader's side of forwarding: receives requests from other nodes and sends back the responses.
 *
 * forward.c describes the frames. All responses to one node that become ready in one event loop
 * iteration travel in one frame. A forwarded request is never forwarded again, so it cannot loop:
 * if this node is not the leader, it returns the request unevaluated.
 *
 * A response that cannot be sent is dropped, and so is a request for which there is no memory. The
 * other node then retries with the same request ID. */
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "service/requests/requests.h"

#define LOG_MODULE "service"
#include "base/log.h"

/* A node that forwards requests to this one. */
struct forwarding_peer {
    struct forwarding_peer *next;
    /* The frame of responses that is sent at the end of this event loop iteration. */
    struct buf responses;
    struct buf facts; /* Scratch space for the metadata of one response (command/answer_facts.h). */
    char address[ADDRESS_BYTES_MAX + 1];
};

/* Sends a node its buffered responses in one frame, or drops them if that fails. */
static void send_responses(struct service *s, struct forwarding_peer *to)
{
    if (to->responses.len == 0) {
        return;
    }
    if (to->responses.failed || !cluster_send(s->cluster, to->address, &to->responses)) {
        log_debug("dropped responses to %s; it will retry the requests", to->address);
    }
    buf_clear(&to->responses);
    to->responses.failed = false;
}

void forwarded_flush(struct service *s)
{
    for (struct forwarding_peer *n = s->forwarding_peers; n != NULL; n = n->next) {
        send_responses(s, n);
    }
}

void forwarded_free(struct service *s)
{
    while (s->forwarding_peers != NULL) {
        struct forwarding_peer *next = s->forwarding_peers->next;
        buf_free(&s->forwarding_peers->responses);
        buf_free(&s->forwarding_peers->facts);
        mem_free(s->forwarding_peers);
        s->forwarding_peers = next;
    }
}

/* ---- Responses ---------------------------------------------------------------------- */

/* The largest response that can be forwarded. Several responses share one network frame, so the
 * limit leaves space for the others. */
#define RESPONSE_BYTES_MAX (FRAME_BYTES_MAX - 2 * FORWARD_BYTES_SOFT)

/* Starts a response record for the node that forwarded the request `p`. The record begins with
 * `number`. Returns the buffer that collects the responses for that node. If the buffer is already
 * large, its contents are sent first. */
static struct buf *begin_response(struct pending *p, uint64_t number)
{
    struct forwarding_peer *to = p->peer;
    if (to->responses.len >= FORWARD_BYTES_SOFT) {
        send_responses(p->service, to);
    }
    if (to->responses.len == 0) {
        buf_put_u8(&to->responses, FRAME_RESPONSES);
    }
    buf_put_varint(&to->responses, number);
    return &to->responses;
}

/* Starts the response to a forwarded request, and returns the frame. The response has two records:
 * 1. The reserved request number FACTS_NUMBER, followed by metadata (command/answer_facts.h).
 * 2. The request's own number. The caller must append the result or the error. */
static struct buf *begin_with_facts(struct pending *p, const struct answer *a)
{
    struct buf *b = begin_response(p, FACTS_NUMBER), *facts = &p->peer->facts;
    buf_clear(facts);
    buf_put(facts, a->facts.data, a->facts.len);
    if (a->code == 0) {
        facts_put_number(facts, FACT_INDEX, a->index);
    } else {
        int reason = a->code == ERR_NOMEM ? REASON_OUT_OF_MEMORY : a->error->reason;
        facts_put_number(facts, FACT_REASON, (uint64_t)reason);
        facts_put_text(facts, FACT_MESSAGE, span_of(a->error->message));
        facts_put_text(facts, FACT_FIELDS, a->fields);
    }
    b->failed = b->failed || facts->failed;
    /* The record with the response's metadata (`facts`) has OUTCOME_OK even for a failure. */
    buf_put_u8(b, OUTCOME_OK);
    buf_put_span(b, buf_span(facts));
    buf_put_varint(b, p->number);
    return b;
}

/* Encodes the result of a forwarded request for the node that sent it. A result that is too large
 * to forward is replaced by a TOOBIG error. */
static void put_response(struct pending *p, const struct answer *a)
{
    struct error e;
    struct answer too_big = { .code = ERR_TOOBIG, .error = &e };
    if (a->code == 0 && a->json.len > RESPONSE_BYTES_MAX) {
        (void)error_set(&e, ERR_TOOBIG,
                        "the response is %zu MiB, which is too large to forward between nodes",
                        a->json.len >> 20);
        error_hint(&e, "send the request directly to the leader, or use --local");
        a = &too_big;
    }
    struct buf *b = begin_with_facts(p, a);
    if (a->code == 0) {
        buf_put_u8(b, OUTCOME_OK);
        buf_put_span(b, a->json);
    } else {
        buf_put_u8(b, OUTCOME_ERROR);
        buf_put_span(b, span_of(error_wire(a->code)));
        buf_put_span(b, SPAN_EMPTY); /* The message and the fields are in the metadata. */
        buf_put_span(b, span_of(a->error->hint));
        buf_put_span(b, SPAN_EMPTY);
    }
    service_wake(p->service);
}

/* Tells the forwarding node that this node is not the leader and did not evaluate the request. */
static void put_not_leader(struct pending *p)
{
    buf_put_u8(begin_response(p, p->number), OUTCOME_NOT_LEADER);
    service_wake(p->service);
}

static const struct pending_origin from_another_node = { put_response, put_not_leader };

/* ---- Requests ------------------------------------------------------------------------ */

/* Returns this node's record of the peer at `address`, which forwards requests to this node.
 * Creates the record on first use. Returns NULL on failure. */
static struct forwarding_peer *find_forwarding_peer(struct service *s, const char *address)
{
    struct forwarding_peer *from = s->forwarding_peers;
    while (from != NULL && strcmp(from->address, address) != 0) {
        from = from->next;
    }
    if (from == NULL) {
        size_t len = strlen(address);
        from = len < sizeof from->address ? mem_zalloc(sizeof *from) : NULL;
        if (from != NULL) {
            memcpy(from->address, address, len + 1);
            from->next = s->forwarding_peers;
            s->forwarding_peers = from;
        }
    }
    return from;
}

struct forwarded_request {
    uint64_t number, left_ms;
    struct policy_user user;
    struct span id;
    size_t argc;
};

/* Reads one request record. Stores its arguments in `argv` and its roles in `roles`, unless those
 * pointers are NULL. Always stores the number of roles in *role_count_out. Returns false if the
 * record is malformed. */
static bool read_request(struct reader *r, struct forwarded_request *in, struct span *argv,
                         const char **roles, size_t *role_count_out)
{
    in->number = reader_varint(r);
    in->user.name = reader_bytes(r);
    in->user.access = reader_u8(r);
    uint64_t role_count = reader_varint(r);
    if (role_count > FORWARD_ROLES_MAX || in->user.access > ACCESS_ADMIN) {
        return false;
    }
    for (uint64_t i = 0; i < role_count; i++) {
        struct span role = reader_bytes(r);
        /* A role is sent with its terminating NUL, so that it can be used in place. */
        if (role.len == 0 || role.data[role.len - 1] != 0) {
            return false;
        }
        if (roles != NULL) {
            roles[i] = role.data;
        }
    }
    *role_count_out = (size_t)role_count;
    in->left_ms = reader_varint(r);
    in->id = reader_bytes(r);
    uint64_t argc = reader_varint(r);
    if (argc == 0 || argc > REQUEST_ARGS_MAX || in->id.len > ID_BYTES_MAX) {
        return false;
    }
    in->argc = (size_t)argc;
    for (size_t i = 0; i < in->argc; i++) {
        struct span arg = reader_bytes(r);
        if (argv != NULL) {
            argv[i] = arg;
        }
    }
    return !r->failed;
}

/* Sets a user's roles from the NULL-terminated role list of a forwarded request. For staff and
 * guests, the list begins with special entries. Each special entry starts with a marker byte.
 *
 * - For staff, the first entry is the staff role. An unknown staff role grants nothing.
 * - For a guest, the first entry is the customer ID. Optional further ones hold `guest_share`
 *   and `guest_spent`.
 * - For the node itself, the first entry is only its marker. */
static void set_roles(struct policy_user *user, const char *const *roles)
{
    bool guest = roles[0] != NULL && roles[0][0] == FORWARD_GUEST_MARK;
    bool staff = roles[0] != NULL && roles[0][0] == FORWARD_STAFF_MARK;
    bool share = guest && roles[1] != NULL && roles[1][0] == FORWARD_SHARE_MARK;
    int role = staff ? staff_role_parse(span_of(roles[0] + 1)) : -1;
    user->guest = guest ? roles[0] + 1 : NULL; /* Adding 1 skips the marker byte. */
    user->guest_share = share ? roles[1] + 1 : NULL;
    user->staff_role = role >= 0 && role != STAFF_NONE ? role : STAFF_UNSET;
    user->is_node = roles[0] != NULL && roles[0][0] == FORWARD_NODE_MARK;
    size_t special_entries = (size_t)(guest || staff || user->is_node) + (size_t)share;
    const char *next = roles[special_entries];
    bool spent = guest && next != NULL && next[0] == FORWARD_SPENT_MARK;
    user->guest_spent = spent ? (unsigned)(next[1] - '0') : 0;
    user->roles = roles + special_entries + (size_t)spent;
}

/* Queues a request that another node has forwarded. The request is dropped if the queue is full. */
static void accept_request(struct service *s, struct forwarding_peer *from,
                           struct shared_args *args, const struct forwarded_request *in,
                           const struct span *argv)
{
    struct error e;
    struct pending *p =
        pending_count(s) < QUEUE_REQUESTS_MAX ? pending_new(s, &from_another_node) : NULL;
    if (p == NULL) {
        return; /* The follower retries later with the same ID. */
    }
    /* The request's deadline is the time that the forwarding node has left for it, but at most four
     * times the default deadline. */
    uint64_t left = in->left_ms < REQUEST_DEADLINE_MS * 4 ? in->left_ms : REQUEST_DEADLINE_MS * 4;
    p->peer = from;
    p->args = args;
    args->refs++;
    p->argv = argv;
    p->argc = in->argc;
    p->user = in->user;
    p->id = in->id;
    p->number = in->number;
    p->deadline_ms = service_now(s) + left;
    const struct command_def *def = pending_find_command(p, &e);
    p->is_read = def != NULL && def->read != READ_NONE;
    pending_route(p);
}

/* The first pass over the frame validates it and counts the arguments and roles. The second pass
 * fills arrays of those sizes. */
bool forwarded_receive(struct service *s, const char *address, const uint8_t *data, size_t len)
{
    struct reader r;
    struct forwarded_request request;
    size_t total_args = 0, total_roles = 0, role_count, records = 0;
    reader_init(&r, data, len);
    while (reader_left(&r) > 0) {
        if (!read_request(&r, &request, NULL, NULL, &role_count)) {
            return false;
        }
        total_args += request.argc;
        total_roles += role_count + 1; /* Each request's list of roles ends with NULL. */
        records++;
    }
    struct forwarding_peer *from = find_forwarding_peer(s, address);
    struct shared_args *args =
        from != NULL ? shared_args_new(data, len, total_args, total_roles) : NULL;
    if (args == NULL) {
        return true; /* Out of memory; the follower retries. */
    }
    struct span *argv = args->spans;
    const char **request_roles = args->roles;
    reader_init(&r, args->bytes.data, args->bytes.len);
    for (; records > 0; records--) {
        bool ok = read_request(&r, &request, argv, request_roles, &role_count);
        ASSERT(ok);
        request_roles[role_count] = NULL;
        set_roles(&request.user, request_roles);
        accept_request(s, from, args, &request, argv);
        argv += request.argc;
        request_roles += role_count + 1;
    }
    shared_args_unref(args);
    return true;
}
