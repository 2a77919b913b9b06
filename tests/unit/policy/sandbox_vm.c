/* Runs pieces of Lua as a command of a policy. */
#include "sandbox_vm.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

void open_with(struct vm *vm, const struct policy_options *o)
{
    struct error e = { 0 };
    memset(vm, 0, sizeof(*vm));
    vm->store = store_new();
    vm->registry = registry_new();
    if (policy_new(o, vm->registry, &vm->policy, &e) != 0) {
        fail_msg("policy_new: %s", e.message);
    }
}

void open_seeded(struct vm *vm, uint64_t seed)
{
    struct policy_options o = { .seed = { seed, 2 },
                                .instructions_max = 1000000,
                                .memory_max = 12 << 20 };
    open_with(vm, &o);
}

void open_vm(struct vm *vm) { open_seeded(vm, 1); }

void close_vm(struct vm *vm)
{
    policy_response_free(&vm->answer);
    policy_free(vm->policy);
    registry_free(vm->registry);
    store_free(vm->store);
}

int load_text(struct vm *vm, struct span text, struct error *e)
{
    struct buf bundle = BUF_INIT;
    policy_bundle_begin(&bundle);
    policy_bundle_add(&bundle, span_of("policy.lua"), text);
    int rc = policy_load(vm->policy, 1, span_make((const char *)bundle.data, bundle.len), e);
    buf_free(&bundle);
    return rc;
}

void run(struct vm *vm, const char *body)
{
    static char text[20000];
    struct error e = { 0 };
    struct call call = { 0 };
    struct span argv[1] = { span_of("t") };
    snprintf(text, sizeof(text),
             "return policy { name = 'test', commands = { command { name = 't', kind = "
             "'transaction', group = 'g', summary = 's', example = 't', run = function(tx, req)\n"
             "%s\nend } } }",
             body);
    if (load_text(vm, span_of(text), &e) != 0) {
        fail_msg("load: %s\n%s", e.message, body);
    }
    assert_int_equal(call_parse(vm->registry, 1, argv, &call, &e), 0);
    store_group_begin(vm->store, 1000, 1);
    store_tx_begin(vm->store);
    policy_evaluate(vm->policy, vm->store, &call, NULL, 1000, 1, &vm->answer);
    store_tx_end(vm->store);
    store_group_cancel(vm->store);
    call_free(&call);
}

void assert_rejected(struct vm *vm, const char *body, const char *code, const char *text)
{
    run(vm, body);
    if (vm->answer.code == 0) {
        fail_msg("granted: %s\n%.*s", body, (int)vm->answer.json.len, (char *)vm->answer.json.data);
    }
    if (strcmp(error_wire(vm->answer.code), code) != 0 ||
        strstr(vm->answer.error.message, text) == NULL) {
        fail_msg("%s\n got %s %s\nwant %s %s", body, error_wire(vm->answer.code),
                 vm->answer.error.message, code, text);
    }
    run(vm, "return { fine = true }");
    assert_int_equal(vm->answer.code, 0);
}

void assert_succeeds(struct vm *vm, const char *body, const char *json)
{
    run(vm, body);
    char got[2000];
    snprintf(got, sizeof(got), "%.*s", (int)vm->answer.json.len, (char *)vm->answer.json.data);
    if (vm->answer.code != 0) {
        fail_msg("%s\n got %s %s", body, error_wire(vm->answer.code), vm->answer.error.message);
    }
    assert_string_equal(got, json);
}
