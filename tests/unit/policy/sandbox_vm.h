/* A policy VM in which the sandbox's tests run pieces of Lua. */
#ifndef USHER_TEST_SANDBOX_VM_H
#define USHER_TEST_SANDBOX_VM_H

#include "policy/policy.h"

struct vm {
    struct policy *policy;
    struct registry *registry;
    struct store *store;
    struct policy_response answer;
};

void open_with(struct vm *vm, const struct policy_options *o);
void open_seeded(struct vm *vm, uint64_t seed);
void open_vm(struct vm *vm);
void close_vm(struct vm *vm);
int load_text(struct vm *vm, struct span text, struct error *e);
/* Loads a policy whose command `t` has this body, and runs the command. */
void run(struct vm *vm, const char *body);
/* Asserts that the script fails with this code and message fragment, and that the VM still
 * works. */
void assert_rejected(struct vm *vm, const char *body, const char *code, const char *text);
/* Asserts that the script succeeds with exactly this response. */
void assert_succeeds(struct vm *vm, const char *body, const char *json);

#endif
