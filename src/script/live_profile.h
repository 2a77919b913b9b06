/* The live profile is the node's profile with the settings that the cluster stores laid over it
 * (lua/features/settings/overlay.lua). It is built again whenever either of them changes. */
#ifndef USHER_SCRIPT_LIVE_PROFILE_H
#define USHER_SCRIPT_LIVE_PROFILE_H

#include "script/config.h"
#include "script/script_impl.h"

/* It is shared, because a replaced plugin finishes its work with the profile that it began with. */
struct live_profile {
    struct config config;
    unsigned refs;
};

/* Appends the settings that `store` has, in the form that config_overlay() takes. */
void live_profile_put_settings(const struct store *store, struct buf *json);
/* Returns whether `store` has other settings than the live profile. */
bool live_profile_is_outdated(const struct scripts *s, const struct store *store);
/* Builds and applies the live profile if it is outdated, and then returns true. `store` must show
 * only committed changes. */
bool live_profile_update(struct scripts *s, const struct store *store);
/* Builds the live profile again from the same stored settings, after a reload. */
void live_profile_rebuild(struct scripts *s);
/* Returns the live profile's configuration. Until the first update, it returns that of the start,
 * which may be NULL. The result is valid until the next update, unless s->live is retained. */
const struct config *live_config(const struct scripts *s);
/* Both accept NULL. */
struct live_profile *live_profile_retain(struct live_profile *live);
void live_profile_release(struct live_profile *live);

#endif
