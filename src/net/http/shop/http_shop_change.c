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

static int reject_argument(const struct shop_route *route, struct span name, struct error *e)
{
    (void)error_set(e, ERR_BADARG, "guests cannot pass '%.*s' here",
                    (int)(name.len < 60 ? name.len : 60), name.data);
    error_hint(e, "possible:%.*s", (int)strlen(route->arguments) - 1, route->arguments);
    return e->code;
}

/* Validates one member of the request body and copies it to the command's arguments in visit->body.
 * A `contact` member is converted into `metadata` instead. */
static int copy_member(struct shop_request *visit, struct json_scan *s, struct buf *metadata,
                       struct error *e)
{
    char name[NAME_BYTES_MAX];
    struct span raw;
    if (s->text.len >= sizeof name || !shop_allows_argument(visit->route, s->text)) {
        return reject_argument(visit->route, s->text, e);
    }
    memcpy(name, s->text.data, s->text.len);
    name[s->text.len] = 0;
    const char *from = s->p;
    enum json_token token = json_next(s);
    if (strcmp(name, "order") == 0) {
        if (token != JSON_STRING || visit->order[0] != 0 || s->text.len > ID_BYTES_MAX) {
            return error_set(e, ERR_BADARG, "order: expected one order id");
        }
        memcpy(visit->order, s->text.data, s->text.len);
        visit->order[s->text.len] = 0;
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
        visit->event_hash = hash64(raw.data, raw.len);
    }
    visit->has_code = visit->has_code || strcmp(name, "code") == 0;
    json_put_key(&visit->body, name);
    buf_put(&visit->body, raw.data, raw.len);
    return 0;
}

static int read_members(struct shop_request *visit, struct span json, struct buf *metadata,
                        struct error *e)
{
    struct json_scan s;
    int rc = 0;
    json_scan_init(&s, json);
    enum json_token token = json_next(&s);
    if (token != JSON_OBJECT && token != JSON_FAILED) {
        rc = error_set(e, ERR_BADARG, "the arguments must be a JSON object: {\"name\": value}");
    }
    while (rc == 0 && (token = json_next(&s)) == JSON_KEY) {
        rc = copy_member(visit, &s, metadata, e);
    }
    if (rc == 0 && (token == JSON_FAILED || json_next(&s) != JSON_DONE)) {
        *e = s.error;
        rc = e->code;
    }
    json_scan_free(&s);
    return rc;
}

/* Builds the command's JSON arguments in visit->body from the request body. */
static int read_body(struct shop_request *visit, struct span json, struct error *e)
{
    struct buf metadata = BUF_INIT;
    buf_put_u8(&visit->body, '{');
    int rc = read_members(visit, json.len > 0 ? json : span_of("{}"), &metadata, e);
    if (rc == 0 && (visit->route->flags & SHOP_OWN) != 0 && visit->order[0] == 0) {
        rc = error_set(e, ERR_BADARG, "order: an order id is required");
    }
    if (rc == 0 && (visit->route->flags & SHOP_CONTACT) != 0 && metadata.len == 0) {
        rc = error_set(e, ERR_BADARG,
                       "contact: {\"name\", \"email\", \"consent\": true} is required");
    }
    if (rc == 0 && (visit->route->flags & SHOP_CUSTOMER) != 0) {
        json_field_string(&visit->body, "customer", span_of(visit->guest.customer));
    }
    if (rc == 0 && metadata.len > 0) {
        json_put_key(&visit->body, "metadata");
        buf_put(&visit->body, metadata.data, metadata.len);
    }
    buf_put_u8(&visit->body, '}');
    rc = rc == 0 && (visit->body.failed || metadata.failed)
             ? error_set(e, ERR_NOMEM, "out of memory")
             : rc;
    buf_free(&metadata);
    return rc;
}

/* Derives the request ID from the Idempotency-Key and the guest's customer ID. Request IDs are
 * shared by all clients of the cluster, so this keeps one guest from using another client's ID. */
static bool derive_request_id(struct http_exchange *x)
{
    struct shop_request *visit = x->shop;
    char given[ID_BYTES_MAX + 1], text[2 * ID_BYTES_MAX], digest[SHA256_HEX_BYTES];
    size_t len;
    if (!read_idempotency_key(x, given, &len)) {
        return false;
    }
    if (len > 0) {
        int n = snprintf(text, sizeof text, "%s %.*s", visit->guest.customer, (int)len, given);
        hash_sha256_hex(text, (size_t)n, digest);
        visit->key_len = (size_t)snprintf(visit->key, sizeof visit->key, "shop-%.40s", digest);
    }
    return true;
}

/* ---- The command ---------------------------------------------------------------------------- */

static void on_change_result(struct http_exchange *x, const struct answer *a)
{
    struct shop_request *visit = x->shop;
    struct shown_order order;
    bool is_order = a->code == 0 && shown_order_read(a, &order);
    shop_settle_quota(x, is_order ? &order : NULL, a->code == 0);
    shop_add_limit_headers(x, QUOTA_CHANGES, visit->has_code ? QUOTA_CODES : QUOTA_SEATS);
    if (!visit->had_cookie || is_order) { /* The cookie must last as long as the newest ticket. */
        shop_put_cookies(x);
    }
    if (a->code != 0) {
        respond_problem(x, problem_status(a->error, visit->key_len > 0), a->error, a->fields);
    } else if (is_order) {
        struct buf json = BUF_INIT;
        shown_order_put(&json, a->json, true);
        respond_json(x, buf_span(&json));
        buf_free(&json);
    } else {
        respond_json(x, a->json);
    }
}

static void run_command(struct http_exchange *x)
{
    const struct shop_request *visit = x->shop;
    if (args_from_json(x, span_of(visit->route->command), buf_span(&visit->body),
                       span_make(visit->key, visit->key_len)) &&
        shop_count_codes(x) && ((visit->route->flags & SHOP_SEATS) == 0 || shop_reserve_quota(x)) &&
        (visit->current_order.booked || shop_check_booking_quota(x, visit->current_order.seats))) {
        shop_submit(x, on_change_result);
    }
}

/* Runs the command if the order in `a` belongs to the guest. Anyone who has an order's URL can view
 * it, but only its owner can change it. */
static void on_owner_checked(struct http_exchange *x, const struct answer *a)
{
    struct shop_request *visit = x->shop;
    if (a->code != 0) {
        respond_problem(x, 0, a->error, a->fields);
    } else if (!shown_order_read(a, &visit->current_order) ||
               shop_find_guest(visit, visit->current_order.customer) == NULL) {
        respond_error(x, 403, ERR_NOPERM, "open the buyer's own link, which ends with # and a key",
                      "this order belongs to another guest");
    } else if (strcmp(visit->route->command, "set-order") == 0 && !visit->current_order.held) {
        respond_error(x, 0, ERR_CONFLICT, "",
                      "the contact can be changed only while the order is held");
    } else {
        run_command(x);
    }
}

void shop_change(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    struct shop_request *visit = x->shop;
    struct span json;
    struct error e;
    error_clear(&e);
    if ((visit->route->flags & SHOP_SELLS) != 0 && h->o.web != NULL && h->o.web->checkout != NULL) {
        respond_error(x, 403, ERR_NOPERM, h->o.web->checkout,
                      "this shop uses an external checkout");
        return;
    }
    if (!derive_request_id(x) || !read_json_body(x, &json)) {
        return;
    }
    if (read_body(visit, json, &e) != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
        return;
    }
    if (!shop_check_quota(x, QUOTA_CHANGES, 1, "too many requests")) {
        return;
    }
    visitors_count(h->visitors, visit->address, QUOTA_CHANGES, 1, now_ms(x));
    if ((visit->route->flags & SHOP_OWN) != 0) {
        shop_read_order(x, span_of(visit->order), on_owner_checked);
    } else {
        run_command(x);
    }
}
