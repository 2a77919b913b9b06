/* Loads and caches the system's time zone files.
 *
 * There is one cache for the whole process. It holds at most one entry for each file of tzdata, and
 * is never freed. The cache uses malloc(), because tests would report blocks from mem_alloc() as
 * leaks. The files are small and local, and they are read synchronously. If a file that was loaded
 * disappears or is damaged, the loaded copy stays in use.
 *
 * The index file tzdata.zi is optional. It provides the tzdata version and the correct letter case
 * of each zone name. It also maps old names, such as Asia/Calcutta, to current ones. That mapping
 * is needed because Debian ships the files for old names in a separate package. */
#include "base/time_zone.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "base/text_time.h"

#define FILE_BYTES_MAX (1 << 20) /* tzdata.zi has about 110 KB, and a zone has at most 4 KB. */
#define RECHECK_MS     1000
/* The largest edit distance at which a zone name is suggested. Zone names share long prefixes, so a
 * name with more differences is probably a different city. */
#define TYPOS_MAX      2

struct cached_file {
    char *bytes; /* NUL-terminated; NULL if the file has not been loaded */
    struct stat stat;
    int64_t recheck_at_ms;
};

struct cached_zone {
    struct cached_zone *next;
    char name[TIME_ZONE_NAME_BYTES];
    struct cached_file file;
    struct tzif tzif;
};

static struct {
    pthread_mutex_t lock;
    struct cached_zone *zones;
    struct cached_file index; /* The content of tzdata.zi, with a NUL after each word. */
    const char **names;   /* The NULL-terminated list of zone names, which point into `index`. */
    const char **targets; /* For each name, the zone that it links to, or the name itself. */
    char version[TIME_ZONE_VERSION_BYTES];
} cache = { .lock = PTHREAD_MUTEX_INITIALIZER };

/* ---- Files ---- */

static const char *zone_folder(void)
{
    const char *folder = getenv("TZDIR");
    return folder != NULL && folder[0] != 0 ? folder : "/usr/share/zoneinfo";
}

/* Returns true if it is time to check the file for changes. In that case, the next check is
 * scheduled for RECHECK_MS later. */
static bool recheck_is_due(struct cached_file *file)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
    int64_t now_ms = (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
    if (now_ms < file->recheck_at_ms) {
        return false;
    }
    file->recheck_at_ms = now_ms + RECHECK_MS;
    return true;
}

/* Returns true if two stat() results describe the same version of the same file. */
static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* Builds the path of the file `name` in the time zone folder, and gets its stat() result. Returns
 * false if it is not a regular file. */
static bool find_file(const char *name, char path[PATH_MAX], struct stat *st)
{
    return snprintf(path, PATH_MAX, "%s/%s", zone_folder(), name) < PATH_MAX &&
           stat(path, st) == 0 && S_ISREG(st->st_mode);
}

/* Reads a file from the time zone folder into `out`. `loaded` is the cached copy of that file. If
 * the cached copy is still up to date, the file is not read again and out->bytes stays NULL.
 * Returns 0 or an errno value. */
static int read_if_changed(const char *name, const struct cached_file *loaded,
                           struct cached_file *out)
{
    char path[PATH_MAX];
    *out = (struct cached_file){ .recheck_at_ms = loaded->recheck_at_ms };
    if (!find_file(name, path, &out->stat)) {
        return ENOENT;
    }
    if (loaded->bytes != NULL && is_unchanged(&loaded->stat, &out->stat)) {
        return 0;
    }
    if (out->stat.st_size > FILE_BYTES_MAX) {
        return EFBIG;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    char *bytes = calloc((size_t)out->stat.st_size + 1, 1);
    int rc = ENOMEM;
    if (bytes != NULL) {
        rc = read(fd, bytes, (size_t)out->stat.st_size) == out->stat.st_size ? 0 : EIO;
    }
    (void)close(fd);
    if (rc != 0) {
        free(bytes);
        return rc;
    }
    out->bytes = bytes;
    return 0;
}

/* ---- tzdata.zi ---- */

/* Parses tzdata.zi in place, and stores its version in the cache. Appends each zone name or alias
 * ("link") to `names`, and the zone that it refers to at the same position in `targets`. The
 * relevant lines are "# version V", "Z NAME ..." and "L TARGET NAME". */
static void parse_index(char *text, const char **names, const char **targets)
{
    char *line_state = NULL;
    cache.version[0] = 0;
    for (char *line = strtok_r(text, "\n", &line_state); line != NULL;
         line = strtok_r(NULL, "\n", &line_state)) {
        char *word_state = NULL;
        const char *kind = strtok_r(line, " ", &word_state);
        const char *first = kind != NULL ? strtok_r(NULL, " ", &word_state) : NULL;
        const char *second = first != NULL ? strtok_r(NULL, " ", &word_state) : NULL;
        if (second == NULL) {
            continue;
        }
        if (strcmp(kind, "#") == 0 && strcmp(first, "version") == 0) {
            /* Store the version up to its first hyphen, so that "2026a-dirty" becomes "2026a". */
            (void)snprintf(cache.version, sizeof cache.version, "%.*s", (int)strcspn(second, "-"),
                           second);
        } else if (strcmp(kind, "Z") == 0 || strcmp(kind, "L") == 0) {
            /* "Z NAME" defines a zone, which is its own target. "L TARGET NAME" defines an alias.
             * In both cases, `first` is the target. */
            *names++ = kind[0] == 'Z' ? first : second;
            *targets++ = first;
        }
    }
}

/* Reloads the list of zone names and aliases if tzdata.zi has changed. After an error, the old list
 * stays in use. */
static void refresh_index(void)
{
    struct cached_file file;
    /* read_if_changed() leaves file.bytes NULL if the file is unchanged. */
    if (!recheck_is_due(&cache.index) || read_if_changed("tzdata.zi", &cache.index, &file) != 0 ||
        file.bytes == NULL) {
        return;
    }
    /* Each line needs at most one array slot. Count the newlines, and add two slots: one for a last
     * line that has no newline, and one for the NULL that ends the array. */
    size_t slots = 2;
    for (const char *p = file.bytes; (p = strchr(p, '\n')) != NULL; p++) {
        slots++;
    }
    /* One allocation holds two arrays of `slots` entries: first the names, and then the zone that
     * each name refers to. */
    const char **names = (const char **)calloc(2 * slots, sizeof *names);
    if (names == NULL) {
        free(file.bytes);
        return;
    }
    parse_index(file.bytes, names, names + slots);
    free(cache.index.bytes);
    free((void *)cache.names);
    cache.index = file;
    cache.names = names;
    cache.targets = names + slots;
}

/* Returns the position of a zone name in the list from tzdata.zi, ignoring letter case, or -1. */
static int index_find(const char *name)
{
    refresh_index();
    for (int i = 0; cache.names != NULL && cache.names[i] != NULL; i++) {
        if (strcasecmp(cache.names[i], name) == 0) {
            return i;
        }
    }
    return -1;
}

/* Returns true if the system has a time zone database, by looking for the UTC zone. */
static bool is_installed(void)
{
    char path[PATH_MAX];
    struct stat st;
    return find_file("UTC", path, &st) || find_file("Etc/UTC", path, &st);
}

/* ---- Zones ---- */

/* Returns true if `name` is safe to use as a path in the time zone folder. It has no dots and no
 * empty parts, so it cannot leave the folder. "localtime" is rejected, because it links to the
 * machine's own zone, which is outside the folder and differs between nodes. */
static bool is_zone_name(const char *name, size_t len)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/";
    return len > 0 && strspn(name, allowed) == len && name[0] != '/' &&
           strstr(name, "//") == NULL && strstr(name, "localtime") == NULL;
}

/* Reports that no time zone has this name, and returns ERR_NOTFOUND. A long name is truncated in
 * the message. */
static int unknown_zone(struct span name, struct error *e)
{
    return error_set(e, ERR_NOTFOUND, "there is no time zone `%.*s`",
                     (int)(name.len < TIME_ZONE_NAME_BYTES ? name.len : TIME_ZONE_NAME_BYTES),
                     name.len > 0 ? name.data : "");
}

/* Loads a zone's file unless the cached copy is up to date. On failure, the zone keeps its previous
 * data. */
static int load_zone(struct cached_zone *zone, struct error *e)
{
    struct cached_file file;
    struct tzif tzif;
    int rc = read_if_changed(zone->name, &zone->file, &file);
    /* If no file has this name, tzdata.zi may list it as an alias or in another letter case. */
    int listed = rc == ENOENT ? index_find(zone->name) : -1;
    if (listed >= 0 && is_zone_name(cache.targets[listed], strlen(cache.targets[listed]))) {
        rc = read_if_changed(cache.targets[listed], &zone->file, &file);
    }
    if (rc == ENOENT && !is_installed()) {
        return error_set(e, ERR_IO,
                         "time zone `%s` needs the tzdata package, which is not installed in %s; "
                         "install it or set TZDIR",
                         zone->name, zone_folder());
    }
    if (rc != 0) {
        return rc == ENOENT ? unknown_zone(span_of(zone->name), e)
                            : error_set(e, rc == ENOMEM ? ERR_NOMEM : ERR_IO,
                                        "cannot read time zone `%s` in %s: %s", zone->name,
                                        zone_folder(), strerror(rc));
    }
    if (file.bytes == NULL) {
        return 0; /* The file is unchanged. */
    }
    if (!tzif_read(span_make(file.bytes, (size_t)file.stat.st_size), &tzif)) {
        free(file.bytes);
        return error_set(e, ERR_IO,
                         "%s/%s is not a valid time zone file, or it counts leap seconds; use "
                         "another zone or reinstall tzdata",
                         zone_folder(), zone->name);
    }
    free(zone->file.bytes);
    zone->file = file;
    zone->tzif = tzif;
    return 0;
}

static struct cached_zone *cached_zone(const char *name)
{
    struct cached_zone *zone = cache.zones;
    while (zone != NULL && strcmp(zone->name, name) != 0) {
        zone = zone->next;
    }
    return zone;
}

/* Finds a zone in the cache, or loads it. The caller must hold cache.lock, and `*out` is valid
 * until the lock is released. */
static int find_zone(struct span name, struct tzif *out, struct error *e)
{
    /* `wanted` holds the name to look up. On a cache miss, it also receives the loaded zone. */
    struct cached_zone wanted = { .next = cache.zones };
    int32_t fixed_s = 0;
    if (span_is(name, "UTC") || text_utc_offset(name, &fixed_s)) {
        *out = (struct tzif){ .standard_s = fixed_s };
        return 0;
    }
    if (name.len == 0 || name.len >= sizeof wanted.name) {
        return unknown_zone(name, e);
    }
    memcpy(wanted.name, name.data, name.len);
    if (!is_zone_name(wanted.name, name.len)) {
        return unknown_zone(name, e);
    }
    struct cached_zone *zone = cached_zone(wanted.name);
    /* The name may be in another letter case, so try again with the spelling in tzdata.zi. */
    int listed = zone == NULL ? index_find(wanted.name) : -1;
    if (listed >= 0) {
        memcpy(wanted.name, cache.names[listed], name.len);
        zone = cached_zone(wanted.name);
    }
    if (zone == NULL) {
        int rc = load_zone(&wanted, e);
        if (rc != 0) {
            return rc;
        }
        zone = malloc(sizeof *zone);
        if (zone == NULL) {
            free(wanted.file.bytes);
            return error_set(e, ERR_NOMEM, "out of memory");
        }
        *zone = wanted;
        cache.zones = zone;
    } else if (recheck_is_due(&zone->file)) {
        (void)load_zone(zone, NULL); /* If reloading fails, the cached data stays in use. */
    }
    *out = zone->tzif;
    return 0;
}

int time_zone_check(struct span name, struct error *e)
{
    struct tzif tzif;
    (void)pthread_mutex_lock(&cache.lock);
    int rc = find_zone(name, &tzif, e);
    if (rc == ERR_NOTFOUND && e != NULL) {
        refresh_index();
        const char *nearest = cache.names != NULL ? text_nearest(name, cache.names) : NULL;
        if (nearest != NULL && text_distance(name, span_of(nearest), TYPOS_MAX + 1) <= TYPOS_MAX) {
            error_hint(e, "did you mean %s?", nearest);
        } else {
            error_hint(e, "use an IANA name such as Europe/Berlin or America/New_York");
        }
    }
    (void)pthread_mutex_unlock(&cache.lock);
    return rc;
}

int time_zone_offset(struct span name, int64_t utc_s, int32_t *offset_s, struct error *e)
{
    struct tzif tzif;
    (void)pthread_mutex_lock(&cache.lock);
    int rc = find_zone(name, &tzif, e);
    *offset_s = rc == 0 ? tzif_offset(&tzif, utc_s) : 0;
    (void)pthread_mutex_unlock(&cache.lock);
    return rc;
}

int time_zone_utc(struct span name, int64_t local_s, int64_t *utc_s, bool *skipped, struct error *e)
{
    struct tzif tzif;
    *skipped = false;
    (void)pthread_mutex_lock(&cache.lock);
    int rc = find_zone(name, &tzif, e);
    *utc_s = rc == 0 ? tzif_utc(&tzif, local_s, skipped) : local_s;
    (void)pthread_mutex_unlock(&cache.lock);
    return rc;
}

int time_zone_parse(struct span text, struct span zone, struct parsed_time *out, struct error *e)
{
    struct written_date date;
    if (!text_date_parse(text, &date)) {
        /* The message quotes at most 60 bytes of the text. */
        return error_set(e, ERR_BADARG, "`%.*s` is not a time",
                         (int)(text.len < 60 ? text.len : 60), text.len > 0 ? text.data : "");
    }
    *out = (struct parsed_time){ .utc_ms = date.seconds * 1000 + date.fraction_ms,
                                 .local = !date.has_offset && date.zone.len == 0,
                                 .zone = date.zone };
    /* Use the parameter `zone` only if the text has neither an offset nor a zone name. Otherwise
     * use date.zone, which is empty if the text has an offset. */
    zone = out->local ? zone : date.zone;
    if (zone.len == 0) {
        return 0;
    }
    int64_t utc_s;
    int rc = time_zone_utc(zone, date.seconds, &utc_s, &out->skipped, e);
    out->utc_ms = utc_s * 1000 + date.fraction_ms;
    /* A date without a time means the start of that day, so a skipped midnight is not reported. */
    out->skipped = out->skipped && date.has_time;
    return rc;
}

void time_zone_version(char out[TIME_ZONE_VERSION_BYTES])
{
    (void)pthread_mutex_lock(&cache.lock);
    refresh_index();
    const char *version = cache.version[0] != 0 ? cache.version : "unknown";
    (void)snprintf(out, TIME_ZONE_VERSION_BYTES, "%s", is_installed() ? version : "none");
    (void)pthread_mutex_unlock(&cache.lock);
}

void time_zone_put_rules(struct buf *out)
{
    (void)pthread_mutex_lock(&cache.lock);
    refresh_index();
    /* Prevent a reload of the zone names while the loop iterates over them. */
    cache.index.recheck_at_ms = INT64_MAX;
    for (const char **name = cache.names; name != NULL && *name != NULL; name++) {
        struct tzif tzif = { 0 };
        if (find_zone(span_of(*name), &tzif, NULL) == 0 && tzif.rule.len > 0) {
            buf_printf(out, "%s %.*s\n", *name, SPAN_ARG(tzif.rule));
        }
    }
    cache.index.recheck_at_ms = 0;
    (void)pthread_mutex_unlock(&cache.lock);
}
