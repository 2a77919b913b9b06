/* Time zones by name, from the system's tzdata: the folder in $TZDIR, or /usr/share/zoneinfo.
 *
 * A name is an IANA name in any letter case ("Europe/Berlin"), "UTC", or a fixed offset ("+02:00").
 * "UTC" and fixed offsets need no files. A zone's file is cached, and reloaded within a second of a
 * change, so updating tzdata needs no restart. All functions are thread-safe, and `e` may be NULL.
 *
 * Errors: ERR_NOTFOUND if there is no such zone; ERR_IO if tzdata is not installed or the zone's
 * file is unreadable or damaged; ERR_NOMEM. Times are counted from the start of 1970. An offset is
 * positive east of UTC. */
#ifndef USHER_BASE_TIME_ZONE_H
#define USHER_BASE_TIME_ZONE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/error.h"
#include "base/tzif.h"

/* The buffer size for a zone name, including the NUL. The longest IANA name has 32 characters. */
#define TIME_ZONE_NAME_BYTES    65
#define TIME_ZONE_VERSION_BYTES 9 /* The buffer size for a tzdata version, including the NUL. */

/* Checks that a zone exists and can be loaded. For an unknown name, the hint suggests a zone. */
int time_zone_check(struct span name, struct error *e);
/* Sets *offset_s to the zone's UTC offset at the UTC time `utc_s`, or to 0 on an error. */
int time_zone_offset(struct span name, int64_t utc_s, int32_t *offset_s, struct error *e);
/* Converts a local time to UTC. See tzif_utc() for repeated and skipped times. */
int time_zone_utc(struct span name, int64_t local_s, int64_t *utc_s, bool *skipped,
                  struct error *e);

struct parsed_time {
    int64_t utc_ms;
    bool local;       /* The text has neither an offset nor a zone name. */
    bool skipped;     /* A clock change skips the given time, so a later time was used. */
    struct span zone; /* The zone name at the end of the text; empty if there is none. */
};

/* Parses a time in one of the forms of text_date_parse(), which include a trailing zone name:
 * "2026-05-01 20:00 Europe/Berlin" or "2026-05-01T20:00[Europe/Berlin]". A time without an offset
 * or zone name is interpreted in `zone`, or in UTC if `zone` is empty. Besides the errors for
 * zones, it returns ERR_BADARG if the text is not a time. */
int time_zone_parse(struct span text, struct span zone, struct parsed_time *out, struct error *e);

/* Copies the version of tzdata, such as "2026a". It is "none" if tzdata is not installed, and
 * "unknown" if the file tzdata.zi, which contains the version, is missing. */
void time_zone_version(char out[TIME_ZONE_VERSION_BYTES]);
/* Appends a line "NAME RULE\n" for each zone that tzdata.zi lists. RULE is its POSIX TZ string. */
void time_zone_put_rules(struct buf *out);

#endif
