/* What Usher adds to Raft for nodes that are put back from an image. check.lua runs this model, and
 * docs/concepts/safety.md states its bounds. Each step names the functions that it stands for.
 *
 * An election and a replication are one step each, and any step may happen at any time, which covers
 * lost messages and partitions. There are at most three voters, so a majority is one node or two.
 *
 * -DALLOW_X permits a documented exception, and -DWITHOUT_X removes a guard. */

#ifndef NODES
#define NODES 3
#endif
#ifndef FOUNDERS
#define FOUNDERS 7 /* A set of nodes, with one bit for each. */
#endif
#ifndef ENTRIES
#define ENTRIES 3 /* In all histories together. */
#endif
#ifndef IMAGES
#define IMAGES 2
#endif
#define TERMS  3
#define LENGTH 3 /* Of one log. */

/* An entry's number is also its time. Entry 0 is the first membership. */
typedef Entry {
    unsigned term : 2;
    unsigned voters : 4;     /* The newest membership, */
    unsigned conf_index : 2; /* and its index. */
    unsigned digest : 3;     /* The leader's state before the entry, as the entry before it. */
    unsigned grown : 3;      /* The record `grown`, or 0. */
    bit is_sale
}
typedef Disk {
    unsigned term : 2;
    unsigned last : 2;
    unsigned conf_index : 2; /* The newest membership in this log. */
    unsigned noted : 2; /* journal_noted_commit() */
    bit has_led_alone;
    byte log[LENGTH + 1]
}
typedef Memory {
    unsigned applied : 2;
    unsigned heard : 2; /* heard_conf_index */
    bit leads;
    bit has_mismatch; /* At the entry after `applied`. */
    bit is_quarantined;
    bit has_asked
}

Entry entry[ENTRIES + 1];
Disk disk[NODES], image[NODES];
Memory node[NODES];
byte entries, images, has_image;

/* What only an observer knows. */
byte members = FOUNDERS, removed; /* By the newest committed membership. */
byte newest_leader = NODES;
byte forgetful;    /* The nodes that were put back, and have not caught up. */
byte found_out;    /* The nodes that have been quarantined since. */
byte acknowledged; /* The cluster's sales, with one bit for each entry. */
byte sold_alone;   /* The sales of an image that leads alone, */
byte lone_seller;  /* and that node, as a set. */

/* The laws. A failed assertion prints the name. */
hidden byte keeps_acknowledged_sales = 1, diverged_node_stays_out = 1, keeps_lone_sales = 1;
hidden byte sound_node_stays_in = 1, majority_settles_mismatch = 1, old_image_closes_nothing = 1;
#ifdef ONLY_LAW
#define CHECK(law, condition) law = (condition); assert(ONLY_LAW)
#else
#define CHECK(law, condition) law = (condition); assert(law)
#endif

byte n, m; /* The two nodes of a step. */
hidden byte i, k, set, count, others, is_refused;

#define BIT(x)          (1 << (x))
#define HAS(s, x)       (((s) & BIT(x)) != 0)
#define SIZE(s)         (((s) & 1) + ((s) >> 1 & 1) + ((s) >> 2 & 1) + ((s) >> 3 & 1))
#define AT(x, index)    entry[disk[x].log[index]]
#define TIP(x)          AT(x, disk[x].last)
#define VOTERS(x)       AT(x, disk[x].conf_index).voters
#define IS_SOLE(x)      (VOTERS(x) == BIT(x))
#define IS_OUTDATED(x)  (IS_SOLE(x) && node[x].heard > disk[x].conf_index)
#define RUNS(x)         (!node[x].is_quarantined)
#define IS_LONE_COPY(x) (HAS(forgetful, x) && IS_SOLE(x))
#define WROTE_ALONE(x, index) (AT(x, index).voters == BIT(x))

/* send_membership() */
#ifdef WITHOUT_NOTED_MEMBERSHIP
#define TOLD_MEMBERSHIP(x) AT(x, node[x].applied).conf_index
#else
#define TOLD_MEMBERSHIP(x) AT(x, disk[x].noted).conf_index
#endif

/* may_campaign() */
#ifdef WITHOUT_CAMPAIGN_BAN
#define MAY_CAMPAIGN(x) (!IS_OUTDATED(x))
#else
#define MAY_CAMPAIGN(x) (!IS_OUTDATED(x) && !node[x].has_mismatch)
#endif

/* Sets `set` to the sales in a log up to an index. */
inline collect_sales(x, index) {
    set = 0;
    for (k : 1 .. index) { set = set | AT(x, k).is_sale << disk[x].log[k] }
}

inline copy_disk(to, from) {
    to.term = from.term; to.last = from.last; to.conf_index = from.conf_index;
    to.noted = from.noted; to.has_led_alone = from.has_led_alone;
    for (k : 0 .. LENGTH) { to.log[k] = from.log[k] }
}

/* quarantine_enter(), and store_quarantine() if led_alone.c has its proof. */
inline quarantine(x, has_proof) {
    CHECK(sound_node_stays_in, HAS(forgetful | lone_seller, x));
#ifndef WITHOUT_STORED_QUARANTINE
    disk[x].has_led_alone = disk[x].has_led_alone || has_proof;
#endif
    found_out = found_out | (has_proof) << x;
    node[x].is_quarantined = true;
    node[x].leads = false
}

/* apply_replicated() and mismatch_begin(). The digest of a membership stands for that of the record
 * which follows it. */
inline apply(x, index) {
    do
    :: node[x].applied < index && !node[x].has_mismatch ->
        if
        :: AT(x, node[x].applied + 1).digest == disk[x].log[node[x].applied] -> node[x].applied++
        :: else -> node[x].has_mismatch = true
        fi
    :: else -> break
    od;
    skip
}

/* The leader n commits its log, and responds to the clients. */
inline commit() {
    disk[n].noted = disk[n].last;
    apply(n, disk[n].last);
    collect_sales(n, disk[n].last);
    if
    :: IS_LONE_COPY(n) ->
        sold_alone = sold_alone | BIT(disk[n].log[disk[n].last]);
        lone_seller = BIT(n);
#ifndef EXCUSE_LONE_SALES
        CHECK(keeps_acknowledged_sales, false) /* The cluster will never have this one. */
#endif
    :: else ->
        CHECK(keeps_acknowledged_sales, (acknowledged & ~set) == 0);
        CHECK(diverged_node_stays_out, (sold_alone & set) == 0);
        acknowledged = acknowledged | set;
        removed = (removed | members) & ~VOTERS(n);
        members = VOTERS(n)
    fi
}

/* cluster_start() and led_alone_load() */
inline restart(x) {
    node[x].applied = 0; node[x].heard = 0;
    node[x].leads = false; node[x].has_mismatch = false; node[x].has_asked = false;
    node[x].is_quarantined = disk[x].has_led_alone
}

/* ---- Elections: libraft, with on_timer() and sole_voter_run() -------------------------------- */

#define QUORUM (BIT(n) | BIT(m)) /* n is elected with the vote of m, or alone if they are equal. */
/* Founders are alike, so node 0 wins the first election. */
#define WINS \
    (RUNS(n) && RUNS(m) && !node[n].leads && MAY_CAMPAIGN(n) && (QUORUM & ~VOTERS(n)) == 0 && \
     (n != m || IS_SOLE(n)) && (newest_leader != NODES || n == 0 && m <= 1) && \
     disk[n].term < TERMS && disk[m].term <= disk[n].term && \
     (TIP(n).term > TIP(m).term || TIP(n).term == TIP(m).term && disk[n].last >= disk[m].last))

/* Sets `is_refused` if the election is an exception that is not allowed. */
inline classify_election() {
    is_refused = true;
    if
    :: (QUORUM & forgetful) == 0 -> is_refused = false
    :: else ->
        if
        :: n == m ->
#if defined(ALLOW_NO_CONTACT) || defined(WITHOUT_ASKING)
            is_refused = false
#else
            is_refused = !node[n].has_asked
#endif
#ifdef ALLOW_REMOVED_VOTER
        :: n != m && (QUORUM & removed) != 0 -> is_refused = false
#endif
#ifdef ALLOW_MAJORITY_PUT_BACK
        :: n != m && (QUORUM & removed) == 0 && (QUORUM & ~forgetful) == 0 -> is_refused = false
#endif
#ifdef ALLOW_FORGOTTEN_VOTES
        :: n != m && (QUORUM & removed) == 0 && (QUORUM & ~forgetful) != 0 -> is_refused = false
#endif
        :: else
        fi
    fi
}

inline elect() {
    classify_election();
    if
    :: is_refused
    :: else ->
        printf("%d is elected with the vote of %d\n", n, m);
        CHECK(diverged_node_stays_out, !node[n].has_mismatch && !HAS(found_out, n));
        node[m].leads = false;
        disk[n].term++;
        disk[m].term = disk[n].term;
        node[n].leads = true;
        if
        :: IS_LONE_COPY(n)
        :: else -> newest_leader = n; forgetful = forgetful & ~QUORUM
        fi
    fi
}

/* sole_voter_on_frame(), and has_proof() in led_alone.c */
inline hear_membership() {
    printf("%d hears the membership of %d\n", n, m);
    node[n].has_asked = node[n].has_asked || HAS(members & ~forgetful, m);
    node[n].heard = (TOLD_MEMBERSHIP(m) > node[n].heard -> TOLD_MEMBERSHIP(m) : node[n].heard);
    if
    :: IS_OUTDATED(n) && (node[n].leads || !RUNS(n) || disk[n].last >= node[n].heard) -> quarantine(n, true)
    :: else
    fi
}

/* ---- New entries: propose_run(), member_run() and record_growth() ---------------------------- */

#define MAY_APPEND (node[n].leads && !node[n].has_mismatch && entries < ENTRIES && disk[n].last < LENGTH)
/* Joiners are alike, so they join in the order of their numbers. */
#define IS_NEXT_JOINER (SIZE(VOTERS(n)) < 3 && (VOTERS(n) | removed) == BIT(m) - 1)
/* The joiner m has caught up as a learner, or the follower m is removed. */
#define MAY_CHANGE \
    (n != m && !IS_LONE_COPY(n) && disk[n].noted == disk[n].last && \
     (HAS(VOTERS(n), m) || IS_NEXT_JOINER && RUNS(m) && !HAS(forgetful, m) && \
      disk[m].log[disk[m].last] == disk[n].log[disk[n].last] && disk[m].noted == disk[n].noted))

/* A sale if n is m, and otherwise a membership that adds or removes m. */
inline append() {
    i = node[n].applied; /* A new leader first applies its whole log. */
    apply(n, disk[n].last);
    if
    :: node[n].has_mismatch
    :: else ->
        node[n].applied = i;
        entries++;
        entry[entries].term = disk[n].term;
        entry[entries].digest = disk[n].log[disk[n].last];
        entry[entries].is_sale = (n == m);
        entry[entries].voters = (n == m -> VOTERS(n) : VOTERS(n) ^ BIT(m));
        entry[entries].conf_index = (n == m -> disk[n].conf_index : disk[n].last + 1);
        entry[entries].grown = (n != m && IS_SOLE(n) -> entries : TIP(n).grown);
        printf("%d appends entry %d, a sale: %d, voters: %d\n", n, entries, n == m, entry[entries].voters);
        disk[n].last++;
        disk[n].log[disk[n].last] = entries;
        disk[n].conf_index = entry[entries].conf_index;
        if
        :: IS_SOLE(n) -> commit()
        :: else
        fi
    fi
}

/* ---- Replication: accept_message(), libraft, and may_replace_state() for a snapshot ---------- */

/* sole_voter_must_not_lead(). The learner of an old image is a member by now. */
#ifdef WITHOUT_SILENCE
#define LONE_COPY_SENDS HAS(members, m)
#else
#define LONE_COPY_SENDS (HAS(members, m) && TOLD_MEMBERSHIP(m) <= disk[n].conf_index)
#endif
/* A node that follows a deposed leader has forgotten a vote. */
#ifdef ALLOW_FORGOTTEN_VOTES
#define MAY_FOLLOW true
#else
#define MAY_FOLLOW (!HAS(forgetful, m) || n == newest_leader)
#endif
#define IS_LISTED (IS_LONE_COPY(n) -> LONE_COPY_SENDS : (HAS(VOTERS(n), m) || IS_NEXT_JOINER))
#define REACHES   (n != m && node[n].leads && RUNS(m) && MAY_FOLLOW && IS_LISTED)

/* Sets i to the first index at which Raft sees that m lacks the entry of n. */
inline find_difference() {
    i = 1;
    do
    :: i <= disk[n].last && i <= disk[m].last && AT(n, i).term == AT(m, i).term -> i++
    :: else -> break
    od;
    skip
}

inline take_entries() {
    if
    :: i <= disk[n].last ->
        for (k : i .. LENGTH) { disk[m].log[k] = disk[n].log[k] }
        disk[m].last = disk[n].last;
        disk[m].conf_index = 0;
        for (k : 1 .. disk[m].last) { disk[m].conf_index = (AT(m, k).is_sale -> disk[m].conf_index : k) }
        disk[m].noted = (disk[m].noted >= i -> i - 1 : disk[m].noted);
        node[m].applied = (node[m].applied >= i -> i - 1 : node[m].applied)
    :: else
    fi;
    if
    :: HAS(VOTERS(n), m) && TIP(n).term == disk[n].term && disk[n].noted < disk[n].last -> commit()
    :: else
    fi;
    disk[m].noted = (disk[n].noted > disk[m].noted -> disk[n].noted : disk[m].noted);
    apply(m, disk[n].noted);
    forgetful = (n == newest_leader && !IS_SOLE(m) -> forgetful & ~BIT(m) : forgetful)
}

/* led_alone_check_snapshot() */
#define IS_LATE(index) \
    (WROTE_ALONE(m, index) && disk[m].log[index] > TIP(n).grown && \
     entry[TIP(n).grown].conf_index > AT(m, index).conf_index)
#define WROTE_AFTER_GROWTH (IS_LATE(1) || IS_LATE(2) || IS_LATE(3))

inline replicate(is_snapshot) {
    printf("%d sends to %d, as a snapshot: %d\n", n, m, is_snapshot);
    find_difference();
    if
    :: disk[m].term > disk[n].term -> /* libraft deposes n. */
        disk[n].term = disk[m].term;
        node[n].leads = false
    :: disk[m].term <= disk[n].term && node[m].leads && (disk[m].term == disk[n].term || IS_SOLE(m)) ->
        quarantine(m, IS_OUTDATED(m)) /* excludes_leader() */
    :: else ->
        disk[m].term = disk[n].term;
        node[m].leads = false;
        if
#ifndef WITHOUT_COMMIT_CHECK
        :: !is_snapshot && i <= disk[n].last && i <= disk[m].noted -> /* contradicts_commit() */
            quarantine(m, IS_OUTDATED(m))
#endif
#ifndef WITHOUT_GROWTH_TIME
        :: is_snapshot && WROTE_AFTER_GROWTH -> quarantine(m, true)
#endif
        :: else ->
            if
            :: is_snapshot -> i = 1; node[m].has_mismatch = false
            :: else
            fi;
            take_entries()
        fi
    fi;
    collect_sales(m, disk[m].last);
    CHECK(keeps_lone_sales, !HAS(lone_seller, m) || (sold_alone & ~set) == 0)
}

/* ---- Mismatches: find_answer() and compare_digests() ----------------------------------------- */

/* A node remembers only the digest before its newest entry. */
#ifdef WITHOUT_PASSED_ANSWER
#define ANSWERS(x) (node[x].applied <= i + 1)
#else
#define ANSWERS(x) true
#endif

inline settle() {
    printf("%d asks for digests\n", n);
    i = node[n].applied;
    count = 0; others = 0; set = 0;
    for (k : 0 .. NODES - 1) {
        if
        :: HAS(VOTERS(n), k) && node[k].applied >= i ->
            if
            :: disk[k].log[i] == disk[n].log[i] -> count = count + ANSWERS(k)
            :: else -> others = others + ANSWERS(k); set++
            fi
        :: else
        fi
    }
    k = SIZE(VOTERS(n)) / 2 + 1;
    CHECK(majority_settles_mismatch, set < k || others >= k);
    if
    :: others >= k -> quarantine(n, WROTE_ALONE(n, i))
#ifdef WITHOUT_SECOND_OPINION
    :: count >= k ->
#else
    :: count >= k && (k > 1 || node[n].leads) ->
#endif
        CHECK(diverged_node_stays_out, !HAS(lone_seller, n) || IS_SOLE(n) && node[n].leads);
        node[n].has_mismatch = false;
        node[n].applied++ /* salvage_entry() */
    :: else
    fi
}

/* ---- Reports: history_report(), history_compare(), and compare_members() in rollback.lua ----- */

inline compare_report() {
    printf("%d reads the report of %d\n", n, m);
    i = (node[m].has_mismatch -> node[m].applied : disk[m].noted);
    collect_sales(n, disk[n].last);
    others = set;
    collect_sales(m, i);
    set = set & ~others; /* The sales that the leader lacks. */
    is_refused = set != 0 && (i > disk[n].last || disk[m].log[i] != disk[n].log[i]);
#ifndef WITHOUT_SEVERAL_VOTERS
    is_refused = is_refused && !disk[m].has_led_alone && !WROTE_ALONE(m, i);
#endif
    CHECK(old_image_closes_nothing, !is_refused || (set & acknowledged) != 0)
}

/* ---- The operator ---------------------------------------------------------------------------- */

inline put_back() {
    printf("%d is put back\n", n);
    copy_disk(disk[n], image[n]);
    image[n].term = 0; image[n].last = 0; image[n].conf_index = 0; image[n].noted = 0;
    for (k : 0 .. LENGTH) { image[n].log[k] = 0 }
    has_image = has_image & ~BIT(n);
    forgetful = forgetful | BIT(n);
    restart(n)
}

/* recover_write(), after the other disks are lost. */
inline recover() {
    printf("%d is recovered\n", n);
    collect_sales(n, disk[n].last);
    CHECK(keeps_acknowledged_sales, (acknowledged & ~set) == 0)
}

#define IS_UNUSED(x) (!HAS(forgetful | lone_seller | found_out, x))

/* These leave out steps that change nothing which another step reads. */
#define HEARING_MATTERS (HAS(forgetful, n) || TOLD_MEMBERSHIP(m) > disk[n].conf_index)
#ifdef WITHOUT_NOTED_MEMBERSHIP
#define RESTART_MATTERS(x) true
#else
#define RESTART_MATTERS(x) (node[x].leads || node[x].has_mismatch || !RUNS(x) || !IS_UNUSED(x))
#endif

active proctype cluster() {
    entry[0].voters = FOUNDERS;
end:
    do
    :: atomic {
        select (n : 0 .. NODES - 1);
        select (m : 0 .. NODES - 1);
        if
        :: d_step { WINS -> elect() }
        :: d_step { n != m && IS_SOLE(n) && HEARING_MATTERS -> hear_membership() }
        :: d_step { MAY_APPEND && (n == m || MAY_CHANGE) -> append() }
        :: d_step { REACHES -> replicate(false) }
        :: d_step { REACHES && disk[n].noted == disk[n].last && disk[n].last > disk[m].last &&
                    node[n].applied == disk[n].last -> replicate(true) }
        :: d_step { n == m && RUNS(n) && node[n].has_mismatch -> settle() }
        :: d_step { n != m && n == newest_leader && node[n].leads && !IS_LONE_COPY(n) &&
                    node[n].applied == disk[n].last && HAS(VOTERS(n), m) -> compare_report() }
        :: d_step { n == m && RESTART_MATTERS(n) -> printf("%d restarts\n", n); restart(n) }
        :: d_step { n == m && images < IMAGES && !HAS(has_image, n) && HAS(members, n) && IS_UNUSED(n) ->
                    printf("%d is imaged\n", n);
                    copy_disk(image[n], disk[n]); has_image = has_image | BIT(n); images++ }
        /* A cluster of one that is put back is the exception ALLOW_MAJORITY_PUT_BACK at its simplest. */
        :: d_step { n == m && HAS(has_image, n) && HAS(members, n) && SIZE(members) > 1 && IS_UNUSED(n) ->
                    put_back() }
#ifdef ALLOW_LOST_DISKS
        :: d_step { n == m && HAS(members, n) -> recover() }
#endif
        :: else
        fi;
        n = 0; m = 0
    }
    od
}
