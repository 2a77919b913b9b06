/* The part of a sandbox's budget that only sandbox.c uses. sandbox.h declares the rest. */
#ifndef USHER_SANDBOX_BUDGET_H
#define USHER_SANDBOX_BUDGET_H

#include "sandbox/sandbox.h"

/* Tells the sandbox's owner that it is still busy, if that is due, as the budget's hook does. */
void sandbox_report_busy(struct sandbox *sb);
/* Checks the budget and the time slice now, as sandbox_charge() does at intervals. MAY_RAISE */
void sandbox_check(lua_State *L);

#endif
