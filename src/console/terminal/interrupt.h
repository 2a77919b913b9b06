/* ---- interrupt.c: Ctrl-C ---- */
#ifndef USHER_CONSOLE_INTERRUPT_H
#define USHER_CONSOLE_INTERRUPT_H

#include <signal.h>
#include <stdbool.h>

/* Catches and counts SIGINT until interrupt_release(). Calls must not be nested. With `guard`,
 * Ctrl-Z and Ctrl-\ are ignored too, because the process is a node. Returns false if the pipe
 * cannot be created. */
bool interrupt_catch(bool guard);
void interrupt_release(void);
void interrupt_clear(void); /* Resets the count to 0. */
unsigned interrupt_count(void);
const volatile sig_atomic_t *interrupt_counter(void);
/* Returns a descriptor that is readable from an interrupt until interrupt_clear(). */
int interrupt_fd(void);

#endif
