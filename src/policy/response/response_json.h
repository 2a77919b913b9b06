/* Renders orders, events, seats and standing tickets as JSON.
 *
 * The fields are part of the public protocol. A log `index` of 0 is omitted from the output. If
 * memory runs out, the buffer's `failed` flag is set. */
#ifndef USHER_POLICY_RESPONSE_JSON_H
#define USHER_POLICY_RESPONSE_JSON_H

#include "policy/objects/object.h"

/* Appends an order as a complete JSON object. The log index `index` is included unless it is 0. */
void render_order(struct buf *out, struct store *s, const struct order *o, uint64_t index);
/* Like render_order(), but omits the closing brace so that the caller can add fields. */
void render_order_unclosed(struct buf *out, struct store *s, const struct order *o, uint64_t index);
/* Appends an order as JSON without the closing brace. The amounts paid and owed are those after the
 * ledger entry with the serial number `last_entry`. The log index `index` is included unless it is
 * 0. */
void render_order_as_of(struct buf *out, struct store *s, const struct order *o, uint64_t index,
                        uint32_t last_entry);
/* Appends the ledger entry with this serial (ledger_json.c). */
void render_ledger_entry(struct buf *out, const struct store *s, uint32_t serial);
/* Appends an event as a JSON object, including its seat counts. The log index `index` is included
 * unless it is 0. */
void render_event(struct buf *out, struct store *s, const struct event *ev, const char *venue_zone,
                  uint64_t index);
/* Appends the object at stack index `index`. Returns false if it has no JSON form. The function can
 * be passed to lua_json_encode() as its callback. [-0, +0] */
bool render_object(lua_State *L, int index, struct buf *out);
/* Like render_object(), but an order or event also gets `log_index` as its "index" field. The field
 * is omitted if `log_index` is 0. */
bool render_object_at(lua_State *L, int index, struct buf *out, uint64_t log_index);

#endif
