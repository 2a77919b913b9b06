/* Defines what a search matches, and the signatures that rule out most orders quickly.
 *
 * A document is the searchable text of one order. A query is a list of terms, and matches a
 * document if every term does. A term can match in four ways:
 *
 *   - It is part of the name, the email address or the customer ID. A term of fewer than four
 *     bytes must be at the start of a word.
 *   - It is a whole seat label or promotion code.
 *   - It is the start of the order's ID, and has at least six bytes.
 *   - It is part of the phone number.
 *
 * A document's signature is a Bloom filter of its three-byte sequences and its labels. Each way in
 * which a term can match requires certain bits of the signature. */
#ifndef USHER_SCRIPT_SEARCH_MATCH_H
#define USHER_SCRIPT_SEARCH_MATCH_H

#include "base/error.h"
#include "store/store.h"

#define SEARCH_QUERY_BYTES_MAX 256 /* Enough for the longest valid email address. */
#define SEARCH_TERMS_MAX       12
/* The size of an order's Bloom filter. A typical order sets about a third of these bits. */
#define SIGNATURE_BITS         512

struct search_signature {
    uint64_t words[SIGNATURE_BITS / 64];
};

/* The searchable text of one order. Text is folded, which means that it is in lower case and has no
 * accents (search_fold.h). Zero the struct before first use. It can be reused, and
 * search_document_free() frees it. */
struct search_document {
    /* The name, email address and other text, normalized by search_fold(), one field per line. */
    struct buf words;
    /* The seat labels and promotion codes, normalized by search_fold(), with a newline before and
     * after each. */
    struct buf labels;
    struct buf phones;   /* The digits of each phone number, followed by a newline. */
    struct buf id;       /* The order ID, normalized by search_fold(). */
    struct buf mentions; /* See mentions.h. */
    /* Set by the caller. E-mail addresses then match only as a whole, and phone numbers and codes
     * do not match, so that searches cannot reveal them piece by piece. */
    bool discreet;
};

enum search_way { MATCH_WORDS, MATCH_LABEL, MATCH_ID, MATCH_PHONE, MATCH_WAYS };

/* One word or phone number of a query. Both arrays have one element for each kind of match.
 * possible[k] is true if the term can have a match of kind k. required[k] has the bits that an
 * order's signature (a Bloom filter) needs for such a match. */
struct search_term {
    struct buf folded, digits;
    bool possible[MATCH_WAYS];
    struct search_signature required[MATCH_WAYS];
};

struct search_query {
    struct search_term terms[SEARCH_TERMS_MAX];
    size_t terms_count;
    bool discreet;       /* See struct search_document. */
    bool labels_only;    /* If true, a term matches only as a whole label or code. */
    uint32_t event;      /* If not 0, only orders for the event with this number match. */
    struct span address; /* If not empty, only orders that mention it match. */
    struct search_signature required; /* The Bloom filter bits for `event` and `address`. */
};

/* Extracts the searchable text of the order `o` into `d`. Returns false if memory runs out. */
bool search_document_read(struct search_document *d, const struct store *s, const struct order *o);
void search_document_free(struct search_document *d);
/* Returns the signature (a Bloom filter) of the order `o`, whose searchable text is `d`. */
struct search_signature search_document_sign(const struct search_document *d,
                                             const struct order *o);

/* Parses a search text into `q`, which must be zeroed. Returns 0, ERR_BADARG or ERR_NOMEM. The
 * error never quotes the text. Call search_query_free() in every case. If `event` is not 0, the
 * query matches only orders for that event. */
int search_query_parse(struct search_query *q, struct span text, uint32_t event, struct error *e);
/* Makes the zeroed `q` match the orders that mention an email address anywhere. The address is in
 * its normal form, and is not copied. */
void search_query_address(struct search_query *q, struct span address);
void search_query_free(struct search_query *q);
/* Returns true if the order `o`, whose searchable text is `d`, matches all terms of the query. If
 * the query names an event, the order must also have a ticket for that event. */
bool search_query_matches(const struct search_query *q, const struct search_document *d,
                          const struct order *o);

#endif
