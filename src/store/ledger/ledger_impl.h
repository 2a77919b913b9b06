/* The ledger's storage and rules. Private to src/store. */
#ifndef USHER_STORE_LEDGER_IMPL_H
#define USHER_STORE_LEDGER_IMPL_H

#include "store/ledger/ledger.h"

/* The encoded entries, in pages of a fixed number of entries. */
struct ledger {
    struct ledger_page **pages;
    uint32_t pages_len, pages_cap;
    uint32_t count;
    uint64_t retired_hash;
    bool needs_sweep;
    bool is_excerpt; /* See store_make_excerpt(). */
    /* The serial number and the account totals of the entry most recently passed to ledger_stage().
     * They are cached so that the response to a booking does not have to decode that entry. */
    uint32_t staged;
    struct ledger_account staged_account;
    struct buf entry, lines, totals; /* Scratch space for the entry that is being written. */
    struct bill_table balances;      /* Scratch space for bill_check(). */
};

/* ---- Encoding (ledger_entry.c) ---- */

/* Encodes a ledger entry and appends it to `out`. The serial number is not encoded, because it
 * follows from the entry's position in the ledger. */
void ledger_encode(const struct ledger_entry *entry, struct buf *out);
/* Encodes one line of a sale and appends it to `out`. `event` is the event of the ledger entry. The
 * line's own event is encoded only if it differs from `event`. */
void ledger_encode_line(const struct ledger_line *line, struct span event, struct buf *out);
/* Decodes `bytes` as the ledger entry with this serial number. The strings are not copied, and the
 * sale lines stay encoded in out->lines. Returns false if the entry is malformed. */
bool ledger_decode(struct span bytes, uint32_t serial, struct ledger_entry *out);

/* ---- Storage (ledger.c) ---- */

void ledger_close(struct store *s);
/* Returns the encoded ledger entry with this serial number. The bytes belong to the ledger. Those
 * of a retired entry are empty once ledger_sweep() has freed them. */
struct span ledger_bytes(const struct store *s, uint32_t serial);
/* Stores `bytes`, the encoding of `entry`, after the newest entry. The new entry is not part of the
 * ledger until ledger_link() adds it. Returns false if out of memory. */
bool ledger_stage(struct store *s, const struct ledger_entry *entry, struct span bytes);
/* If `present` is true, adds the entry that ledger_stage() prepared to the ledger. Otherwise
 * removes the newest entry. The function never allocates, so undo can use it.
 *
 * The other parameters describe the entry that is added or removed. `slot` is the index of the
 * order's record in the store, or 0 if the order is no longer stored. `previous` is the serial
 * number of the order's previous entry, or 0. `owing` is true if a refund remains owed. */
void ledger_link(struct store *s, uint32_t slot, uint32_t previous, bool owing, bool present);
/* An entry is retired in three steps, none of which can fail. ledger_retire() hides it, or shows it
 * again. ledger_discard() records that this has committed. ledger_sweep() frees the discarded
 * entries, unless a snapshot is in progress, which still has to write them. */
void ledger_retire(struct store *s, uint32_t serial, bool retired);
void ledger_discard(struct store *s, uint32_t serial);
void ledger_sweep(struct store *s);
/* Appends the entry `serial` to a snapshot, or a run of retired entries that ends by `last`.
 * Returns the number of entries. */
uint32_t ledger_save(const struct store *s, uint32_t serial, uint32_t last, struct buf *out);
/* Adds what ledger_save() has written. Returns ERR_CORRUPT or ERR_NOMEM on failure. */
int ledger_load(struct store *s, struct reader *r, struct error *e);
/* Adds `count` retired entries while loading. Returns false if out of memory. */
bool ledger_skip(struct store *s, uint32_t count);
/* Stores in each order the serial number of its newest ledger entry, after a snapshot is loaded. */
void ledger_link_orders(struct store *s);
/* Recomputes the ledger's part of the store digest from all its entries. */
uint64_t ledger_digest_sum(const struct store *s);

/* ---- Rules (ledger_rules.c) ---- */

/* Validates an entry against the order's earlier entries, and computes entry->account except for
 * its fields `kept` and `elsewhere`. Returns ERR_BADARG or ERR_CONFLICT if the entry breaks an
 * invariant. The caller must already have set entry->account.kept. This function does not store the
 * entry. */
int ledger_admit(const struct store *s, struct ledger_entry *entry, struct error *e);
/* Returns true if all of an entry's sale lines can be decoded and their amounts are within the
 * limits. */
bool ledger_lines_are_valid(struct ledger_entry entry);
/* Verifies every ledger entry against the invariants listed in ledger.h. Returns 0 or
 * ERR_CORRUPT. */
int ledger_check(const struct store *s, struct error *e);

/* ---- Rules for bills (bill_rules.c) ---- */

/* Returns whether the bytes are well-formed lines that fit into one entry. */
bool bill_is_valid(struct span bytes);
/* Returns true if the order's lines are well-formed, add up to its price and have no negative
 * number. Such a bill is valid and keeps the invariants, and most bills are of this kind. */
bool bill_only_charges(const struct store *s, const struct ledger_entry *newest);
/* Checks the invariants of bills for the order whose newest entry has the serial number `newest`.
 * `balances` is scratch space. Returns 0, ERR_CONFLICT or ERR_NOMEM. */
int bill_check(const struct store *s, uint32_t newest, struct bill_table *balances,
               struct error *e);

#endif
