/* Reads time zone files in the TZif format (RFC 9636, versions 1 to 4). Times are seconds since
 * 1970, and offsets are seconds east of UTC. Nothing here allocates memory or touches a file. */
#ifndef USHER_BASE_TZIF_H
#define USHER_BASE_TZIF_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

/* The day and time of a yearly clock change in a POSIX TZ string. */
struct tzif_change {
    /* How the day of the change is specified. 'M' means by month, week and weekday. 'J' means as a
     * day of the year from 1 to 365, not counting February 29. 0 means as a day of the year from 0
     * to 365, counting February 29. */
    char form;
    int month, week, day;
    /* The local time of the change, in seconds after midnight. It may be negative or exceed a
     * day. */
    int32_t time_s;
};

/* A validated view of a TZif file. It points into the file's bytes, which must outlive it. A struct
 * with only `standard_s` set describes a fixed offset. */
struct tzif {
    const uint8_t *times, *type_indices, *types;
    size_t time_count, type_count, time_bytes;
    struct span rule; /* The TZ string for times after the last transition. It may be empty. */
    bool has_daylight;
    int32_t standard_s, daylight_s;
    struct tzif_change daylight_start, daylight_end;
};

/* Parses and validates a TZif file, and stores the result in *out. Returns false if the file is
 * malformed. It also rejects files that count leap seconds (the zones in the "right/" directory),
 * because their times are not POSIX times. */
bool tzif_read(struct span bytes, struct tzif *out);
/* Returns the offset in force at a UTC time. After the last transition, the zone's yearly daylight
 * saving rule applies. */
int32_t tzif_offset(const struct tzif *z, int64_t utc_s);
/* Converts a local time to UTC. A local time that occurs twice is taken as its first occurrence. If
 * the clocks skip the local time, the function sets `*skipped` and uses the offset from before the
 * gap. If 02:00 jumps to 03:00, for example, 02:30 is read as 03:30. */
int64_t tzif_utc(const struct tzif *z, int64_t local_s, bool *skipped);

#endif
