/* Orders, events and places as JSON text.
 *
 * The fields are those of the protocol: clients read them. `index` 0: none is shown. A buffer
 * without memory has `failed` set. */
#ifndef USHER_POLICY_ANSWER_JSON_H
#define USHER_POLICY_ANSWER_JSON_H

#include "policy/objects/object.h"

void render_order(struct buf *out, struct store *s, const struct order *o, uint64_t index);
/* Like render_order(), but omits the closing brace so that the caller can add fields. */
void render_order_unclosed(struct buf *out, struct store *s, const struct order *o, uint64_t index);
void render_event(struct buf *out, struct store *s, const struct event *ev, const char *venue_zone,
                  uint64_t index);
/* Appends the object at `index` of the stack; false when it has no JSON form. A
 * lua_json_other_cb. [-0, +0] */
bool render_object(lua_State *L, int index, struct buf *out);
/* The same; an order or event shows this index of the log. */
bool render_object_at(lua_State *L, int index, struct buf *out, uint64_t log_index);

#endif
