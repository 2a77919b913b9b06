/* Converts between ticket codes and the tickets that they identify.
 *
 * A ticket is identified by its order's ID and a serial number, 100 bits in total. The ticket's
 * code is these bits encrypted with the cluster's key. Decrypting a code therefore gives the order
 * without a lookup table, and a code cannot be derived from the order's ID or from other codes. A
 * guessed code decrypts to random bits, which almost never name a ticket that exists. */
#ifndef USHER_BASE_TICKET_CIPHER_H
#define USHER_BASE_TICKET_CIPHER_H

#include "base/buf.h"

/* The name under which the replicated state stores the encryption key for ticket codes. The key is
 * created when the cluster reaches feature level 3 (version 3 of its data formats). */
#define TICKET_KEY_RECORD  "ticket-key"
#define TICKET_KEY_BYTES   16
#define TICKET_ORDER_BYTES 13 /* The length of the order IDs that Usher generates. */
#define TICKET_SERIAL_MAX  ((INT64_C(1) << 35) - 1)
/* The length of a ticket code such as "7H2KM-9X3TQ-B26H4-EH20A". Codes have no terminating NUL. */
#define TICKET_CODE_BYTES  23

struct ticket_id {
    char order[TICKET_ORDER_BYTES];
    int64_t serial; /* From 0 to TICKET_SERIAL_MAX. */
};

/* Writes the codes of `count` tickets. Returns false if out of memory, or if an order ID is not in
 * the form that Usher generates. */
bool ticket_encrypt(const uint8_t key[TICKET_KEY_BYTES], const struct ticket_id *ids, size_t count,
                    char (*codes)[TICKET_CODE_BYTES]);
/* Decrypts a ticket code into *out. It accepts the code as a person may type it: in any case, with
 * or without hyphens and spaces, and with the letters O, I and L for the digits 0 and 1. Returns
 * false if the text does not have the form of a code, or if out of memory. */
bool ticket_decrypt(const uint8_t key[TICKET_KEY_BYTES], struct span text, struct ticket_id *out);
/* Returns whether the text is a well-formed ticket code. It does not check that the ticket
 * exists. */
bool ticket_code_valid(struct span text);
/* Returns whether the text contains a code in its printed form, with hyphens. */
bool ticket_code_within(struct span text);

#endif
