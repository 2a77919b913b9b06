/* The optional fields of an order, such as its charges, refunds and contact details.
 *
 * A field consists of rows with typed columns. The table in order_fields.c declares every field.
 * Validation, snapshots, JSON and the Lua accessors all use that table. The encoding is:
 *
 * - Fields: for each field, in ascending order of tags, a tag byte, a varint length and the value.
 * - Value: one row, a sequence of rows, or runs of tickets, depending on the field's shape.
 * - Run: consecutive tickets that have the same row. It is stored as the number of tickets (a
 *   varint), the row's length (a varint) and the row. The length is 0 if the tickets have no row.
 * - Row: a byte whose bit i is set if column i is present, and then those columns.
 *
 * A number is a signed varint, and a text is a varint length and bytes. Zero and empty columns are
 * omitted.
 *
 * A patch has the same encoding as the fields. It replaces the fields that it lists, and an empty
 * value deletes a field.
 *
 * An order from before feature level 3 lacks ORDER_TYPED until it is migrated. Some of its fields
 * are then stored in the key-value data, as a JSON object called the order's "note".
 * store_order_field() reads both forms. */
#ifndef USHER_STORE_ORDER_FIELDS_H
#define USHER_STORE_ORDER_FIELDS_H

#include "base/limits.h"
#include "store/store.h"

/* The maximum total size of an order's fields. An order must fit into one block of a snapshot. */
#define ORDER_FIELDS_BYTES_MAX (832 * 1024)
#define ORDER_COLUMNS_MAX      8

/* The tags of the fields that C code names. Tags are stored on disk, so they must never change or
 * be reused. */
enum order_field {
    ORDER_CHARGES = 1,
    ORDER_CODES = 2,
    ORDER_REFUNDS = 3,
    ORDER_CHECK_INS = 4,
    ORDER_NOTE_REST = 5,
    ORDER_CONTACT = 6,
    ORDER_ANSWERS = 7,
    ORDER_TICKET_DATA = 8,
    ORDER_TICKET_ANSWERS = 9,
    ORDER_REMOVED_PLACES = 10,
    ORDER_TICKET_STATE = 11,
    ORDER_TICKETS = 12,
    ORDER_PAYMENT_LOCK = 14,
    ORDER_CANCELLED_TICKETS = 15,
    ORDER_SHARES = 16,
    ORDER_ITEMS = 17,
    ORDER_ORIGIN = 18,
    ORDER_STAFF_NOTES = 19,
    ORDER_FIELDS_END = 32
};

/* The positions of the columns that C code reads. */
enum { CHARGE_TEXT, CHARGE_PRICE, CHARGE_RATE, CHARGE_EVENT, CHARGE_FLAGS, CHARGE_SOURCE };
enum { REFUND_AT, REFUND_KEPT, REFUND_PRICE, REFUND_SEATS };
enum { CONTACT_NAME, CONTACT_EMAIL, CONTACT_PHONE, CONTACT_LANGUAGE };
enum { TICKET_STATE_SERIAL, TICKET_STATE_ID_ADMITS };
enum { TICKET_ISSUER, TICKET_SERIAL, TICKET_SCANNED_AT, TICKET_DOOR };
enum { PAYMENT_LOCK_EXPIRES_AT };
enum { REMOVED_EVENT, REMOVED_SEAT, REMOVED_CATEGORY, REMOVED_CURRENCY };
enum { ORIGIN_CURRENCY, ORIGIN_RULESET };

enum order_column_type {
    COLUMN_INT,
    COLUMN_OPTIONAL_INT, /* Like COLUMN_INT, but a value of 0 is omitted in JSON and Lua. */
    COLUMN_TEXT,
    COLUMN_JSON, /* Stored as text, but decoded for Lua code and in responses. */
};

enum order_field_shape {
    SHAPE_ROW,
    SHAPE_LIST,
    /* The field has at most one row of data for each of the order's tickets. Each seat is one
     * ticket, and so is each person in a standing area. A ticket's data stays with that ticket when
     * tickets are removed, split off, moved or exchanged. */
    SHAPE_TICKETS,
};

enum order_field_flag {
    /* The field is personal data. Retention, erasures and the redaction of webhooks cover it, and
     * door staff do not see it. */
    ERASED_BY_FORGET = 1,
    ERASED_BY_GIVE = 2,
    NOT_COPIED_BY_SPLIT = 4,
    SHOWN_WITH_ORDER = 8, /* The field is a member of the order in responses and in Lua. */
};

struct order_field_def {
    const char *name;
    enum order_field_shape shape;
    unsigned flags; /* A set of enum order_field_flag. */
    unsigned level; /* The feature level from which a command may set the field, or 0. */
    struct order_column {
        const char *name; /* NULL after the last column. */
        enum order_column_type type;
    } columns[ORDER_COLUMNS_MAX + 1];
};

/* Returns the declaration of the field with this tag, or NULL if there is none. */
const struct order_field_def *order_field_def(unsigned tag);

/* Returns the first tag above `after` whose field has all of `flags`, or 0 if there is none. */
unsigned order_field_next(unsigned after, unsigned flags);

/* One decoded record of an order field, such as a charge. A column's value is either in `number` or
 * in `text`. The texts point into the encoded row. */
struct order_row {
    int64_t number[ORDER_COLUMNS_MAX];
    struct span text[ORDER_COLUMNS_MAX];
};

/* ---- Reading ---- */

/* Returns the encoded value of an order's field, or an empty span. The span normally stays valid as
 * long as the order `o` does. An order in the legacy format (one without ORDER_TYPED) is converted
 * in a shared buffer, so its span is valid only until this function is called for another order. */
struct span store_order_field(const struct store *s, const struct order *o, enum order_field tag);
/* Decodes the first record (row) of the encoded order field `*value`, and advances `*value` past
 * that record. Returns false, with a zeroed row, if there is none. */
bool order_row_next(enum order_field tag, struct span *value, struct order_row *row);
/* Reads an order field that consists of a single row (SHAPE_ROW), such as the contact details.
 * Returns false, with a zeroed row, if the order does not have the field. */
bool store_order_row(const struct store *s, const struct order *o, enum order_field tag,
                     struct order_row *row);
/* Returns when the order was booked, or 0 if it was never booked or the time is unknown. */
uint64_t store_order_booked_ms(const struct store *s, const struct order *o);

/* Returns the number of tickets in `places`, which is at most ORDER_SEATS_MAX for an order. */
uint32_t places_tickets(const struct place *places, uint32_t count);
/* Decodes a per-ticket order field (SHAPE_TICKETS) into the array `rows`, with one encoded row per
 * ticket. `tickets` is the number of tickets. A ticket without data gets an empty span. */
void order_tickets_read(struct span value, struct span *rows, uint32_t tickets);
/* Returns one ticket's encoded record in a per-ticket order field, or an empty span if the ticket
 * has none. Tickets are counted from 0. */
struct span order_ticket_row(struct span value, uint32_t ticket);

/* Looks up the field `tag` in an order's encoded fields, or in an encoded patch for those fields.
 * Returns the field's value, or an empty span if the field is absent. */
struct span order_fields_find(struct span fields, enum order_field tag);
/* Returns whether the bytes are a valid encoding of an order's optional fields: known fields in
 * ascending order of tags that fit in ORDER_FIELDS_BYTES_MAX. If `patch` is true, the bytes are an
 * update to those fields, in which a value may be empty. */
bool order_fields_valid(struct span fields, bool patch);
/* Appends one record (row) of an order field as a JSON object. Empty and zero columns are omitted,
 * except for those of the type COLUMN_INT. */
void order_row_put_json(struct buf *out, enum order_field tag, const struct order_row *row);
/* Appends a JSON member for each field of the order that is SHOWN_WITH_ORDER. A row with one column
 * is written as that column's value. A ticket without a row is {}, or null for a text or number. */
void order_put_shown_fields(struct buf *out, const struct store *s, const struct order *o);

/* ---- Building a patch ---- */

/* Starts a field and returns the position that order_field_end() needs. Append the value between
 * the two calls. Fields must be added in ascending order of tags. */
size_t order_field_begin(struct buf *out, enum order_field tag);
void order_field_end(struct buf *out, size_t start);
/* Encodes one record ("row") of the order field `tag`, such as one charge: a bit mask of the
 * columns that are not zero or empty, followed by their values. */
void order_row_put(struct buf *out, enum order_field tag, const struct order_row *row);
/* Encodes a per-ticket order field (SHAPE_TICKETS) from the encoded row of each ticket, and appends
 * it to `out`. */
void order_tickets_put(struct buf *out, const struct span *rows, uint32_t tickets);
/* Applies the update `patch` to an order's encoded `fields`, and appends the result to `out`.
 * Neither input may point into `out`. A field in the patch replaces the old field, or deletes it if
 * the new value is empty. */
void order_fields_merge(struct buf *out, struct span fields, struct span patch);

/* ---- Orders from before feature level 3 (legacy_orders.c) ---- */

/* An order in the legacy format stores some of its fields in a JSON object, called its "note".
 * These are the fields up to ORDER_NOTE_REST in enum order_field. */
#define ORDER_NOTE_PREFIX    "\1order:"
#define ORDER_NOTE_KEY_BYTES (ID_BYTES_MAX + 8)
/* Builds the key under which an order's legacy JSON note is stored. The result points into
 * `out`. */
struct span order_note_key(struct span order, char out[ORDER_NOTE_KEY_BYTES]);
/* Converts an order's legacy JSON note to encoded fields and appends them to `out`. Returns the
 * booking time in the note, or 0. */
uint64_t order_note_parse(struct span note, struct buf *out);

/* Returns the number of orders that have not been migrated to typed fields. */
uint64_t store_untyped_orders(const struct store *s);
/* Returns the next order that still has the legacy format (no ORDER_TYPED). The search starts after
 * the order slot `*cursor`, which may have any value, and wraps around at the last slot. Each call
 * examines at most a few thousand slots and advances `*cursor`. It returns NULL if it finds no such
 * order in those slots, even if there are some in other slots. */
const struct order *store_next_untyped(const struct store *s, uint32_t *cursor);
/* Converts an order without ORDER_TYPED to typed fields and deletes its legacy JSON note, in the
 * open transaction. This requires feature level 3. Returns 0 or an error from store_do(). After an
 * error, the store is unchanged. A booked order also gets a ledger entry. */
int store_migrate_order(struct store *s, const struct order *o, struct error *e);
/* Appends the field ORDER_CONTACT with the contact details from an order's JSON `metadata`. This
 * happens only if `customer` is the ID of a web shop guest ("guest-...") and the metadata has a
 * name or an email address. Returns true if the field was appended. */
bool order_put_guest_contact(struct buf *out, struct span customer, struct span metadata);

#endif
