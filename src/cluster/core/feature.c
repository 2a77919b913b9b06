/* Reads the cluster's feature level, and rejects data and peers that are incompatible with it.
 *
 * Each node announces its binary's level in the handshake. Once all members are connected and
 * support a higher level, the leader writes that level to the Raft log, as the cluster record
 * "feature-level" (see log/feature_raise.c). Later entries carry the new level in their header.
 *
 * The level never decreases. A binary with a lower level is rejected in the handshake, does not
 * start on data of a higher level, and exits if it receives a log entry of a higher level. Each
 * error says that a newer version is needed and that the data is intact.
 *
 * Invariants:
 * FL1: An entry of level L comes after an entry that raised the level to L or higher.
 * FL2: When the level was raised from FEATURE_LEVEL_MIN or above, every member of the newest
 *      configuration was connected to the leader and had announced at least the new level.
 * FL3: No peer below FEATURE_LEVEL_MIN is connected. */
#define LOG_MODULE "cluster"

#include "cluster/core/feature.h"

#include <stdio.h>

#include "base/log.h"
#include "cluster/core/core.h"

uint32_t feature_of_store(const struct store *s) { return store_feature_level(s); }

uint32_t cluster_feature_level(const struct cluster *c) { return feature_of_store(c->store); }

uint32_t feature_supported_level(const struct cluster *c)
{
    return c->o.feature_level != 0 ? c->o.feature_level : FEATURE_LEVEL;
}

/* Reports that some data needs feature level `needed`, but this binary supports only level `own`.
 * The error message starts with "WHAT feature level N", where WHAT is the text `what`. Returns
 * ERR_CONFLICT. */
static int binary_too_old(uint32_t needed, uint32_t own, const char *what, struct error *e)
{
    error_set(e, ERR_CONFLICT,
              "%s feature level %u, but this version of usher supports levels up to %u", what,
              needed, own);
    error_hint(
        e,
        "upgrade this node to the version of usher that the other nodes run; its data is intact");
    return ERR_CONFLICT;
}

int feature_check_store(const struct cluster *c, const struct store *s, struct error *e)
{
    uint32_t level = feature_of_store(s);
    return level <= feature_supported_level(c)
               ? 0
               : binary_too_old(level, feature_supported_level(c), "the stored state has", e);
}

int feature_check_entry(const struct cluster *c, uint64_t index, const void *data, size_t len,
                        struct error *e)
{
    struct reader r;
    char what[48];
    reader_init(&r, data, len);
    (void)reader_u32(&r); /* Skip the format version, which entry_open() validates. */
    uint32_t level = reader_u32(&r);
    if (r.failed || level <= feature_supported_level(c)) {
        return 0;
    }
    (void)snprintf(what, sizeof what, "entry %llu has", (unsigned long long)index);
    return binary_too_old(level, feature_supported_level(c), what, e);
}

int feature_admit(const struct cluster *c, const struct transport_peer *peer, struct error *e)
{
    if (peer->feature_level < FEATURE_LEVEL_MIN) {
        /* The advice is in the message, because the peer and `doctor` get no hint. */
        return error_set(e, ERR_CONFLICT,
                         "%s runs a version before " OLDEST_PEER ", which allows no rolling "
                         "upgrade: stop all nodes, upgrade them and start them again, or first "
                         "upgrade to " OLDEST_PEER,
                         peer->address);
    }
    uint32_t level = has_cluster(c) ? cluster_feature_level(c) : 0;
    if (peer->feature_level >= level) {
        return 0;
    }
    error_set(e, ERR_CONFLICT, "%s supports only feature level %u, but this cluster uses level %u",
              peer->address, peer->feature_level, level);
    error_hint(e, "upgrade %s to the version of usher that the other nodes run", peer->address);
    return ERR_CONFLICT;
}
