/* Lets node commands walk through this node's archive and log. The class PastReader in
 * lua/features/past/node/history.lua documents the methods. */
#ifndef USHER_SCRIPT_NODE_PAST_H
#define USHER_SCRIPT_NODE_PAST_H

#include <lua.h>

/* Implements node.replay.reader(query). It returns nothing while another reader has a state,
 * because each needs the memory for a whole store. */
int node_past_reader(lua_State *L);
/* Implements node.replay.masked(words), which returns a command's arguments as `log` masks them. */
int node_masked_words(lua_State *L);

#endif
