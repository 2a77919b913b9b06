/* The cluster module replicates the store with Raft. It is the only module that includes <raft.h>.
 *
 * It drives libraft's raft_step() with the journal, the transport and the clock of an I/O
 * environment. It handles bootstrapping, proposals, reads, clock comparison and snapshots, and it
 * applies committed entries to the store. The leader changes its store speculatively, before an
 * entry commits, and undoes those changes if it loses leadership. Everything runs on the event
 * loop. See docs/internals/cluster.md and docs/internals/raft.md.
 *
 * A node starts in the role "founding" (bootstrapping), and then moves between follower, candidate
 * and leader. A new leader accepts proposals only once it has applied its whole log. In any role, a
 * node can be removed, stopped, or quarantined because its state differs from the majority's.
 *
 * Invariants:
 * C1: No response is sent before its entry has committed in the term in which it was proposed.
 * C2: No message is sent before the term and vote of its step are durable.
 * C3: A node's membership is the newest configuration in its log or snapshot.
 * C4: Speculative changes exist only while the node leads in the term in which it made them.
 * C5: An entry is applied only if the state hash (digest) in it matches the store's, or if a
 *     majority of the voters has the same state as this node (see log/apply.c). */
#ifndef USHER_CLUSTER_H
#define USHER_CLUSTER_H

#include "base/buf.h"
#include "base/env.h"
#include "base/error.h"
#include "cluster/settings.h"
#include "raftio/transport/transport.h"
#include "store/store.h"

struct cluster;

enum cluster_role {
    ROLE_FOUNDING,
    ROLE_FOLLOWER,
    ROLE_CANDIDATE,
    ROLE_LEADER,
    ROLE_QUARANTINED,
    ROLE_REMOVED
};
/* Returns the name of an enum cluster_role value, such as "leader". */
const char *cluster_role_name(int role);

struct cluster_member_change {
    const char *address;
    const char *change; /* "learner", "voter" or "removed" */
    uint64_t node_id, index;
    unsigned voters; /* Number of voters after this change. */
};

#define DISK_FULL  1u /* Writes that add data are rejected with NOSPACE. */
#define DISK_HANGS 2u /* A write has been pending for several election timeouts. */

/* Flags that a node reports about its plugins and the active policy (the Lua code that defines the
 * sales rules). */

/* The node has reported these flags. */
#define POLICY_KNOWN        1u
#define POLICY_REFUSED      2u /* The active policy fails to load on the node. */
/* The node sells nothing, because the policy fails to load or the upgrade check has a finding. */
#define POLICY_UNRULED      4u
/* The policy's Lua code recently raised an error while it handled a request or an expiring
 * order. */
#define POLICY_FAILED       8u
/* A plugin failed to load. cluster_vitals.policy_place holds the plugin's name. */
#define PLUGIN_REFUSED      16u
/* A plugin recently raised an error in a transaction. cluster_vitals.policy_place holds the
 * plugin's name. */
#define PLUGIN_FAILED       32u
#define PLUGIN_NOT_LOADED   256u /* This node could not load a plugin's routes, jobs and timers. */
/* A plugin declares a secret that is missing from the node's configuration (profile). */
#define PLUGIN_LACKS_SECRET 512u
#define PLUGIN_UNUSABLE     (PLUGIN_NOT_LOADED | PLUGIN_LACKS_SECRET)
#define PLUGIN_FAILING      1024u /* A route or a timer of a plugin has recently failed. */
/* What a leader has seen of real sales under the current policy and plugins. SALES_SUCCEED: a sale
 * has succeeded since the last error in one. The others: for several buyers in a row, one step has
 * raised errors, the route /pay of a plugin has failed, or rules have rejected one step. */
#define SALES_SUCCEED       2048u
#define SALES_FAIL          4096u
#define PLUGIN_FAILS_BUYERS 8192u
#define SALES_REJECTED      16384u
#define COMMITS_LATE        (1ull << 32) /* A `commit` handler is far behind. */
#define COMMITS_MISSED      (1ull << 33) /* A script has missed commits since the last reload. */
#define FINGERPRINTS_MAX    128
#define POLICY_PLACE_WORDS  8

/* The status report that each node sends to all other nodes once a second (see health/vitals.c). */
struct cluster_vitals {
    /* `role` is an enum cluster_role. `commit`, `applied` and `last` are log indexes. */
    uint64_t role, term, commit, applied, last;
    /* The hash of the node's state before entry digest_index was applied. */
    uint64_t digest_index, digest;
    uint64_t snapshot_index, log_bytes;
    /* write_us is the average duration of recent log writes, or the age of the oldest pending write
     * if that is longer. free_bytes is the free disk space. */
    uint64_t write_us, free_bytes;
    uint64_t uptime_ms, version, policy_version, policy_hash;
    /* A hash of the node's configuration (profile), a hash of the executable, the number of open
     * file descriptors, and the limit on that number. Each is 0 if unknown. */
    uint64_t profile_hash, build_hash, files, files_max;
    uint64_t draining;     /* Nonzero if the node avoids leading. See member_drain_turn(). */
    uint64_t disk;         /* DISK_* flags, or 0 if the disk is healthy. */
    uint64_t policy_state; /* POLICY_* flags. */
    /* Text that locates the error reported in policy_state: FILE:LINE for a policy error, or else
     * the name of the failing plugin. The text is padded with zero bytes. Each array element holds
     * 8 characters, with the first character in the lowest byte. */
    uint64_t policy_place[POLICY_PLACE_WORDS];
    /* The version of the time zone database as up to 8 characters, with the first in the lowest
     * bits, or 0 if unknown. */
    uint64_t tzdata;
    /* A hash of the Lua scripts that the node runs at startup, or 0 if unknown. */
    uint64_t scripts_hash;
    /* secret_id is the fingerprint of the cluster secret with which the node authenticates.
     * second_secret_id is the fingerprint of the additional secret that the node accepts while
     * secrets are being rotated. */
    uint64_t secret_id, second_secret_id;
    /* A hash of the configured users and passwords, and a hash of the configured limits for
     * anonymous shop visitors. Each is 0 if unknown. */
    uint64_t users_hash, limits_hash;
    uint64_t backup_ms; /* Wall clock time of the newest backup that the node knows of, or 0. */
    /* The `purge` command deletes erased personal data from disk. purged_index is the log index of
     * the last purge that the node has completed. kept_files is the number of backups and other
     * files that this purge did not delete. */
    uint64_t purged_index, kept_files;
    uint64_t memory_bytes; /* The memory of the machine or the container, or 0 if unknown. */
    /* See script/fingerprints.h. Unused elements are 0. */
    uint64_t fingerprints_known, fingerprints[FINGERPRINTS_MAX];
    uint64_t clock_jump_ms; /* A forward jump of the machine's clock that the node ignores, or 0. */
    uint64_t lacks_file;    /* Nonzero if a file that the node's next start needs is unusable. */
    uint64_t start_fails;   /* Nonzero if the node's last trial of its next start has failed. */
    uint64_t stored;        /* The index of the last entry on the node's disk. */
    uint64_t crashes;       /* How often it has started after a crash in the last hour. */
    /* Bit N is set if the Nth member does not answer the node. members_hash identifies the list. */
    uint64_t broken_links, members_hash;
    uint64_t mismatch_index; /* The entry that does not fit the node's state, or 0. */
    /* The newest applied entry with transactions, and the time in its header, or 0. */
    uint64_t write_index, write_time_ms;
    uint64_t change_index, change_time_ms; /* The same for the newest change of a client. */
    uint64_t wrote_alone;   /* Nonzero if the node was the only voter at write_index. */
    uint64_t has_led_alone; /* Nonzero if it has done so on an outdated membership. */
    uint64_t is_stuck;      /* Nonzero if it lacks committed entries, and has long stored none. */
    uint64_t lacks_plugin;  /* Nonzero if it cannot run stored code that others run. */
};

struct cluster_options {
    const char *dir; /* This node's data directory. */
    /* The address at which other nodes reach this node. A node that joins an existing cluster does
     * not need to be listed in `nodes`, but any other node does. */
    const char *address;
    /* The configured addresses of the cluster's nodes, terminated by NULL. */
    const char *const *nodes;
    struct span secret, second_secret; /* See struct transport_options. */
    struct cluster_settings settings;
    /* If true (--found), create the cluster as soon as a majority of `nodes` is present. */
    bool found;
    bool shares_folder; /* Other clusters may have their data beside `dir`, as demos do. */
    /* If true (--raise-level), a held feature level rises to the lowest at which commands run. */
    bool raises_level;
    uint32_t version;   /* Usher's version number. */
    bool is_core_alone; /* The program is usher-core. See core/core_mark.h. */
    /* The highest feature level (version of the replicated data formats) that this node supports. 0
     * selects the highest level that the binary knows. See core/feature.h. */
    uint32_t feature_level;
    /* archive_dir is the directory to which the log is archived, or NULL. archive_keep_ms is how
     * far back in time the archive must allow a restore. */
    const char *archive_dir;
    uint64_t archive_keep_ms;
    /* The keys for backups and the archive (see recovery/frame_file.h), or NULL. They are not
     * copied, so they must outlive the cluster. */
    const char *const *backup_keys;
    /* The size of a log segment and the disk space to keep free (see struct journal_options). 0
     * selects the default. */
    uint64_t segment_bytes, reserve_bytes;
    bool verifies_files; /* See struct journal_options. */
    /* An optional callback that runs once a second. It completes this node's status report with
     * values from outside the cluster module: the hashes of the configuration, executable and
     * scripts, the file descriptor usage, the policy's status and the time zone version. */
    void (*machine)(void *arg, struct cluster_vitals *v);
    void *machine_arg;
    /* Callbacks to the cluster's owner. They run on the event loop, never from inside a call into
     * the cluster. */
    struct cluster_events {
        /* The role, the leader or the term has changed. `leader` is "" if there is no known
         * leader. */
        void (*role)(void *arg, int role, const char *leader, uint64_t term);
        /* Called when cluster_batch_open() would succeed: this node is a leader that accepts
         * writes, and it is below its limit of uncommitted entries. */
        void (*ready)(void *arg);
        /* Called when an entry has committed and its changes are in the store. If `mine` is true,
         * this node proposed the entry and can now respond to the requests in the entry. During the
         * call, store_changes() lists what the entry changed. entry.data is NULL for an empty
         * (barrier) entry. */
        void (*committed)(void *arg, uint64_t index, uint64_t term, struct span entry, bool mine);
        /* Called when this node has undone its uncommitted batches from log index `first` onward.
         * Their outcome is unknown, because another leader may still commit them. */
        void (*undone)(void *arg, uint64_t first);
        /* A received snapshot has replaced the store, or an entry was applied only in part
         * (apply.c). Anything read from the store before is invalid. */
        void (*restored)(void *arg, struct store *store);
        /* Called on every node, once for each member that an applied configuration changes. It is
         * not called for entries that were already in the log at startup. */
        void (*member)(void *arg, const struct cluster_member_change *m);
        /* A frame has arrived on CHANNEL_SERVICE. */
        void (*frame)(void *arg, const struct transport_peer *peer, const uint8_t *data,
                      size_t len);
        /* The node cannot continue, for example after a disk error, its removal or a quarantine. If
         * `stop_process` is true, the process must exit. */
        void (*fatal)(void *arg, const struct error *e, bool stop_process);
    } on;
    void *arg;
};

/* Opens the journal, loads the snapshot and the log, and then starts Raft or bootstrapping. The
 * call blocks while it loads. An error tells the operator what to do about a locked directory,
 * damaged files, or data that belongs to another cluster or address. After an error, *out is NULL,
 * and the event loop later closes whatever was opened. */
int cluster_start(struct env *env, const struct cluster_options *o, struct cluster **out,
                  struct error *e);
/* Stops and frees the cluster, then calls `cb`. A leader first tries to transfer leadership, for a
 * limited time. */
void cluster_stop(struct cluster *c, void (*cb)(void *arg), void *arg);
/* Takes ownership of a connection that the listener has recognized as coming from a peer. Closes it
 * if there is no transport or this node has halted. */
void cluster_accept(struct cluster *c, struct env_stream *stream);

struct store *cluster_store(struct cluster *c);

/* ---- Proposing (leader) ------------------------------------------------- */

/* Returns whether this node is the leader, has applied its whole log, and has a clock that agrees
 * with the majority's. */
bool cluster_is_ready_leader(struct cluster *c);
/* Opens a batch of transactions that will become one log entry, and returns 0 with that entry's
 * index and timestamp. The caller then evaluates transactions, and must call either
 * cluster_batch_propose() or cluster_batch_abandon() before it returns to the event loop.
 *
 * Fails with ERR_NOTLEADER, ERR_NOSPACE, ERR_NOTREADY (a new leader has not applied its whole log
 * or reached FEATURE_LEVEL_MIN yet, or the clocks disagree) or ERR_BUSY (too many entries are
 * uncommitted, leadership is being transferred, or UNSTORED_BYTES_MAX bytes are waiting for the
 * disk). After a failure, the `ready` callback is called as soon as a batch can be opened. */
int cluster_batch_open(struct cluster *c, uint64_t *index, uint64_t *time_ms, struct error *e);
/* Returns the hash (digest) that the store had before the open batch began. Pass it to
 * entry_begin(). The store's current digest already differs, because opening a batch sets the
 * store's time. */
uint64_t cluster_batch_digest(const struct cluster *c);
/* Closes the open batch and submits `entry` to the log, taking ownership of its bytes. On an error,
 * such as lost leadership, the batch is undone and its requests can be retried on another node. */
int cluster_batch_propose(struct cluster *c, struct buf *entry, struct error *e);
/* Closes the open batch without proposing it, and undoes its changes to the store. */
void cluster_batch_abandon(struct cluster *c);

/* ---- Reading ------------------------------------------------------------ */

/* Starts a linearizable read. The node confirms that it is still the leader, and waits until it has
 * applied every entry that was committed when the read started. It then calls `cb` with 0. On
 * failure, `cb` receives ERR_NOTLEADER (the caller should forward the read), ERR_NOQUORUM or
 * ERR_CANCELED. The callback runs on the event loop. */
typedef void (*cluster_read_cb)(void *arg, int status);
void cluster_read(struct cluster *c, cluster_read_cb cb, void *arg);
/* Gets a log index from the leader that covers all writes acknowledged before this call, and waits
 * until this node has applied it. `cb` is called exactly once, later, on the event loop. It
 * receives 0 and the index, or an error such as ERR_NOQUORUM, ERR_NOTREADY or ERR_CANCELED. */
typedef void (*cluster_index_cb)(void *arg, int status, uint64_t index);
void cluster_read_index(struct cluster *c, cluster_index_cb cb, void *arg);
/* Returns the time for evaluating a read: the later of this node's clock and the time of the newest
 * log entry. The entry's time alone is not enough, because an idle cluster appends no entries, so a
 * scheduled sale would never appear to open. */
uint64_t cluster_read_time_ms(const struct cluster *c);
/* Returns this node's wall clock time, or the leader's if the two do not agree. */
uint64_t cluster_leader_clock_ms(struct cluster *c);
/* Returns whether this node is a follower that keeps up with a leader which supports
 * cluster_follower_read(). */
bool cluster_follower_can_read(struct cluster *c);
/* Starts a linearizable read on a follower. `cb` is called exactly once, later, on the event loop.
 * It receives 0 and the leader's cluster_read_time_ms() once this node has applied every entry that
 * was committed before this call. If the leader or this node is slow, it soon receives an error
 * instead, and the caller should forward the read. */
typedef void (*cluster_time_cb)(void *arg, int status, uint64_t time_ms);
void cluster_follower_read(struct cluster *c, cluster_time_cb cb, void *arg);
/* Returns true if the known leader has not responded to this node's pings for several seconds. */
bool cluster_leader_deaf(struct cluster *c);
/* Returns 0 if this node may serve reads from its own state. For that, it must have learned a
 * commit index from a leader since startup, and have applied the log up to that index. Otherwise
 * returns ERR_NOTREADY and gives the reason in `e`. */
int cluster_local_ready(const struct cluster *c, struct error *e);
/* Checks that the local state keeps up with the cluster. Returns ERR_NOTREADY if
 * cluster_local_ready() fails, if the leader does not respond to this node's pings, or if this node
 * has not been up to date with a leader for longer than an election takes. */
int cluster_check_current(struct cluster *c, struct error *e);
/* Returns ERR_NOSPACE if no write can commit, because the leader's disk is full, or because so many
 * of the reachable voters have a full or hanging disk that the others are no majority. */
int cluster_check_disks(struct cluster *c, struct error *e);
/* Returns ERR_NOTREADY if this node serves buyers worse than the majority does, because of its
 * clock or its plugins. It never does so on every node at once. */
int cluster_check_own_faults(const struct cluster *c, struct error *e);
/* Calls `cb` with 0 once entry `index` is applied, or with ERR_UNKNOWN after timeout_ms. This
 * implements --min-index. `cb` receives ERR_CANCELED if the node has halted, and ERR_BUSY or
 * ERR_NOMEM if the request cannot be queued. It is never called before this function returns. */
void cluster_wait_index(struct cluster *c, uint64_t index, uint64_t timeout_ms, cluster_read_cb cb,
                        void *arg);

/* ---- Messaging, status, log entries and snapshots ------------------------ */

/* The first byte of the job runners' frames on CHANNEL_SERVICE. The service has the lower ones. */
#define FRAME_JOBS 5
/* Sends a frame to a member on CHANNEL_SERVICE and frees `b`. Returns false if the member is not
 * connected. */
bool cluster_send(struct cluster *c, const char *address, struct buf *b);
/* Returns a number for the connection to `address`, or 0 without one. Frames arrive in order and
 * without gaps for as long as it stays the same. */
uint64_t cluster_link(const struct cluster *c, const char *address);

struct cluster_member {
    const char *address;
    uint64_t node_id;
    bool voter, leader, reachable, self;
    bool deaf;       /* The member is connected but has missed several pings in a row. */
    uint64_t match;  /* Last index replicated to the member, or 0 if this node is not the leader. */
    uint64_t rtt_us; /* Latest round-trip time to the member, or 0 if unknown. */
    /* Time since the member's last frame: 0 for this node, UINT64_MAX if none has arrived. */
    uint64_t heard_ms;
    int64_t clock_ms; /* The member's wall clock minus this node's. */
    bool clock_known;
    /* Those of its report, by position in cluster_status.members, or 0 if it has another list. */
    uint64_t broken_links;
    unsigned flaps; /* How often this node's link to it has broken lately, apart from restarts. */
    char why[ERROR_MESSAGE_BYTES]; /* Why the member is unreachable, if that is known. */
    uint64_t vitals_ms; /* Age of the status report in `vitals`, or UINT64_MAX if there is none. */
    struct cluster_vitals vitals;
    /* 1 if the state hash (digest) that the member reported equals this node's, -1 if it differs,
     * and 0 if unknown. */
    int digest_agrees;
    /* Its commit index if it has a client's change that several voters have committed, and that
     * this node may lack. Otherwise 0. This node was put back if it cannot catch up with that
     * index, or if `other_history` is set, which needs such a change too. */
    uint64_t shared_commit;
    bool other_history; /* Its committed entries differ from this node's. */
};
struct cluster_status {
    const char *address, *leader; /* `leader` is "" if there is no known leader. */
    uint64_t node_id, cluster_id, term, commit, applied, last, digest, snapshot_index;
    int role;
    bool ready;
    /* Text that says what a bootstrapping node is waiting for, or why the node is quarantined or
     * has paused at a mismatch. It is "" otherwise. */
    const char *waiting;
    size_t waiting_cause_len; /* Length of the first part of `waiting`, which states the cause. */
    /* The last part of `waiting`, which tells the operator what to do. It is "" if there is no such
     * advice. */
    const char *waiting_hint;
    const struct cluster_member *members; /* Valid until the next call of cluster_status(). */
    size_t members_count;
    uint64_t log_bytes, entries_in_flight;
};
void cluster_status(struct cluster *c, struct cluster_status *out);
/* Tells the followers, or a follower's leader, that this node is alive if a frame is overdue. Code
 * that blocks the event loop for a long time must call this periodically to prevent an election.
 * The call is cheap and runs no callbacks. */
void cluster_still_busy(struct cluster *c);
/* A committed log entry, as filled in by cluster_entry(). That function returns false if the entry
 * is not in memory. `data` is valid until the next event loop iteration. */
struct cluster_entry {
    uint64_t term;
    /* `command` is true for a batch of transactions, and `change` for a Raft configuration. Both
     * are false for an empty entry. */
    bool command, change;
    struct span data;
};
/* Looks up an applied log entry. Returns false if the entry is not yet applied or is no longer in
 * memory. out->data points into the log cache. */
bool cluster_entry(const struct cluster *c, uint64_t index, struct cluster_entry *out);
/* Returns the index of the oldest log entry in memory, or the next index if there is none. */
uint64_t cluster_first(const struct cluster *c);
/* Requests a snapshot, which starts asynchronously. `cb` is called later with 0 or an error. The
 * error is ERR_NOTREADY if the node is halted, belongs to no cluster, or has no memory to queue the
 * request. */
void cluster_snapshot(struct cluster *c, cluster_read_cb cb, void *arg);
/* Deletes this node's log entries up to `index`, and its snapshots with a lower log index. Each
 * call advances the work, so call it repeatedly. Returns true once the files are gone. */
bool cluster_purge(struct cluster *c, uint64_t index);
/* Returns the size of the newest snapshot. */
uint64_t cluster_snapshot_bytes(const struct cluster *c);
/* Returns how many bytes of old log entries may be kept for replaying past requests. An entry is
 * old if the newest snapshot already covers it. */
uint64_t cluster_replay_bytes(const struct cluster *c);
/* Fills `v` with the status report that this node would send now. */
void cluster_own_vitals(struct cluster *c, struct cluster_vitals *v);
/* Returns the wall clock time of the newest backup of the cluster that this node knows of. Returns
 * 0 if there is none, or if that time is too far in the future to be correct. Members tell each
 * other this time in their status reports. */
uint64_t cluster_backup_ms(const struct cluster *c);
/* Records `wall_ms` as the time of the newest backup. Does nothing if a newer backup is known, or
 * if `wall_ms` is too far in the future to be correct. */
void cluster_note_backup(struct cluster *c, uint64_t wall_ms);
/* Replaces the node's cluster secrets without interrupting its connections. The node uses `first`,
 * and also accepts `second` unless that is empty. Returns ERR_CONFLICT and changes nothing if a
 * connected member could not reconnect afterwards. */
int cluster_set_secrets(struct cluster *c, struct span first, struct span second, struct error *e);

/* ---- Membership (member_*.c) ---------------------------------------------- */

enum change_kind {
    CHANGE_NONE,
    CHANGE_ADD,
    CHANGE_REMOVE,
    CHANGE_REPLACE,
    CHANGE_TRANSFER,
    CHANGE_PROBE
};
struct cluster_change {
    uint64_t id; /* Chosen at random by the requester. It identifies the change on every node. */
    int kind;
    /* Address of the node to add, remove, replace or make the leader. For CHANGE_TRANSFER, ""
     * selects the best suited voter. CHANGE_PROBE only commits an empty entry, so its address
     * is always "". */
    const char *address;
    const char *other; /* The new node for REPLACE, otherwise "". */
    uint64_t timeout_ms;
    bool force; /* Lets REMOVE and REPLACE proceed even if too few reachable voters would remain. */
};
enum change_stage {
    STAGE_ASKING,   /* The leader has not responded yet. */
    STAGE_REACHING, /* The leader is connecting to the new node. */
    STAGE_WAITING,  /* Another change must finish first. */
    STAGE_LOGGING,  /* The change is being written to the log. */
    /* The new node is catching up. In struct cluster_change_state, `match` and `last` show its
     * progress in log entries, and `sent` and `total` in snapshot bytes. */
    STAGE_LEARNING,
    STAGE_PROMOTING,
    STAGE_HANDING, /* Leadership is being transferred. */
    STAGE_REMOVING,
    STAGE_UNDOING,
    STAGE_DONE
};
/* Returns the name of a stage of a membership change, or "unknown". */
const char *change_stage_name(int stage);
struct cluster_change_state {
    /* `stage` is an enum change_stage. At STAGE_DONE, `code` is 0 on success, or else an error code
     * that `text` and `hint` explain. */
    int stage, code;
    char text[ERROR_MESSAGE_BYTES], hint[ERROR_HINT_BYTES];
    uint64_t match, last, sent, total;
};
/* Starts a membership change or reports its progress. Call this on any node about ten times a
 * second until the stage is STAGE_DONE. The leader performs the change, and a new leader continues
 * it. If the caller stops polling for a few seconds, the change is cancelled. Cancelling removes
 * the node that was being added, unless that node is already a voter. */
void cluster_change_poll(struct cluster *c, const struct cluster_change *change,
                         struct cluster_change_state *out);

/* Turns draining on or off. Draining prepares a node for a restart: the node gives up leadership,
 * and avoids leading as long as another voter can lead. The setting is not stored, so a restart
 * clears it. */
void cluster_drain(struct cluster *c, bool on);
bool cluster_draining(const struct cluster *c);

/* Transfers leadership to the voter at `address`, or to the best suited voter if `address` is ""
 * (see transfer_choose_target()). `cb` is called later with the outcome. */
void cluster_transfer(struct cluster *c, const char *address, cluster_read_cb cb, void *arg);

#endif
