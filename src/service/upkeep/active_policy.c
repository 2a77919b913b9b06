/* Manages the policy that this node runs. It supplies the first policy of a new cluster, and loads
 * the policy again whenever a new policy or a change to the plugins is committed.
 *
 * After each load it runs the upgrade check. If the policy fails to load or the check has a
 * finding, the node sells nothing until the code is corrected. */
#include <string.h>

#include "base/hash.h"
#include "base/mem.h"
#include "policy/plugins/plugin_store.h"
#include "service/upkeep/upkeep.h"

#define LOG_MODULE "service"
#include "base/log.h"

struct active_policy {
    struct buf first;   /* Policy bundle for a new cluster, or empty. */
    char *first_path;   /* The path of the policy bundle in `first`, or NULL if unknown. */
    bool first_checked; /* The bundle in `first` is known to compile. */
    /* The policy version that log_if_profile_differs() last checked. It prevents repeated log
     * messages about the same version. */
    uint32_t compared_version;

    bool stale;                /* The committed policy may be newer than the loaded one. */
    uint32_t failed_version;   /* A policy version that failed to load on this node, or 0. */
    bool is_examined;          /* The upgrade check has seen the loaded code. */
    struct error finding;      /* Why this node must not sell, or the code 0. */
    uint32_t reported_version; /* The policy version last reported to the listeners. */

    /* The last runtime error of the active policy. While there is a `finding`, `errors.location`
     * holds its location instead. */
    struct policy_errors errors;
    /* Errors of plugins. Here, `location` holds the name of the plugin. */
    struct policy_errors plugin_errors;
};

struct active_policy *active_policy_new(struct span first, const char *first_path)
{
    struct active_policy *a = mem_zalloc(sizeof *a);
    if (a == NULL) {
        return NULL;
    }
    buf_put(&a->first, first.data, first.len);
    if (first_path != NULL) {
        a->first_path = mem_strndup(first_path, strlen(first_path));
    }
    if (a->first.failed || (first_path != NULL && a->first_path == NULL)) {
        active_policy_free(a);
        return NULL;
    }
    return a;
}

void active_policy_free(struct active_policy *a)
{
    if (a != NULL) {
        buf_free(&a->first);
        mem_free(a->first_path);
        mem_free(a);
    }
}

/* Returns the name of a plugin that has a problem, or NULL if there is none. Adds a flag for the
 * problem to *state: PLUGIN_REFUSED if the plugin cannot be loaded, or PLUGIN_FAILED if it has
 * recently raised an error. */
static const char *troubled_plugin(const struct service *s, uint64_t *state)
{
    const struct error *why;
    const char *broken = policy_broken_plugin(s->policy, &why);
    if (broken != NULL) {
        *state |= PLUGIN_REFUSED;
        return broken;
    }
    if (policy_errors_are_recent(&s->active->plugin_errors, service_now(s))) {
        *state |= PLUGIN_FAILED;
        return s->active->plugin_errors.location; /* This field holds the plugin's name. */
    }
    return NULL;
}

void service_vitals(const struct service *s, struct cluster_vitals *v)
{
    const struct active_policy *a = s->active;
    bool recent_error = policy_errors_are_recent(&a->errors, service_now(s));
    /* POLICY_REFUSED means that a policy failed to load. POLICY_UNRULED means that the node sells
     * nothing. POLICY_FAILED means that the policy recently raised an error. */
    v->policy_state = POLICY_KNOWN | (a->failed_version != 0 ? POLICY_REFUSED : 0) |
                      (active_policy_is_blocked(s) ? POLICY_UNRULED : 0) |
                      (recent_error ? POLICY_FAILED : 0) | sale_outcomes_flags(s);
    /* The status report has space for only one error location, so a policy error takes priority
     * over a plugin error. troubled_plugin() returns the name of a failing plugin, or NULL, and
     * stores the kind of failure in `plugin_flag`. */
    uint64_t plugin_flag = 0;
    const char *location = active_policy_is_blocked(s) || recent_error
                               ? a->errors.location
                               : troubled_plugin(s, &plugin_flag);
    v->policy_state |= plugin_flag;
    /* Pack the text into 64-bit words, with the first character in the lowest byte. */
    for (size_t i = 0; location != NULL && location[i] != 0; i++) {
        v->policy_place[i / 8] |= (uint64_t)(uint8_t)location[i] << (i % 8 * 8);
    }
}

void active_policy_report_error(struct service *s, const struct error *e, bool is_in_response)
{
    struct active_policy *a = s->active;
    char plugin[PLUGIN_NAME_BYTES_MAX + 1], details[ERROR_MESSAGE_BYTES];
    policy_errors_details(cluster_store(s->cluster), e, is_in_response, details);
    if (policy_failed_plugin(s->policy, plugin)) {
        plugin_errors_log(&a->plugin_errors, service_now(s), plugin, e, details);
        return;
    }
    if (!active_policy_is_blocked(s)) {
        policy_errors_set_location(&a->errors, e);
    }
    policy_errors_log(&a->errors, service_now(s), policy_version(s->policy), e, details);
}

/* ---- The first policy of a cluster ----------------------------------------------------- */

static void on_busy(void *cluster) { cluster_still_busy(cluster); }

/* Returns whether the policy for a new cluster (a->first) compiles, and logs the error if not. A
 * policy that does not compile must not be written to the Raft log. */
static bool first_compiles(const struct active_policy *a, struct cluster *cluster)
{
    /* Load the policy into a temporary VM. It evaluates no requests, so any seed will do. */
    struct policy_options o = { .seed = { 1, 2 } };
    struct registry *r = registry_new();
    struct policy *p = NULL;
    struct error e;
    error_clear(&e);
    int rc = r != NULL ? policy_new(&o, r, &p, &e) : ERR_NOMEM;
    if (rc == 0) {
        policy_when_busy(p, on_busy, cluster);
        rc = policy_load(p, /* version= */ 1, span_make((const char *)a->first.data, a->first.len),
                         &e);
    }
    policy_free(p);
    registry_free(r);
    if (rc != 0) {
        log_error("the profile's policy was not deployed: %s; fix it and deploy it", e.message);
    }
    return rc == 0;
}

bool first_policy_is_due(const struct service *s, const struct store *store)
{
    struct policy_record rec;
    return s->active->first.len > 0 && !store_policy(store, 0 /* newest */, &rec) &&
           store_event_total(store) == 0;
}

bool first_policy_effect(struct service *s, struct effect *f, char sha[SHA256_HEX_BYTES])
{
    struct active_policy *a = s->active;
    if (!a->first_checked && !first_compiles(a, s->cluster)) {
        buf_free(&a->first);
        return false;
    }
    a->first_checked = true;
    hash_sha256_hex(a->first.data, a->first.len, sha);
    *f = (struct effect){
        .kind = EFFECT_POLICY_PUT,
        .version = 1,
        .user = span_of("profile"),
        .sha256 = span_of(sha),
        .text = span_make((const char *)a->first.data, a->first.len),
    };
    return true;
}

/* Compares the active policy `rec` with the policy in this node's configuration profile. If they
 * differ, logs how to deploy the profile's policy. The message is logged once per active
 * version. */
static void log_if_profile_differs(struct active_policy *a, const struct policy_record *rec)
{
    char sha[SHA256_HEX_BYTES];
    /* a->first is the profile's policy, and a->first_path is its path. */
    if (a->first_path == NULL || a->first.len == 0 || a->compared_version == rec->version) {
        return;
    }
    a->compared_version = rec->version;
    hash_sha256_hex(a->first.data, a->first.len, sha);
    if (!span_is(rec->sha256, sha)) {
        log_info("the profile's policy %s differs from the active version %u; to deploy it: "
                 "usher policy deploy %s",
                 a->first_path, (unsigned)rec->version, a->first_path);
    }
}

/* ---- The committed policy ---------------------------------------------------------------- */

bool active_policy_is_blocked(const struct service *s) { return s->active->finding.code != 0; }

void active_policy_explain_block(const struct service *s, struct error *e)
{
    (void)error_set(e, ERR_NOTREADY, "nothing is sold until this is corrected: %s",
                    s->active->finding.message);
    error_hint(e, "`usher upgrade check` names all lines; deploy the corrected code");
}

static void block(struct service *s, const struct error *finding)
{
    struct active_policy *a = s->active;
    struct error e;
    a->finding = *finding;
    policy_errors_set_location(&a->errors, finding);
    active_policy_explain_block(s, &e);
    log_error("%s; %s", e.message, e.hint);
}

/* Returns true if the plugins in the store are not the ones that the policy VM has loaded. */
static bool plugins_differ(const struct service *s)
{
    return plugins_generation(cluster_store(s->cluster)) != policy_plugins_generation(s->policy);
}

bool active_policy_is_pending(const struct service *s)
{
    struct policy_record rec;
    return plugins_differ(s) ||
           (store_policy(cluster_store(s->cluster), 0 /* newest */, &rec) &&
            rec.version != policy_version(s->policy) && rec.version != s->active->failed_version);
}

void active_policy_mark_stale(struct service *s) { s->active->stale = true; }

void active_policy_note_commit(struct service *s)
{
    struct policy_record rec;
    if (plugins_differ(s) || (store_policy(cluster_store(s->cluster), 0 /* newest */, &rec) &&
                              rec.version != policy_version(s->policy))) {
        s->active->stale = true;
    }
}

/* Loads the policy in `rec` and logs the outcome. `reload` is true when the active version is being
 * reloaded. */
static void load_policy(struct service *s, const struct policy_record *rec, bool reload)
{
    struct active_policy *a = s->active;
    uint32_t version = rec->version;
    struct error e;
    error_clear(&e);
    log_if_profile_differs(a, rec);
    if (policy_load(s->policy, version, rec->bundle, &e) == 0) {
        a->failed_version = 0;
        a->is_examined = false;
        if (!reload) {
            a->errors.failed_ms = 0; /* The recorded errors belong to the previous policy. */
        }
        log_info("policy %u is active", (unsigned)version);
        return;
    }
    a->failed_version = version;
    error_prefix(&e, "policy %u", (unsigned)version);
    block(s, &e);
}

/* Loads the plugins of `store` if they have changed or `reload` is true. Any failure is logged. */
static void load_plugins(struct service *s, const struct store *store, bool reload)
{
    const struct error *why;
    if (!policy_load_plugins(s->policy, store, reload)) {
        return;
    }
    s->active->is_examined = false;
    if (!reload) {
        s->active->plugin_errors.failed_ms = 0; /* The errors belong to the previous plugins. */
    }
    const char *broken = policy_broken_plugin(s->policy, &why);
    if (broken != NULL) {
        log_error(
            "plugin %s failed to load, so requests that need its hooks or rules fail: %s; run "
            "`plugin rollback %s` or `plugin disable %s`",
            broken, why->message, broken, broken);
    }
}

/* The check depends on the orders too, so it waits until a starting node has applied its log. */
static bool is_examination_due(const struct service *s)
{
    return !s->active->is_examined && s->active->failed_version == 0 &&
           cluster_local_ready(s->cluster, NULL) == 0;
}

static void examine(struct service *s, struct store *store)
{
    struct error e;
    s->active->is_examined = true;
    error_clear(&s->active->finding);
    if (policy_check_findings(s->policy, store, &e) != 0) {
        block(s, &e);
    }
}

bool active_policy_update(struct service *s)
{
    struct active_policy *a = s->active;
    struct store *store = cluster_store(s->cluster);
    struct policy_record rec;
    bool reload = policy_exhausted(s->policy);
    if (!a->stale && !reload && !is_examination_due(s)) {
        return false;
    }
    a->stale = false;
    if (reload) {
        log_error(
            "policy %u ran out of memory and is being reloaded with the plugins, which resets "
            "their variables",
            (unsigned)policy_version(s->policy));
    }
    /* Hide the uncommitted changes until store_replay() below. A policy version that is not
     * committed yet must not be loaded, because it may still be undone. */
    store_rewind(store);
    if (store_policy(store, 0 /* newest */, &rec) &&
        (reload || rec.version != policy_version(s->policy)) && rec.version != a->failed_version) {
        load_policy(s, &rec, reload);
    }
    load_plugins(s, store, reload);
    if (is_examination_due(s)) {
        examine(s, store);
    }
    store_replay(store);
    bool changed = policy_version(s->policy) != a->reported_version;
    a->reported_version = policy_version(s->policy);
    return changed;
}
