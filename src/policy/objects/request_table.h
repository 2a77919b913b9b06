/* Builds the `req` table that a command receives. */
#ifndef USHER_POLICY_REQUEST_TABLE_H
#define USHER_POLICY_REQUEST_TABLE_H

#include <lua.h>

/* Pushes a table of the current call's arguments by name, resolved against the store. Raises
 * NOTFOUND if an argument names something that does not exist. [-0, +1] */
void request_table_push(lua_State *L);

#endif
