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

#define FIELD(type, key, field_kind, member)                                                       \
    .path = (key), .kind = FIELD_##field_kind, .offset = offsetof(struct type, member)
/* The usual row. Its kind follows from the type of its member. */
#define VALUE(type, key, member)                                                                   \
    .path = (key), .offset = offsetof(struct type, member),                                        \
    .kind = _Generic(((struct type *)0)->member, char *: FIELD_STRING, char **: FIELD_STRINGS,     \
                     uint64_t: FIELD_U64, double: FIELD_DOUBLE, bool: FIELD_BOOL)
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
    { VALUE(config_user, "name", name) },
    { VALUE(config_user, "password", passwords) },
    { FIELD(config_user, "access", CHOICE, access), .names = access_names },
    { FIELD(config_user, "staff_role", CHOICE, staff_role), .names = staff_role_names },
    { VALUE(config_user, "roles", roles) },
    { VALUE(config_user, "resends", resends_ms) },
    { 0 },
};

static const struct config_field address_fields[] = {
    { VALUE(config_address, "url", url) },
    { VALUE(config_address, "ca", ca) },
    { 0 },
};

static const struct config_field webhook_fields[] = {
    { VALUE(config_webhook, "name", name) },     { VALUE(config_webhook, "url", url) },
    { VALUE(config_webhook, "ca", ca) },         { VALUE(config_webhook, "secret", secrets) },
    { VALUE(config_webhook, "events", events) }, { 0 },
};

static const struct config_field secret_fields[] = {
    { VALUE(config_secret, "name", name) },
    { VALUE(config_secret, "value", value) },
    { 0 },
};

static const struct config_field plugin_fields[] = {
    { VALUE(config_plugin, "name", name) },
    { FIELD(config_plugin, "secrets", RECORDS, secrets),
      .count_offset = offsetof(struct config_plugin, secrets_count), .fields = secret_fields,
      .record_bytes = sizeof(struct config_secret) },
    { FIELD(config_plugin, "outgoing", PRESENT, narrowed) },
    { VALUE(config_plugin, "outgoing", outgoing) },
    { 0 },
};

static const struct config_field setting_fields[] = {
    { VALUE(config_setting, "path", path) },
    { VALUE(config_setting, "text", text) },
    { 0 },
};

static const struct config_field profile_fields[] = {
    { VALUE(config, "file", file) },
    { VALUE(config, "profile", profile) },
    { VALUE(config, "nodes", nodes), .count_offset = offsetof(struct config, nodes_count) },
    { VALUE(config, "listen", listen) },
    { VALUE(config, "data", data) },
    { VALUE(config, "policy", policy) },
    { VALUE(config, "lua", lua) },
    { VALUE(config, "secret", secrets) },
    { VALUE(config, "source", source) },
    { VALUE(config, "reloaded", reloaded) },
    { VALUE(config, "need_restart", need_restart) },
    { VALUE(config, "warnings", warnings) },
    { VALUE(config, "missing_inputs", missing_inputs) },
    { VALUE(config, "scripts", scripts) },
    { VALUE(config, "election_timeout_ms", cluster.election_timeout_ms) },
    { VALUE(config, "snapshot_bytes", cluster.snapshot_bytes) },
    { VALUE(config, "replay_window", cluster.replay_window_ms) },
    { VALUE(config, "replay_bytes", cluster.replay_bytes) },
    { VALUE(config, "archive.dir", archive.dir) },
    { VALUE(config, "archive.keep", archive.keep_ms) },
    { VALUE(config, "offsite.url", offsite.url) },
    { VALUE(config, "offsite.region", offsite.region) },
    { VALUE(config, "offsite.key_id", offsite.key_id) },
    { VALUE(config, "offsite.secret", offsite.secret) },
    { VALUE(config, "stored", stored) },
    { VALUE(config, "master_key", master_key) },
    { VALUE(config, "master_key_file", master_key_file) },
    { VALUE(config, "master_keys", master_keys) },
    { VALUE(config, "hides_master_key", hides_master_key) },
    { VALUE(config, "backup_key", backup_keys) },
    { VALUE(config, "keep_ended", keep_ended_ms) },
    { VALUE(config, "keep_contacts", keep_contacts_ms) },
    { VALUE(config, "script_memory_bytes", script_memory_bytes) },
    { VALUE(config, "script_instructions", script_instructions) },
    { VALUE(config, "script_file_bytes", script_file_bytes) },
    { VALUE(config, "web.listen", web.listen) },
    { VALUE(config, "web.url", web.url) },
    { VALUE(config, "web.names", web.names) },
    { VALUE(config, "web.origins", web.origins) },
    { VALUE(config, "web.files", web.files) },
    { VALUE(config, "web.embed", web.embed) },
    { VALUE(config, "web.checkout", web.checkout) },
    { VALUE(config, "web.proxies", web.proxies) },
    { VALUE(config, "web.hsts_seconds", web.hsts_seconds) },
    { VALUE(config, "web.capacity.connections", web.capacity.connections) },
    { VALUE(config, "web.capacity.requests", web.capacity.requests) },
    { VALUE(config, "web.capacity.lag_ms", web.capacity.lag_ms) },
    { FIELD(config, "web.shop", SWITCH, web.shop.state) },
    { VALUE(config, "web.shop.name", web.shop.name) },
    { VALUE(config, "web.shop.logo", web.shop.logo) },
    { VALUE(config, "web.shop.imprint", web.shop.imprint) },
    { VALUE(config, "web.shop.address", web.shop.address) },
    { VALUE(config, "web.shop.contact", web.shop.contact) },
    { VALUE(config, "web.shop.colour", web.shop.colour) },
    { VALUE(config, "web.shop.background", web.shop.background) },
    { VALUE(config, "web.shop.header", web.shop.header) },
    { VALUE(config, "web.shop.font", web.shop.font) },
    { VALUE(config, "web.shop.programme", web.shop.programme) },
    { VALUE(config, "web.shop.picture", web.shop.picture) },
    { VALUE(config, "web.shop.accessibility", web.shop.accessibility) },
    { VALUE(config, "web.shop.terms", web.shop.terms) },
    { VALUE(config, "web.shop.privacy", web.shop.privacy) },
    { VALUE(config, "web.shop.currency", web.shop.currency) },
    { VALUE(config, "web.shop.time_zone", web.shop.time_zone) },
    { VALUE(config, "web.shop.languages", web.shop.languages) },
    { VALUE(config, "web.guest_limits.holds", web.guest_limits.holds) },
    { VALUE(config, "web.guest_limits.seats", web.guest_limits.seats) },
    { VALUE(config, "web.guest_limits.booked", web.guest_limits.booked) },
    { VALUE(config, "web.guest_limits.mails", web.guest_limits.mails) },
    { VALUE(config, "web.guest_limits.changes", web.guest_limits.changes) },
    { VALUE(config, "web.guest_limits.codes", web.guest_limits.codes) },
    { VALUE(config, "web.guest_limits.streams", web.guest_limits.streams) },
    { VALUE(config, "web.guests.share", web.guest_limits.share) },
    { VALUE(config, "web.guests.seats", web.guest_limits.share_seats) },
    { FIELD(config, "tls", PRESENT, tls.on) },
    { VALUE(config, "tls.certificate", tls.certificate) },
    { VALUE(config, "tls.key", tls.key) },
    { VALUE(config, "tls.authority", tls.authority) },
    { FIELD(config, "tls.plain", CHOICE, tls.plain), .names = plain_names },
    { VALUE(config, "acme.http_port", tls.redirect_port) },
    { VALUE(config, "acme.binding.secret", tls.acme_secret) },
    { VALUE(config, "mail.relay", outgoing.mail.relay) },
    { VALUE(config, "mail.from", outgoing.mail.from) },
    { VALUE(config, "mail.user", outgoing.mail.user) },
    { VALUE(config, "mail.password", outgoing.mail.password) },
    { VALUE(config, "mail.ca", outgoing.mail.ca) },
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
