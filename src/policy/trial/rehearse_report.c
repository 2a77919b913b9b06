/* Compares recorded and rehearsed outcomes, and formats the totals as JSON. */
#include "policy/trial/rehearse_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "command/command_secret.h"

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
    put_verdict(b, "was", was);
    put_verdict(b, "now", now);
    if (now->rule[0] != 0) {
        json_field_string(b, "rule", span_of(now->rule));
    }
    if (now->code != 0) {
        json_field_string(b, "message", span_of(message));
    }
    /* "money" is the change in revenue under the new policy. If the new policy rejects the request,
     * report the original number of seats, and count the whole original price as a loss. */
    json_field_int(b, "seats", now->code == 0 ? now->seats : was->seats);
    json_field_int(b, "money", now->code == 0 ? now->money - was->money : -was->money);
    json_field_int(b, "money_before", was->money);
    buf_put_u8(b, '}');
}

/* Compares a request's recorded outcome `was` with its rehearsed outcome `now`, and adds any
 * difference to the report's totals. Returns whether they differ. */
static bool compare_decisions(struct report *r, const struct outcome *was,
                              const struct outcome *now)
{
    if (now->is_failure) {
        r->failed++;
    }
    if (was->code == 0 && was->seats > 0) {
        r->sales++;
        r->sales_refused += now->code != 0 ? 1 : 0;
    }
    if (was->code == 0 && now->code != 0) {
        add_decision(&r->refused_now, was->seats, was->money);
        count_rule(r, now, was);
        return true;
    }
    if (was->code != 0 && now->code == 0) {
        add_decision(&r->granted_now, now->seats, now->money);
        return true;
    }
    if (was->code != now->code) { /* Rejected both times, but with different error codes. */
        r->other_code++;
        return true;
    }
    if (was->code != 0) { /* The original request and its replay failed with the same error. */
        return false;
    }
    if (was->places_hash != now->places_hash) {
        add_decision(&r->other_seats, now->seats, now->money - was->money);
    } else if (was->money != now->money) {
        add_decision(&r->other_price, now->seats, now->money - was->money);
        r->price_before += was->money;
    } else if (was->hold_ms != now->hold_ms) {
        add_decision(&r->other_hold, now->seats, 0);
    } else {
        return false;
    }
    return true;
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
    if (!compare_decisions(r, was, now)) {
        r->same++;
    } else if (r->examples_count < REHEARSE_EXAMPLES) {
        r->examples_count++;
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
    put_tally(b, "refused_now", &r->refused_now);
    put_tally(b, "granted_now", &r->granted_now);
    put_tally(b, "other_seats", &r->other_seats);
    put_tally(b, "other_price", &r->other_price);
    put_tally(b, "other_hold", &r->other_hold);
    json_field_int(b, "price_before", r->price_before);
    json_field_int(b, "sales", (int64_t)r->sales);
    json_field_int(b, "sales_refused", (int64_t)r->sales_refused);
    json_field_int(b, "other_refusal", (int64_t)r->other_code);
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
    buf_free(&r->examples);
    buf_free(&r->first_failure);
}
