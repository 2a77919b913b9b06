/* Exchanges status reports and pings with all members once a second. `nodes`, `status --cluster`
 * and `doctor` use the reports, so they work on any node.
 *
 * A report is a count followed by that many 64-bit words, in the order of struct cluster_vitals.
 * Newer versions may append words. The receiver ignores extra words and treats missing ones as 0.
 *
 * The state hashes (digests) of two nodes are comparable only at the same log index. A report
 * therefore includes the sender's newest digest with its index, and the receiver looks up its own
 * digest for that index. This comparison is only shown to the operator. log/quarantine.c detects
 * diverged nodes separately.
 *
 * A ping accompanies each report. If a peer's messages arrive but it does not respond to several
 * pings in a row, the network works in only one direction. */
#define LOG_MODULE "cluster"

#include "cluster/health/health.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "cluster/core/core.h"
#include "cluster/health/health_state.h"
#include "cluster/log/cluster_log.h"
#include "cluster/members/members.h"
#include "cluster/raft/driver.h"

#define WORDS (sizeof(struct cluster_vitals) / sizeof(uint64_t))
_Static_assert(WORDS <= UINT8_MAX, "the count of words is sent as one byte");

/* A node counts as cut off from the cluster once it has not been up to date with a leader for
 * (CUT_OFF_MS + CUT_OFF_ELECTIONS * election timeout). Three timeouts allow for an election, which
 * takes up to two, and for one split vote. */
#define CUT_OFF_MS        2000
#define CUT_OFF_ELECTIONS 3

/* A node that lacks committed entries counts as stuck once it has stored none for this long. */
#define STUCK_MS 10000

/* A backup's time is ignored if it is more than this many milliseconds in the future. Such a time
 * must come from a wrong clock, and would make the backup look recent for too long. */
#define BACKUP_AHEAD_MS_MAX 60000

/* Returns true unless the backup time `wall_ms` is too far in the future to be correct. */
static bool is_plausible(const struct cluster *c, uint64_t wall_ms)
{
    return wall_ms <= c->env->ops->wall_ms(c->env) + BACKUP_AHEAD_MS_MAX;
}

uint64_t cluster_backup_ms(const struct cluster *c)
{
    return is_plausible(c, c->health_state->backup_ms) ? c->health_state->backup_ms : 0;
}

void cluster_note_backup(struct cluster *c, uint64_t wall_ms)
{
    if (wall_ms > cluster_backup_ms(c) && is_plausible(c, wall_ms)) {
        c->health_state->backup_ms = wall_ms;
    }
}

void cluster_own_vitals(struct cluster *c, struct cluster_vitals *v)
{
    struct policy_record policy;
    memset(v, 0, sizeof *v);
    v->role = (uint64_t)own_role(c);
    v->term = c->raft.current_term;
    v->applied = c->applied;
    v->last = log_cache_last(&c->log);
    if (digest_known(c, digest_newest(c), &v->digest)) {
        v->digest_index = digest_newest(c);
    }
    v->snapshot_index = c->log.snapshot_index;
    v->log_bytes = journal_log_bytes(c->journal);
    v->write_us = journal_write_us(c->journal);
    if (v->write_us < writes_age_ms(c) * 1000) {
        /* journal_write_us() is the average duration of completed log writes, which would hide a
         * stuck write. Report the age of the oldest pending write instead, in microseconds. */
        v->write_us = writes_age_ms(c) * 1000;
    }
    v->free_bytes = journal_free_bytes(c->journal);
    v->uptime_ms = now_ms(c) - c->health_state->started_ms;
    v->version = c->o.version;
    v->draining = member_drain_turn(c);
    v->disk = disk_state(c);
    v->secret_id = c->health_state->secret_id;
    v->second_secret_id = c->health_state->second_secret_id;
    v->backup_ms = cluster_backup_ms(c);
    v->clock_jump_ms = c->env->ops->clock_jump_ms(c->env);
    v->stored = c->raft.last_stored;
    v->broken_links = links_broken(c);
    v->members_hash = links_members_hash(c);
    v->mismatch_index = c->mismatch_index;
    v->has_led_alone = c->has_led_alone;
    v->is_stuck = c->health_state->is_stuck;
    v->lacks_plugin = c->lacks_plugin;
    history_report(c, v);
    v->lacks_file = journal_lacks_file(c->journal);
    if (store_policy(c->store, /*version=*/0, &policy)) { /* 0 selects the newest version. */
        v->policy_version = policy.version;
        v->policy_hash = hash64(policy.sha256.data, policy.sha256.len);
    }
    /* This callback adds the fields that the cluster module does not know, such as the hash of the
     * executable. */
    if (c->o.machine != NULL) {
        c->o.machine(c->o.machine_arg, v);
    }
}

/* The membership of a node that has led alone lacks the nodes that must hear of it. */
static bool gets_reports(const struct cluster *c, const struct cluster_peer *p)
{
    return c->has_led_alone || p->member;
}

static void send_report(struct cluster *c)
{
    struct health_state *state = c->health_state;
    uint64_t words[WORDS];
    cluster_own_vitals(c, &state->vitals);
    if ((state->vitals.policy_state & PLUGIN_UNUSABLE) == 0 || state->plugins_sound_ms == 0) {
        state->plugins_sound_ms = now_ms(c);
    }
    memcpy(words, &state->vitals, sizeof words);
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (!p->up || !gets_reports(c, p)) {
            continue;
        }
        struct buf b = BUF_INIT;
        buf_put_u8(&b, WIRE_VITALS);
        buf_put_u8(&b, (uint8_t)WORDS);
        for (size_t i = 0; i < WORDS; i++) {
            buf_put_u64(&b, words[i]);
        }
        peer_send(c, p, &b);
    }
}

/* A ping counts as missed until the peer echoes its time. */
static void send_pings(struct cluster *c)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        if (!p->member) {
            p->missed_pings = p->unanswered = 0;
            continue;
        }
        p->missed_pings += p->missed_pings < MISSED_PINGS_MAX;
        p->unanswered += p->unanswered < MISSED_PINGS_MAX;
        struct buf b = BUF_INIT;
        wire_put_words(&b, WIRE_PING, /*n=*/1, c->env->ops->mono_ns(c->env), 0, 0);
        peer_send(c, p, &b);
    }
}

/* Returns whether others may be waiting for a change. `health` waits until its barrier is stored.
 */
static bool has_news(struct cluster *c)
{
    const struct cluster_vitals *told = &c->health_state->vitals;
    const struct log_entry *stored = log_cache_get(&c->log, c->raft.last_stored);
    const bool is_newly_out = told->mismatch_index != c->mismatch_index ||
                              (told->role == ROLE_QUARANTINED) != is_quarantined(c);
    return is_newly_out || told->draining != member_drain_turn(c) ||
           told->is_stuck != c->health_state->is_stuck || told->broken_links != links_broken(c) ||
           (told->stored != c->raft.last_stored && stored != NULL && stored->type == RAFT_BARRIER);
}

static void watch_progress(struct cluster *c)
{
    struct health_state *state = c->health_state;
    const struct cluster_peer *leader = peer_find(c, leader_address(c));
    const bool is_behind = leader != NULL && leader->vitals.commit > c->raft.last_stored;
    if (!is_behind || c->raft.last_stored != state->progress_index) {
        state->progress_ms = now_ms(c);
        state->progress_index = c->raft.last_stored;
    }
    state->is_stuck = now_ms(c) - state->progress_ms >= STUCK_MS;
}

/* Returns whether a majority of the voters can run all plugins, although this node cannot. A fault
 * that all nodes share reaches them at slightly different times, so only later reports count. */
static bool lacks_plugin_alone(const struct cluster *c)
{
    uint64_t since_ms = c->health_state->plugins_sound_ms + 3 * (uint64_t)c->report_interval_ms;
    unsigned sound = 0;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        sound += peer_is_live_voter(c, p) && p->vitals_ms > since_ms && p->vitals.draining == 0 &&
                 (p->vitals.policy_state & (POLICY_KNOWN | PLUGIN_UNUSABLE)) == POLICY_KNOWN &&
                 llabs(clock_offset(c, p)) <= CLOCK_APART_MS;
    }
    return (c->health_state->vitals.policy_state & PLUGIN_UNUSABLE) != 0 &&
           sound > voters_count(c) / 2;
}

/* Returns whether this node sells nothing, while some other voter would. */
static bool is_unruled_alone(const struct cluster *c)
{
    bool has_seller = false;
    for (const struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        has_seller |= peer_is_live_voter(c, p) &&
                      (p->vitals.policy_state & (POLICY_KNOWN | POLICY_UNRULED)) == POLICY_KNOWN;
    }
    return has_seller && (c->health_state->vitals.policy_state & POLICY_UNRULED) != 0;
}

void vitals_tick(struct cluster *c)
{
    struct health_state *state = c->health_state;
    const bool is_due =
        state->vitals_sent_ms == 0 || now_ms(c) - state->vitals_sent_ms >= c->report_interval_ms;
    if (cluster_is_leader(c) && c->ready) {
        caught_up_as_leader(c);
    }
    if (!has_cluster(c)) {
        return;
    }
    watch_progress(c);
    c->lacks_plugin = lacks_plugin_alone(c) || is_unruled_alone(c);
    if (is_due) {
        state->vitals_sent_ms = now_ms(c);
        send_pings(c); /* This can mark a link as broken, so it comes before the report. */
    }
    if (is_due || has_news(c)) {
        send_report(c);
    }
    links_count_flaps(c);
}

/* A node whose disk stalled during bootstrapping or an election may have missed pings even though
 * its network is fine. */
void vitals_hurry(struct cluster *c) { c->health_state->vitals_sent_ms = 0; }

void vitals_new_term(struct cluster *c)
{
    for (struct cluster_peer *p = c->peers; p != NULL; p = p->next) {
        p->missed_pings = 0;
    }
}

bool peer_misses_pings(const struct cluster_peer *p) { return p->missed_pings >= MISSED_PINGS_MAX; }

void vitals_on_ping(struct cluster *c, struct cluster_peer *p, uint64_t stamp)
{
    struct buf b = BUF_INIT;
    wire_put_words(&b, WIRE_PONG, /*n=*/1, stamp, 0, 0);
    peer_send(c, p, &b);
}

void vitals_on_pong(struct cluster *c, struct cluster_peer *p, uint64_t stamp)
{
    uint64_t now = c->env->ops->mono_ns(c->env);
    p->rtt_us = stamp <= now ? (now - stamp) / 1000 : 0;
    p->missed_pings = p->unanswered = 0;
    links_count_flaps(c);
}

bool cluster_leader_deaf(struct cluster *c)
{
    const char *leader = leader_address(c);
    const struct cluster_peer *p = leader[0] != '\0' ? peer_find(c, leader) : NULL;
    return p != NULL && peer_misses_pings(p);
}

int cluster_check_current(struct cluster *c, struct error *e)
{
    int rc = cluster_local_ready(c, e);
    /* An established leader needs no further check, because Raft makes it step down when it loses
     * contact with the majority. */
    if (rc != 0 || (cluster_is_leader(c) && c->ready)) {
        return rc;
    }
    if (caught_up_age_ms(c) > CUT_OFF_MS + (uint64_t)CUT_OFF_ELECTIONS * c->election_ms) {
        rc = error_set(e, ERR_NOTREADY, "this node has not been in sync with a leader for %llu s",
                       (unsigned long long)caught_up_age_ms(c) / 1000);
    } else if (cluster_leader_deaf(c)) {
        rc = error_set(e, ERR_NOTREADY, "the leader, %s, does not respond to this node",
                       leader_address(c));
    }
    if (rc != 0) {
        error_hint(e, "use another node");
    }
    return rc;
}

int cluster_check_own_faults(const struct cluster *c, struct error *e)
{
    bool apart;
    int64_t median_ms = 0;
    if (clock_agrees(c, &apart, &median_ms) != 0 && apart) {
        return error_set(e, ERR_NOTREADY, "this node's clock differs from the others' by %lld s",
                         llabs(median_ms) / 1000);
    }
    if (c->lacks_plugin) {
        return error_set(e, ERR_NOTREADY,
                         "this node cannot run a policy or plugin that others run; see `doctor`");
    }
    return 0;
}

void vitals_on_frame(struct cluster *c, struct cluster_peer *p, struct reader *r)
{
    uint64_t words[WORDS] = { 0 };
    uint8_t word_count = reader_u8(r);
    for (uint8_t i = 0; i < word_count; i++) {
        uint64_t word = reader_u64(r);
        if (i < WORDS) {
            words[i] = word;
        }
    }
    if (r->failed || reader_left(r) != 0 || !p->member) {
        return;
    }
    memcpy(&p->vitals, words, sizeof words);
    p->vitals_ms = now_ms(c);
    cluster_note_backup(c, p->vitals.backup_ms);
}
