/* Describes transactions and their erasures. A lack of memory marks the buffer as failed. */
#include "policy/past/past_lines.h"

#include <string.h>

#include "base/json.h"
#include "policy/past/subject.h"
#include "policy/runs/run_guard.h"

#define WORDS_SHOWN      64
#define WORD_BYTES_SHOWN 200

/* The keys and the command of lua/features/erasures and lua/features/privacy. */
#define ERASED_PREFIX "\1erased/"
#define RETENTION_KEY "\1retention"
#define ERASE_COMMAND "erase-step"

#define PLUGIN_DATA_PREFIX "\1plugin-data/"
#define NEXT_STEP_PREFIX   "\1calling-off/"

void past_note_effect(struct past_transaction *t, const struct effect *f)
{
    t->erases_orders |= f->kind == EFFECT_FORGET || f->kind == EFFECT_FORGET_ORDER;
    t->orders_ended += f->kind == EFFECT_FINISH;
    t->orders_restored += f->kind == EFFECT_REINSTATE;
    if (f->kind == EFFECT_KV_SET && key_is_internal(f->id)) {
        const size_t step = sizeof NEXT_STEP_PREFIX - 1;
        if (f->id.len > step && memcmp(f->id.data, NEXT_STEP_PREFIX, step) == 0) {
            t->stepped_event = span_make(f->id.data + step, f->id.len - step);
        }
        const size_t prefix = sizeof ERASED_PREFIX - 1;
        if (t->tx.args.len > 1) { /* Timed work, which has no words, also rewrites old runs. */
            (void)run_of_effect(f, &t->run);
        }
        t->erases_person |= f->id.len > prefix && memcmp(f->id.data, ERASED_PREFIX, prefix) == 0;
        t->ends_retention |= span_is(f->id, RETENTION_KEY);
        t->sets_plugin_data |=
            f->id.len >= sizeof PLUGIN_DATA_PREFIX &&
            memcmp(f->id.data, PLUGIN_DATA_PREFIX, sizeof PLUGIN_DATA_PREFIX - 1) == 0;
    }
}

/* A long word is left out, because nobody could tell whether its beginning must be masked. An
 * option keeps its name, so that the later words keep their meaning. */
static void put_word(struct buf *out, struct span word)
{
    char shown[WORD_BYTES_SHOWN + sizeof "..."];
    if (word.len > WORD_BYTES_SHOWN) {
        const char *equals = memchr(word.data, '=', WORD_BYTES_SHOWN);
        bool is_option = equals != NULL && word.data[0] == '-' && word.data[1] == '-';
        size_t kept = is_option ? (size_t)(equals - word.data) + 1 : 0;
        memcpy(shown, word.data, kept);
        memcpy(shown + kept, "...", sizeof "...");
        word = span_of(shown);
    }
    json_put_comma(out);
    json_put_string(out, word);
}

void past_put_transaction(struct buf *out, const struct past_transaction *t)
{
    struct reader args;
    buf_put_str(out, "{\"line\":\"transaction\"");
    json_field_int(out, "index", (int64_t)t->index);
    json_field_int(out, "number", t->number);
    json_field_int(out, "time", (int64_t)t->time_ms);
    json_field_int(out, "policy", t->policy);
    if (t->run != 0) {
        json_field_int(out, "run", t->run);
    }
    json_field_int(out, "orders_ended", t->orders_ended);
    json_field_int(out, "orders_restored", t->orders_restored);
    json_field_bool(out, "sets_plugin_data", t->sets_plugin_data);
    json_field_string(out, "user", t->tx.user);
    json_field_string(out, "command", t->tx.command);
    reader_init(&args, t->tx.args.data, t->tx.args.len);
    const uint64_t count = reader_varint(&args);
    json_field_bool(out, "has_more_words", count > WORDS_SHOWN);
    json_put_key(out, "words");
    buf_put_u8(out, '[');
    for (uint64_t i = 0; i < count && i < WORDS_SHOWN; i++) {
        put_word(out, reader_bytes(&args));
    }
    buf_put_str(out, "]}\n");
}

static void put_erasure(struct buf *out, uint64_t index, const char *kind, struct span id,
                        struct span replacement)
{
    buf_put_str(out, "{\"line\":\"erasure\"");
    json_field_int(out, "index", (int64_t)index);
    json_field_string(out, "kind", span_of(kind));
    json_field_string(out, "id", id);
    if (replacement.len > 0) {
        json_field_string(out, "replacement", replacement);
    }
    buf_put_str(out, "}\n");
}

bool past_put_erasures(struct buf *out, const struct past_transaction *t, struct buf *scratch)
{
    const bool erases_person = t->erases_person || span_is(t->tx.command, ERASE_COMMAND);
    if (!erases_person && !t->erases_orders && !t->ends_retention) {
        return false;
    }
    const size_t len_before = out->len;
    struct reader r;
    struct effect f;
    reader_init(&r, t->tx.effects.data, t->tx.effects.len);
    while (reader_left(&r) > 0 && effect_decode(&r, &f, scratch, NULL) == 0) {
        bool erases_value = erases_person || (t->ends_retention && f.text.len == 0);
        if (f.kind == EFFECT_FORGET) {
            put_erasure(out, t->index, "customer", f.id, f.id2);
        } else if (f.kind == EFFECT_FORGET_ORDER) {
            put_erasure(out, t->index, "order", f.id, f.customer);
        } else if (f.kind == EFFECT_KV_SET && erases_value && !key_is_internal(f.id)) {
            put_erasure(out, t->index, "key", f.id, f.text);
        }
    }
    return erases_person || out->len > len_before;
}
