/* Encodes and decodes the metadata of a snapshot file: a version byte, the configuration's log
 * index and the encoded configuration. */
#include "cluster/snapshot/cluster_snapshot.h"

#include "cluster/wire/new_addresses.h"
#include "cluster/wire/raft_message.h"

#define META_VERSION 1

void snapshot_meta_put(struct buf *b, uint64_t conf_index, const void *conf, size_t len)
{
    buf_put_u8(b, META_VERSION);
    buf_put_u64(b, conf_index);
    buf_put_bytes(b, conf, len);
}

int snapshot_meta_get(struct span meta, uint64_t *conf_index, struct span *conf, struct error *e)
{
    struct reader r;
    reader_init(&r, meta.data, meta.len);
    uint8_t version = reader_u8(&r);
    *conf_index = reader_u64(&r);
    *conf = reader_bytes(&r);
    if (r.failed || reader_left(&r) != 0 || version != META_VERSION || *conf_index == 0) {
        return error_set(e, ERR_CORRUPT, "the snapshot's header is damaged");
    }
    return message_check_configuration(conf->data, conf->len, e);
}

int snapshot_meta_readdress(const struct cluster *c, struct buf *meta, struct error *e)
{
    uint64_t conf_index;
    struct span stored;
    struct buf conf = BUF_INIT;
    int rc = snapshot_meta_get(buf_span(meta), &conf_index, &stored, e);
    if (rc == 0) {
        buf_put(&conf, stored.data, stored.len);
        rc = new_addresses_apply(c->env, c->o.dir, &conf, e);
    }
    if (rc == 0) {
        buf_clear(meta);
        snapshot_meta_put(meta, conf_index, conf.data, conf.len);
    }
    buf_free(&conf);
    return meta->failed ? error_set(e, ERR_NOMEM, "out of memory") : rc;
}
