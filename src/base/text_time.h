/* Parses dates and times in the forms that people and programs write. */
#ifndef USHER_BASE_TEXT_TIME_H
#define USHER_BASE_TEXT_TIME_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"

/* A date and time that was parsed from text. If the text names a time zone, `seconds` is not
 * adjusted for that zone. The caller must do the conversion. */
struct written_date {
    int64_t seconds;     /* Seconds since 1970. A time without an offset is treated as UTC. */
    int32_t fraction_ms; /* The fraction of a second, truncated to milliseconds. */
    bool has_time;
    bool has_offset;  /* The text has a UTC offset or ends with "Z". */
    struct span zone; /* The zone name at the end of the text, or empty. It is not validated. */
};

/* Parses "2026-05-01", "2026-05-01 10:00" and the forms of RFC 3339, such as
 * "2026-05-01T10:00:30.250Z" and "2026-05-01T10:00+03:00". A zone name may take the place of the
 * offset: "2026-05-01 10:00 Europe/Berlin" or "2026-05-01T10:00[Europe/Berlin]". Returns false for
 * any other text. */
bool text_date_parse(struct span s, struct written_date *out);
/* Parses a date with an optional time, and stores it in *ms as milliseconds since 1970. It accepts
 * the same formats as text_date_parse(), but no zone name. A time without an offset is read as UTC.
 * Returns false for any other text and for times before 1970. */
bool text_date_ms(struct span s, int64_t *ms);
/* Parses "+03:00", "+0300" or "+03" as seconds east of UTC. Returns false for any other text. */
bool text_utc_offset(struct span s, int32_t *offset_s);
/* Returns the number of days from 1970-01-01 to a date of the Gregorian calendar. */
int64_t days_from_civil(int64_t year, int month, int day);
/* Parses a decimal Unix timestamp, and stores it in *ms as milliseconds. The unit is guessed from
 * the size of the number. A number that is at least 10^9 and less than 10^11 is read as seconds,
 * which covers the years 2001 to 5138. As milliseconds, such a number would be an unlikely time
 * before March 1973. Any other number is read as milliseconds. Returns false if the text is not a
 * non-negative integer. */
bool text_epoch_ms(struct span s, int64_t *ms);

#endif
