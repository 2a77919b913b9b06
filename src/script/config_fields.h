/* The mapping from a profile's keys to the members of struct config. Private to config.c. */
#ifndef USHER_SCRIPT_CONFIG_FIELDS_H
#define USHER_SCRIPT_CONFIG_FIELDS_H

#include <lua.h>

#include "script/config.h"

/* Copies the validated profile on top of the stack into `out`, which must be zeroed. Even after an
 * error, the caller frees `out` with config_fields_free(). [-0, +0] MAY_RAISE */
void config_fields_copy(lua_State *L, struct config *out);
/* Frees the copied strings and lists. It does not reset the pointers. */
void config_fields_free(struct config *c);

#endif
