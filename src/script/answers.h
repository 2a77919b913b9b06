/* A client's script can ask its client for something that a node cannot do, such as SQL. */
#ifndef USHER_SCRIPT_ANSWERS_H
#define USHER_SCRIPT_ANSWERS_H

#include "base/buf.h"

struct task;

/* Resumes a task with its client's answer. Does nothing if the task has not asked. */
void scripts_answer(struct task *t, struct span json);

#endif
