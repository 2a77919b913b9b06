/* Prepares the ledger of a staging copy that must have no contact details. */
#ifndef USHER_STORE_LEDGER_REDACT_H
#define USHER_STORE_LEDGER_REDACT_H

struct store;

/* Overwrites the email addresses in all payment references with asterisks. This is not an effect,
 * so call it only for a restored store that no cluster uses yet. */
void ledger_redact_addresses(struct store *s);

#endif
