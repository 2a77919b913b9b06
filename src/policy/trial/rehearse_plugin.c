/* Installs candidate plugins in the store of a rehearsal, with the commands that a cluster uses.
 *
 * The recorded entries apply only to the recorded states, so the installation is undone with each
 * replayed request. A whole installation is too slow for that. It runs only when the policy or the
 * plugins have changed, and each request gets the resulting record and freshly prepared data. */
#include "policy/trial/rehearse_plugin.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/json_find.h"
#include "policy/plugins/plugin_store.h"

static const struct policy_user admin = { .access = ACCESS_ADMIN };

/* Evaluates a command in the open transaction, and tells whether it succeeded. */
static bool run(struct state_copy *c, const struct span *argv, size_t argc)
{
    if (state_copy_parse(c, argv, argc)) {
        state_copy_evaluate(c, &admin, store_time_ms(c->store), store_index(c->store));
    }
    return c->response.code == 0;
}

/* Takes the first name from a list like `rehearse_options.plugin`. */
static bool take_name(struct span *names, struct span *name, bool *is_off)
{
    if (names->len == 0) {
        return false;
    }
    const char *space = memchr(names->data, ' ', names->len);
    size_t end = space != NULL ? (size_t)(space - names->data) : names->len;
    size_t taken = space != NULL ? end + 1 : end;
    *is_off = names->data[0] == '!';
    *name = *is_off ? span_make(names->data + 1, end - 1) : span_make(names->data, end);
    *names = span_make(names->data + taken, names->len - taken);
    return true;
}

/* Runs `command NAME [word]` for each plugin that is to run. The response tells whether any of them
 * wrote. */
static bool run_on_plugins(struct plugin_candidate *p, const char *command, const char *word)
{
    struct span names = p->o->plugin, name;
    bool is_off, wrote = false;
    p->is_migrating = false;
    while (take_name(&names, &name, &is_off)) {
        if (is_off) {
            continue;
        }
        const struct span argv[] = { span_of(command), name, span_of(word ? word : "") };
        if (!run(p->copy, argv, word != NULL ? 3 : 2)) {
            return false;
        }
        struct span done;
        wrote |= p->copy->response.wrote;
        p->is_migrating |=
            json_find(buf_span(&p->copy->response.json), "done", &done) && span_is(done, "false");
    }
    p->copy->response.wrote = wrote;
    return true;
}

static bool migrate(struct plugin_candidate *p, const char *option)
{
    return run_on_plugins(p, "usher:plugin-migrate", option);
}

static bool load_code(struct state_copy *c)
{
    c->response.code = state_copy_load_policy(c, &c->response.error);
    return c->response.code == 0;
}

static bool install(struct plugin_candidate *p)
{
    const struct span *words = p->o->installation;
    for (size_t first = 0, end = 0; first < p->o->installation_count; first = ++end) {
        while (end < p->o->installation_count && words[end].len > 0) {
            end++;
        }
        if (end > first && !(load_code(p->copy) && run(p->copy, words + first, end - first))) {
            return false;
        }
    }
    /* An upgrade leaves a disabled plugin disabled, in which case there would be nothing to see. */
    return run_on_plugins(p, "usher:change-plugin", "enable") && load_code(p->copy);
}

static uint64_t circumstances(const struct store *s)
{
    struct policy_record newest = { 0 };
    (void)store_policy(s, 0, &newest);
    return hash_mix(plugins_generation(s), hash_mix(newest.version, store_feature_level(s))) | 1;
}

static void load(struct plugin_candidate *p)
{
    struct store *s = p->copy->store;
    struct span names = p->o->plugin, name;
    bool is_off;
    size_t mark = store_tx_mark(s);
    p->loaded_for = circumstances(s);
    buf_clear(&p->record);
    if (install(p)) {
        buf_put_u8(&p->record, 1);
        while (take_name(&names, &name, &is_off)) {
            struct span record = SPAN_EMPTY;
            (void)plugin_record(s, name, &record);
            buf_put_span(&p->record, record);
        }
    }
    store_tx_undo_to(s, mark);
}

static bool put_records(struct plugin_candidate *p)
{
    struct span names = p->o->plugin, name;
    bool is_off;
    struct reader records;
    reader_init(&records, p->record.data, p->record.len);
    (void)reader_u8(&records);
    while (take_name(&names, &name, &is_off)) {
        char key[KV_KEY_BYTES_MAX];
        struct error e;
        (void)snprintf(key, sizeof key, PLUGIN_RECORD_PREFIX "%.*s", SPAN_ARG(name));
        const struct effect f = { .kind = EFFECT_KV_SET,
                                  .id = span_of(key),
                                  .text = reader_bytes(&records) };
        if (f.text.len == 0 || store_do(p->copy->store, &f, &e) != 0) {
            return false;
        }
    }
    return true;
}

bool plugin_candidate_enter(struct plugin_candidate *p, bool migrates)
{
    if (p->loaded_for != circumstances(p->copy->store)) {
        load(p);
    }
    if (p->record.len == 0 || !put_records(p) || !migrate(p, "--restart")) {
        return false;
    }
    p->changes_format = p->is_migrating;
    if (migrates) {
        (void)migrate(p, NULL); /* plugin_candidate_migrate() reports a faulty migration. */
    }
    return true;
}

static bool migrate_step(struct plugin_candidate *p) { return migrate(p, NULL); }

/* Runs `step` as a log entry of its own. */
static bool commit(struct plugin_candidate *p, bool (*step)(struct plugin_candidate *))
{
    struct store *s = p->copy->store;
    store_group_begin(s, store_time_ms(s), store_index(s) + 1);
    store_tx_begin(s);
    bool succeeded = step(p);
    store_tx_end(s);
    store_group_seal(s);
    store_group_commit(s);
    return succeeded;
}

int plugin_candidate_migrate(struct plugin_candidate *p, struct buf *json, struct error *e)
{
    const struct policy_response *response = &p->copy->response;
    int64_t steps = 0;
    if (!commit(p, install)) {
        *e = response->error;
        return response->code;
    }
    /* A step writes nothing once the migration has ended. */
    for (; commit(p, migrate_step) && response->wrote; steps++) {
        if (p->o->stop != NULL && atomic_load(p->o->stop)) {
            return error_set(e, ERR_CANCELED, "the rehearsal was stopped");
        }
        if (p->o->pace != NULL) {
            p->o->pace(p->o->arg);
        }
    }
    json_put_key(json, "migration");
    buf_put_u8(json, '{');
    json_field_int(json, "steps", steps);
    if (response->code != 0) {
        json_field_string(json, "error", span_of(response->error.message));
    }
    buf_put_u8(json, '}');
    return 0;
}
