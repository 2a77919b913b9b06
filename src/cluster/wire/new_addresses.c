#include "cluster/wire/new_addresses.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/whole_file.h"
#include "cluster/wire/raft_message.h"

#define NAME      "addresses"
#define VERSION   1
#define BYTES_MAX 65536

static int no_memory(struct error *e) { return error_set(e, ERR_NOMEM, "out of memory"); }

int new_addresses_save(struct env *env, const char *dir, const struct raft_configuration *members,
                       struct error *e)
{
    struct raft_buffer encoded;
    struct buf file = BUF_INIT;
    if (raft_configuration_encode(members, &encoded) != 0) {
        return no_memory(e);
    }
    buf_put_u8(&file, VERSION);
    buf_put_u64(&file, hash64(encoded.base, encoded.len));
    buf_put(&file, encoded.base, encoded.len);
    raft_free(encoded.base);
    int rc = file.failed ? no_memory(e) : replace_whole_file(env, dir, NAME, buf_span(&file), e);
    buf_free(&file);
    return rc;
}

int new_addresses_forget(struct env *env, const char *dir, struct error *e)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" NAME, dir);
    const int rc = env->ops->remove(env, path, e);
    return rc == ERR_NOTFOUND ? 0 : rc;
}

static int decode(const char *path, const struct buf *file, struct raft_configuration *out,
                  struct error *e)
{
    struct reader r;
    reader_init(&r, file->data, file->len);
    const uint8_t version = reader_u8(&r);
    const uint64_t checksum = reader_u64(&r);
    const size_t len = reader_left(&r);
    const struct raft_buffer b = { file->data + (file->len - len), len };
    if (r.failed || version != VERSION || checksum != hash64(b.base, len) ||
        message_check_configuration(b.base, len, NULL) != 0) {
        error_set(e, ERR_CORRUPT, "%s is damaged", path);
        error_hint(e, "delete it, and repeat `usher change-addresses`");
        return ERR_CORRUPT;
    }
    return raft_configuration_decode(&b, out) == 0 ? 0 : no_memory(e);
}

static const char *saved_address(const struct raft_configuration *saved, raft_id id)
{
    for (unsigned i = 0; i < saved->n; i++) {
        if (saved->servers[i].id == id) {
            return saved->servers[i].address;
        }
    }
    return NULL;
}

/* A member may have moved to the address of a former one, and an old configuration has both. */
static bool is_taken_over(const struct raft_configuration *saved,
                          const struct raft_configuration *old, const char *address)
{
    for (unsigned i = 0; i < old->n; i++) {
        const char *moved_to = saved_address(saved, old->servers[i].id);
        if (moved_to != NULL && strcmp(moved_to, address) == 0) {
            return true;
        }
    }
    return false;
}

static int correct(const struct raft_configuration *saved, struct buf *conf, struct error *e)
{
    struct raft_configuration old, corrected;
    struct raft_buffer bytes = { conf->data, conf->len };
    if (raft_configuration_decode(&bytes, &old) != 0) {
        return no_memory(e);
    }
    int rv = 0;
    raft_configuration_init(&corrected);
    for (unsigned i = 0; rv == 0 && i < old.n; i++) {
        const struct raft_server *s = &old.servers[i];
        const char *address = saved_address(saved, s->id);
        char nowhere[32];
        (void)snprintf(nowhere, sizeof nowhere, "%" PRIx64 ".invalid:1", (uint64_t)s->id);
        if (address == NULL) {
            address = is_taken_over(saved, &old, s->address) ? nowhere : s->address;
        }
        rv = raft_configuration_add(&corrected, s->id, address, s->role);
    }
    rv = rv != 0 ? rv : raft_configuration_encode(&corrected, &bytes);
    if (rv == 0) {
        buf_clear(conf);
        buf_put(conf, bytes.base, bytes.len);
        raft_free(bytes.base);
    }
    raft_configuration_close(&old);
    raft_configuration_close(&corrected);
    return rv != 0 || conf->failed ? no_memory(e) : 0;
}

int new_addresses_apply(struct env *env, const char *dir, struct buf *conf, struct error *e)
{
    char path[PATH_MAX];
    struct buf file = BUF_INIT;
    struct raft_configuration saved = { 0 };
    if (conf->failed) {
        return no_memory(e);
    }
    (void)snprintf(path, sizeof path, "%s/" NAME, dir);
    int rc = read_whole_file(env, path, BYTES_MAX, &file, e);
    rc = rc != 0 ? rc : decode(path, &file, &saved, e);
    buf_free(&file);
    if (rc == 0) {
        rc = correct(&saved, conf, e);
        raft_configuration_close(&saved);
    } else if (rc == ERR_NOTFOUND) {
        error_clear(e);
        rc = 0;
    }
    return rc;
}
