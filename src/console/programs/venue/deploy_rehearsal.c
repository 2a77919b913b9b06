/* ---- Rehearsing before a deployment ---- */
#include "console/programs/venue/deploy_rehearsal.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define REHEARSED_REQUESTS "1000"

static bool confirm_rejections(void)
{
    char answer[16] = "";
    (void)fputs("This policy would reject requests that succeeded before. Continue? [y/N] ",
                stderr);
    (void)fflush(stderr);
    return fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y');
}

bool deploy_rehearse(struct client *c, struct render *r, struct span bundle_json, bool ask)
{
    const struct span words[] = { span_of("policy"), span_of("rehearse"), bundle_json,
                                  span_of("--last"), span_of(REHEARSED_REQUESTS) };
    struct buf report = BUF_INIT, lines = BUF_INIT, rejected = BUF_INIT;
    struct error e;
    error_clear(&e);
    if (client_call(c, sizeof words / sizeof *words, words, &report, &e) != 0) {
        (void)fprintf(stderr, "the rehearsal was skipped: %s\n", e.message);
    } else {
        const struct span args[] = { buf_span(&report) };
        (void)render_line_help_json(r, "rehearsal", args, 1, &lines, &rejected);
        (void)fprintf(stderr, "%.*s\n", (int)lines.len, (const char *)lines.data);
    }
    bool interactive = ask && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
    bool proceed = rejected.len == 0 || !interactive || confirm_rejections();
    buf_free(&report);
    buf_free(&lines);
    buf_free(&rejected);
    return proceed;
}
