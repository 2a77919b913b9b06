/* The keys of a profile that only the cluster reads. src/script/config_fields.c fills them in. */
#ifndef USHER_CLUSTER_SETTINGS_H
#define USHER_CLUSTER_SETTINGS_H

#include <stdint.h>

struct cluster_settings {
    uint64_t election_timeout_ms; /* 0 selects 500 ms. The heartbeat interval is a tenth of this. */
    /* A snapshot is taken after this many log bytes. 0 selects 64 MiB or the size of the last
     * snapshot, whichever is larger. */
    uint64_t snapshot_bytes;
    /* How long a past request stays available for replay. If 0, only the requests after the newest
     * snapshot can be replayed. */
    uint64_t replay_window_ms;
    /* Size limit of the log that is kept for replays. 0 selects the default (see
     * cluster_replay_bytes()). */
    uint64_t replay_bytes;
};

#endif
