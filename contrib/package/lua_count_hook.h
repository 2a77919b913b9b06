/* Is included before Lua's lvm.c. While a count hook is set, as it always is for a script's budget,
 * Lua calls luaG_traceexec() before every instruction. Counting in place saves those calls, and the
 * hook runs at the same instructions. */
#define LUA_CORE
#include "lprefix.h"

#include "ldebug.h"

#define luaG_traceexec(L, pc)                                                                      \
    (luai_likely((L)->hookmask == LUA_MASKCOUNT && (L)->hookcount > 1) ? ((L)->hookcount--, 1)     \
                                                                       : luaG_traceexec(L, pc))
