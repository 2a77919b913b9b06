/* Changes the optional fields of orders (store/order_fields.h).
 *
 * All of these functions may raise rejections. A span that they receive may point into the VM's
 * scratch buffer. */
#ifndef USHER_POLICY_FIELD_CHANGES_H
#define USHER_POLICY_FIELD_CHANGES_H

#include "policy/objects/orders/terms.h"
#include "policy/objects/places.h"
#include "store/order_fields.h"

/* Applies a patch to the order's fields, and sets its booking time unless `booked_ms` is 0.
 * [-0, +0] */
void fields_save(lua_State *L, struct span id, struct span patch, uint64_t booked_ms);
/* Replaces one field of an order with the encoded `value`, or deletes the field if `value` is
 * empty. Does nothing if the field already has this value. [-0, +0] */
void field_save(lua_State *L, struct span id, enum order_field tag, struct span value);
/* Returns the buffer's contents, or raises NOMEM if memory ran out while it was being written. */
struct span fields_built(lua_State *L, const struct buf *b);

/* Append the field ORDER_CHARGES and the field ORDER_SHARES, to a patch. */
void patch_put_charges(struct buf *patch, const struct terms *t);
void patch_put_shares(struct buf *patch, const struct terms *t);

/* The details that tx:book or tx:move stores in the order's fields. */
struct sale_details {
    const struct terms *terms; /* NULL if the request was not priced. */
    const struct places *places;
    struct span items; /* For a new order: the result of items_push_added(), or empty. */
};
/* Creates an order or moves it to other seats, by applying `f` (EFFECT_TAKE or EFFECT_RESEAT). Also
 * stores the order's charges, the request's discount codes and the tickets' custom data.
 * [-0, +0] */
void sale_apply(lua_State *L, struct effect *f, const struct sale_details *sale);
/* Preserves the custom JSON data of tickets when an order moves to other seats. Each ticket in
 * `after` that has no data gets the data of the matching ticket in `before`. Pushes the
 * userdata that owns the new array after->data, or nil if `before` has no data. [-0, +1] */
void places_inherit_data(lua_State *L, struct places *after, const struct places *before);
/* Applies an EFFECT_GIVE, and removes the previous customer's contact details from the metadata.
 * [-0, +0] */
void give_apply(lua_State *L, const struct effect *f);

#endif
