/* Follows the stored settings. If the live profile cannot be built or applied, the node logs why
 * and keeps the previous one. */
#define LOG_MODULE "settings"
#include "script/live_profile.h"

#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "policy/policy.h"

/* The keys of lua/features/settings/commands/store_settings.lua. */
#define REVISION_KEY   POLICY_INTERNAL_PREFIX "settings"
#define SETTING_PREFIX POLICY_INTERNAL_PREFIX "setting:"

static int64_t stored_revision(const struct store *store)
{
    struct span text;
    int64_t revision = 0;
    if (store_kv(store, span_of(REVISION_KEY), &text)) {
        (void)text_int64(text, &revision);
    }
    return revision;
}

bool live_profile_is_outdated(const struct scripts *s, const struct store *store)
{
    bool is_first = s->stored_settings.len == 0;
    return s->apply_settings != NULL && (is_first || stored_revision(store) != s->stored_revision);
}

static bool put_setting(void *arg, const struct kv *kv)
{
    struct buf *json = arg;
    const size_t skip = sizeof SETTING_PREFIX - 1;
    json_put_comma(json);
    json_put_string(json, span_make(kv->key.data + skip, kv->key.len - skip));
    buf_put_u8(json, ':');
    buf_put(json, kv->value.data, kv->value.len);
    return true;
}

void live_profile_put_settings(const struct store *store, struct buf *json)
{
    buf_put_u8(json, '{');
    store_keys(store, span_of(SETTING_PREFIX), SPAN_EMPTY, put_setting, json);
    buf_put_u8(json, '}');
}

bool live_profile_update(struct scripts *s, const struct store *store)
{
    if (!live_profile_is_outdated(s, store)) {
        return false;
    }
    s->stored_revision = stored_revision(store);
    buf_clear(&s->stored_settings);
    live_profile_put_settings(store, &s->stored_settings);
    live_profile_rebuild(s);
    return true;
}

void live_profile_rebuild(struct scripts *s)
{
    struct error e;
    if (s->stored_settings.len == 0) {
        return;
    }
    struct live_profile *next = mem_must_alloc(sizeof *next);
    next->refs = 1;
    if (config_overlay(scripts_profile(s), buf_span(&s->stored_settings), &next->config, &e) != 0 ||
        s->apply_settings(s->apply_arg, &next->config, &e) != 0) {
        log_error("cannot apply the stored settings: %s", e.message);
        live_profile_release(next);
        return;
    }
    live_profile_release(s->live);
    s->live = next;
}

const struct config *live_config(const struct scripts *s)
{
    return s->live != NULL ? &s->live->config : s->config;
}

struct live_profile *live_profile_retain(struct live_profile *live)
{
    if (live != NULL) {
        live->refs++;
    }
    return live;
}

void live_profile_release(struct live_profile *live)
{
    if (live != NULL && --live->refs == 0) {
        config_free(&live->config);
        mem_free(live);
    }
}
