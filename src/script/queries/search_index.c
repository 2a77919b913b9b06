/* Stores a signature (a Bloom filter of the searchable text) for each order, and uses the
 * signatures to search the orders. See search_index.h.
 *
 * The signatures are bit-sliced: a page covers PAGE_SLOTS orders, and has one row for each bit of
 * the signature. A search thus tests one bit of all those orders by reading one cache line. */
#include "script/queries/search_index.h"

#include <string.h>

#include "base/mem.h"
#include "store/records/orders/order_slots.h"

#define PAGE_SLOTS 512

/* A bitmap with one bit for each order slot that an index page covers. */
struct slot_set {
    uint64_t words[PAGE_SLOTS / 64];
};

struct signature_page {
    struct slot_set rows[SIGNATURE_BITS];
    struct slot_set used;   /* The slots that have a signature. */
    uint64_t newest_serial; /* No order in this page has a higher serial number. */
};

static void free_pages(struct search_index *index)
{
    for (uint32_t i = 0; i < index->pages_count; i++) {
        mem_free(index->pages[i]);
    }
    mem_free(index->pages);
    index->pages = NULL;
    index->pages_count = 0;
}

void search_index_close(struct search_index *index)
{
    free_pages(index);
    search_document_free(&index->document);
}

static int fail_no_memory(struct error *e)
{
    return error_set(e, ERR_NOMEM, "out of memory for the search index");
}

/* ---- Indexing ---- */

/* Discards the search index if `s` is not the store from which it was built. That happens when a
 * snapshot replaces the store. */
static void follow_store(struct search_index *index, struct store *s)
{
    /* Detect a new store: store_claim_changes() returns true only once for each store. */
    if (store_claim_changes(s)) {
        free_pages(index);
        index->generation++;
    }
}

/* Returns the search index page for an order, and creates the page if necessary. `slot` is the
 * order's position in the store. Returns NULL if memory runs out. */
static struct signature_page *page_for(struct search_index *index, uint32_t slot)
{
    uint32_t number = slot / PAGE_SLOTS;
    if (number >= index->pages_count) {
        uint32_t count = 2 * number + 1; /* Grow to about twice the size that is needed. */
        struct signature_page **pages = mem_realloc(index->pages, sizeof *pages * count);
        if (pages == NULL) {
            return NULL;
        }
        memset(pages + index->pages_count, 0, sizeof *pages * (count - index->pages_count));
        index->pages = pages;
        index->pages_count = count;
    }
    if (index->pages[number] == NULL) {
        index->pages[number] = mem_zalloc(sizeof(struct signature_page));
    }
    return index->pages[number];
}

/* Recomputes the signature (a Bloom filter) of the order in a slot. If the slot is free, it only
 * clears the old signature. Returns false if memory runs out. */
static bool index_slot(struct search_index *index, const struct store *s, uint32_t slot)
{
    uint64_t serial;
    /* `word` and `bit` locate this slot in each bitmap of its index page. */
    uint64_t bit = (uint64_t)1 << (slot % 64);
    uint32_t word = slot % PAGE_SLOTS / 64;
    const struct order *o = store_slot_order(s, slot, &serial);
    struct signature_page *page = page_for(index, slot);
    index->document.discreet = false;
    if (page == NULL || (o != NULL && !search_document_read(&index->document, s, o))) {
        return false;
    }
    /* Remove this order's old entry from the search index, by clearing the order's bit in each of
     * the page's bitmaps. */
    if ((page->used.words[word] & bit) != 0) {
        page->used.words[word] &= ~bit;
        for (size_t row = 0; row < SIGNATURE_BITS; row++) {
            page->rows[row].words[word] &= ~bit;
        }
    }
    if (o == NULL) {
        return true;
    }
    struct search_signature sig = search_document_sign(&index->document, o);
    for (size_t i = 0; i < SIGNATURE_BITS / 64; i++) {
        /* page->rows[n] is a bitmap of the orders whose signature has bit n set. Add this order to
         * the bitmap of every bit that its signature has. */
        for (uint64_t left = sig.words[i]; left != 0; left &= left - 1) {
            page->rows[i * 64 + (size_t)__builtin_ctzll(left)].words[word] |= bit;
        }
    }
    page->used.words[word] |= bit;
    page->newest_serial = serial > page->newest_serial ? serial : page->newest_serial;
    return true;
}

/* Indexes the changed order slots from *next up to `end`, and advances *next. It stops early when
 * the time slice is over. Returns false if memory runs out. */
static bool index_changes(struct search_index *index, struct store *s, uint32_t *next, uint32_t end,
                          struct work_slice slice)
{
    do {
        uint32_t slot = store_next_changed_slot(s, *next);
        if (slot == 0 || slot >= end) { /* No changed slot is left in the range. */
            *next = end;
            return true;
        }
        if (!index_slot(index, s, slot)) {
            return false;
        }
        store_acknowledge_slot(s, slot);
        *next = slot + 1;
    } while (!slice.over(slice.arg));
    return true;
}

int search_index_update(struct search_index *index, struct store *s, struct work_slice slice,
                        bool *done, struct error *e)
{
    uint32_t next = 0, end = store_slot_end(s);
    follow_store(index, s);
    bool ok = index_changes(index, s, &next, end, slice);
    *done = next == end;
    return ok ? 0 : fail_no_memory(e);
}

/* ---- Searching ---- */

/* Removes from `slots` every order whose signature (a Bloom filter) lacks a bit of `required`.
 * Returns false if no order is left. */
static bool require_bits(const struct signature_page *page, const struct search_signature *required,
                         struct slot_set *slots)
{
    /* For each bit that is set in `required`, intersect `slots` with the page's row for that bit.
     * The row marks the orders whose signature has the bit. */
    for (size_t i = 0; i < SIGNATURE_BITS / 64; i++) {
        for (uint64_t left = required->words[i]; left != 0; left &= left - 1) {
            const struct slot_set *row = &page->rows[i * 64 + (size_t)__builtin_ctzll(left)];
            uint64_t any = 0;
            for (size_t w = 0; w < PAGE_SLOTS / 64; w++) {
                slots->words[w] &= row->words[w];
                any |= slots->words[w];
            }
            if (any == 0) {
                return false;
            }
        }
    }
    return true;
}

/* Removes from `slots` every order whose signature (a Bloom filter) shows that it cannot match the
 * search term. Returns false if no order is left. */
static bool require_term(const struct signature_page *page, const struct search_term *t,
                         struct slot_set *slots)
{
    struct slot_set kept = { 0 };
    bool any = false;
    /* Keep an order if it could match in any way: by words, label, ID or phone number. */
    for (int way = 0; way < MATCH_WAYS; way++) {
        struct slot_set candidates = *slots;
        if (t->possible[way] && require_bits(page, &t->required[way], &candidates)) {
            any = true;
            for (size_t w = 0; w < PAGE_SLOTS / 64; w++) {
                kept.words[w] |= candidates.words[w];
            }
        }
    }
    *slots = kept;
    return any;
}

/* If the search result is full, returns the serial number of the oldest order in it. Otherwise
 * returns 0. Only an order with a higher serial number can still be added to the result. */
static uint64_t serial_to_beat(const struct search_run *run)
{
    return run->hits_count == run->limit ? run->hits[run->limit - 1].serial : 0;
}

/* Inserts a matching order into the search result, which is sorted from newest to oldest. If the
 * result is full, the oldest order is dropped. The caller ensures that `hit` is newer than that
 * order. */
static void add_hit(struct search_run *run, struct search_hit hit)
{
    if (run->hits_count < run->limit) {
        run->hits_count++;
    }
    uint32_t at = run->hits_count - 1;
    for (; at > 0 && run->hits[at - 1].serial < hit.serial; at--) {
        run->hits[at] = run->hits[at - 1];
    }
    run->hits[at] = hit;
}

/* Adds the order in a slot to the search result if it matches the query. Returns false if memory
 * runs out. */
static bool check_candidate(struct search_index *index, const struct store *s,
                            struct search_run *run, uint32_t slot)
{
    uint64_t serial;
    const struct order *o = store_slot_order(s, slot, &serial);
    /* Newer orders have higher serial numbers. Skip the order if the result is already full of
     * newer orders. Also skip the range of the earlier result pages (`before` and above). */
    if (serial <= serial_to_beat(run) || serial >= run->before) {
        return true;
    }
    index->document.discreet = run->query.discreet;
    if (!search_document_read(&index->document, s, o)) {
        return false;
    }
    if (search_query_matches(&run->query, &index->document, o)) {
        add_hit(run, (struct search_hit){ serial, slot });
    }
    return true;
}

/* Searches the slots below run->scan_end in one index page, and lowers run->scan_end to where it
 * stopped. High slots come first, because they usually hold the newest orders. Returns false if
 * memory runs out. */
static bool scan_page(struct search_index *index, const struct store *s, struct search_run *run,
                      struct work_slice slice)
{
    uint32_t end = run->scan_end;
    uint32_t page_number = (end - 1) / PAGE_SLOTS;
    uint32_t first_slot = page_number * PAGE_SLOTS;
    const struct signature_page *page =
        page_number < index->pages_count ? index->pages[page_number] : NULL;
    run->scan_end = first_slot;
    /* Skip this index page if it has no orders, or if the result is already full of orders that are
     * newer than all of the page's orders. */
    if (page == NULL || page->newest_serial <= serial_to_beat(run)) {
        return true;
    }
    struct slot_set candidates = page->used;
    bool has_candidates = require_bits(page, &run->query.required, &candidates);
    for (size_t i = 0; has_candidates && i < run->query.terms_count; i++) {
        has_candidates = require_term(page, &run->query.terms[i], &candidates);
    }
    /* Check the actual text of each remaining candidate, from the highest set bit down. */
    for (uint32_t w = PAGE_SLOTS / 64; has_candidates && w-- > 0;) {
        for (uint64_t left = candidates.words[w]; left != 0;) {
            uint32_t bit = 63 - (uint32_t)__builtin_clzll(left);
            uint32_t slot = first_slot + w * 64 + bit;
            left &= ~((uint64_t)1 << bit);
            /* Skip the order slots at or above `end`. They were already checked, or were added
             * after the search began. */
            if (slot < end && !check_candidate(index, s, run, slot)) {
                return false;
            }
            if (slot < end && slice.over(slice.arg)) {
                run->scan_end = slot;
                return true;
            }
        }
    }
    return true;
}

int search_continue(struct search_index *index, struct store *s, struct search_run *run,
                    struct work_slice slice, bool *done, struct error *e)
{
    follow_store(index, s);
    /* Start over on the first call, or if the index was discarded in the meantime. */
    if (run->generation != index->generation) {
        run->generation = index->generation;
        run->hits_count = 0;
        run->update_next = 0;
        run->scan_end = run->update_end = store_slot_end(s);
    }
    /* First index the changed orders, until update_next reaches update_end. Then scan the index
     * from the last slot to the first. scan_end is the number of slots left to scan. */
    bool ok = index_changes(index, s, &run->update_next, run->update_end, slice);
    while (ok && run->update_next == run->update_end && run->scan_end > 0) {
        ok = scan_page(index, s, run, slice);
        if (slice.over(slice.arg)) {
            break;
        }
    }
    *done = run->scan_end == 0;
    return ok ? 0 : fail_no_memory(e);
}
