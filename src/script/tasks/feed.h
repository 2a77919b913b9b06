/* node.feed() lets a node command follow seat changes, requests or commits (feed.c). */
#ifndef USHER_SCRIPT_FEED_H
#define USHER_SCRIPT_FEED_H

#include <lua.h>

/* [-0, +0] Adds `feed` to the `node` table on top of the stack. MAY_RAISE */
void feed_open_lib(lua_State *L);

#endif
