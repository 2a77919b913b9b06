/* Prompts for missing arguments and for confirmation before a command runs. The texts come from
 * lua/console/line_help.lua. */
#include <stdio.h>

#include "console/terminal/editor/terminal_state.h"

/* Shows `question` and reads one line. `prefix` is the command so far, for Tab completion. Returns
 * false if the user cancels. */
static bool prompt_line(struct terminal *t, const char *question, const char *prefix,
                        struct span *answer)
{
    t->question = question;
    t->prefix = prefix;
    enum read_result r = terminal_read_line(t, answer);
    t->question = t->prefix = NULL;
    return r == READ_LINE;
}

bool terminal_complete_arguments(struct terminal *t, struct buf *line)
{
    struct buf question = BUF_INIT, default_value = BUF_INIT, next = BUF_INIT,
               takes_many = BUF_INIT;
    bool prompted = false, ok = true;
    while (ok) {
        /* ask() in line_help.lua returns the next question and its default answer. After the first
         * question, pass "started" too, so that ask() also prompts for arguments that have a
         * default value. */
        struct span args[] = { buf_span(line), span_of("started") };
        if (!call_line_help(t->c->render, "ask", args, prompted ? 2 : 1, &question,
                            &default_value)) {
            break;
        }
        /* `takes_many` stays empty unless the argument accepts several values. */
        (void)call_line_help(t->c->render, "asks_many", args, 1, &takes_many, NULL);
        struct span answer;
        buf_put_str(&question, ": ");
        terminal_nul_terminate(&question);
        terminal_nul_terminate(line);
        prompted = true;
        ok = prompt_line(t, (char *)question.data, (char *)line->data, &answer);
        if (ok && console_is_blank(answer)) {
            answer = buf_span(&default_value);
        }
        if (!ok || answer.len == 0 || span_is(answer, "cancel")) {
            (void)printf("canceled; nothing was done\n");
            ok = false;
        } else {
            /* add() appends the answer to a copy of the line, which is stored in `next`. That copy
             * then becomes `line`. `takes_many` is passed only if it is not empty. */
            struct span parts[] = { buf_span(line), answer, buf_span(&takes_many) };
            (void)call_line_help(t->c->render, "add", parts, takes_many.len > 0 ? 3 : 2, &next,
                                 NULL);
            struct buf old = *line;
            *line = next;
            next = old;
        }
    }
    if (ok && prompted) {
        (void)printf("%.*s\n", (int)line->len, (char *)line->data);
    }
    buf_free(&question);
    buf_free(&default_value);
    buf_free(&next);
    buf_free(&takes_many);
    return ok;
}

/* Runs a membership change with --dry-run to show its effect on the quorum. Returns false if the
 * node rejects it. */
static bool show_dry_run(struct terminal *t, const struct buf *line)
{
    struct console *c = t->c;
    struct buf dry = BUF_INIT;
    bool failed_before = c->failed;
    buf_put(&dry, line->data, line->len);
    buf_put_str(&dry, " --dry-run");
    /* Clear the console's failure flag for a moment, to see whether the dry run sets it. */
    c->failed = false;
    console_feed(c, buf_span(&dry));
    bool ok = !c->failed;
    c->failed = c->failed || failed_before;
    buf_free(&dry);
    return ok;
}

bool terminal_confirm(struct terminal *t, struct buf *line)
{
    struct buf mode = BUF_INIT, question = BUF_INIT, without_yes = BUF_INIT;
    struct span arg = buf_span(line), answer = { "", 0 };
    /* before() in line_help.lua returns the mode. "none" means that no confirmation is needed.
     * "show" means that a dry run comes before the question. An empty mode leaves the decision to
     * confirm(), which is called below. */
    (void)call_line_help(t->c->render, "before", &arg, 1, &mode, NULL);
    bool skip_prompt = span_is(buf_span(&mode), "none");
    bool needs_dry_run = span_is(buf_span(&mode), "show");
    bool proceed = !needs_dry_run || show_dry_run(t, line);
    buf_free(&mode);
    if (!proceed || skip_prompt) {
        return proceed;
    }
    if (call_line_help(t->c->render, "confirm", &arg, 1, &question, &without_yes)) {
        terminal_nul_terminate(&question);
        proceed = prompt_line(t, (char *)question.data, "", &answer) && answer.len > 0 &&
                  (answer.data[0] == 'y' || answer.data[0] == 'Y');
        if (!proceed) {
            (void)printf("canceled; nothing was done\n");
        }
    } else if (without_yes.len > 0) {
        /* No question is needed. Replace `line` by its copy that has no --yes option. */
        struct buf old = *line;
        *line = without_yes;
        without_yes = old;
    }
    buf_free(&question);
    buf_free(&without_yes);
    return proceed;
}
