/* See sim_raft.h. It compares each node with what it saw of that node after the previous event, so
 * an event that changes no log costs next to nothing. */
#include "sim_raft.h"

#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "cluster/core/peers.h"
#include "cluster/raft/raft_state.h"
#include "cluster/snapshot/cluster_snapshot.h"

/* What the nodes tolerate, and the most by which a clock that counts as right is off. */
#define TIME_TOLERANCE_MS (CLOCK_APART_MS + CLOCK_NEAR_MS)

/* One of the entries that have had some index. */
struct entry {
    uint64_t term, previous_term, hash; /* previous_term is 0 if no node has known it yet. */
    /* For each node, the number of its process that was last seen with this entry. */
    unsigned seen_in[WORLD_NODES_MAX];
    struct entry *next;
};

struct index {
    struct entry *entries;
    uint64_t committed_term; /* The term of the committed entry, or 0. */
};

struct view {
    unsigned process;
    unsigned short state;
    uint64_t term, last, last_term, commit, transferee;
    uint64_t conf_index, conf_term; /* Of the newest configuration, as libraft has it. */
    uint64_t matches[WORLD_NODES_MAX];
    bool is_voting, has_pair, is_sending;
};

struct sim_raft {
    struct sim_world *w;
    struct view views[WORLD_NODES_MAX];
    struct buf indexes, leaders; /* Arrays of struct index by index, and of node IDs by term. */
    uint64_t term, commit, commit_in_term;
    bool is_time_excused;
    struct sim_node *moment;
    bool moment_is_configuration;
    uint64_t counts[RARE_STATES];
};

const char *rare_text(enum rare_state state)
{
    static const char *const texts[] = {
#define X(id, text) text,
        RARE_MAP(X)
#undef X
    };
    return texts[state];
}

/* Returns an element of an array, which grows with zeros. */
static void *element(struct buf *array, uint64_t position, size_t size)
{
    static const struct index zeros;
    while (array->len < (position + 1) * size) {
        buf_put(array, &zeros, size);
    }
    return array->data + position * size;
}

static struct index *index_at(struct sim_raft *r, uint64_t index)
{
    return element(&r->indexes, index, sizeof(struct index));
}

static void note_moment(struct sim_raft *r, struct sim_node *n, bool is_configuration)
{
    if (r->moment == NULL || is_configuration) {
        r->moment = n;
        r->moment_is_configuration = is_configuration;
    }
}

/* ---- Time (RF5) ------------------------------------------------------------------------------ */

static unsigned right_clocks_heard(struct sim_world *w, const struct sim_node *n)
{
    unsigned count = 0;
    for (unsigned i = 0; i < w->count; i++) {
        const struct cluster_peer *p = peer_find(n->cluster, w->nodes[i].address);
        count += p != NULL && p->clock_ms != 0 && is_voter(n->cluster, p->node_id) &&
                 !w->nodes[i].had_wrong_clock;
    }
    return count;
}

static void check_time(struct sim_raft *r, const struct sim_node *n, const struct log_entry *e)
{
    struct reader reader;
    struct entry_head head;
    if (r->is_time_excused || entry_open(&reader, e->data, e->len, &head, NULL) != 0) {
        return;
    }
    const int64_t ahead_ms = (int64_t)(head.time_ms - sim_true_wall_ms(r->w->sim));
    if (ahead_ms >= -TIME_TOLERANCE_MS && ahead_ms <= TIME_TOLERANCE_MS) {
        return;
    }
    unsigned wrong_clocks = 0;
    for (unsigned i = 0; i < r->w->count; i++) {
        wrong_clocks += r->w->nodes[i].had_wrong_clock;
    }
    r->is_time_excused = true;
    if (wrong_clocks == 0 || (wrong_clocks == 1 && right_clocks_heard(r->w, n) >= 2)) {
        world_violation(r->w, "%s dates an entry %" PRId64 " s ahead of the true time", n->address,
                        ahead_ms / 1000);
    }
}

/* ---- Logs (RF2 and RF3) ---------------------------------------------------------------------- */

/* Checks an entry of a node's log. Returns false if that had been done. */
static bool check_entry(struct sim_raft *r, struct sim_node *n, uint64_t index)
{
    const struct log_cache *log = &n->cluster->log;
    const struct log_entry *e = log_cache_get(log, index);
    const size_t node = (size_t)(n - r->w->nodes);
    struct entry *known = index_at(r, index)->entries;
    while (known != NULL && known->term != e->term) {
        known = known->next;
    }
    if (known != NULL && known->seen_in[node] == r->views[node].process) {
        return false;
    }
    const uint64_t hash = hash64(e->data, e->len), previous_term = log_cache_term(log, index - 1);
    if (known == NULL) {
        known = mem_must_alloc(sizeof *known);
        *known =
            (struct entry){ e->term, previous_term, hash, .next = index_at(r, index)->entries };
        index_at(r, index)->entries = known;
        if (e->type == RAFT_COMMAND) {
            check_time(r, n, e);
        } else if (e->type == RAFT_CHANGE && index > 1) {
            note_moment(r, n, true);
        }
    }
    const bool knows_both = previous_term != 0 && known->previous_term != 0;
    if (hash != known->hash || (knows_both && previous_term != known->previous_term)) {
        world_violation(r->w, "%s has another log up to entry %" PRIu64 " of term %" PRIu64,
                        n->address, index, e->term);
    }
    known->seen_in[node] = r->views[node].process;
    return true;
}

static bool has_entry(const struct cluster *c, uint64_t index, uint64_t term)
{
    return index <= c->log.snapshot_index || log_cache_term(&c->log, index) == term;
}

static void check_truncation(struct sim_raft *r, const struct sim_node *n, const struct view *was)
{
    const struct cluster *c = n->cluster;
    if (was->last == 0 || has_entry(c, was->last, was->last_term)) {
        return;
    }
    r->counts[RARE_TRUNCATION]++;
    if (was->conf_index != 0 && !has_entry(c, was->conf_index, was->conf_term)) {
        r->counts[RARE_CONF_TRUNCATED]++;
        r->counts[RARE_CONF_PAIR_TRUNCATED] += was->has_pair;
    }
    /* By RF2, the node had every entry on the path that leads to its former last one. */
    uint64_t index = was->last, term = was->last_term;
    for (; term != 0 && !has_entry(c, index, term); index--) {
        if (index_at(r, index)->committed_term == term) {
            world_violation(r->w, "%s truncates the committed entry %" PRIu64, n->address, index);
            return;
        }
        const struct entry *e = index_at(r, index)->entries;
        while (e != NULL && e->term != term) {
            e = e->next;
        }
        term = e != NULL ? e->previous_term : 0;
    }
}

static void check_commit(struct sim_raft *r, const struct sim_node *n, const struct view *was)
{
    const struct cluster *c = n->cluster;
    for (uint64_t index = c->commit; index > was->commit && index >= c->log.first; index--) {
        const uint64_t term = log_cache_term(&c->log, index);
        struct index *at = index_at(r, index);
        if (at->committed_term != 0 && at->committed_term != term) {
            world_violation(r->w, "%s commits entry %" PRIu64 " of another term", n->address,
                            index);
        }
        at->committed_term = term;
    }
    if (c->commit > r->commit && c->commit >= c->log.first) {
        r->commit = c->commit;
        r->commit_in_term = c->raft.current_term;
    }
}

/* ---- Membership (RF4) ------------------------------------------------------------------------ */

/* Returns whether the node has two configurations that it has not applied. */
static bool check_membership(struct sim_raft *r, const struct sim_node *n)
{
    const struct cluster *c = n->cluster;
    struct span newest = buf_span(&c->conf);
    uint64_t newest_index = c->conf_index, previous_index = 0;
    unsigned unapplied = 0;
    for (uint64_t index = c->applied + 1; index <= log_cache_last(&c->log); index++) {
        const struct log_entry *e = log_cache_get(&c->log, index);
        if (e != NULL && e->type == RAFT_CHANGE) {
            newest = span_make(e->data, e->len);
            previous_index = newest_index;
            newest_index = index;
            unapplied++;
        }
    }
    struct raft_buffer used = { NULL, 0 };
    if (newest.len > 0 &&
        (newest_index != newest_conf_index(c) ||
         raft_configuration_encode(&c->raft.configuration, &used) != 0 || used.len != newest.len ||
         memcmp(used.base, newest.data, used.len) != 0)) {
        world_violation(r->w, "%s does not use its newest membership, that of entry %" PRIu64,
                        n->address, newest_index);
    }
    raft_free(used.base);
    if (newest.len > 0 && newest_index == 1 && c->raft.configuration.n != r->w->founders) {
        world_violation(r->w, "%s has a first membership that lacks a listed node", n->address);
    }
    /* Few configurations are ever truncated, so check what a truncation would bring back. */
    if (c->raft.configuration_uncommitted_index != 0 &&
        c->raft.configuration_committed_index < previous_index) {
        world_violation(r->w,
                        "%s cannot go back to its previous membership, that of entry %" PRIu64,
                        n->address, previous_index);
    }
    return unapplied >= 2;
}

/* ---- Leaders (RF1 and RF3) ------------------------------------------------------------------- */

static void check_new_leader(struct sim_raft *r, struct sim_node *n)
{
    const struct cluster *c = n->cluster;
    uint64_t *leader = element(&r->leaders, c->raft.current_term, sizeof *leader);
    if (*leader != 0) {
        world_violation(r->w, "%s is the second leader of term %" PRIu64, n->address,
                        (uint64_t)c->raft.current_term);
    }
    *leader = c->raft.id;
    /* Late votes can still elect a leader for a term before that of the commit. */
    if (c->raft.current_term > r->commit_in_term &&
        !has_entry(c, r->commit, index_at(r, r->commit)->committed_term)) {
        world_violation(r->w, "%s leads without the committed entry %" PRIu64, n->address,
                        r->commit);
    }
    r->counts[RARE_CONF_ELECTION] += newest_conf_index(c) > r->commit;
    note_moment(r, n, false);
}

static void watch_leader(struct sim_raft *r, struct sim_node *n, const struct view *was,
                         struct view *now)
{
    const struct cluster *c = n->cluster;
    const bool is_new = was->state != RAFT_LEADER || was->term != now->term;
    if (is_new) {
        check_new_leader(r, n);
    }
    for (unsigned i = 0; i < c->raft.configuration.n; i++) {
        raft_index match = 0;
        (void)raft_match_index(&c->raft, c->raft.configuration.servers[i].id, &match);
        now->matches[i] = match;
        r->counts[RARE_MATCH_LOWERED] +=
            !is_new && now->conf_index == was->conf_index && match < was->matches[i];
        r->counts[RARE_TRANSFER_BEHIND] += was->transferee == 0 && match + 2 <= now->last &&
                                           now->transferee == c->raft.configuration.servers[i].id;
    }
    now->is_sending = snapshot_send_active(c);
    r->counts[RARE_TRANSFER_FAILED] += !is_new && was->transferee != 0 && now->transferee == 0;
    if ((now->transferee != 0 && was->transferee == 0) || (now->is_sending && !was->is_sending)) {
        note_moment(r, n, false);
    }
}

/* ---- One node after an event ----------------------------------------------------------------- */

static void check_node(struct sim_raft *r, struct sim_node *n, struct view *was)
{
    const struct cluster *c = n->cluster;
    struct view now = { .process = was->process,
                        .state = c->raft.state,
                        .term = c->raft.current_term,
                        .last = log_cache_last(&c->log),
                        .commit = c->commit,
                        .transferee = raft_transferee(&c->raft),
                        .conf_index = newest_conf_index(c),
                        .has_pair = was->has_pair };
    now.last_term = log_cache_term(&c->log, now.last);
    now.conf_term = log_cache_term(&c->log, now.conf_index);
    now.is_voting = now.state == RAFT_CANDIDATE && !c->raft.candidate_state.in_pre_vote;
    r->term = now.term > r->term ? now.term : r->term;
    if (now.last != was->last || now.last_term != was->last_term ||
        now.conf_index != was->conf_index) {
        for (uint64_t index = now.last; index >= c->log.first && check_entry(r, n, index);) {
            index--;
        }
        check_truncation(r, n, was);
        const bool has_pair = check_membership(r, n);
        r->counts[RARE_CONF_PAIR] += has_pair && now.conf_index != was->conf_index;
        now.has_pair = has_pair || (was->has_pair && now.conf_index == was->conf_index);
    }
    if (now.commit > was->commit) {
        check_commit(r, n, was);
    }
    if (now.state == RAFT_LEADER) {
        watch_leader(r, n, was, &now);
    }
    r->counts[RARE_SENDING_DEPOSED] += was->is_sending && now.state != RAFT_LEADER;
    r->counts[RARE_VOTE_TIMED_OUT] +=
        was->is_voting && now.state == RAFT_CANDIDATE && (!now.is_voting || now.term > was->term);
    if (now.is_voting && !was->is_voting) {
        note_moment(r, n, false);
    }
    *was = now;
}

/* While it installs a snapshot, a node has neither its old membership nor the new one. The only
 * voter leads at once, but nothing of its term is sent or stored before its vote is. */
static bool is_in_between(const struct cluster *c)
{
    const struct driver_state *driver = c->driver_state;
    return c->installing ||
           (c->raft.state == RAFT_LEADER && driver->votes_durable != driver->votes_started);
}

void sim_raft_check(struct sim_raft *r)
{
    const struct env *turn = sim_last_turn(r->w->sim);
    for (unsigned i = 0; i < r->w->count; i++) {
        struct sim_node *n = &r->w->nodes[i];
        if (n->running && n->env == turn && !sim_is_ghost(n->env) && raft_is_running(n->cluster) &&
            !is_in_between(n->cluster)) {
            check_node(r, n, &r->views[i]);
        }
    }
}

void sim_raft_started(struct sim_raft *r, const struct sim_node *n)
{
    struct view *v = &r->views[n - r->w->nodes];
    *v = (struct view){ .process = v->process + 1 };
}

void sim_raft_count(struct sim_raft *r, enum rare_state state) { r->counts[state]++; }

uint64_t sim_raft_counted(const struct sim_raft *r, enum rare_state state)
{
    return r->counts[state];
}

uint64_t sim_raft_term(const struct sim_raft *r) { return r->term; }

bool sim_raft_has_moment(void *r) { return ((struct sim_raft *)r)->moment != NULL; }

struct sim_node *sim_raft_take_moment(struct sim_raft *r, bool *is_configuration)
{
    struct sim_node *n = r->moment;
    *is_configuration = r->moment_is_configuration;
    r->moment = NULL;
    return n;
}

struct sim_raft *sim_raft_new(struct sim_world *w)
{
    struct sim_raft *r = mem_must_alloc(sizeof *r);
    *r = (struct sim_raft){ .w = w };
    return r;
}

void sim_raft_free(struct sim_raft *r)
{
    for (size_t i = 0; i < r->indexes.len / sizeof(struct index); i++) {
        for (struct entry *e = index_at(r, i)->entries, *next; e != NULL; e = next) {
            next = e->next;
            mem_free(e);
        }
    }
    buf_free(&r->indexes);
    buf_free(&r->leaders);
    mem_free(r);
}
