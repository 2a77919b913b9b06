/* Loads a profile from the configuration file, for nodes and for clients.
 *
 * The file is Lua or JSON. A Lua file runs in its own Lua state with limits on instructions and
 * memory. Its only access to the system is reading environment variables and files. The keys, with
 * their meanings and defaults, are declared in lua/node/config/keys.lua.
 *
 * In the structs below, a string is NULL if its key is absent. A list of strings is never NULL and
 * ends with a NULL entry. struct config owns everything that it points to. */
#ifndef USHER_SCRIPT_CONFIG_H
#define USHER_SCRIPT_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"
#include "cluster/settings.h"

struct config_user {
    char *name;
    char **passwords; /* One password, or two while the password is being replaced. */
    int access;       /* An enum access_level. */
    int staff_role;   /* An enum staff_role. If it is set, `access` does not apply. */
    char **roles;
    /* If this user sends an identical command on a new connection within this time, the command
     * counts as a retry of the same request. 0 disables this detection. */
    uint64_t resends_ms;
};

struct config_shop {
    /* Whether the shop is open. If the profile does not set `shop`, the shop is open only if the
     * profile defines no users. */
    enum { SHOP_UNSAID, SHOP_OPEN, SHOP_CLOSED } state;
    char *name, *address, *logo, *colour, *imprint, *terms, *privacy, *time_zone, *currency;
    char *background, *header, *font, *picture, *accessibility, *contact, *programme;
    char **languages;
};

/* The limits that all shop guests at one IP address share; see net/http/guard/limiter.h. */
struct config_guest_limits {
    uint64_t holds, seats, booked, mails, changes, codes, streams;
    /* The setting `web.guests`, which the leader enforces. `share` is the fraction of an event's
     * capacity that one IP address may reserve without paying, or 0 for no limit. An address may
     * always reserve `share_seats` seats, even if that exceeds the fraction. */
    double share;
    uint64_t share_seats;
};

/* The load limits above which the node turns away new visitors; see net/http/overload. */
struct config_capacity {
    uint64_t connections, requests, lag_ms;
};

struct config_web {
    char *listen; /* NULL if the node does not serve HTTP. */
    char *url;    /* The public URL. It may have a path, and has no trailing slash. */
    char **names, **origins;
    char *files;
    char **embed;
    struct config_shop shop;
    struct config_guest_limits guest_limits;
    struct config_capacity capacity;
    char *checkout;
    char **proxies; /* The IP addresses and CIDR ranges of trusted reverse proxies. */
    uint64_t hsts_seconds;
};

/* Which clients may connect without TLS when TLS is enabled. PLAIN_FROM_HERE allows the clients on
 * the same machine as the node. */
enum plain_from { PLAIN_FROM_HERE, PLAIN_FROM_ALL, PLAIN_FROM_NOBODY };

struct config_tls {
    bool on;
    char *certificate, *key; /* PEM files, or NULL if the cluster generates its own certificate. */
    char *authority;
    enum plain_from plain;
    uint64_t redirect_port; /* `acme.http_port`, or 0. */
    char *acme_secret;      /* `acme.binding.secret`, or NULL. */
};

/* A URL that scripts may request. */
struct config_address {
    char *url, *ca;
};

struct config_webhook {
    char *name, *url, *ca;
    char **secrets, **events; /* Each list has at least one entry. */
};

enum mail_tls { MAIL_TLS_REQUIRED, MAIL_TLS_NONE };

/* The SMTP relay. `relay` is NULL if the profile has none, and `user`, `password` and `ca` are
 * optional. */
struct config_mail {
    char *relay, *from, *user, *password, *ca;
    enum mail_tls tls;
};

/* The other hosts that a node may contact. */
struct config_outgoing {
    struct config_mail mail;
    struct config_address *addresses;
    size_t addresses_count;
    struct config_address *granted; /* The URLs that other settings allow by naming them. */
    size_t granted_count;
    struct config_webhook *webhooks; /* Sorted by name. */
    size_t webhooks_count;
};

struct config_secret {
    char *name, *value;
};

/* The secrets and the allowed URLs that the profile configures for one plugin. */
struct config_plugin {
    char *name;
    struct config_secret *secrets;
    size_t secrets_count;
    /* True if the profile sets `outgoing` for this plugin. Otherwise the profile's general
     * `outgoing` list applies. */
    bool narrowed;
    char **outgoing; /* The URLs that the plugin may request. */
};

/* A SharedSetting of lua/node/config/shared_settings.lua. `text` may be NULL. */
struct config_setting {
    char *path, *text;
};

/* The S3-compatible store for off-site backups. `url` is NULL if there is none. */
struct config_offsite {
    char *url, *region, *key_id, *secret;
};

struct config_archive {
    char *dir; /* NULL if the log is not archived. */
    uint64_t keep_ms;
};

/* What `usher demo` changes in a profile. */
struct config_changes {
    /* This number is added to the ports of all nodes and of the HTTP listener, so that several
     * clusters can run on one machine. */
    unsigned port_shift;
    bool demo; /* Allows test payments, and replaces the mail relay with a mailbox. */
};

struct config {
    char *file;    /* The path that was read. */
    char *profile; /* The profile's name. */
    char **nodes;
    size_t nodes_count; /* At least 1. */
    char *listen;       /* Where the node listens instead of on its address. */
    char *data, *policy, *lua;
    /* The cluster secret, if any. There are two secrets while the old one is being replaced. */
    char **secrets;
    char **scripts;
    struct config_user *users; /* Sorted by name. */
    size_t users_count;
    struct config_web web;
    struct config_tls tls;
    struct config_archive archive;
    struct config_offsite offsite;
    char *master_key;      /* Seals stored secrets (base/seal.h). */
    char *master_key_file; /* The file that the profile reads it from, if any. */
    char **master_keys;    /* It, and then the former ones. Any of them opens a secret. */
    bool hides_master_key; /* `backup_key` encrypts instead of it, and does not list it. */
    char **backup_keys;    /* The first key encrypts, and any of them decrypts. */
    struct config_outgoing outgoing;
    struct config_plugin *plugins; /* Sorted by name. */
    size_t plugins_count;
    struct cluster_settings cluster;
    uint64_t keep_ended_ms; /* How long ended orders are kept, or 0 for the default. */
    /* How long orders keep their contact details after the event, or 0 for no limit. */
    uint64_t keep_contacts_ms;
    uint64_t script_memory_bytes, script_instructions, script_file_bytes;
    struct buf json; /* The profile as JSON, with shorthand forms expanded and without secrets. */
    uint64_t alike_hash; /* A hash of the settings that must be the same on all nodes. */
    /* Hashes of the profile's users and of its limits for shop guests. They are separate from
     * `alike_hash`, which must keep the value that older versions compute for it. */
    uint64_t users_hash, limits_hash;
    struct config_setting *settings;
    size_t settings_count;
    struct config_changes changes;
    char *source; /* The validated settings as a Lua expression, for config_reload(). */
    /* Set by config_reload(). `reloaded` lists the keys whose new values were taken from the file.
     * `need_restart` lists the keys that have changed in the file but need a restart. */
    char **reloaded, **need_restart;
    char **warnings;       /* The likely mistakes in a profile that is valid. */
    char **missing_inputs; /* Those of the warnings that name a missing variable or file. */
    char *stored; /* Set by config_overlay(): the settings that can be stored, as a JSON list. */
};

/* The file name of the built-in profile, which is used if there is no configuration file. */
#define CONFIG_BUILT_IN "(built in)"

/* Loads `profile` (NULL means "default") from `file`. If `file` is NULL, tries ./config.lua,
 * ./config.json, /etc/usher/config.lua and a config.json next to the executable. If none of them
 * exists, uses the built-in profile. Returns 0, ERR_NOTFOUND, ERR_IO or ERR_BADARG. The error
 * message names the file and any invalid setting. After success, call config_free(). */
int config_load(const char *file, const char *profile, struct config *out, struct error *e);
/* Like config_load(), but applies `changes` to the profile. */
int config_load_changed(const char *file, const char *profile, struct config_changes changes,
                        struct config *out, struct error *e);
/* Selects which group of configuration keys config_reload() reads from the file again. */
enum config_part { CONFIG_SETTINGS, CONFIG_SCRIPTS };
/* Reads the configuration file again. `out` becomes a copy of `running`, the profile in use, except
 * that the keys that belong to `part` have their new values. This function blocks, and returns the
 * same errors as config_load(). */
int config_reload(const struct config *running, enum config_part part, struct config *out,
                  struct error *e);
/* Sets `out` to the profile `running` with stored settings laid over it. `stored` is a JSON object
 * of their records by name. It reads no file, and skips the settings that are unusable. */
int config_overlay(const struct config *running, struct span stored, struct config *out,
                   struct error *e);
void config_free(struct config *c);
/* Returns the cluster secret at index `i` (0 or 1), or an empty span if there is no such secret. */
struct span config_secret(const struct config *c, size_t i);
/* Returns true if the node must accept only local connections, because its profile has no users or
 * no secret. */
bool config_loopback_only(const struct config *c);

#endif
