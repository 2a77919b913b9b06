/* Compares recorded and rehearsed outcomes, and formats the totals as JSON. */
#include "policy/trial/rehearse_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "command/command_secret.h"

static const char *const difference_names[DIFFERENCES] = {
#define X(constant, name) [constant] = (name),
    DIFFERENCE_MAP(X)
#undef X
};

static void add_decision(struct tally *t, int64_t seats, int64_t money)
{
    t->count++;
    t->seats += seats;
    t->money += money;
}

/* Counts a request that was originally granted and that the candidate policy rejects. It is counted
 * under the name of the rejecting rule, or under the error code if there is no such rule. */
static void count_rule(struct report *r, const struct outcome *now, const struct outcome *was)
{
    const char *rule = now->rule[0] != 0 ? now->rule : error_wire(now->code);
    size_t i = 0;
    while (i < r->rules_count && strcmp(r->rules[i].rule, rule) != 0) {
        i++;
    }
    if (i == r->rules_count) {
        if (i == REHEARSE_RULES) {
            return;
        }
        (void)snprintf(r->rules[i].rule, RULE_BYTES, "%s", rule);
        r->rules_count++;
    }
    add_decision(&r->rules[i].t, was->seats, was->money);
}

/* Appends the JSON member "command" with the request as it would be typed. Secret arguments are
 * replaced with "***". Each argument is cut off after 100 bytes. Once the text has reached 200
 * bytes, the remaining arguments are left out. The secrets are also removed from `message`. */
static void put_command(const struct registry *registry, struct span argv, char *message,
                        struct buf *out)
{
    struct reader r;
    struct buf text = BUF_INIT;
    reader_init(&r, argv.data, argv.len);
    uint64_t n = reader_varint(&r);
    struct masker masker = { 0 };
    for (uint64_t i = 0; i < n && !r.failed; i++) {
        struct span word = reader_bytes(&r);
        /* A secret argument can have a harmless prefix, such as "--code=", which is still shown. */
        size_t prefix_len = 0;
        bool secret = i > 0 && masker_hides(&masker, word, &prefix_len);
        if (secret) {
            secret_scrub(message, span_make(word.data + prefix_len, word.len - prefix_len));
        }
        if (text.len >= 200) {
            continue;
        }
        if (i > 0) {
            buf_put_u8(&text, ' ');
        } else { /* The first word is the command's name. */
            masker_init(&masker, registry, word);
        }
        size_t shown = secret ? prefix_len : word.len;
        buf_put(&text, word.data, shown < 100 ? shown : 100);
        buf_put_str(&text, secret ? "***" : "");
    }
    json_field_string(out, "command", span_make((const char *)text.data, text.len));
    buf_free(&text);
}

static void put_verdict(struct buf *out, const char *key, const struct outcome *o)
{
    json_field_string(out, key, span_of(o->code == 0 ? "granted" : error_wire(o->code)));
}

static enum difference difference_of(const struct outcome *was, const struct outcome *now)
{
    if (was->code != now->code) {
        if (was->code == 0) {
            return DIFFERENCE_REFUSED;
        }
        return now->code == 0 ? DIFFERENCE_GRANTED : DIFFERENCE_REFUSAL;
    }
    if (was->code != 0) {
        return DIFFERENCE_NONE;
    }
    if (was->places_hash != now->places_hash) {
        return DIFFERENCE_SEATS;
    }
    if (was->money != now->money) {
        return DIFFERENCE_PRICE;
    }
    return was->hold_ms != now->hold_ms ? DIFFERENCE_HOLD : now->writes;
}

/* Appends the JSON object that describes a request whose outcome changed. */
static void put_example(const struct report *r, struct buf *b, struct span argv, uint64_t index,
                        const struct outcome *was, const struct outcome *now)
{
    json_put_comma(b);
    buf_put_u8(b, '{');
    json_field_int(b, "index", (int64_t)index);
    char message[sizeof now->message];
    memcpy(message, now->message, sizeof message);
    put_command(r->registry, argv, message, b);
    if (difference_of(was, now) != DIFFERENCE_NONE) {
        json_field_string(b, "kind", span_of(difference_names[difference_of(was, now)]));
    }
    put_verdict(b, "was", was);
    put_verdict(b, "now", now);
    if (now->rule[0] != 0) {
        json_field_string(b, "rule", span_of(now->rule));
    }
    if (now->code != 0) {
        json_field_string(b, "message", span_of(message));
    } else if (now->writes != DIFFERENCE_NONE) {
        json_field_string(b, "change", span_of(message));
    }
    /* "money" is the change in revenue under the new policy. If the new policy rejects the request,
     * report the original number of seats, and count the whole original price as a loss. */
    json_field_int(b, "seats", now->code == 0 ? now->seats : was->seats);
    json_field_int(b, "money", now->code == 0 ? now->money - was->money : -was->money);
    json_field_int(b, "money_before", was->money);
    buf_put_u8(b, '}');
}

/* A hold and its confirmation are one purchase, which fails if either is rejected. */
static void count_purchase(struct report *r, const struct outcome *was, const struct outcome *now)
{
    if (was->code != 0 || was->seats <= 0) {
        return;
    }
    const bool is_hold_refused = number_map_get(&r->refused_holds, was->order) != 0;
    if (was->hold_ms == 0 || was->confirms) {
        r->sales++;
        r->sales_refused += now->code != 0 || is_hold_refused;
        return;
    }
    r->holds++;
    r->holds_refused += now->code != 0;
    if (now->code != 0 && !is_hold_refused) {
        r->examples.failed |= !number_map_add(&r->refused_holds, was->order, 1);
    }
}

static void count_difference(struct report *r, enum difference kind, const struct outcome *was,
                             const struct outcome *now)
{
    if (kind == DIFFERENCE_REFUSED) {
        add_decision(&r->differences[kind], was->seats, was->money);
        count_rule(r, now, was);
    } else {
        add_decision(&r->differences[kind], now->seats, now->money - was->money);
    }
    r->price_before += kind == DIFFERENCE_PRICE ? was->money : 0;
}

void report_decision(struct report *r, struct span argv, uint64_t time_ms, uint64_t index,
                     const struct outcome *was, const struct outcome *now)
{
    if (r->requests++ == 0) {
        r->first_index = index;
        r->first_ms = time_ms;
    }
    r->last_index = index;
    r->last_ms = time_ms;
    if (now->is_new_failure && r->new_failures++ == 0) {
        put_example(r, &r->first_failure, argv, index, was, now);
    }
    r->failed += now->is_failure;
    count_purchase(r, was, now);
    const enum difference kind = difference_of(was, now);
    if (kind == DIFFERENCE_NONE) {
        r->same++;
        return;
    }
    count_difference(r, kind, was, now);
    const bool is_first = r->differences[kind].count == 1;
    if (is_first || r->examples_count < REHEARSE_EXAMPLES - 1) {
        r->examples_count += !is_first;
        put_example(r, &r->examples, argv, index, was, now);
    }
}

static void put_tally(struct buf *b, const char *key, const struct tally *t)
{
    json_put_key(b, key);
    buf_put_u8(b, '{');
    json_field_int(b, "count", (int64_t)t->count);
    json_field_int(b, "seats", t->seats);
    json_field_int(b, "money", t->money);
    buf_put_u8(b, '}');
}

static int compare_tallies(const void *a, const void *b)
{
    uint64_t x = ((const struct rule_tally *)a)->t.count;
    uint64_t y = ((const struct rule_tally *)b)->t.count;
    return x > y ? -1 : x < y;
}

void report_put(struct report *r, struct buf *b)
{
    buf_put_u8(b, '{');
    json_field_int(b, "requests", (int64_t)r->requests);
    json_field_int(b, "same", (int64_t)r->same);
    for (int kind = DIFFERENCE_NONE + 1; kind < DIFFERENCES; kind++) {
        if (kind == DIFFERENCE_REFUSAL) {
            json_field_int(b, difference_names[kind], (int64_t)r->differences[kind].count);
        } else {
            put_tally(b, difference_names[kind], &r->differences[kind]);
        }
    }
    json_field_int(b, "price_before", r->price_before);
    json_field_int(b, "sales", (int64_t)r->sales);
    json_field_int(b, "sales_refused", (int64_t)r->sales_refused);
    json_field_int(b, "holds", (int64_t)r->holds);
    json_field_int(b, "holds_refused", (int64_t)r->holds_refused);
    json_field_int(b, "unaffected", (int64_t)r->unaffected);
    json_field_int(b, "policy_failed", (int64_t)r->failed);
    json_field_int(b, "new_failures", (int64_t)r->new_failures);
    if (r->new_failures > 0) {
        json_put_key(b, "first_failure");
        buf_put(b, r->first_failure.data, r->first_failure.len);
    }
    json_field_int(b, "not_rebuilt", (int64_t)r->not_rebuilt);
    json_field_int(b, "from_index", (int64_t)r->first_index);
    json_field_int(b, "to_index", (int64_t)r->last_index);
    json_field_int(b, "from_time", (int64_t)r->first_ms);
    json_field_int(b, "to_time", (int64_t)r->last_ms);
    qsort(r->rules, r->rules_count, sizeof *r->rules, compare_tallies);
    json_put_key(b, "rules");
    buf_put_u8(b, '[');
    for (size_t i = 0; i < r->rules_count; i++) {
        json_put_comma(b);
        buf_put_u8(b, '{');
        json_field_string(b, "rule", span_of(r->rules[i].rule));
        json_field_int(b, "count", (int64_t)r->rules[i].t.count);
        json_field_int(b, "seats", r->rules[i].t.seats);
        json_field_int(b, "money", r->rules[i].t.money);
        buf_put_u8(b, '}');
    }
    buf_put_u8(b, ']');
    json_put_key(b, "examples");
    buf_put_u8(b, '[');
    buf_put(b, r->examples.data, r->examples.len);
    buf_put_str(b, "]}");
    b->failed |= r->examples.failed || r->first_failure.failed;
}

void report_free(struct report *r)
{
    number_map_clear(&r->refused_holds);
    buf_free(&r->examples);
    buf_free(&r->first_failure);
}
