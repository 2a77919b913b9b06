/* Copies a validated profile from Lua into struct config, and frees it again. Each key has one row
 * below. Types, defaults and help texts are declared in lua/node/config/keys.lua.
 * .ci/check-declarations.lua names a key, a row or a member that is missing. */
#include "script/config_fields.h"

#include <stddef.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"

enum field_kind {
    FIELD_STRING,  /* char *, NULL if the key is absent. */
    FIELD_STRINGS, /* char **, NULL-terminated, empty if the key is absent. */
    FIELD_U64,     /* uint64_t, 0 if the key is absent. */
    FIELD_DOUBLE,  /* double, 0 if the key is absent. */
    FIELD_BOOL,    /* bool, false if the key is absent. */
    FIELD_CHOICE,  /* An enum: the position of the value in `names`. */
    FIELD_PRESENT, /* bool: whether the key is set. */
    /* A setting with three states, stored as an enum: 0 if the key is absent, 2 if its value is
     * false, and 1 for any other value. */
    FIELD_SWITCH,
    FIELD_RECORDS, /* An array of structs, whose layout is given by the member `fields`. */
};

struct config_field {
    /* The key, with dots between nested tables. A NULL path ends an array of fields. */
    const char *path;
    size_t offset;
    /* The offset of the size_t member that receives a list's length, or 0 if there is no such
     * member. */
    size_t count_offset;
    const char *const *names;
    const struct config_field *fields;
    size_t record_bytes;
    enum field_kind kind;
};

/* A row compiles only if its member has the type of its kind. */
#define TYPE_STRING  char *
#define TYPE_STRINGS char **
#define TYPE_U64     uint64_t
#define TYPE_DOUBLE  double
#define TYPE_BOOL    bool
#define TYPE_PRESENT bool
#define TYPE_CHOICE  default
#define TYPE_SWITCH  default
#define TYPE_RECORDS default

#define FIELD(type, key, field_kind, member)                                                       \
    .path = (key), .kind = FIELD_##field_kind,                                                     \
    .offset = _Generic(((struct type *)0)->member, TYPE_##field_kind                               \
                       : offsetof(struct type, member))
#define RECORDS(key, member, type, rows)                                                           \
    FIELD(config, key, RECORDS, member), .count_offset = offsetof(struct config, member##_count),  \
                                         .fields = (rows), .record_bytes = sizeof(struct type)

/* These lists are in the order of enum access_level, enum staff_role, enum plain_from and enum
 * mail_tls. */
static const char *const access_names[] = { "public", "client", "operator", "admin", NULL };
static const char *const staff_role_names[] = { "", "door", "cashier", "manager", NULL };
static const char *const plain_names[] = { "here", "all", "nobody", NULL };
static const char *const mail_tls_names[] = { "required", "none", NULL };

static const struct config_field user_fields[] = {
    { FIELD(config_user, "name", STRING, name) },
    { FIELD(config_user, "password", STRINGS, passwords) },
    { FIELD(config_user, "access", CHOICE, access), .names = access_names },
    { FIELD(config_user, "staff_role", CHOICE, staff_role), .names = staff_role_names },
    { FIELD(config_user, "roles", STRINGS, roles) },
    { FIELD(config_user, "resends", U64, resends_ms) },
    { 0 },
};

static const struct config_field address_fields[] = {
    { FIELD(config_address, "url", STRING, url) },
    { FIELD(config_address, "ca", STRING, ca) },
    { 0 },
};

static const struct config_field webhook_fields[] = {
    { FIELD(config_webhook, "name", STRING, name) },
    { FIELD(config_webhook, "url", STRING, url) },
    { FIELD(config_webhook, "ca", STRING, ca) },
    { FIELD(config_webhook, "secret", STRINGS, secrets) },
    { FIELD(config_webhook, "events", STRINGS, events) },
    { 0 },
};

static const struct config_field secret_fields[] = {
    { FIELD(config_secret, "name", STRING, name) },
    { FIELD(config_secret, "value", STRING, value) },
    { 0 },
};

static const struct config_field plugin_fields[] = {
    { FIELD(config_plugin, "name", STRING, name) },
    { FIELD(config_plugin, "secrets", RECORDS, secrets),
      .count_offset = offsetof(struct config_plugin, secrets_count), .fields = secret_fields,
      .record_bytes = sizeof(struct config_secret) },
    { FIELD(config_plugin, "outgoing", PRESENT, narrowed) },
    { FIELD(config_plugin, "outgoing", STRINGS, outgoing) },
    { 0 },
};

static const struct config_field setting_fields[] = {
    { FIELD(config_setting, "path", STRING, path) },
    { FIELD(config_setting, "text", STRING, text) },
    { 0 },
};

static const struct config_field profile_fields[] = {
    { FIELD(config, "file", STRING, file) },
    { FIELD(config, "profile", STRING, profile) },
    { FIELD(config, "nodes", STRINGS, nodes),
      .count_offset = offsetof(struct config, nodes_count) },
    { FIELD(config, "listen", STRING, listen) },
    { FIELD(config, "data", STRING, data) },
    { FIELD(config, "policy", STRING, policy) },
    { FIELD(config, "lua", STRING, lua) },
    { FIELD(config, "secret", STRINGS, secrets) },
    { FIELD(config, "source", STRING, source) },
    { FIELD(config, "reloaded", STRINGS, reloaded) },
    { FIELD(config, "need_restart", STRINGS, need_restart) },
    { FIELD(config, "warnings", STRINGS, warnings) },
    { FIELD(config, "missing_inputs", STRINGS, missing_inputs) },
    { FIELD(config, "scripts", STRINGS, scripts) },
    { FIELD(config, "election_timeout_ms", U64, cluster.election_timeout_ms) },
    { FIELD(config, "snapshot_bytes", U64, cluster.snapshot_bytes) },
    { FIELD(config, "replay_window", U64, cluster.replay_window_ms) },
    { FIELD(config, "replay_bytes", U64, cluster.replay_bytes) },
    { FIELD(config, "archive.dir", STRING, archive.dir) },
    { FIELD(config, "archive.keep", U64, archive.keep_ms) },
    { FIELD(config, "offsite.url", STRING, offsite.url) },
    { FIELD(config, "offsite.region", STRING, offsite.region) },
    { FIELD(config, "offsite.key_id", STRING, offsite.key_id) },
    { FIELD(config, "offsite.secret", STRING, offsite.secret) },
    { FIELD(config, "stored", STRING, stored) },
    { FIELD(config, "master_key", STRING, master_key) },
    { FIELD(config, "master_key_file", STRING, master_key_file) },
    { FIELD(config, "master_keys", STRINGS, master_keys) },
    { FIELD(config, "hides_master_key", BOOL, hides_master_key) },
    { FIELD(config, "backup_key", STRINGS, backup_keys) },
    { FIELD(config, "keep_ended", U64, keep_ended_ms) },
    { FIELD(config, "keep_contacts", U64, keep_contacts_ms) },
    { FIELD(config, "script_memory_bytes", U64, script_memory_bytes) },
    { FIELD(config, "script_instructions", U64, script_instructions) },
    { FIELD(config, "script_file_bytes", U64, script_file_bytes) },
    { FIELD(config, "web.listen", STRING, web.listen) },
    { FIELD(config, "web.url", STRING, web.url) },
    { FIELD(config, "web.names", STRINGS, web.names) },
    { FIELD(config, "web.origins", STRINGS, web.origins) },
    { FIELD(config, "web.files", STRING, web.files) },
    { FIELD(config, "web.embed", STRINGS, web.embed) },
    { FIELD(config, "web.checkout", STRING, web.checkout) },
    { FIELD(config, "web.proxies", STRINGS, web.proxies) },
    { FIELD(config, "web.hsts_seconds", U64, web.hsts_seconds) },
    { FIELD(config, "web.capacity.connections", U64, web.capacity.connections) },
    { FIELD(config, "web.capacity.requests", U64, web.capacity.requests) },
    { FIELD(config, "web.capacity.lag_ms", U64, web.capacity.lag_ms) },
    { FIELD(config, "web.shop", SWITCH, web.shop.state) },
    { FIELD(config, "web.shop.name", STRING, web.shop.name) },
    { FIELD(config, "web.shop.logo", STRING, web.shop.logo) },
    { FIELD(config, "web.shop.imprint", STRING, web.shop.imprint) },
    { FIELD(config, "web.shop.address", STRING, web.shop.address) },
    { FIELD(config, "web.shop.contact", STRING, web.shop.contact) },
    { FIELD(config, "web.shop.colour", STRING, web.shop.colour) },
    { FIELD(config, "web.shop.background", STRING, web.shop.background) },
    { FIELD(config, "web.shop.header", STRING, web.shop.header) },
    { FIELD(config, "web.shop.font", STRING, web.shop.font) },
    { FIELD(config, "web.shop.programme", STRING, web.shop.programme) },
    { FIELD(config, "web.shop.picture", STRING, web.shop.picture) },
    { FIELD(config, "web.shop.accessibility", STRING, web.shop.accessibility) },
    { FIELD(config, "web.shop.terms", STRING, web.shop.terms) },
    { FIELD(config, "web.shop.privacy", STRING, web.shop.privacy) },
    { FIELD(config, "web.shop.currency", STRING, web.shop.currency) },
    { FIELD(config, "web.shop.time_zone", STRING, web.shop.time_zone) },
    { FIELD(config, "web.shop.languages", STRINGS, web.shop.languages) },
    { FIELD(config, "web.guest_limits.holds", U64, web.guest_limits.holds) },
    { FIELD(config, "web.guest_limits.seats", U64, web.guest_limits.seats) },
    { FIELD(config, "web.guest_limits.booked", U64, web.guest_limits.booked) },
    { FIELD(config, "web.guest_limits.mails", U64, web.guest_limits.mails) },
    { FIELD(config, "web.guest_limits.changes", U64, web.guest_limits.changes) },
    { FIELD(config, "web.guest_limits.codes", U64, web.guest_limits.codes) },
    { FIELD(config, "web.guest_limits.streams", U64, web.guest_limits.streams) },
    { FIELD(config, "web.guests.share", DOUBLE, web.guest_limits.share) },
    { FIELD(config, "web.guests.seats", U64, web.guest_limits.share_seats) },
    { FIELD(config, "tls", PRESENT, tls.on) },
    { FIELD(config, "tls.certificate", STRING, tls.certificate) },
    { FIELD(config, "tls.key", STRING, tls.key) },
    { FIELD(config, "tls.authority", STRING, tls.authority) },
    { FIELD(config, "tls.plain", CHOICE, tls.plain), .names = plain_names },
    { FIELD(config, "acme.http_port", U64, tls.redirect_port) },
    { FIELD(config, "acme.binding.secret", STRING, tls.acme_secret) },
    { FIELD(config, "mail.relay", STRING, outgoing.mail.relay) },
    { FIELD(config, "mail.from", STRING, outgoing.mail.from) },
    { FIELD(config, "mail.user", STRING, outgoing.mail.user) },
    { FIELD(config, "mail.password", STRING, outgoing.mail.password) },
    { FIELD(config, "mail.ca", STRING, outgoing.mail.ca) },
    { FIELD(config, "mail.tls", CHOICE, outgoing.mail.tls), .names = mail_tls_names },
    { RECORDS("users", users, config_user, user_fields) },
    { RECORDS("outgoing", outgoing.addresses, config_address, address_fields) },
    { RECORDS("granted", outgoing.granted, config_address, address_fields) },
    { RECORDS("webhooks", outgoing.webhooks, config_webhook, webhook_fields) },
    { RECORDS("settings", settings, config_setting, setting_fields) },
    { RECORDS("plugins", plugins, config_plugin, plugin_fields) },
    { 0 },
};

/* Looks up a dotted path, such as "web.listen", in the table on top of the stack. Pushes the value,
 * or nil if there is none. [-0, +1] MAY_RAISE */
static void push_path(lua_State *L, const char *path)
{
    lua_pushvalue(L, -1);
    while (*path != 0) {
        size_t len = strcspn(path, ".");
        if (lua_istable(L, -1)) {
            lua_pushlstring(L, path, len);
            lua_rawget(L, -2);
        } else {
            lua_pushnil(L);
        }
        lua_remove(L, -2);
        path += len + (path[len] == '.');
    }
}

/* Returns a copy of the string on top of the stack, or NULL if that value is nil. */
static char *copy_string(lua_State *L)
{
    size_t len;
    const char *text = lua_tolstring(L, -1, &len);
    return text != NULL ? memcpy(mem_must_alloc(len + 1), text, len + 1) : NULL;
}

/* Returns the position of `value` in `names`, which must contain it. NULL selects the first
 * choice. */
static int choice_index(const char *const *names, const char *value)
{
    int i = 0;
    while (value != NULL && strcmp(names[i], value) != 0) {
        i++;
        ASSERT(names[i] != NULL);
    }
    return i;
}

static void copy_record(lua_State *L, const struct config_field *fields, char *record);

/* Copies the list on top of the stack. The array is zeroed and attached to the record before it is
 * filled, so that it can be freed if Lua raises an error. [-0, +0] MAY_RAISE */
static void copy_list(lua_State *L, const struct config_field *field, char *record)
{
    size_t count = lua_istable(L, -1) ? (size_t)lua_rawlen(L, -1) : 0;
    size_t item_bytes = field->kind == FIELD_RECORDS ? field->record_bytes : sizeof(char *);
    /* The extra zeroed element is the NULL that ends a list of strings. */
    char *items = memset(mem_must_alloc((count + 1) * item_bytes), 0, (count + 1) * item_bytes);
    memcpy(record + field->offset, (void *)&items, sizeof items);
    if (field->count_offset != 0) {
        memcpy(record + field->count_offset, &count, sizeof count);
    }
    for (size_t i = 0; i < count; i++) {
        lua_rawgeti(L, -1, (lua_Integer)i + 1);
        if (field->kind == FIELD_RECORDS) {
            copy_record(L, field->fields, items + i * item_bytes);
        } else {
            ((char **)items)[i] = copy_string(L);
        }
        lua_pop(L, 1);
    }
}

/* Copies values from the Lua table on top of the stack into the C struct `record`. `fields` lists
 * the values to copy. [-0, +0] MAY_RAISE */
static void copy_record(lua_State *L, const struct config_field *fields, char *record)
{
    for (const struct config_field *field = fields; field->path != NULL; field++) {
        void *member = record + field->offset;
        push_path(L, field->path);
        switch (field->kind) {
        case FIELD_STRING: *(char **)member = copy_string(L); break;
        case FIELD_U64: *(uint64_t *)member = (uint64_t)lua_tointeger(L, -1); break;
        case FIELD_DOUBLE: *(double *)member = lua_tonumber(L, -1); break;
        case FIELD_BOOL: *(bool *)member = lua_toboolean(L, -1); break;
        case FIELD_CHOICE: *(int *)member = choice_index(field->names, lua_tostring(L, -1)); break;
        case FIELD_PRESENT: *(bool *)member = !lua_isnil(L, -1); break;
        /* Store 0 for nil, 1 for true and 2 for false. */
        case FIELD_SWITCH: *(int *)member = lua_isnil(L, -1) ? 0 : 2 - lua_toboolean(L, -1); break;
        case FIELD_STRINGS:
        case FIELD_RECORDS: copy_list(L, field, record); break;
        }
        lua_pop(L, 1);
    }
}

static void free_record(const struct config_field *fields, char *record)
{
    for (const struct config_field *field = fields; field->path != NULL; field++) {
        if (field->kind != FIELD_STRING && field->kind != FIELD_STRINGS &&
            field->kind != FIELD_RECORDS) {
            continue;
        }
        /* For these three kinds, the member is a pointer to allocated memory. */
        char *block;
        memcpy((void *)&block, record + field->offset, sizeof block);
        if (field->kind == FIELD_RECORDS) {
            for (size_t i = 0; i < *(size_t *)(record + field->count_offset); i++) {
                free_record(field->fields, block + i * field->record_bytes);
            }
        } else if (field->kind == FIELD_STRINGS && block != NULL) {
            for (char **item = (char **)block; *item != NULL; item++) {
                mem_free(*item);
            }
        }
        mem_free(block);
    }
}

void config_fields_copy(lua_State *L, struct config *out)
{
    copy_record(L, profile_fields, (char *)out);
}

void config_fields_free(struct config *c) { free_record(profile_fields, (char *)c); }
