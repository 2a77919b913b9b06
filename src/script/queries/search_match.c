/* Extracts the searchable text of orders, parses search queries, and tests whether an order matches
 * a query. See search_match.h.
 *
 * Each order has a signature, which is a Bloom filter of its text. An order can match a search term
 * only if its signature has all the bits that the term requires. The same sign_*() functions
 * compute the bits for orders and for terms, so that the two always agree. */
#include "script/queries/search_match.h"

#include <string.h>

#include "base/hash.h"
#include "base/json_read.h"
#include "base/text.h"
#include "script/queries/mentions.h"
#include "script/queries/search_fold.h"
#include "store/order_fields.h"

/* Only this many bytes of each field, such as the name or email address, are searched. */
#define FIELD_BYTES_MAX   512
#define INFIX_BYTES_MIN   4 /* A shorter term must be at the start of a word. */
/* The shortest search term that can match the start of an order ID. IDs are random, so a shorter
 * term, such as a name, would often match one by chance. */
#define ID_PREFIX_BYTES   6
#define PHONE_DIGITS_MIN  4
/* Two phone numbers count as equal if this many of their last digits are the same. That way it does
 * not matter if only one of them has a country code or a trunk prefix. */
#define SUBSCRIBER_DIGITS 7
/* The number of Bloom filter bits that are set for a three-byte sequence, for the first byte of a
 * word, and for a label (a seat label or a promotion code). Each search term is tested against at
 * least four bits, which keeps the false positive rate at about 1%. Every term is also looked up as
 * a label. Labels use more bits, so that this extra lookup adds few false positives. */
#define BITS_PER_SEQUENCE 2
#define BITS_PER_INITIAL  4
#define BITS_PER_LABEL    7

/* ---- Signatures ---- */

/* Sets `count` bits (at most 7) of a Bloom filter. Their positions are taken from a 64-bit hash. */
static void set_bits(struct search_signature *sig, uint64_t hash, int count)
{
    _Static_assert(SIGNATURE_BITS == 1 << 9, "a bit number takes 9 bits of the hash");
    /* Each iteration uses the top 9 bits of `hash` as a position from 0 to 511, and then shifts
     * them out. */
    for (; count > 0; count--, hash <<= 9) {
        uint64_t bit = hash >> (64 - 9);
        sig->words[bit / 64] |= (uint64_t)1 << (bit % 64);
    }
}

/* Adds a short byte sequence to the Bloom filter `sig`. The integer `bytes` holds the sequence.
 * `bits` is the number of filter bits to set. */
static void sign_sequence(struct search_signature *sig, uint64_t bytes, int bits)
{
    /* A cheap hash function: multiply by a large odd constant, fold the halves, and multiply
     * again. */
    uint64_t hash = bytes * 0x9e3779b97f4a7c15ull;
    set_bits(sig, (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93ull, bits);
}

/* Adds the first byte of each word, and every three-byte sequence within a line, to a signature (a
 * Bloom filter). */
static void sign_words(struct search_signature *sig, struct span text)
{
    const uint8_t *p = (const uint8_t *)text.data;
    for (size_t i = 0; i + 1 < text.len; i++) {
        if (p[i] == '\n' || p[i + 1] == '\n') {
            continue;
        }
        uint64_t pair = (uint64_t)p[i] << 8 | p[i + 1];
        /* Each word is preceded by a space, so here `pair` holds a space and a word's first
         * byte. */
        if (p[i] == ' ') {
            sign_sequence(sig, pair, BITS_PER_INITIAL);
        }
        if (i + 2 < text.len && p[i + 2] != '\n') {
            sign_sequence(sig, pair << 8 | p[i + 2], BITS_PER_SEQUENCE);
        }
    }
}

/* Adds a label, such as a seat label or a promotion code, to a signature (a Bloom filter). Only the
 * whole label matches. */
static void sign_label(struct search_signature *sig, struct span label)
{
    set_bits(sig, hash64(label.data, label.len), BITS_PER_LABEL);
}

/* Adds the first ID_PREFIX_BYTES bytes of an order ID to a signature (a Bloom filter). Does nothing
 * if the ID is shorter than that. `folded` comes from search_fold(), so it starts with a space. */
static void sign_id(struct search_signature *sig, struct span folded)
{
    if (folded.len > ID_PREFIX_BYTES) {
        sign_label(sig, span_make(folded.data + 1, ID_PREFIX_BYTES));
    }
}

static void sign_event(struct search_signature *sig, uint32_t event)
{
    set_bits(sig, hash_mix(event, 0), BITS_PER_LABEL);
}

/* Removes the next line from *lines and returns it without its newline. Every line, including the
 * last, must end with a newline. */
static struct span next_line(struct span *lines)
{
    const char *end = memchr(lines->data, '\n', lines->len);
    struct span line = span_make(lines->data, (size_t)(end - lines->data));
    *lines = span_make(end + 1, lines->len - line.len - 1);
    return line;
}

static void sign_labels(struct search_signature *sig, struct span lines)
{
    while (lines.len > 0) {
        struct span label = next_line(&lines);
        if (label.len > 0) {
            sign_label(sig, label);
        }
    }
}

struct search_signature search_document_sign(const struct search_document *d, const struct order *o)
{
    struct search_signature sig = { 0 };
    sign_words(&sig, buf_span(&d->words));
    sign_words(&sig, buf_span(&d->phones));
    sign_id(&sig, buf_span(&d->id));
    sign_labels(&sig, buf_span(&d->labels));
    sign_labels(&sig, buf_span(&d->mentions));
    for (uint32_t i = 0; i < o->places_count; i++) {
        sign_event(&sig, o->places[i].event);
    }
    return sig;
}

/* ---- Documents ---- */

/* Appends text as one line, in lower case and without accents (see search_fold()). Only the first
 * FIELD_BYTES_MAX bytes are used. Empty text is skipped. */
static void add_line(struct buf *lines, struct span text)
{
    if (text.len > 0) {
        search_fold(text_beginning(text, FIELD_BYTES_MAX), lines);
        buf_put_u8(lines, '\n');
    }
}

/* Adds a name, an e-mail address or a customer ID. Any of them may be an address. */
static void add_words(struct search_document *d, struct span text)
{
    bool whole_only = d->discreet && text.len > 0 && memchr(text.data, '@', text.len) != NULL;
    add_line(whole_only ? &d->labels : &d->words, text);
}

static void add_phone(struct search_document *d, struct span phone)
{
    if (phone.len > 0 && !d->discreet) {
        search_digits(text_beginning(phone, FIELD_BYTES_MAX), &d->phones);
        buf_put_u8(&d->phones, '\n');
    }
}

/* Adds a seat's label to an order's searchable text. "Stalls-A13" can also be found as "A13". */
static void add_seat(struct search_document *d, struct span label)
{
    const char *hyphen = label.len > 0 ? memchr(label.data, '-', label.len) : NULL;
    add_line(&d->labels, label);
    if (hyphen != NULL) {
        add_line(&d->labels, span_make(hyphen + 1, label.len - (size_t)(hyphen + 1 - label.data)));
    }
}

/* Adds a label as tickets print it, after the section: "A13" in Stalls is also "Stalls-A13". */
static void add_in_section(struct search_document *d, struct span section, struct span label)
{
    bool has_section = label.len > section.len && label.data[section.len] == '-' &&
                       memcmp(label.data, section.data, section.len) == 0;
    if (!has_section && !span_is(section, "main")) {
        search_fold(section, &d->labels);
        add_line(&d->labels, label);
    }
}

/* Adds the table of a seat, which is the label up to its last hyphen: "Loft-4" for "Loft-4-1". */
static void add_table(struct search_document *d, struct span section, struct span label)
{
    size_t end = label.len;
    while (end > 0 && label.data[end - 1] != '-') {
        end--;
    }
    if (end > 1) {
        add_seat(d, span_make(label.data, end - 1));
        add_in_section(d, section, span_make(label.data, end - 1));
    }
}

/* Adds a seat's label and alias, or a standing area's name, to an order's searchable text. */
static void add_place(struct search_document *d, const struct store *s, const struct place *p)
{
    const struct event *ev = store_event_number(s, p->event);
    /* The PLACE_AREA bit marks a standing area. The other bits are the seat or area number. */
    uint32_t number = p->number & ~PLACE_AREA;
    if (ev == NULL) {
        return;
    }
    /* Check the number against the event's current seating chart. A cancelled or expired order may
     * refer to a seat or standing area that has since been removed. */
    if ((p->number & PLACE_AREA) != 0 && number < chart_areas(ev->chart)) {
        add_seat(d, chart_area(ev->chart, number).name); /* Treat the name like a seat's label. */
    } else if ((p->number & PLACE_AREA) == 0 && number < chart_seats(ev->chart)) {
        struct chart_seat seat;
        chart_seat(ev->chart, number, &seat);
        add_seat(d, seat.label);
        add_line(&d->labels, seat.alias);
        struct span section = chart_section_name(ev->chart, chart_row(ev->chart, seat.row).section);
        add_in_section(d, section, seat.label);
        if (seat.table >= 0) {
            add_table(d, section, seat.label);
        }
    }
}

/* Adds seat labels to an order's searchable text for the tickets whose event has been deleted. The
 * order stores those labels itself, because the event's seating chart is no longer available. */
static void add_removed_places(struct search_document *d, const struct store *s,
                               const struct order *o)
{
    struct span value = store_order_field(s, o, ORDER_REMOVED_PLACES);
    struct reader records;
    if (value.len == 0) {
        return;
    }
    reader_init(&records, value.data, value.len);
    while (reader_left(&records) > 0) {
        /* Each record is a ticket count followed by an encoded row. Skip the count. */
        (void)reader_varint(&records);
        struct span encoded = reader_bytes(&records);
        struct order_row row;
        if (order_row_next(ORDER_REMOVED_PLACES, &encoded, &row)) {
            add_seat(d, row.text[REMOVED_SEAT]);
        }
    }
}

/* Adds an order's contact details and promotion codes to its searchable text. */
static void add_fields(struct search_document *d, const struct store *s, const struct order *o,
                       const struct order_row *contact)
{
    struct order_row row;
    add_words(d, contact->text[CONTACT_NAME]);
    add_words(d, contact->text[CONTACT_EMAIL]);
    add_phone(d, contact->text[CONTACT_PHONE]);
    struct span codes = store_order_field(s, o, ORDER_CODES);
    while (!d->discreet && codes.len > 0 && order_row_next(ORDER_CODES, &codes, &row)) {
        add_line(&d->labels, row.text[0]); /* The row's only column is the code. */
    }
}

/* Adds the fields "name", "email" and "phone" of an order's JSON metadata to the order's searchable
 * text. Clients usually store the buyer's details in those fields, and a guest's repeat `contact`.
 * Returns false if memory runs out. */
static bool add_metadata(struct search_document *d, struct span metadata,
                         const struct order_row *contact)
{
    struct json_scan scan;
    struct span raw;
    json_scan_init(&scan, metadata);
    bool valid = json_next(&scan) == JSON_OBJECT;
    while (valid && json_next(&scan) == JSON_KEY) {
        bool is_name_or_email = span_is(scan.text, "name") || span_is(scan.text, "email");
        bool is_phone = span_is(scan.text, "phone");
        const char *value_start = scan.p;
        enum json_token token = json_next(&scan);
        if (is_name_or_email && token == JSON_STRING &&
            !span_eq(scan.text, contact->text[CONTACT_NAME]) &&
            !span_eq(scan.text, contact->text[CONTACT_EMAIL])) {
            add_words(d, scan.text);
        } else if (is_phone && token == JSON_STRING) {
            add_phone(d, scan.text);
        } else if (is_phone && token == JSON_INT) {
            add_phone(d, span_make(value_start, (size_t)(scan.p - value_start)));
        }
        /* Skip the rest of the value, in case it is an object or an array. */
        valid = json_skip(&scan, token, value_start, &raw);
    }
    bool failed = scan.unescaped.failed;
    json_scan_free(&scan);
    return !failed;
}

bool search_document_read(struct search_document *d, const struct store *s, const struct order *o)
{
    buf_clear(&d->words);
    buf_clear(&d->labels);
    buf_clear(&d->phones);
    buf_clear(&d->id);
    buf_clear(&d->mentions);
    mentions_of_order(&d->mentions, s, o);
    buf_put_u8(&d->labels, '\n');
    search_fold(order_id(o), &d->id);
    add_words(d, order_customer(o));
    for (uint32_t i = 0; i < o->places_count; i++) {
        add_place(d, s, &o->places[i]);
    }
    add_removed_places(d, s, o);
    struct order_row contact;
    if (!store_order_row(s, o, ORDER_CONTACT, &contact)) {
        contact = (struct order_row){ 0 };
    }
    add_fields(d, s, o, &contact);
    bool metadata_ok = o->metadata_len == 0 || add_metadata(d, order_metadata(o), &contact);
    return metadata_ok && !d->words.failed && !d->labels.failed && !d->phones.failed &&
           !d->id.failed && !d->mentions.failed;
}

void search_document_free(struct search_document *d)
{
    buf_free(&d->words);
    buf_free(&d->labels);
    buf_free(&d->phones);
    buf_free(&d->id);
    buf_free(&d->mentions);
}

/* ---- Queries ---- */

/* Returns the substring to find in an order's name, email address and customer ID. For a short
 * search term, the substring starts with a space, so that it matches only at the start of a
 * word. */
static struct span wanted_words(const struct search_term *t)
{
    struct span folded = buf_span(&t->folded);
    /* `folded` is a space followed by the term. A term of at least INFIX_BYTES_MIN bytes can match
     * in the middle of a word, so remove the space in that case. */
    return folded.len > INFIX_BYTES_MIN ? span_make(folded.data + 1, folded.len - 1) : folded;
}

/* Returns a phone number without its leading zeros, which are only a dialing prefix, as in 020 or
 * 0044. Stops removing zeros when SUBSCRIBER_DIGITS digits remain. */
static struct span significant_digits(struct span digits)
{
    while (digits.len > SUBSCRIBER_DIGITS && digits.data[0] == '0') {
        digits = span_make(digits.data + 1, digits.len - 1);
    }
    return digits;
}

static struct span last_bytes(struct span text, size_t count)
{
    return text.len > count ? span_make(text.data + text.len - count, count) : text;
}

/* Returns the length of the phone number at the start of `text`, or 0 if there is none. A phone
 * number has at least PHONE_DIGITS_MIN digits, and may contain spaces and the characters + - / . (
 * ). */
static size_t phone_bytes(struct span text)
{
    size_t end = 0, digits = 0, digits_before_end = 0;
    /* Scan space-separated groups of digits and punctuation. A group with any other character, such
     * as "12b", is not part of the number, so `end` advances only once a group is complete. The end
     * of the text counts as a space. */
    for (size_t i = 0; i <= text.len; i++) {
        char c = i < text.len ? text.data[i] : ' ';
        if (c == ' ') {
            end = i;
            digits_before_end = digits;
        } else if (c >= '0' && c <= '9') {
            digits++;
        } else if (c == 0 || strchr("+-/.()", c) == NULL) {
            break;
        }
    }
    return digits_before_end >= PHONE_DIGITS_MIN ? end : 0;
}

/* Returns the length of the first search term, which ends at white space or a comma. */
static size_t term_bytes(struct span text)
{
    size_t end = 0;
    while (end < text.len && (uint8_t)text.data[end] > ' ' && text.data[end] != ',') {
        end++;
    }
    return end;
}

/* Determines what a search term could match: words, a seat label or promotion code, an order ID, or
 * a phone number. For each kind of match, computes the Bloom filter bits (the signature) that an
 * order must have. */
static void sign_term(struct search_term *t)
{
    struct span folded = buf_span(&t->folded), digits = significant_digits(buf_span(&t->digits));
    t->possible[MATCH_WORDS] = t->possible[MATCH_LABEL] = true;
    /* A term needs at least ID_PREFIX_BYTES bytes to match an ID. The test uses `>` because
     * folded.len also counts a leading space. */
    t->possible[MATCH_ID] = folded.len > ID_PREFIX_BYTES;
    t->possible[MATCH_PHONE] = digits.len > 0;
    sign_words(&t->required[MATCH_WORDS], wanted_words(t));
    sign_label(&t->required[MATCH_LABEL], folded);
    sign_id(&t->required[MATCH_ID], folded);
    /* Require only the last digits, because the order's phone number may lack the term's country
     * code. */
    sign_words(&t->required[MATCH_PHONE], last_bytes(digits, SUBSCRIBER_DIGITS));
}

/* Adds a search term to the query, unless it consists only of punctuation. If `phone` is true, its
 * digits can also match a phone number. */
static int add_term(struct search_query *q, struct span text, bool phone, struct error *e)
{
    struct search_term term = { 0 };
    search_fold(text, &term.folded);
    if (phone) {
        search_digits(text, &term.digits);
    }
    /* search_fold() drops punctuation, so `folded` is empty if the term has nothing else. */
    int code = 0;
    if (term.folded.failed || term.digits.failed) {
        code = error_set(e, ERR_NOMEM, "out of memory");
    } else if (term.folded.len > 0 && q->terms_count == SEARCH_TERMS_MAX) {
        code = error_set(e, ERR_BADARG, "a search can have at most %d words", SEARCH_TERMS_MAX);
    } else if (term.folded.len > 0) {
        sign_term(&term);
        q->terms[q->terms_count++] = term;
        return 0;
    }
    buf_free(&term.folded);
    buf_free(&term.digits);
    return code;
}

/* Splits a search text into terms and adds them to the query. The caller must have replaced Unicode
 * spaces with ASCII ones. Returns 0 or an error code. */
static int add_terms(struct search_query *q, struct span text, struct error *e)
{
    for (size_t at = 0; at < text.len;) {
        struct span rest = span_make(text.data + at, text.len - at);
        size_t phone_len = phone_bytes(rest),
               term_len = phone_len > 0 ? phone_len : term_bytes(rest);
        if (add_term(q, span_make(rest.data, term_len), phone_len > 0, e) != 0) {
            return e->code;
        }
        at += term_len + 1;
    }
    return 0;
}

int search_query_parse(struct search_query *q, struct span text, uint32_t event, struct error *e)
{
    char plain[SEARCH_QUERY_BYTES_MAX];
    if (text.len > sizeof plain) {
        return error_set(e, ERR_BADARG, "a search text can have at most %d bytes",
                         SEARCH_QUERY_BYTES_MAX);
    }
    size_t plain_len = search_plain_separators(text, plain);
    if (add_terms(q, span_make(plain, plain_len), e) != 0) {
        return e->code;
    }
    if (q->terms_count == 0) {
        return error_set(e, ERR_BADARG, "the search text must contain a letter or a digit");
    }
    q->event = event;
    if (event != 0) {
        sign_event(&q->required, event);
    }
    return 0;
}

void search_query_address(struct search_query *q, struct span address)
{
    q->address = address;
    sign_label(&q->required, address);
}

void search_query_free(struct search_query *q)
{
    for (size_t i = 0; i < q->terms_count; i++) {
        buf_free(&q->terms[i].folded);
        buf_free(&q->terms[i].digits);
    }
    q->terms_count = 0;
}

/* ---- Matching ---- */

static bool contains(struct span text, struct span part)
{
    return memmem(text.data, text.len, part.data, part.len) != NULL;
}

/* Returns true if `label` equals one of the order's seat labels or promotion codes. */
static bool has_label(const struct search_document *d, struct span label)
{
    for (struct span lines = buf_span(&d->labels); lines.len > 0;) {
        if (span_eq(next_line(&lines), label)) {
            return true;
        }
    }
    return false;
}

/* Returns true if one of an order's phone numbers contains `digits`, or if `digits` consists of a
 * prefix, such as a country code, followed by one of the order's phone numbers. */
static bool has_phone(const struct search_document *d, struct span digits)
{
    for (struct span lines = buf_span(&d->phones); lines.len > 0;) {
        struct span phone = significant_digits(next_line(&lines));
        if (contains(phone, digits) ||
            (phone.len >= SUBSCRIBER_DIGITS && span_eq(phone, last_bytes(digits, phone.len)))) {
            return true;
        }
    }
    return false;
}

/* Returns true if a search term matches an order. The term can match text such as the name or email
 * address, a seat label, a promotion code, the start of the order ID, or a phone number. */
static bool term_matches(const struct search_term *t, const struct search_document *d)
{
    struct span folded = buf_span(&t->folded), digits = buf_span(&t->digits);
    if (contains(buf_span(&d->words), wanted_words(t)) || has_label(d, folded)) {
        return true;
    }
    if (t->possible[MATCH_ID] && d->id.len >= folded.len &&
        memcmp(d->id.data, folded.data, folded.len) == 0) {
        return true;
    }
    /* Look for the term's digits as they were typed, and then without leading zeros. */
    return t->possible[MATCH_PHONE] &&
           (contains(buf_span(&d->phones), digits) || has_phone(d, significant_digits(digits)));
}

bool search_query_matches(const struct search_query *q, const struct search_document *d,
                          const struct order *o)
{
    bool matches = q->event == 0;
    for (uint32_t i = 0; i < o->places_count && !matches; i++) {
        matches = o->places[i].event == q->event;
    }
    for (size_t i = 0; i < q->terms_count && matches; i++) {
        const struct search_term *t = &q->terms[i];
        matches = q->labels_only ? has_label(d, buf_span(&t->folded)) : term_matches(t, d);
    }
    return matches && (q->address.len == 0 || mentions_include(&d->mentions, q->address));
}
