/* Finds durations that are probably in the wrong unit. It scans the source text for `name = 123`
 * outside comments and does not parse Lua. */
#include "policy/engine/bundles/duration_hints.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "policy/policy.h"

#define DIGITS_MAX 15

/* The duration settings to check. A setting that is given as a plain number is multiplied by
 * `unit_ms` to get milliseconds. If the result is outside [min_ms, max_ms], the author probably
 * meant another unit. */
static const struct setting {
    const char *name, *unit;
    uint64_t unit_ms, min_ms, max_ms;
} settings[] = {
    { "hold_ttl", "seconds", 1000, 0, 86400000 },
    { "hold_max", "seconds", 1000, 0, 7 * 86400000ull },
    { "wait_ttl", "seconds", 1000, 0, 7 * 86400000ull },
    { "hold", "milliseconds", 1, 10000, UINT64_MAX },
};

static bool is_name_char(char c) { return isalnum((unsigned char)c) || c == '_'; }

static size_t skip_blanks(struct span line, size_t at)
{
    while (at < line.len && (line.data[at] == ' ' || line.data[at] == '\t')) {
        at++;
    }
    return at;
}

/* Parses `= INTEGER` at offset `at`. Returns false if the line has anything else there. */
static bool read_number(struct span line, size_t at, uint64_t *value)
{
    at = skip_blanks(line, at);
    if (at >= line.len || line.data[at] != '=') {
        return false;
    }
    at = skip_blanks(line, at + 1);
    size_t digits = 0;
    *value = 0;
    while (at < line.len && isdigit((unsigned char)line.data[at]) && digits < DIGITS_MAX) {
        *value = *value * 10 + (uint64_t)(line.data[at++] - '0');
        digits++;
    }
    size_t next = skip_blanks(line, at);
    /* The number must be the whole expression, unlike in `10 * 60`. A '-' is accepted because it
     * may start a comment. */
    bool ends_expression = next >= line.len || strchr(",;})-", line.data[next]) != NULL;
    /* Reject digits that are only the start of a longer token, such as the 0 in `0x10`. */
    return digits > 0 && ends_expression && (at >= line.len || !is_name_char(line.data[at]));
}

/* Calls `cb` if a source line assigns the setting `setting` a plain number that is an implausible
 * duration. */
static void check_line(struct span file, size_t line_number, struct span line,
                       const struct setting *setting, duration_hint_cb *cb, void *arg)
{
    size_t len = strlen(setting->name);
    for (size_t at = 0; at + len <= line.len; at++) {
        uint64_t value;
        if (line.data[at] == '-' && at + 1 < line.len && line.data[at + 1] == '-') {
            return; /* The rest of the line is a Lua comment. */
        }
        if (memcmp(line.data + at, setting->name, len) != 0 ||
            (at > 0 && is_name_char(line.data[at - 1])) || !read_number(line, at + len, &value)) {
            continue;
        }
        uint64_t ms = value * setting->unit_ms;
        /* Do not warn about a duration of 0, which needs no unit. */
        if (value > 0 && (ms < setting->min_ms || ms > setting->max_ms)) {
            char text[160];
            (void)snprintf(text, sizeof text,
                           "%s = %llu means %llu %s: add a unit, such as \"10m\"", setting->name,
                           (unsigned long long)value, (unsigned long long)value, setting->unit);
            cb(arg, file, line_number, text);
        }
    }
}

void duration_hints(struct span bundle, duration_hint_cb *cb, void *arg)
{
    struct reader r;
    struct span file, text;
    reader_init(&r, bundle.data, bundle.len);
    while (policy_bundle_next(&r, &file, &text) == 0) {
        for (size_t line_number = 1; text.len > 0; line_number++) {
            const char *end = memchr(text.data, '\n', text.len);
            size_t len = end != NULL ? (size_t)(end - text.data) : text.len;
            for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
                check_line(file, line_number, span_make(text.data, len), &settings[i], cb, arg);
            }
            len += end != NULL; /* Skip the newline too. */
            text = span_make(text.data + len, text.len - len);
        }
    }
}
