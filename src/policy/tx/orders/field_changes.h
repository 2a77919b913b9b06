/* Changes the optional fields of orders (store/order_fields.h).
 *
 * From feature level 3 on, the fields are stored in the order itself ("typed fields"), and an older
 * order is converted first. Below that level, they are stored as JSON under a separate key (the
 * order's "note"), and fields that a note cannot hold are rejected.
 *
 * All of these functions may raise rejections. A span that they receive may point into the VM's
 * scratch buffer. */
#ifndef USHER_POLICY_FIELD_CHANGES_H
#define USHER_POLICY_FIELD_CHANGES_H

#include "policy/objects/orders/charges.h"
#include "policy/objects/places.h"
#include "store/order_fields.h"

/* Returns whether the cluster's feature level allows storing fields in the order itself. */
static inline bool fields_are_typed(lua_State *L)
{
    return store_feature_level(vm_store(L)) >= LEVEL_ORDERS_AND_PLUGINS;
}

/* Applies a patch to the order's fields, and sets its booking time unless `booked_ms` is 0.
 * [-0, +0] */
void fields_save(lua_State *L, struct span id, struct span patch, uint64_t booked_ms);
/* Replaces one field of an order with the encoded `value`, or deletes the field if `value` is
 * empty. Does nothing if the field already has this value. [-0, +0] */
void field_save(lua_State *L, struct span id, enum order_field tag, struct span value);
/* Returns the buffer's contents, or raises NOMEM if memory ran out while it was being written. */
struct span fields_built(lua_State *L, const struct buf *b);

/* The details that tx:take or tx:reseat stores in the order's fields. */
struct sale_details {
    const struct charges *charges; /* NULL if the request was not priced. */
    const struct places *places;
};
/* Applies an EFFECT_TAKE or EFFECT_RESEAT, and stores the order's charges, the request's discount
 * codes and the custom data of the places. From feature level 3 on, these details are stored as
 * part of the same effect. [-0, +0] */
void sale_apply(lua_State *L, struct effect *f, const struct sale_details *sale);
/* Preserves the custom JSON data of tickets when an order moves to other seats. Each place of
 * `after` that has no data gets the data of the corresponding place of `before`. [-0, +1] */
void places_inherit_data(lua_State *L, struct places *after, const struct places *before);
/* Applies an EFFECT_GIVE, and removes the previous customer's contact details from the metadata.
 * [-0, +0] */
void give_apply(lua_State *L, const struct effect *f);

/* Below feature level 3, an order's fields are stored as JSON under a separate key, and existing
 * policies may use that key. These functions emulate tx:get and tx:set on that key for an order
 * that now stores its fields itself. For any other key, they do nothing and return false. */
bool order_key_push(lua_State *L, struct span key); /* [-0, +1 or 0] */
bool order_key_set(lua_State *L, struct span key, struct span json);

#endif
