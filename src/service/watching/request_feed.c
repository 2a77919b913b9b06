/* Reports each incoming request, before it is evaluated, to scripts that follow the request feed:
 *
 * {"time":1795477303120,"client":7,"user":"app","command":"hold","words":["1","ann","A1"]}
 *
 * Passwords and codes are replaced by ***, because even operators must not see
 * them. Without a subscriber, the feed costs one branch per request. */
#include "service/service.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "command/command_secret.h"
#include "service/watching/seat_watch.h"

#define ARGS_SHOWN      64 /* Arguments shown per request, which keeps the line readable. */
#define ARG_BYTES_SHOWN 256

#define MARK_BYTES 3 /* The length of the marks "***" and "...", which replace omitted text. */

/* Appends a JSON string that holds the beginning of `argument`, followed by `mark`. At most `keep`
 * bytes of the argument are shown, and never more than ARG_BYTES_SHOWN. */
static void put_beginning(struct buf *b, struct span argument, size_t keep, const char *mark)
{
    char text[ARG_BYTES_SHOWN + MARK_BYTES];
    struct span shown = text_beginning(argument, keep < ARG_BYTES_SHOWN ? keep : ARG_BYTES_SHOWN);
    memcpy(text, shown.data, shown.len);
    memcpy(text + shown.len, mark, MARK_BYTES);
    json_put_string(b, span_make(text, shown.len + MARK_BYTES));
}

/* Appends a request's arguments as the JSON member "words", masking secrets and truncating long
 * values. */
static void put_arguments(struct buf *b, const struct registry *registry, const struct request *r)
{
    struct masker masker;
    masker_init(&masker, registry, r->argc > 0 ? r->argv[0] : span_of(""));
    json_put_key(b, "words");
    buf_put_u8(b, '[');
    for (size_t i = 1; i < r->argc && i <= ARGS_SHOWN; i++) {
        struct span argument = r->argv[i];
        size_t keep;
        json_put_comma(b);
        if (masker_hides(&masker, argument, &keep)) {
            put_beginning(b, argument, keep, "***");
        } else if (argument.len > ARG_BYTES_SHOWN) {
            put_beginning(b, argument, ARG_BYTES_SHOWN, "...");
        } else {
            json_put_string(b, argument);
        }
    }
    if (r->argc > ARGS_SHOWN + 1) {
        json_put_comma(b);
        buf_put_str(b, "\"...\"");
    }
    buf_put_u8(b, ']');
}

void service_report_request(struct service *s, const struct request *r)
{
    struct buf b = BUF_INIT;
    if (r->unlisted || !feed_has_requests(s)) {
        return;
    }
    buf_put_u8(&b, '{');
    json_field_int(&b, "time", (int64_t)s->env->ops->wall_ms(s->env));
    json_field_int(&b, "client", (int64_t)r->client);
    json_field_string(&b, "user", r->user.name.data != NULL ? r->user.name : span_of(""));
    json_field_string(&b, "command", r->argc > 0 ? r->argv[0] : span_of(""));
    put_arguments(&b, service_registry(s), r);
    buf_put_u8(&b, '}');
    if (!b.failed) {
        feed_notify_request(s, span_make((const char *)b.data, b.len));
    }
    buf_free(&b);
}
