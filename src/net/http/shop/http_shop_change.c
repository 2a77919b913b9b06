/* Handles the guest requests that change state: hold, best, book, set-seats, extend, release,
 * confirm, contact, wait and leave.
 *
 * 1. Check the body against the route's allowed arguments. The server sets `customer` and
 *    `metadata` itself.
 * 2. Check the quotas of the guest's address, and that the order belongs to the guest.
 * 3. Run the command, update the quotas and respond.
 *
 * Ownership is checked before the command runs. If staff transfer the order to another customer in
 * between, the request still runs on behalf of the previous owner. */
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/json_read.h"
#include "net/http/shop/http_shop.h"

static uint64_t now_ms(const struct http_exchange *x)
{
    struct env *env = x->conn->server->o.env;
    return env->ops->mono_ms(env);
}

/* ---- The body ------------------------------------------------------------------------------- */

static int refuse_name(const struct shop_row *row, struct span name, struct error *e)
{
    (void)error_set(e, ERR_BADARG, "a guest gives no '%.*s' here",
                    (int)(name.len < 60 ? name.len : 60), name.data);
    error_hint(e, "possible:%.*s", (int)strlen(row->arguments) - 1, row->arguments);
    return e->code;
}

/* Validates one member of the request body and copies it to the command's arguments in v->body. A
 * `contact` member is converted into `metadata` instead. */
static int take_member(struct shop_visit *v, struct json_scan *s, struct buf *metadata,
                       struct error *e)
{
    char name[NAME_BYTES_MAX];
    struct span raw;
    if (s->text.len >= sizeof name || !shop_may_name(v->row, s->text)) {
        return refuse_name(v->row, s->text, e);
    }
    memcpy(name, s->text.data, s->text.len);
    name[s->text.len] = 0;
    const char *from = s->p;
    enum json_token token = json_next(s);
    if (strcmp(name, "order") == 0) {
        if (token != JSON_STRING || v->order[0] != 0 || s->text.len > ID_BYTES_MAX) {
            return error_set(e, ERR_BADARG, "order: one order's id is expected");
        }
        memcpy(v->order, s->text.data, s->text.len);
        v->order[s->text.len] = 0;
    }
    if (!json_skip(s, token, from, &raw)) {
        *e = s->error;
        return e->code;
    }
    if (strcmp(name, "contact") == 0) {
        buf_clear(metadata);
        return guest_contact(raw, metadata, e);
    }
    if (strcmp(name, "event") == 0) {
        v->event_hash = hash64(raw.data, raw.len);
    }
    v->has_code = v->has_code || strcmp(name, "code") == 0;
    json_put_key(&v->body, name);
    buf_put(&v->body, raw.data, raw.len);
    return 0;
}

static int read_members(struct shop_visit *v, struct span json, struct buf *metadata,
                        struct error *e)
{
    struct json_scan s;
    int rc = 0;
    json_scan_init(&s, json);
    enum json_token token = json_next(&s);
    if (token != JSON_OBJECT && token != JSON_FAILED) {
        rc = error_set(e, ERR_BADARG, "the arguments are a JSON object: {\"name\": value}");
    }
    while (rc == 0 && (token = json_next(&s)) == JSON_KEY) {
        rc = take_member(v, &s, metadata, e);
    }
    if (rc == 0 && (token == JSON_FAILED || json_next(&s) != JSON_DONE)) {
        *e = s.error;
        rc = e->code;
    }
    json_scan_free(&s);
    return rc;
}

/* Builds the command's JSON arguments in v->body from the request body. */
static int read_body(struct shop_visit *v, struct span json, struct error *e)
{
    struct buf metadata = BUF_INIT;
    buf_put_u8(&v->body, '{');
    int rc = read_members(v, json.len > 0 ? json : span_of("{}"), &metadata, e);
    if (rc == 0 && (v->row->flags & SHOP_OWN) != 0 && v->order[0] == 0) {
        rc = error_set(e, ERR_BADARG, "order: which one?");
    }
    if (rc == 0 && (v->row->flags & SHOP_CONTACT) != 0 && metadata.len == 0) {
        rc =
            error_set(e, ERR_BADARG, "contact: {\"name\", \"email\", \"consent\": true} is needed");
    }
    if (rc == 0 && (v->row->flags & SHOP_CUSTOMER) != 0) {
        json_field_string(&v->body, "customer", span_of(v->guest.customer));
    }
    if (rc == 0 && metadata.len > 0) {
        json_put_key(&v->body, "metadata");
        buf_put(&v->body, metadata.data, metadata.len);
    }
    buf_put_u8(&v->body, '}');
    rc = rc == 0 && (v->body.failed || metadata.failed) ? error_set(e, ERR_NOMEM, "out of memory")
                                                        : rc;
    buf_free(&metadata);
    return rc;
}

/* Derives the request ID from the Idempotency-Key and the guest's customer ID. Request IDs are
 * shared by all clients of the cluster, so this keeps one guest from using another client's ID. */
static bool take_key(struct http_exchange *x)
{
    struct shop_visit *v = x->shop;
    char given[ID_BYTES_MAX + 1], text[2 * ID_BYTES_MAX], digest[SHA256_HEX_BYTES];
    size_t len;
    if (!request_key(x, given, &len)) {
        return false;
    }
    if (len > 0) {
        int n = snprintf(text, sizeof text, "%s %.*s", v->guest.customer, (int)len, given);
        hash_sha256_hex(text, (size_t)n, digest);
        v->key_len = (size_t)snprintf(v->key, sizeof v->key, "shop-%.40s", digest);
    }
    return true;
}

/* ---- The command ---------------------------------------------------------------------------- */

static void change_answered(struct http_exchange *x, const struct answer *a)
{
    struct shop_visit *v = x->shop;
    struct shown_order order;
    bool is_order = a->code == 0 && shown_order_read(a, &order);
    shop_settle(x, is_order ? &order : NULL, a->code == 0);
    shop_tell_limits(x, QUOTA_CHANGES, v->has_code ? QUOTA_CODES : QUOTA_SEATS);
    if (!v->known || is_order) { /* The cookie must last as long as the newest ticket. */
        shop_put_cookies(x);
    }
    if (a->code != 0) {
        answer_problem(x, problem_status(a->error, v->key_len > 0), a->error, a->fields);
    } else if (is_order) {
        struct buf json = BUF_INIT;
        shown_order_put(&json, a->json, true);
        answer_json(x, buf_span(&json));
        buf_free(&json);
    } else {
        answer_json(x, a->json);
    }
}

static void run_command(struct http_exchange *x)
{
    const struct shop_visit *v = x->shop;
    if (words_of_json(x, span_of(v->row->command), buf_span(&v->body),
                      span_make(v->key, v->key_len)) &&
        shop_count_codes(x) && ((v->row->flags & SHOP_SEATS) == 0 || shop_reserve(x)) &&
        (v->own.booked || shop_may_book(x, v->own.seats))) {
        shop_ask(x, change_answered);
    }
}

/* Runs the command if the order in `a` belongs to the guest. Anyone who has an order's URL can view
 * it, but only its owner can change it. */
static void owner_answered(struct http_exchange *x, const struct answer *a)
{
    struct shop_visit *v = x->shop;
    if (a->code != 0) {
        answer_problem(x, 0, a->error, a->fields);
    } else if (!shown_order_read(a, &v->own) || shop_find_guest(v, v->own.customer) == NULL) {
        answer_fail(x, 403, ERR_NOPERM, "open the buyer's own link, which ends with # and a key",
                    "this order is another guest's");
    } else if (strcmp(v->row->command, "set-order") == 0 && !v->own.held) {
        answer_fail(x, 0, ERR_CONFLICT, "", "only an order that is held gets another contact");
    } else {
        run_command(x);
    }
}

void shop_change(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    struct shop_visit *v = x->shop;
    struct span json;
    struct error e;
    error_clear(&e);
    if ((v->row->flags & SHOP_SELLS) != 0 && h->o.web != NULL && h->o.web->checkout != NULL) {
        answer_fail(x, 403, ERR_NOPERM, h->o.web->checkout, "buyers pay elsewhere");
        return;
    }
    if (!take_key(x) || !json_body(x, &json)) {
        return;
    }
    if (read_body(v, json, &e) != 0) {
        answer_problem(x, 0, &e, SPAN_EMPTY);
        return;
    }
    if (!shop_within(x, QUOTA_CHANGES, 1, "too many requests come")) {
        return;
    }
    visitors_count(h->visitors, v->address, QUOTA_CHANGES, 1, now_ms(x));
    if ((v->row->flags & SHOP_OWN) != 0) {
        shop_ask_order(x, span_of(v->order), owner_answered);
    } else {
        run_command(x);
    }
}
