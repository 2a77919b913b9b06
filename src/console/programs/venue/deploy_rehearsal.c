/* ---- Rehearsing before a deployment ---- */
#include "console/programs/venue/deploy_rehearsal.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define REQUESTS "1000"

static bool confirm_refusals(void)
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
                                  span_of("--last"), span_of(REQUESTS) };
    struct buf report = BUF_INIT, lines = BUF_INIT, refused = BUF_INIT;
    struct error e;
    error_clear(&e);
    if (client_call(c, sizeof words / sizeof *words, words, &report, &e) != 0) {
        (void)fprintf(stderr, "the rehearsal was skipped: %s\n", e.message);
    } else {
        const struct span args[] = { buf_span(&report) };
        (void)render_assist_json(r, "rehearsal", args, 1, &lines, &refused);
        (void)fprintf(stderr, "%.*s\n", (int)lines.len, (const char *)lines.data);
    }
    bool person = ask && isatty(STDIN_FILENO) && isatty(STDERR_FILENO);
    bool go_on = refused.len == 0 || !person || confirm_refusals();
    buf_free(&report);
    buf_free(&lines);
    buf_free(&refused);
    return go_on;
}
