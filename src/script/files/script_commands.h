/* Registers the node commands that scripts define (script_commands.c). */
#ifndef USHER_SCRIPT_COMMANDS_H
#define USHER_SCRIPT_COMMANDS_H

#include "script/tasks/script_vm.h"

/* [-1, +0] Pops a command{...} table and adds it to the commands of the VM being loaded.
 * MAY_RAISE */
void command_keep(lua_State *L, const char *file);
/* Replaces the registry's node commands with those of all active VMs. After an error, the caller
 * removes the offending VM and calls it again. */
int commands_publish(struct scripts *s, struct error *e);
struct vm *command_vm(const struct scripts *s, const struct command_def *def);

#endif
