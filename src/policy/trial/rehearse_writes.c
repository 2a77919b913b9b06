/* Reduces effects to a sorted list of writes, so that two lists can be compared in one pass. */
#include "policy/trial/rehearse_writes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/text.h"
#include "store/effects/effect.h"
#include "store/jobs.h"
#include "store/ledger/ledger.h"

#define SHOWN_BYTES_MAX  60
#define VALUE_TEXT_BYTES (SHOWN_BYTES_MAX + 16)
#define PLUGIN_DATA      POLICY_INTERNAL_PREFIX "plugin-data/"
#define JOB_DUE_DIGITS   10 /* A job's ID begins with the time at which it is due. */

/* A difference in an earlier target is reported first. Usher's own keys come last, because they
 * mostly follow from another write. */
enum target {
    TARGET_LEDGER,
    TARGET_KEY,
    TARGET_PLUGIN_KEY,
    TARGET_METADATA,
    TARGET_BLOCK,
    TARGET_JOB,
    TARGET_MESSAGE,
    TARGET_INTERNAL_KEY,
    TARGETS
};

struct write {
    enum target target;
    struct span name, detail; /* They identify it among the writes to its target. */
    struct span value;
    struct span before; /* For a key or metadata, the stored value. */
    int64_t number;     /* An amount of money, or a hash of what `value` lacks. */
    size_t position;    /* In the transaction. */
};

static bool starts_with(struct span s, const char *prefix)
{
    return s.len >= strlen(prefix) && memcmp(s.data, prefix, strlen(prefix)) == 0;
}

/* The last write to such a target replaces the earlier ones. */
static bool is_replaced(enum target t)
{
    return t == TARGET_KEY || t == TARGET_PLUGIN_KEY || t == TARGET_INTERNAL_KEY ||
           t == TARGET_METADATA;
}

/* ---- Reading ---- */

static void add(struct writes *w, struct write one)
{
    one.position = w->list.len;
    buf_put(&w->list, &one, sizeof one);
}

static void add_key(struct writes *w, const struct store *s, const struct effect *f)
{
    struct write one = { .target = TARGET_KEY, .name = f->id, .value = f->text };
    if (starts_with(f->id, PLUGIN_DATA)) {
        one.target = TARGET_PLUGIN_KEY;
    } else if (starts_with(f->id, POLICY_INTERNAL_PREFIX)) {
        one.target = TARGET_INTERNAL_KEY;
    }
    if (!store_kv(s, f->id, &one.before)) {
        one.before = SPAN_EMPTY;
    }
    add(w, one);
}

static void add_metadata(struct writes *w, const struct store *s, const struct effect *f)
{
    const struct order *o = store_order(s, f->id);
    add(w, (struct write){ .target = TARGET_METADATA,
                           .name = f->id,
                           .value = f->text,
                           .before = o != NULL ? order_metadata(o) : SPAN_EMPTY });
}

static void add_amounts(struct writes *w, const struct effect *f)
{
    const char *kind = ledger_kind_name((enum ledger_kind)f->ledger_kind);
    add(w, (struct write){ .target = TARGET_LEDGER, .name = span_of(kind), .number = f->amount });
    add(w, (struct write){ .target = TARGET_LEDGER, .name = span_of("kept"), .number = f->kept });
}

static void add_blocks(struct writes *w, const struct effect *f)
{
    for (uint32_t i = 0; i < f->places_count; i++) {
        const struct place *p = &f->places[i];
        uint64_t hash = hash_mix(hash_mix(p->event, p->number), hash_mix(p->count, f->kind));
        add(w, (struct write){ .target = TARGET_BLOCK, .number = (int64_t)(hash >> 1) });
    }
}

static void add_job(struct writes *w, const struct effect *f)
{
    uint64_t due = hash64(f->id.data, f->id.len < JOB_DUE_DIGITS ? f->id.len : JOB_DUE_DIGITS);
    uint64_t options = hash_mix(due, hash_mix((uint64_t)f->job_action, f->job_attempts_max));
    add(w, (struct write){ .target = TARGET_JOB,
                           .name = f->id2,
                           .detail = f->id3,
                           .value = f->text,
                           .number = (int64_t)(options >> 1) });
}

static void add_effect(struct writes *w, const struct store *s, const struct effect *f)
{
    switch (f->kind) {
    case EFFECT_KV_SET: add_key(w, s, f); break;
    case EFFECT_TAKE: add_metadata(w, s, f); break;
    case EFFECT_AMEND:
        if (f->set & SET_METADATA) {
            add_metadata(w, s, f);
        }
        break;
    case EFFECT_LEDGER: add_amounts(w, f); break;
    case EFFECT_BLOCK:
    case EFFECT_UNBLOCK: add_blocks(w, f); break;
    case EFFECT_JOB: add_job(w, f); break;
    case EFFECT_EMIT:
        add(w, (struct write){ .target = TARGET_MESSAGE, .name = f->id, .value = f->text });
        break;
    default: break;
    }
}

static int compare_spans(struct span a, struct span b)
{
    if (a.len != b.len) {
        return a.len < b.len ? -1 : 1;
    }
    return a.len == 0 ? 0 : memcmp(a.data, b.data, a.len);
}

static int compare_names(const struct write *a, const struct write *b)
{
    if (a->target != b->target) {
        return a->target < b->target ? -1 : 1;
    }
    int order = compare_spans(a->name, b->name);
    return order != 0 ? order : compare_spans(a->detail, b->detail);
}

static int compare_values(const struct write *a, const struct write *b)
{
    if (a->number != b->number) {
        return a->number < b->number ? -1 : 1;
    }
    return compare_spans(a->value, b->value);
}

static int compare_writes(const void *x, const void *y)
{
    const struct write *a = x, *b = y;
    int order = compare_names(a, b);
    if (order != 0) {
        return order;
    }
    if (is_replaced(a->target)) {
        return a->position < b->position ? -1 : a->position > b->position;
    }
    return compare_values(a, b);
}

static bool changes_nothing(const struct write *one)
{
    if (one->target == TARGET_LEDGER) {
        return one->number == 0;
    }
    return is_replaced(one->target) && compare_spans(one->value, one->before) == 0;
}

/* Reduces the sorted writes to their net result, and returns how many remain. */
static size_t reduce(struct write *list, size_t count)
{
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_repeated = i + 1 < count && compare_names(&list[i], &list[i + 1]) == 0;
        if (is_repeated && list[i].target == TARGET_LEDGER) {
            list[i + 1].number = (int64_t)((uint64_t)list[i + 1].number + (uint64_t)list[i].number);
        } else if (!(is_repeated && is_replaced(list[i].target)) && !changes_nothing(&list[i])) {
            list[kept++] = list[i];
        }
    }
    return kept;
}

bool writes_read(struct writes *w, const struct store *s, struct span effects)
{
    struct reader r;
    struct effect f;
    struct error e = { 0 };
    buf_clear(&w->list);
    w->ignored = 0;
    reader_init(&r, effects.data, effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, &w->scratch, &e) == 0) {
        add_effect(w, s, &f);
    }
    struct write *list = (void *)w->list.data;
    if (w->list.len > 0) {
        qsort(list, w->list.len / sizeof *list, sizeof *list, compare_writes);
        w->list.len = reduce(list, w->list.len / sizeof *list) * sizeof *list;
    }
    return !w->list.failed && e.code != ERR_NOMEM;
}

void writes_free(struct writes *w)
{
    buf_free(&w->list);
    buf_free(&w->scratch);
}

/* ---- Describing a difference ---- */

/* Writes what one side has. `own` is its write or NULL, and `other` is the other side's. */
static const char *value_text(const struct write *own, const struct write *other,
                              char out[VALUE_TEXT_BYTES])
{
    struct span value = own != NULL ? own->value : other->before;
    struct span shown = text_beginning(value, SHOWN_BYTES_MAX);
    if (value.len == 0) {
        return "nothing";
    }
    (void)snprintf(out, VALUE_TEXT_BYTES, "%.*s%s", SPAN_ARG(shown),
                   shown.len < value.len ? "..." : "");
    return out;
}

/* The rest of such a key, and its value, may be a secret. */
static struct span kind_of_key(struct span key)
{
    size_t end = 1;
    while (end < key.len &&
           (key.data[end] == '-' || (key.data[end] >= 'a' && key.data[end] <= 'z'))) {
        end++;
    }
    return span_make(key.data + 1, end - 1);
}

/* A plugin's key, and its value, may be a secret too. */
static struct span plugin_of_key(struct span key)
{
    const char *name = key.data + strlen(PLUGIN_DATA);
    const char *slash = memchr(name, '/', key.len - strlen(PLUGIN_DATA));
    return span_make(name, slash != NULL ? (size_t)(slash - name) : 0);
}

static const char *fate_of(const struct write *was, const struct write *now)
{
    if (was == NULL) {
        return "is new";
    }
    return now == NULL ? "is gone" : "is different";
}

/* One of the two writes may be NULL. */
static enum difference describe(const struct write *was, const struct write *now, char *text)
{
    const struct write *one = was != NULL ? was : now;
    ASSERT(one != NULL);
    const size_t room = ERROR_MESSAGE_BYTES;
    char was_buffer[VALUE_TEXT_BYTES], now_buffer[VALUE_TEXT_BYTES];
    const char *before = value_text(was, one, was_buffer);
    const char *after = value_text(now, one, now_buffer);
    struct span name = one->name;
    switch (one->target) {
    case TARGET_LEDGER:
        (void)snprintf(text, room, "the ledger has %.*s %lld instead of %lld", SPAN_ARG(name),
                       now != NULL ? (long long)now->number : 0,
                       was != NULL ? (long long)was->number : 0);
        return DIFFERENCE_LEDGER;
    case TARGET_KEY:
        (void)snprintf(text, room, "the key %.*s has %s instead of %s",
                       SPAN_ARG(text_beginning(name, SHOWN_BYTES_MAX)), after, before);
        return DIFFERENCE_DATA;
    case TARGET_PLUGIN_KEY:
        (void)snprintf(text, room, "the data of the plugin %.*s is different",
                       SPAN_ARG(plugin_of_key(name)));
        return DIFFERENCE_DATA;
    case TARGET_METADATA:
        (void)snprintf(text, room, "the order's metadata is different");
        return DIFFERENCE_DATA;
    case TARGET_BLOCK:
        (void)snprintf(text, room, "other seats are blocked");
        return DIFFERENCE_DATA;
    case TARGET_JOB:
        (void)snprintf(text, room, "a job %.*s/%.*s %s", SPAN_ARG(name), SPAN_ARG(one->detail),
                       fate_of(was, now));
        return DIFFERENCE_JOBS;
    case TARGET_MESSAGE:
        (void)snprintf(text, room, "a message %.*s %s",
                       SPAN_ARG(text_beginning(name, SHOWN_BYTES_MAX)), fate_of(was, now));
        return DIFFERENCE_MESSAGES;
    default:
        (void)snprintf(text, room, "Usher's data of the kind %.*s is different",
                       SPAN_ARG(text_beginning(kind_of_key(name), SHOWN_BYTES_MAX)));
        return DIFFERENCE_DATA;
    }
}

/* ---- Comparing ---- */

/* Returns the writes to one target, which are adjacent. */
static const struct write *writes_to(const struct writes *w, enum target target, size_t *count)
{
    const struct write *list = (const void *)w->list.data, *first = NULL;
    *count = 0;
    for (size_t i = 0; i < w->list.len / sizeof *list; i++) {
        if (list[i].target == target && (*count)++ == 0) {
            first = &list[i];
        }
    }
    return first;
}

static enum difference compare_target(const struct writes *was, const struct writes *now,
                                      enum target target, char *text)
{
    size_t a_count, b_count;
    const struct write *a = writes_to(was, target, &a_count), *b = writes_to(now, target, &b_count);
    for (size_t i = 0; i < a_count || i < b_count; i++) {
        if (i >= a_count || (i < b_count && compare_names(&a[i], &b[i]) > 0)) {
            return describe(NULL, &b[i], text);
        }
        if (i >= b_count || compare_names(&a[i], &b[i]) < 0) {
            return describe(&a[i], NULL, text);
        }
        if (compare_values(&a[i], &b[i]) != 0) {
            return describe(&a[i], &b[i], text);
        }
    }
    return DIFFERENCE_NONE;
}

void writes_ignore_plugins(struct writes *w)
{
    w->ignored |= 1u << TARGET_PLUGIN_KEY | 1u << TARGET_INTERNAL_KEY;
}

void writes_ignore_unstable(struct writes *w, const struct writes *a, const struct writes *b)
{
    char text[ERROR_MESSAGE_BYTES];
    for (enum target target = 0; target < TARGETS; target++) {
        w->ignored |= compare_target(a, b, target, text) != DIFFERENCE_NONE ? 1u << target : 0;
    }
}

enum difference writes_compare(const struct writes *was, const struct writes *now,
                               char text[ERROR_MESSAGE_BYTES])
{
    enum difference kind = DIFFERENCE_NONE;
    for (enum target target = 0; target < TARGETS && kind == DIFFERENCE_NONE; target++) {
        if (((was->ignored | now->ignored) & 1u << target) == 0) {
            kind = compare_target(was, now, target, text);
        }
    }
    return kind;
}
