/* Loads the default policy and the built-in scripts, which add their commands to a registry. */
#include "console/programs/offline_commands.h"

#include "base/json.h"
#include "console/programs/program.h"
#include "policy/policy.h"
#include "script/script.h"

int offline_builtins_open(struct offline_builtins *b, struct error *e)
{
    /* Nothing is stored, so the random seed does not matter. */
    const struct policy_options policy_settings = { .seed = { 1, 2 } };
    *b = (struct offline_builtins){ 0 };
    int code = offline_open(&b->offline, e);
    if (code != 0) {
        return code;
    }
    b->registry = registry_new();
    code = b->registry != NULL ? policy_new(&policy_settings, b->registry, &b->policy, e)
                               : error_set(e, ERR_NOMEM, "out of memory");
    const struct scripts_options settings = { .env = b->offline.env,
                                              .registry = b->registry,
                                              .policy = b->policy,
                                              .config_json = span_of("{}"),
                                              .profile = "default",
                                              .version = USHER_VERSION,
                                              /* No user script runs here. The limits only have to
                                               * be high enough to load the built-in commands. */
                                              .memory_max = 64 << 20,
                                              .instructions_max = 1000000000 };
    code = code != 0 ? code : scripts_new(&settings, &b->scripts, e);
    if (code != 0) {
        offline_builtins_close(b);
    }
    return code;
}

void offline_builtins_close(struct offline_builtins *b)
{
    if (b->scripts != NULL) {
        scripts_free(b->scripts);
    }
    policy_free(b->policy);
    registry_free(b->registry);
    offline_close(&b->offline);
}

int offline_commands(struct buf *json, struct error *e)
{
    struct offline_builtins b;
    int code = offline_builtins_open(&b, e);
    if (code != 0) {
        return code;
    }
    buf_put_u8(json, '[');
    for (size_t i = 0; i < registry_count(b.registry); i++) {
        json_put_comma(json);
        command_json(registry_at(b.registry, i), json);
    }
    buf_put_u8(json, ']');
    offline_builtins_close(&b);
    return json->failed ? error_set(e, ERR_NOMEM, "out of memory") : 0;
}
