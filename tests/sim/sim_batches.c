/* See sim_batches.h. No write is retried, because that would start a new batch. */
#include "sim_batches.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/text.h"
#include "sim_raft.h"

/* Enough to fill a follower's table of forwarded requests more than once. */
#define WRITES_MAX 3000

struct write {
    struct sim_batches *all;
    struct request r;
    struct span argv[5];
    char id[12];
    unsigned node;
    struct write *first; /* The first write of its batch, which has the following members. */
    bool is_judged;
    const struct write *last_committed;
    uint64_t last_term;
};

struct sim_batches {
    struct sim_world *w;
    struct write *writes; /* NULL until the first is sent. */
    unsigned count;
    unsigned open[WORLD_NODES_MAX];
    struct write *first[WORLD_NODES_MAX];
};

static void on_response(struct request *r, const struct answer *answer)
{
    const struct write *write = r->arg;
    (void)answer;
    write->all->open[write->node]--;
}

void sim_batches_send(struct sim_batches *b, struct sim_node *n, unsigned count)
{
    const unsigned node = (unsigned)(n - b->w->nodes);
    if (b->writes == NULL) {
        b->writes = mem_zalloc(WRITES_MAX * sizeof *b->writes);
        ASSERT(b->writes != NULL);
    }
    for (; count > 0 && b->count < WRITES_MAX; count--) {
        struct write *write = &b->writes[b->count];
        if (b->open[node]++ == 0) {
            b->first[node] = write;
        }
        *write = (struct write){ .all = b, .node = node, .first = b->first[node] };
        write->is_judged = !sim_has_frame_faults(b->w->sim);
        (void)snprintf(write->id, sizeof write->id, "%c%u", BATCH_PREFIX, b->count++);
        write->argv[0] = span_of("set");
        write->argv[1] = span_of("batch");
        write->argv[3] = span_of("--request");
        write->argv[2] = write->argv[4] = span_of(write->id);
        write->r = (struct request){ .argv = write->argv,
                                     .argc = 5,
                                     .user = { .name = { "", 0 }, .access = ACCESS_ADMIN },
                                     .cb = on_response,
                                     .arg = write };
        service_submit(n->service, &write->r);
    }
}

void sim_batches_committed(struct sim_batches *b, struct span request, uint64_t term)
{
    int64_t number = 0;
    const bool is_number = text_int64(span_make(request.data + 1, request.len - 1), &number);
    ASSERT(is_number && number < b->count);
    const struct write *write = &b->writes[number];
    struct write *batch = write->first;
    if (batch->last_committed != NULL && batch->is_judged) {
        if (batch->last_committed >= write) {
            world_violation(b->w, "the write %s of a batch commits after %s", write->id,
                            batch->last_committed->id);
        }
        if (batch->last_term != term) {
            sim_raft_count(b->w->raft, RARE_BATCH_INTERRUPTED);
        }
    }
    batch->last_committed = write;
    batch->last_term = term;
}

struct sim_batches *sim_batches_new(struct sim_world *w)
{
    struct sim_batches *b = mem_must_alloc(sizeof *b);
    *b = (struct sim_batches){ .w = w };
    return b;
}

void sim_batches_free(struct sim_batches *b)
{
    mem_free(b->writes);
    mem_free(b);
}
