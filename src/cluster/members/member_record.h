/* ---- The "membership" cluster record (member_record.c) --------------------------------------- */
#ifndef USHER_CLUSTER_MEMBER_RECORD_H
#define USHER_CLUSTER_MEMBER_RECORD_H

#include "cluster/core/state.h"

#define MEMBER_TEXT_BYTES   200
#define MEMBER_RESULTS_KEPT 8

enum member_step {
    MEMBER_IDLE,    /* No change is running. The record holds only past results. */
    MEMBER_RUNNING, /* The change is being performed. */
    MEMBER_UNDOING  /* The change has failed, and its new node is being removed again. */
};

struct member_result {
    uint64_t id;
    uint8_t failed; /* An enum member_failure, which is 0 on success. */
    char text[MEMBER_TEXT_BYTES];
};
enum member_failure {
    MEMBER_DONE,
    MEMBER_LATE, /* The change failed and left the voters unchanged. */
    MEMBER_CANCELED,
    /* A replacement timed out after one of its two steps. The text says how to finish it. */
    MEMBER_HALF,
};

struct member_op {
    uint8_t kind, step;       /* An enum change_kind and an enum member_step. */
    uint64_t id, deadline_ms; /* The deadline is in cluster time (see member_time()). */
    /* IDs of the node to add and of the node to remove, where the kind of change has them. */
    uint64_t node_id, old_id;
    char address[ADDRESS_BYTES_MAX + 1], old[ADDRESS_BYTES_MAX + 1];
    /* In MEMBER_UNDOING, the result to record once the change is undone. */
    struct member_result now;
    /* Results of recent changes, newest first. Unused slots have ID 0. */
    struct member_result results[MEMBER_RESULTS_KEPT];
};

/* Reads the membership record from the store, including this leader's uncommitted changes. If there
 * is no record, *op is idle. */
void member_load(const struct cluster *c, struct member_op *op);
/* Proposes `op` as the new membership record. Returns the errors of cluster_batch_open(), such as
 * ERR_BUSY, after which the caller should try again. */
int member_save(struct cluster *c, const struct member_op *op);
/* Returns the recorded result of the change with this ID, or NULL if there is none. */
const struct member_result *member_result_of(const struct member_op *op, uint64_t id);

#endif
