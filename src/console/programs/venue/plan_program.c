/* Implements `usher plan check` and `usher plan import`. A plan is a file that describes a venue's
 * seats, and a chart is the form in which Usher stores it.
 *
 * Both subcommands convert the plan to a chart by running the command `add-chart` in this process,
 * on a temporary in-memory store. `check` then draws the chart, and `import` sends it to the
 * cluster. The client does the conversion because it takes seconds for a stadium. On the leader, it
 * would pause bookings for that long. */
#include "console/programs/venue/venue_programs.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/json_read.h"
#include "base/limits.h"
#include "console/client/client.h"
#include "console/terminal/render.h"
#include "policy/policy.h"

#define CHECKED_ID       "plan" /* The ID of the chart and of the event that `check` creates. */
#define OPTION_WORDS_MAX 6      /* Space for --hall, --sheet and --columns, each with a value. */

/* ---- The command line ---- */

struct plan_request {
    bool import;
    const char *id, *path;
    struct span options[OPTION_WORDS_MAX]; /* The options that are passed on to add-chart. */
    size_t options_count;
};

/* Returns the number of arguments that the option `word` occupies: 2 for --NAME VALUE and 1 for
 * --NAME=VALUE. Returns 0 if `word` is not an option of `usher plan`. */
static int option_words(const char *word)
{
    static const char *const names[] = { "--hall", "--sheet", "--columns" };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        size_t len = strlen(names[i]);
        if (strncmp(word, names[i], len) == 0 && (word[len] == 0 || word[len] == '=')) {
            return word[len] == 0 ? 2 : 1;
        }
    }
    return 0;
}

/* Parses `check FILE` or `import ID FILE`, with their options, into `r`. Returns false for any
 * other arguments. */
static bool parse_request(int argc, char **argv, struct plan_request *r)
{
    enum { POSITIONAL_MAX = 3 }; /* The verb, the ID and the file. */
    const char *positional[POSITIONAL_MAX] = { "" };
    size_t count = 0;
    *r = (struct plan_request){ 0 };
    for (int i = 0; i < argc;) {
        int word_count = option_words(argv[i]);
        bool is_positional = word_count == 0;
        if (is_positional && count < POSITIONAL_MAX) {
            positional[count++] = argv[i++];
            continue;
        }
        bool lacks_value = i + word_count > argc;
        if (is_positional || lacks_value ||
            r->options_count + (size_t)word_count > OPTION_WORDS_MAX) {
            return false;
        }
        for (; word_count > 0; word_count--) {
            r->options[r->options_count++] = span_of(argv[i++]);
        }
    }
    r->import = count == 3 && strcmp(positional[0], "import") == 0;
    r->id = r->import ? positional[1] : CHECKED_ID;
    r->path = positional[r->import ? 2 : 1];
    return r->import || (count == 2 && strcmp(positional[0], "check") == 0);
}

/* ---- The private VM and store ---- */

struct draft {
    struct registry *registry;
    struct policy *policy;
    struct store *store;
    struct call call;
    struct policy_response answer;
    uint64_t index;
};

/* Creates an empty in-memory store and a policy VM in this process, so that `add-chart` can parse a
 * seating plan without a cluster. */
static int draft_open(struct draft *d, struct error *e)
{
    /* Use generous limits, so that even the largest plan can be read. This VM runs in the client,
     * so it cannot delay any bookings. It creates no orders, so a fixed random seed is enough. */
    const struct policy_options o = { .seed = { 1, 2 },
                                      .instructions_max = UINT32_MAX,
                                      .operator_ms_max = 10 * 60 * 1000,
                                      .memory_max = (size_t)2 << 30 /* 2 GiB */ };
    d->registry = registry_new();
    d->store = store_new();
    if (d->registry == NULL || d->store == NULL) {
        return error_set(e, ERR_NOMEM, "out of memory");
    }
    return policy_new(&o, d->registry, &d->policy, e);
}

static void draft_close(struct draft *d)
{
    call_free(&d->call);
    policy_response_free(&d->answer);
    policy_free(d->policy);
    if (d->store != NULL) {
        store_free(d->store);
    }
    registry_free(d->registry);
}

/* Runs one command against the private store in `d`, and leaves its response in d->answer. `words`
 * holds the command's name and arguments. */
static int draft_run(struct draft *d, size_t count, const struct span *words, struct error *e)
{
    const struct policy_user user = { .access = ACCESS_ADMIN };
    int code = call_parse(d->registry, count, words, &d->call, e);
    if (code != 0) {
        return code;
    }
    /* The store expects each change to belong to a log entry. There is no Raft log here, so use the
     * next index as a made-up entry, and commit it immediately. */
    store_group_begin(d->store, /*time_ms=*/0, ++d->index);
    store_tx_begin(d->store);
    policy_evaluate(d->policy, d->store, &d->call, &user, /*now_ms=*/0, d->index, &d->answer);
    store_tx_end(d->store);
    store_group_seal(d->store);
    store_group_commit(d->store);
    if (d->answer.code != 0) {
        *e = d->answer.error;
    }
    return d->answer.code;
}

/* Reads a seating plan file, creates the temporary in-memory store in `d`, and adds the plan to
 * that store by running `add-chart`. */
static int read_plan(struct draft *d, const struct plan_request *r, struct error *e)
{
    struct buf text = BUF_INIT;
    FILE *in = strcmp(r->path, "-") == 0 ? stdin : fopen(r->path, "re");
    int code = client_read_file(in, r->path, TEXT_REFUSE_LEGACY, &text, e);
    if (code == 0) {
        code = draft_open(d, e);
    }
    if (code == 0) {
        /* Build the command `add-chart ID OPTION... -- TEXT`. It has 4 words besides the
         * options. */
        struct span words[4 + OPTION_WORDS_MAX] = { span_of("add-chart"), span_of(r->id) };
        size_t count = 2 + r->options_count;
        memcpy(words + 2, r->options, r->options_count * sizeof *words);
        words[count++] = span_of("--");
        words[count++] = buf_span(&text);
        code = draft_run(d, count, words, e);
    }
    buf_free(&text);
    return code;
}

/* ---- The subcommands ---- */

/* Appends a count and its noun, in the plural if necessary, followed by the text `then`. */
static void put_count(struct buf *out, uint32_t count, const char *noun, const char *then)
{
    buf_printf(out, "%u %s%s%s", count, noun, count == 1 ? "" : "s", then);
}

/* Appends the warnings about a seating plan, one per line, or a line saying that there are none.
 * The warnings are the strings in the list `notes` of `response`, which is the JSON response of
 * `add-chart`. */
static void put_warnings(struct buf *out, struct span response)
{
    struct json_scan scan;
    enum json_token token;
    json_scan_init(&scan, response);
    do {
        token = json_next(&scan);
    } while (token != JSON_DONE && token != JSON_FAILED &&
             !(token == JSON_KEY && span_is(scan.text, "notes")));
    bool has_notes = token == JSON_KEY && json_next(&scan) == JSON_LIST;
    buf_put_str(out, has_notes ? "Warnings:\n" : "No warnings.\n");
    while (has_notes && json_next(&scan) == JSON_STRING) {
        buf_printf(out, "- %.*s\n", SPAN_ARG(scan.text));
    }
    json_scan_free(&scan);
}

/* Appends the summary that `usher plan check` prints last: the numbers of seats, rows, sections and
 * areas, and the warnings. d->answer must hold the response of `add-chart`. */
static void put_summary(struct buf *out, const struct draft *d)
{
    const struct chart *chart = store_chart(d->store, span_of(CHECKED_ID));
    put_count(out, chart_seats(chart), "seat", ", ");
    put_count(out, chart_rows(chart), "row", ", ");
    put_count(out, chart_sections(chart), "section", chart_areas(chart) > 0 ? ", " : "\n");
    if (chart_areas(chart) > 0) {
        put_count(out, chart_areas(chart), "area", "\n");
    }
    put_warnings(out, buf_span(&d->answer.json));
}

/* Implements `usher plan check`, which prints a plan's seat map and a summary. */
static int check_plan(struct draft *d, const struct plan_request *r, const char *format,
                      struct error *e)
{
    struct render *render;
    int code = read_plan(d, r, e);
    if (code == 0) {
        code = render_new(format, stdout, &render, e);
    }
    if (code != 0) {
        return code;
    }
    /* The seat map is drawn by `seats`, which needs an event, so create a temporary one. */
    const struct span event[] = { span_of("add-event"), span_of(CHECKED_ID), span_of(CHECKED_ID) };
    const struct span seats[] = { span_of("seats"), span_of(CHECKED_ID), span_of("--full") };
    struct buf summary = BUF_INIT;
    put_summary(&summary, d);
    code = summary.failed ? error_set(e, ERR_NOMEM, "out of memory") : draft_run(d, 3, event, e);
    if (code == 0) {
        code = draft_run(d, 3, seats, e);
    }
    if (code == 0) {
        render_print(render, buf_span(&d->answer.json), SPAN_EMPTY);
        (void)fflush(stdout);
        /* Output in any format other than `table` is meant for programs, so send the summary to
         * standard error in that case. */
        bool for_people = format == NULL || strcmp(format, "table") == 0;
        (void)fprintf(for_people ? stdout : stderr, "\n%.*s", SPAN_ARG(buf_span(&summary)));
    }
    buf_free(&summary);
    render_free(render);
    return code;
}

/* Returns true if the cluster defines its own command `plan`, which takes precedence over `usher
 * plan`. */
static bool cluster_has_plan(struct client *client)
{
    /* `help plan` succeeds only if the cluster has such a command. */
    const struct span words[] = { span_of("help"), span_of("plan") };
    struct buf json = BUF_INIT;
    struct error ignored;
    bool found = client_call(client, 2, words, &json, &ignored) == 0;
    buf_free(&json);
    return found;
}

/* Implements `usher plan import`, which converts a seating plan file to Usher's binary chart format
 * in this process, and sends the result to the cluster. */
static int import_plan(struct draft *d, struct client *client, const struct plan_request *r,
                       const char *format, struct error *e)
{
    struct buf plan = BUF_INIT, json = BUF_INIT;
    struct render *render = NULL;
    int code = read_plan(d, r, e);
    if (code == 0) {
        buf_put_str(&plan, "{\"encoded\":\"");
        base64_put(&plan, chart_encoded(store_chart(d->store, span_of(r->id))));
        /* Also send the response of the local `add-chart`, which read_plan() has run. The cluster
         * copies the warnings from that response into its own. */
        buf_put_str(&plan, "\",\"answer\":");
        buf_put(&plan, d->answer.json.data, d->answer.json.len);
        buf_put_u8(&plan, '}');
        const struct span words[] = { span_of("add-chart"), span_of(r->id), span_of("--"),
                                      buf_span(&plan) };
        code = plan.failed ? error_set(e, ERR_NOMEM, "out of memory")
                           : client_call(client, 4, words, &json, e);
        /* This binary has just accepted the same ID and seating chart locally. If the cluster
         * rejects them, it probably runs an older release. */
        if (code == ERR_BADARG) {
            error_hint(e, "if the cluster runs an older release, use add-chart with a JSON plan");
        }
    }
    if (code == 0) {
        code = render_new(format, stdout, &render, e);
    }
    if (code == 0) {
        render_print(render, buf_span(&json), SPAN_EMPTY);
        render_free(render);
    }
    buf_free(&plan);
    buf_free(&json);
    return code;
}

static int show_usage(void)
{
    (void)fputs(
        "usage: usher plan check FILE       shows how a seating plan is read; needs no cluster\n"
        "       usher plan import ID FILE   adds the plan as the chart ID\n"
        "FILE is .xlsx, .ods, CSV, JSON, or lines such as `A 1-24`; `-` is standard input.\n"
        "  --hall NAME                 the hall to read from a table that has several\n"
        "  --sheet NAME[,NAME...]      the sheets to read from a workbook\n"
        "  --columns ROLE=COLUMN,...   the meaning of columns, such as row=Line,seat=3\n",
        stderr);
    return EXIT_USAGE;
}

bool plan_is_local(int argc, char **argv)
{
    struct plan_request r;
    return parse_request(argc, argv, &r) && !r.import &&
           (strcmp(r.path, "-") == 0 || access(r.path, F_OK) == 0);
}

static int run_command(const struct console_options *o, int argc, char **argv)
{
    char word[] = "plan", *words[REQUEST_ARGS_MAX];
    if (argc >= REQUEST_ARGS_MAX) {
        return show_usage();
    }
    words[0] = word;
    memcpy(words + 1, argv, (size_t)argc * sizeof *argv);
    return oneshot_main(o, argc + 1, words);
}

int plan_main(const struct console_options *o, const char *format, int argc, char **argv)
{
    struct error e;
    struct draft draft = { 0 };
    struct client *client = NULL;
    struct plan_request request;
    error_clear(&e);
    int code = 0;
    if (o != NULL) {
        const struct client_options co = { .addresses = o->addresses,
                                           .user = o->user,
                                           .password = o->password };
        code = client_open(&co, &client, &e);
        if (code == 0 && cluster_has_plan(client)) {
            client_close(client);
            return run_command(o, argc, argv);
        }
    }
    if (!parse_request(argc, argv, &request)) {
        if (client != NULL) {
            client_close(client);
        }
        return show_usage();
    }
    /* `check` needs no cluster, so it runs even if the connection above has failed. */
    if (!request.import) {
        code = check_plan(&draft, &request, format, &e);
    } else if (code == 0) {
        code = import_plan(&draft, client, &request, format, &e);
    }
    draft_close(&draft);
    if (client != NULL) {
        client_close(client);
    }
    if (code != 0) {
        render_error(&e, SPAN_EMPTY);
    }
    return code == 0 ? EXIT_DONE : EXIT_FAILED;
}
