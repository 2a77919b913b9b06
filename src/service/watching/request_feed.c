/* Reports each incoming request, before it is evaluated, to scripts that follow the request feed:
 *
 * {"time":1795477303120,"client":7,"user":"app","command":"hold","words":["1","ann","A1"]}
 *
 * The values of --code and --password are replaced by ***, because even operators must not see
 * them. Without a subscriber, the feed costs one branch per request. */
#include "service/watching/request_feed.h"

#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "service/watching/seat_watch.h"

#define WORDS_MAX      64 /* Arguments shown per request, which keeps the line readable. */
#define WORD_BYTES_MAX 256

static void put_word(struct buf *b, struct span word)
{
    static const char mark[] = "...";
    char text[WORD_BYTES_MAX + sizeof mark];
    struct span shown = text_beginning(word, WORD_BYTES_MAX);
    if (shown.len == word.len) {
        json_put_string(b, word);
        return;
    }
    memcpy(text, shown.data, shown.len);
    memcpy(text + shown.len, mark, sizeof mark);
    json_put_string(b, span_make(text, shown.len + sizeof mark - 1));
}

static void put_words(struct buf *b, const struct request *r)
{
    json_put_key(b, "words");
    buf_put_u8(b, '[');
    for (size_t i = 1; i < r->argc && i <= WORDS_MAX; i++) {
        struct span word = r->argv[i];
        size_t keep = command_hides_after(word);
        json_put_comma(b);
        if (command_hides_next(r->argv[i - 1])) {
            buf_put_str(b, "\"***\"");
        } else if (keep > 0) {
            buf_printf(b, "\"%.*s***\"", (int)keep, word.data);
        } else {
            put_word(b, word);
        }
    }
    if (r->argc > WORDS_MAX + 1) {
        json_put_comma(b);
        buf_put_str(b, "\"...\"");
    }
    buf_put_u8(b, ']');
}

void request_feed_tell(struct service *s, const struct request *r)
{
    struct buf b = BUF_INIT;
    if (!feed_has_requests(s)) {
        return;
    }
    buf_put_u8(&b, '{');
    json_field_int(&b, "time", (int64_t)s->env->ops->wall_ms(s->env));
    json_field_int(&b, "client", (int64_t)r->client);
    json_field_string(&b, "user", r->user.name.data != NULL ? r->user.name : span_of(""));
    json_field_string(&b, "command", r->argc > 0 ? r->argv[0] : span_of(""));
    put_words(&b, r);
    buf_put_u8(&b, '}');
    if (!b.failed) {
        feed_tell_request(s, span_make((const char *)b.data, b.len));
    }
    buf_free(&b);
}
