/* The console session of one client (script_session.c). */
#ifndef USHER_SCRIPT_SESSION_H
#define USHER_SCRIPT_SESSION_H

#include "script/tasks/script_vm.h"
#include "script/tasks/user.h"

struct session {
    struct vm *vm;
    struct kept_user user;
    int env;             /* Registry reference to the session's table of globals. */
    uint64_t seen_index; /* Lets the session read its own writes (see request.h). */
};

/* [-0, +1] Pushes a new table of globals that inherits from the VM's shared globals. MAY_RAISE */
void push_script_globals(lua_State *L);

#endif
