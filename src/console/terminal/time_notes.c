#include "console/terminal/time_notes.h"

#include <stdio.h>

#include "base/json_read.h"
#include "command/command.h"

static bool has_date(struct span text)
{
    static const char form[] = "0000-00-00";
    for (size_t at = 0; at + sizeof form - 1 <= text.len; at++) {
        size_t i = 0;
        for (; form[i] != 0; i++) {
            char c = text.data[at + i];
            if (form[i] == '-' ? c != '-' : c < '0' || c > '9') {
                break;
            }
        }
        if (form[i] == 0) {
            return true;
        }
    }
    return false;
}

static void ignore_output(void *arg, struct span kind, struct span text, struct span columns)
{
    (void)arg, (void)kind, (void)text, (void)columns;
}

void time_notes_print(const struct render *r, struct client *c, struct span words, int code)
{
    bool time_matters =
        code == 0 || code == ERR_BADARG || code == ERR_DENIED || code == ERR_CONFLICT;
    if (!time_matters || !render_has_reader(r) || !has_date(words)) {
        return;
    }
    const struct span request[] = { span_of(COMMAND_QUALIFIER "explain-times"), words };
    const struct client_hooks hooks = { .output = ignore_output, .wake_fd = -1 };
    struct buf notes = BUF_INIT;
    struct error e;
    if (client_stream(c, 2, request, &hooks, &notes, &e) == 0) {
        struct json_scan scan;
        json_scan_init(&scan, buf_span(&notes));
        for (bool is_list = json_next(&scan) == JSON_LIST;
             is_list && json_next(&scan) == JSON_STRING;) {
            (void)fprintf(stderr, "note: %.*s\n", SPAN_ARG(scan.text));
        }
        json_scan_free(&scan);
    }
    buf_free(&notes);
}
