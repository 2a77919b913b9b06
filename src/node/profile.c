/* Builds the users, HTTP addresses and TLS settings from a profile, and checks the files that the
 * profile refers to. */
#include "node/profile.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/address.h"
#include "base/json_find.h"
#include "base/mem.h"
#include "net/outgoing.h"
#include "net/tls/authority.h"
#include "policy/engine/bundles/bundle_files.h"
#include "script/script.h"

int profile_access(const struct config *config, const struct access *running, struct access **out,
                   struct error *e)
{
    struct access *a = running != NULL ? access_new_like(running) : access_new();
    if (a == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    for (size_t i = 0; i < config->users_count; i++) {
        const struct config_user *user = &config->users[i];
        int code = access_add(a, user->name, user->passwords[0], user->access,
                              (const char *const *)user->roles, e);
        /* If access_add() failed, the next two calls are harmless, because `a` is freed below. */
        access_set_staff_role(a, user->name, user->staff_role);
        access_set_resends(a, user->name, user->resends_ms);
        /* A user has a second password while the password is being changed. */
        if (code == 0 && user->passwords[1] != NULL) {
            code = access_add_password(a, user->name, user->passwords[1], e);
        }
        if (code != 0) {
            error_prefix(e, "%s: %s.users.%s", config->file, config->profile, user->name);
            access_free(a);
            return code;
        }
    }
    *out = a;
    return 0;
}

/* Returns a copy of the address's host, which the caller frees, and sets *port. For a malformed
 * address, the copy is empty and *port is 0. */
static char *host_of(const char *address, unsigned *port)
{
    char host[ADDRESS_BYTES_MAX + 1], digits[ADDRESS_PORT_BYTES];
    *port = address_split(address, host, sizeof host, digits);
    return mem_must_strndup(host, *port != 0 ? strlen(host) : 0);
}

/* Returns the number of nodes that have the same host as `address` and are listed before it in the
 * profile. */
static unsigned earlier_nodes_on_host(const struct config *config, const char *address)
{
    unsigned port, count = 0;
    char *host = host_of(address, &port);
    for (char **node = config->nodes; *node != NULL; node++) {
        if (strcmp(*node, address) == 0) {
            break;
        }
        char *other = host_of(*node, &port);
        count += strcmp(host, other) == 0;
        mem_free(other);
    }
    mem_free(host);
    return count;
}

/* Formats HOST:PORT, with brackets around an IPv6 address. */
static void put_address(char out[ADDRESS_BYTES_MAX + 8], const char *host, unsigned port)
{
    bool v6 = strchr(host, ':') != NULL;
    (void)snprintf(out, ADDRESS_BYTES_MAX + 8, v6 ? "[%s]:%u" : "%s:%u", host, port);
}

/* Returns the HTTP addresses of the other nodes as a NULL-terminated array. All nodes use the same
 * profile, so this node can compute their addresses. `first_port` is the HTTP port of the first
 * node on each host. Returns NULL if memory runs out. */
static char **peer_http_addresses(const struct config *config, const char *address,
                                  unsigned first_port)
{
    unsigned unused_port;
    size_t count = 0;
    char text[ADDRESS_BYTES_MAX + 8];
    char **all = mem_zalloc((config->nodes_count + 1) * sizeof *all);
    for (char **node = config->nodes; all != NULL && *node != NULL; node++) {
        if (strcmp(*node, address) != 0) {
            char *host = host_of(*node, &unused_port);
            put_address(text, host, first_port + earlier_nodes_on_host(config, *node));
            all[count++] = mem_must_strndup(text, strlen(text));
            mem_free(host);
        }
    }
    return all;
}

/* Returns the host names under which the nodes are reached, as a NULL-terminated array, or NULL if
 * memory runs out. */
static char **host_names(const struct config *config)
{
    unsigned unused_port;
    size_t web_names_count = 0, count = 0;
    while (config->web.names[web_names_count] != NULL) {
        web_names_count++;
    }
    /* The 2 extra elements are for the host of `web.listen` and the terminating NULL. */
    char **names = mem_zalloc((config->nodes_count + web_names_count + 2) * sizeof *names);
    if (names == NULL) {
        return NULL;
    }
    for (size_t i = 0; i < config->nodes_count; i++) {
        names[count++] = host_of(config->nodes[i], &unused_port);
    }
    for (size_t i = 0; i < web_names_count; i++) {
        names[count++] = mem_must_strndup(config->web.names[i], strlen(config->web.names[i]));
    }
    if (config->web.listen != NULL) {
        names[count++] = host_of(config->web.listen, &unused_port);
    }
    return names;
}

int profile_web(const struct config *config, const char *address, struct profile_web *out,
                struct error *e)
{
    unsigned first_port;
    memset(out, 0, sizeof *out);
    if (config->web.listen == NULL) {
        return 0;
    }
    out->names = host_names(config);
    if (out->names == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    char *host = host_of(config->web.listen, &first_port);
    out->others = peer_http_addresses(config, address, first_port);
    unsigned port = first_port + earlier_nodes_on_host(config, address);
    put_address(out->address, host, port);
    if (config->tls.redirect_port != 0) {
        put_address(out->redirect, host, (unsigned)config->tls.redirect_port + port - first_port);
    }
    mem_free(host);
    return port <= 65535 ? 0
                         : error_set(e, ERR_BADARG, "%s: %s.web.listen: port %u is out of range",
                                     config->file, config->profile, port);
}

/* Frees a NULL-terminated array and its strings. `strings` may be NULL. */
static void free_strings(char **strings)
{
    for (char **string = strings; string != NULL && *string != NULL; string++) {
        mem_free(*string);
    }
    mem_free(strings);
}

void profile_web_free(struct profile_web *web)
{
    free_strings(web->names);
    free_strings(web->others);
    web->names = web->others = NULL;
}

int profile_check_secrets(const struct config *config, struct error *e)
{
    bool own_ca = config->tls.on && config->tls.certificate == NULL;
    for (size_t i = 0; own_ca && config->secrets[i] != NULL; i++) {
        if (authority_check_secret(config_secret(config, i), e) != 0) {
            error_prefix(e, "%s: %s.tls", config->file, config->profile);
            return ERR_BADARG;
        }
    }
    return 0;
}

/* Creates the TLS context for the profile. If `env` is NULL, it only validates the settings. */
static int load_tls(const struct config *config, struct env *env, bool may_be_expired,
                    struct tls **out, struct error *e)
{
    if (profile_check_secrets(config, e) != 0) {
        return ERR_BADARG;
    }
    char **names = host_names(config);
    if (names == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    const struct tls_options o = {
        .env = env,
        .certificate = config->tls.certificate,
        .key = config->tls.key,
        .secret = config_secret(config, 0),
        .names = (const char *const *)names,
    };
    int code = env != NULL ? tls_new(&o, out, e) : tls_check_options(&o, may_be_expired, e);
    if (code != 0) {
        error_prefix(e, "%s: %s.tls", config->file, config->profile);
    }
    free_strings(names);
    return code;
}

int profile_tls(const struct config *config, struct env *env, struct tls **out, struct error *e)
{
    *out = NULL;
    return config->tls.on ? load_tls(config, env, /*may_be_expired=*/true, out, e) : 0;
}

/* Creates a policy VM and reads the profile's policy, as a start does. If `loads`, it also runs
 * that policy. Without `lua`, a VM has nothing of the profile, so it is created only when needed.
 */
static int check_policy(const struct config *config, bool loads, struct error *e)
{
    /* The random seed here and the policy version (1) passed to policy_load() are arbitrary,
     * because this VM handles no requests. */
    struct policy_options o = { .seed = { 1, 2 }, .lua_dir = config->lua };
    struct buf bundle = BUF_INIT;
    struct registry *r = NULL;
    struct policy *p = NULL;
    int code = config->policy != NULL ? policy_files_read(config->policy, &bundle, e) : 0;
    const char *key = "policy";
    if (code == 0 && (loads || config->lua != NULL)) {
        r = registry_new();
        code = r == NULL ? error_set(e, ERR_NOMEM, "out of memory") : policy_new(&o, r, &p, e);
        key = code != 0 ? "lua" : key;
    }
    if (code == 0 && loads) {
        code = policy_load(p, 1, span_make((const char *)bundle.data, bundle.len), e);
    }
    policy_free(p);
    registry_free(r);
    buf_free(&bundle);
    if (code != 0) {
        error_prefix(e, "%s: %s.%s", config->file, config->profile, key);
    }
    return code;
}

static int check_folder(const struct config *config, struct error *e)
{
    struct stat s;
    int err = 0;
    if (stat(config->lua, &s) != 0) {
        err = errno;
    } else if (!S_ISDIR(s.st_mode)) {
        err = ENOTDIR;
    }
    if (err == 0) {
        return 0;
    }
    return error_set(e, ERR_BADARG, "%s: %s.lua: cannot read %s: %s", config->file, config->profile,
                     config->lua, strerror(err));
}

int profile_check_problems(const struct config *config, struct error *e)
{
    struct span list;
    if (!json_find(buf_span(&config->json), "problems", &list)) {
        return 0;
    }
    struct json_scan scan;
    json_scan_init(&scan, list);
    const bool is_list = json_next(&scan) == JSON_LIST;
    const bool has_text = is_list && json_next(&scan) == JSON_STRING;
    const struct span first = has_text ? scan.text : list;
    (void)error_set(e, ERR_BADARG, "%s: %.*s", config->file, (int)first.len, first.data);
    json_scan_free(&scan);
    return ERR_BADARG;
}

/* `is_strict` also rejects an expired certificate and a policy that does not load. */
static int check_start(const struct config *config, bool is_strict, struct error *e)
{
    struct access *a = NULL;
    int code = profile_access(config, NULL, &a, e);
    if (a != NULL) {
        access_free(a);
    }
    if (code == 0 && config->tls.on) {
        code = load_tls(config, NULL, !is_strict, NULL, e);
    }
    if (code == 0 && (code = outgoing_check(&config->outgoing, e)) != 0) {
        error_prefix(e, "%s: %s", config->file, config->profile);
    }
    return code != 0 ? code : check_policy(config, is_strict && config->policy != NULL, e);
}

int profile_check_start(const struct config *config, struct error *e)
{
    const int code = profile_check_problems(config, e);
    return code != 0 ? code : check_start(config, /*is_strict=*/false, e);
}

static int check_script(const struct config *config, size_t i, struct error *e)
{
    const char *path = config->scripts[i];
    if (access(path, R_OK) == 0) {
        return script_check_syntax(path, e);
    }
    const int failure = errno;
    /* A script that ships with Usher needs no file of its own. */
    return script_is_shipped(path)
               ? 0
               : error_set(e, ERR_BADARG, "%s: %s.scripts[%zu]: cannot read %s: %s", config->file,
                           config->profile, i + 1, path, strerror(failure));
}

int profile_check_extras(const struct config *config, struct error *e)
{
    const char *mail_ca = config->outgoing.mail.ca;
    if (mail_ca != NULL && access(mail_ca, R_OK) != 0) {
        return error_set(e, ERR_BADARG, "%s: %s: mail.ca: cannot read the CA file %s", config->file,
                         config->profile, mail_ca);
    }
    int code = config->lua != NULL ? check_folder(config, e) : 0;
    for (size_t i = 0; code == 0 && config->scripts[i] != NULL; i++) {
        code = check_script(config, i, e);
    }
    return code;
}

int profile_check(const struct config *config, struct error *e)
{
    int code = check_start(config, /*is_strict=*/true, e);
    return code != 0 ? code : profile_check_extras(config, e);
}
