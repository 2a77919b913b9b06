/* Builds the response of the `seats` command. */
#ifndef USHER_POLICY_ANSWER_SEATS_H
#define USHER_POLICY_ANSWER_SEATS_H

#include <lua.h>

/* The `number` of an OBJECT_JSON whose text has the current log index as its last member. */
#define JSON_ENDS_WITH_INDEX 1

/* tx:seats_view(event[, full[, own]]) returns the state of all seats as preformatted JSON. */
int tx_seats_view(lua_State *L);

#endif
