/* Turns the bytes of a bundle into a struct loaded_policy. */
#ifndef USHER_POLICY_LOAD_H
#define USHER_POLICY_LOAD_H

#include "policy/engine/engine.h"

/* Compiles and runs a bundle and fills `out`, which must be empty. A bundle with NULL data means
 * the default policy. The caller must free `out` even if this raises an error. [-0, +0] */
void load_bundle(lua_State *L, struct span bundle, struct loaded_policy *out);
/* Frees a loaded policy. Does not raise. */
void load_free(struct policy *p, struct loaded_policy *a);

/* load_defs() appends the definitions of all commands in the table with the registry reference
 * `commands`. The caller owns them, even after an error. [-0, +0] */
#define LOAD_DEFS_MAX 256
struct load_defs {
    struct command_def *def[LOAD_DEFS_MAX];
    size_t count;
};
void load_defs(lua_State *L, int commands, struct load_defs *out);

#endif
