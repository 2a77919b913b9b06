/* Changes the optional fields of orders (store/order_fields.h).
 *
 * From feature level 3 on, these functions migrate an older order and then write typed fields.
 * Below it, they write the order's note, and reject the fields that a note cannot hold. They all
 * raise rejections. A span that they receive may point into the VM's scratch buffer. */
#ifndef USHER_POLICY_FIELD_CHANGES_H
#define USHER_POLICY_FIELD_CHANGES_H

#include "policy/objects/orders/charges.h"
#include "policy/objects/places.h"
#include "store/order_fields.h"

/* Returns whether the cluster's feature level allows typed fields. */
static inline bool fields_are_typed(lua_State *L)
{
    return store_feature_level(vm_store(L)) >= LEVEL_ORDERS_AND_PLUGINS;
}

/* Applies a patch to the order's fields, and sets its booking time unless `booked_ms` is 0.
 * [-0, +0] */
void fields_save(lua_State *L, struct span id, struct span patch, uint64_t booked_ms);
/* Replaces one field with an encoded value, or deletes it if that is empty. It has no effect if the
 * field already has this value. [-0, +0] */
void field_save(lua_State *L, struct span id, enum order_field tag, struct span value);
/* Raises NOMEM if the buffer has failed, and otherwise returns its contents. */
struct span fields_built(lua_State *L, const struct buf *b);

/* What a take or reseat stores in the order's fields. */
struct sale_details {
    const struct charges *charges; /* NULL if the request was not priced. */
    const struct places *places;
};
/* Applies an EFFECT_TAKE or EFFECT_RESEAT, and stores the charges, the request's codes and the data
 * of the places. From feature level 3 on, they are part of that effect. [-0, +0] */
void sale_apply(lua_State *L, struct effect *f, const struct sale_details *sale);
/* Gives each place of `after` that has no data the data of the place of `before` that it continues
 * or replaces. [-0, +1] */
void places_inherit_data(lua_State *L, struct places *after, const struct places *before);
/* Applies an EFFECT_GIVE, and removes the previous customer's contact details from the metadata.
 * [-0, +0] */
void give_apply(lua_State *L, const struct effect *f);

/* Policies can reach an order's note with tx:get and tx:set, also after the order has been
 * migrated. These functions return false, and do nothing, unless the key is that of a migrated
 * order's note. */
bool note_push_emulated(lua_State *L, struct span key); /* [-0, +1 or 0] */
bool note_set_emulated(lua_State *L, struct span key, struct span json);

#endif
