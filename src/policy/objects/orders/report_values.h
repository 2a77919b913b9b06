/* The rows of reports as Lua tables. */
#ifndef USHER_POLICY_REPORT_VALUES_H
#define USHER_POLICY_REPORT_VALUES_H

#include <lua.h>

#include "store/ledger/entry_rows.h"

extern const char *const report_field_names[REPORT_FIELDS];
extern const char *const report_names[REPORTS + 1]; /* Ends with NULL. */

/* Pushes a table with the row's interval, number, fields and sums. [-0, +1] */
void report_push_row(lua_State *L, enum report report, const struct report_row *row);

#endif
