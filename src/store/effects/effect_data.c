/* Implements the effects (logged state changes) that modify key-value data, policies, cluster
 * records and the stored results of requests. This file also interns the names of ticket types and
 * the reasons for blocking seats. */
#include <string.h>

#include "base/text.h"
#include "store/effects/effects_impl.h"

int intern_name(struct store *s, struct span text, uint32_t *id, struct error *e)
{
    *id = 0;
    if (text.len == 0) {
        return 0;
    }
    if (text.len > NAME_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG,
                         "the ticket type or reason has %zu bytes, but the limit is %d", text.len,
                         NAME_BYTES_MAX);
    }
    *id = name_find(s, text);
    if (*id != 0) {
        return 0;
    }
    /* names_len includes the unused ID 0, so it is one more than the number of names. */
    if (s->names_len > NAMES_MAX) {
        return error_set(e, ERR_LIMIT,
                         "cannot store more than %d different ticket types, items and reasons",
                         NAMES_MAX);
    }
    struct name *n = undo_reserve(s, 1) ? name_make(s, text) : NULL;
    if (n == NULL) {
        return no_memory(e);
    }
    *id = n->id;
    apply_change(s, (struct undo){ .kind = UNDO_NAME, .new.p = n });
    return 0;
}

int change_kv(struct store *s, struct kv_node *old, struct span key, struct span value,
              struct error *e)
{
    struct kv_node *fresh = NULL;
    if (value.len > 0) {
        fresh = kv_make(s, key, value);
        if (fresh == NULL) {
            return no_memory(e);
        }
    } else if (old == NULL) {
        return 0; /* The key to delete does not exist. */
    }
    if (!undo_reserve(s, 1)) {
        kv_free(s, fresh);
        return no_memory(e);
    }
    apply_change(s, (struct undo){ .kind = UNDO_KV, .old.p = old, .new.p = fresh });
    return 0;
}

int do_kv_set(struct store *s, const struct effect *f, struct error *e)
{
    if (f->id.len == 0 || f->id.len > KV_KEY_BYTES_MAX || !text_is_utf8(f->id)) {
        return error_set(e, ERR_BADARG, "a key must be 1 to %d bytes of UTF-8", KV_KEY_BYTES_MAX);
    }
    if (f->text.len > KV_VALUE_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "the value has %zu bytes, but the limit is %d", f->text.len,
                         KV_VALUE_BYTES_MAX);
    }
    int rc = items_check_key(s, f->id, f->text, e);
    return rc != 0 ? rc : change_kv(s, kv_find(s, f->id), f->id, f->text, e);
}

/* ---- Results ---- */

/* Removes the `count` oldest request results, as a change that can be undone. */
static int drop_results(struct store *s, uint32_t count, struct error *e)
{
    if (count == 0) {
        return 0;
    }
    if (!undo_reserve(s, 1)) {
        return no_memory(e);
    }
    apply_change(s, (struct undo){ .kind = UNDO_RESULT_DROP, .word = count });
    return 0;
}

/* Makes a stored request result refer to the order `id`, or to no order if that ID does not exist.
 * A result can refer to two orders, and `i` (0 or 1) selects which reference is set. Slots are
 * reused, so a reference consists of the order's slot and its serial number. */
static void set_result_order(const struct store *s, struct result_entry *r, int i, struct span id)
{
    r->slot[i] = id.len > 0 ? order_find(s, id) : 0;
    r->serial[i] = r->slot[i] != 0 ? (uint32_t)record_at(s, r->slot[i])->serial : 0;
}

int do_result(struct store *s, const struct effect *f, struct error *e)
{
    if (f->request.len == 0 || f->request.len > ID_BYTES_MAX || f->user.len > ID_BYTES_MAX) {
        return error_set(e, ERR_BADARG, "a request id must be 1 to %d bytes long", ID_BYTES_MAX);
    }
    uint32_t key[4];
    result_key(f->user, f->request, key);
    if (result_find(s, key) != NULL) {
        return error_set(e, ERR_CONFLICT, "request %.*s already has a result",
                         SPAN_ARG(f->request));
    }
    /* At the limit, the oldest result is dropped to make space. */
    int rc = results_total(s) >= RESULTS_MAX ? drop_results(s, 1, e) : 0;
    if (rc != 0) {
        return rc;
    }
    if (!undo_reserve(s, 1) || !results_reserve(s)) {
        return no_memory(e);
    }
    struct result_entry *r = result_push(s);
    memcpy(r->key, key, sizeof key);
    /* To keep the entry small, wide values are split into a low 32-bit part and a high part. */
    r->args[0] = (uint32_t)f->args_digest;
    r->args[1] = (uint32_t)(f->args_digest >> 32);
    r->index_low = (uint32_t)s->index;
    r->index_high = (uint16_t)(s->index >> 32);
    r->time_low = (uint32_t)s->time_ms;
    r->time_high = (uint16_t)(s->time_ms >> 32);
    r->code = (uint16_t)f->code;
    /* f->id2 and f->id3 are the IDs of the orders that the request affected, if any. */
    set_result_order(s, r, 0, f->id2);
    set_result_order(s, r, 1, f->id3);
    apply_change(s, (struct undo){ .kind = UNDO_RESULT });
    return 0;
}

int do_result_drop(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t n = 0;
    uint64_t total = results_total(s);
    for (; n < total && n < RESULTS_DROP_MAX; n++) {
        uint64_t stored_ms = result_time(result_at(s, s->results.head + n));
        if (stored_ms >= f->time_ms || stored_ms < f->since_ms) {
            break;
        }
    }
    return drop_results(s, n, e);
}

/* ---- Policies and cluster records ---- */

static bool is_sha256(struct span text)
{
    bool ok = text.len == 64;
    for (size_t i = 0; ok && i < text.len; i++) {
        char c = text.data[i];
        ok = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
    }
    return ok;
}

int do_policy_put(struct store *s, const struct effect *f, struct error *e)
{
    uint32_t newest = s->policies_len > 0 ? s->policies[s->policies_len - 1]->pub.version : 0;
    if (f->version != newest + 1) {
        return error_set(e, ERR_CONFLICT, "the next policy version is %u, not %u", newest + 1,
                         f->version);
    }
    if (f->text.len > REQUEST_BYTES_MAX) {
        return error_set(e, ERR_TOOBIG, "the policy has %zu bytes, but the limit is %d",
                         f->text.len, REQUEST_BYTES_MAX);
    }
    if (f->user.len > ID_BYTES_MAX || !is_sha256(f->sha256)) {
        return error_set(e, ERR_BADARG, "a policy needs its SHA-256 and an author's name");
    }
    struct policy_record pub = { .version = f->version,
                                 .time_ms = s->time_ms,
                                 .author = f->user,
                                 .sha256 = f->sha256,
                                 .bundle = f->text };
    /* If the list of versions is full, the oldest version is dropped. */
    struct policy_object *evicted = s->policies_len == POLICIES_KEPT ? s->policies[0] : NULL;
    struct policy_object *p = undo_reserve(s, 1) ? policy_make(s, &pub) : NULL;
    if (p == NULL) {
        return no_memory(e);
    }
    apply_change(s, (struct undo){ .kind = UNDO_POLICY, .old.p = evicted, .new.p = p });
    return 0;
}

int do_record_set(struct store *s, const struct effect *f, struct error *e)
{
    int rc = check_id(f->id, "the record's name", e);
    if (rc == 0 && f->text.len > RECORD_BYTES_MAX) {
        rc = error_set(e, ERR_TOOBIG, "the record has %zu bytes, but the limit is %d", f->text.len,
                       RECORD_BYTES_MAX);
    }
    struct blob_object *old = blob_of(tree_find(s->blobs, f->id));
    if (rc == 0 && old == NULL && f->text.len > 0 && s->blobs_total >= RECORDS_MAX) {
        rc = error_set(e, ERR_LIMIT, "cannot store more than %d cluster records", RECORDS_MAX);
    }
    if (rc != 0 || (old == NULL && f->text.len == 0)) {
        return rc; /* Deleting a record that does not exist succeeds and changes nothing. */
    }
    struct blob_object *fresh = NULL;
    if (!undo_reserve(s, 1)) {
        return no_memory(e);
    }
    if (f->text.len > 0) {
        fresh = blob_make(s, f->id, f->text);
        if (fresh == NULL) {
            return no_memory(e);
        }
    }
    apply_change(s, (struct undo){ .kind = UNDO_RECORD, .old.p = old, .new.p = fresh });
    return 0;
}
