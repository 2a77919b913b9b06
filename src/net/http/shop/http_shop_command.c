/* Runs a command for a guest of the shop. The `guest` field of the command's definition gives the
 * route and the arguments that guests may pass.
 *
 * 1. Check the request's arguments. The server adds the customer ID and the validated contact
 * details.
 * 2. Check that the browser has the token of the order's owner, and check the quotas of its IP
 * address.
 * 3. Run the command, update the quotas and respond.
 *
 * The leader checks the order's owner again when it runs the command, because staff may transfer
 * the order in between. A leader of an older version does not, so step 2 is then the only check. */
#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/json.h"
#include "base/json_read.h"
#include "command/answer_facts.h"
#include "net/http/shop/http_shop.h"
#include "policy/policy.h"

/* ---- The body ------------------------------------------------------------------------------- */

/* Reports that guests may not pass the argument `name`. The error's hint lists the arguments that
 * guests may pass. */
static int reject_argument(const struct guest_def *rules, struct span name, struct error *e)
{
    struct buf names = BUF_INIT;
    for (char **arg = rules->args; *arg != NULL; arg++) {
        buf_printf(&names, " %s", *arg);
    }
    (void)error_set(e, ERR_BADARG, "guests cannot pass '%.*s' here",
                    (int)(name.len < 60 ? name.len : 60), name.data);
    error_hint(e, "possible:%.*s%s", SPAN_ARG(buf_span(&names)),
               rules->contact != NULL ? " contact" : "");
    buf_free(&names);
    return e->code;
}

/* Copies one member of the request body to the command's arguments in visit->body. The scanner `s`
 * has just read the member's name. Fails if guests may not pass that member. If the command takes
 * contact details, the member named "contact" is not copied, but returned in *contact. */
static int copy_member(struct shop_request *visit, struct json_scan *s, struct span *contact,
                       struct error *e)
{
    const struct guest_def *rules = visit->command->guest;
    bool is_contact = rules->contact != NULL && span_is(s->text, "contact");
    struct span raw;
    if (!is_contact && !guest_may_pass(rules, s->text)) {
        return reject_argument(rules, s->text, e);
    }
    if (!is_contact) {
        json_put_comma(&visit->body);
        json_put_string(&visit->body, s->text);
        buf_put_u8(&visit->body, ':');
    }
    const char *from = s->p;
    if (!json_skip(s, json_next(s), from, &raw)) {
        *e = s->error;
        return e->code;
    }
    if (is_contact) {
        *contact = raw;
    } else {
        buf_put(&visit->body, raw.data, raw.len);
    }
    return 0;
}

static int read_members(struct shop_request *visit, struct span json, struct span *contact,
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
        rc = copy_member(visit, &s, contact, e);
    }
    if (rc == 0 && (token == JSON_FAILED || json_next(&s) != JSON_DONE)) {
        *e = s.error;
        rc = e->code;
    }
    json_scan_free(&s);
    return rc;
}

/* Builds the command's JSON arguments in x->shop->body, starting with the members of the request
 * body `json`. Adds the validated contact details and the guest's customer ID if the command has
 * arguments for them. */
static int build_json_arguments(struct http_exchange *x, struct span json, struct error *e)
{
    struct shop_request *visit = x->shop;
    const struct guest_def *rules = visit->command->guest;
    /* rules->contact and rules->customer are argument names, or NULL if the command has none. */
    struct span contact = SPAN_EMPTY;
    buf_clear(&visit->body);
    buf_put_u8(&visit->body, '{');
    int rc = read_members(visit, json.len > 0 ? json : span_of("{}"), &contact, e);
    if (rc == 0 && rules->contact != NULL && contact.len == 0) {
        rc = error_set(e, ERR_BADARG,
                       "contact: {\"name\", \"email\", \"consent\": true} is required");
    } else if (rc == 0 && rules->contact != NULL) {
        json_put_key(&visit->body, rules->contact);
        rc = policy_check_contact(service_policy(x->conn->server->o.service), contact, &visit->body,
                                  e);
    }
    if (rules->customer != NULL) {
        json_field_string(&visit->body, rules->customer, span_of(x->user.guest));
    }
    buf_put_u8(&visit->body, '}');
    return rc == 0 && visit->body.failed ? error_set(e, ERR_NOMEM, "out of memory") : rc;
}

/* Sets x->shop->key, the request ID, to a hash of the guest's customer ID and the Idempotency-Key
 * header, if there is one. All clients of the cluster share one set of request IDs. Including the
 * customer ID keeps a guest from using another client's request ID. Returns false after responding
 * with an error. */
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

/* Builds x->args from the request's body. Returns false after responding with an error. */
static bool args_from_body(struct http_exchange *x)
{
    struct shop_request *visit = x->shop;
    struct span json;
    struct error e = { 0 };
    if (!derive_request_id(x) || !read_json_body(x, &json)) {
        return false;
    }
    if (build_json_arguments(x, json, &e) != 0) {
        struct buf fields = BUF_INIT; /* Receives the list from reject_argument(). */
        (void)offer_put_from_hint(&fields, OFFER_POSSIBLE, span_of(e.hint));
        respond_problem(x, 0, &e, fields.failed ? SPAN_EMPTY : buf_span(&fields));
        buf_free(&fields);
        return false;
    }
    return args_from_json(x, span_of(visit->command_name), buf_span(&visit->body),
                          span_make(visit->key, visit->key_len));
}

/* Parses a guest's request into x->args and x->shop->call, and checks that guests may call the
 * command with these arguments. Returns false after responding with an error. */
static bool parse_request(struct http_exchange *x)
{
    struct shop_request *visit = x->shop;
    struct error e = { 0 };
    bool is_read = visit->command->read != READ_NONE;
    if (!(is_read ? shop_args_from_query(x) : args_from_body(x))) {
        return false;
    }
    const struct span *args = arg_list_spans(&x->args);
    int rc = args != NULL ? call_parse(service_registry(x->conn->server->o.service), x->args.count,
                                       args, &visit->call, &e)
                          : error_set(&e, ERR_NOMEM, "out of memory");
    if (rc != 0 || guest_check_call(&visit->call, x->user.guest, &e) != 0) {
        if (!is_read) {
            shop_add_limit_headers(x, QUOTA_CHANGES, QUOTA_SEATS);
        }
        respond_problem(x, 0, &e, SPAN_EMPTY);
        return false;
    }
    return true;
}

/* ---- The command ---------------------------------------------------------------------------- */

static void on_command_result(struct http_exchange *x, const struct answer *a)
{
    struct shop_request *visit = x->shop;
    struct shown_order order;
    /* A link may have been revoked while the read waited. It must not show the new tickets. */
    if (visit->command->read != READ_NONE && visit->current_order.order[0] != 0) {
        shop_read_cookies(x, visit);
        if (shop_find_guest(visit, visit->current_order.customer) == NULL) {
            shop_reject_stranger(x);
            return;
        }
    }
    bool is_order = a->code == 0 && shown_order_read(a, &order);
    shop_settle_quota(x, is_order ? &order : NULL, a->code == 0);
    /* The arguments are the first and the last quota to report. Quotas are ordered: writes, holds,
     * seats, codes. The quota for codes is reported only if the request had a `code` argument. */
    shop_add_limit_headers(x, QUOTA_CHANGES, visit->has_code ? QUOTA_CODES : QUOTA_SEATS);
    /* Set the guest cookie if the browser has none. Renew it if the result is an order, so that the
     * cookie's lifetime counts from the newest order. */
    if (!visit->had_cookie || is_order) {
        shop_put_cookies(x);
    }
    if (a->code != 0) {
        respond_problem(x, problem_status(a->error, visit->key_len > 0), a->error, a->fields);
    } else if (is_order) {
        struct buf json = BUF_INIT;
        shown_order_put_own(&json, a->json);
        respond_json(x, buf_span(&json));
        buf_free(&json);
    } else {
        respond_json(x, a->json);
    }
}

/* Submits the guest's command in x->args if the quotas of the guest's IP address allow it.
 * Otherwise responds with an error. */
static void submit_command(struct http_exchange *x)
{
    struct shop_request *visit = x->shop;
    const struct call_value *event = call_value(&visit->call, "event");
    visit->event_hash = event != NULL ? hash64(event->text.data, event->text.len) : 0;
    /* Check three quotas. A check that fails sends the error response itself.
     * 1. The number of codes, such as discount codes, that the IP address has tried.
     * 2. The number of reserved seats. This is skipped if the command reserves no seats.
     * 3. The number of booked seats. This is skipped if the order is already booked. */
    if (shop_count_codes(x, &visit->call) &&
        (!visit->command->guest->reserves || shop_reserve_quota(x, &visit->call)) &&
        (visit->current_order.booked || shop_check_booking_quota(x, visit->current_order.seats))) {
        shop_attach_share(x);
        shop_submit(x, on_command_result);
    }
}

/* Runs a guest's command once the command's order has been read. Only the order's owner is allowed
 * to change the order, so the browser must have the owner's guest token. The command runs as that
 * owner. If the command's definition sets the flag `held`, the order must also be an unconfirmed
 * hold. */
static void on_order_read(struct http_exchange *x, const struct answer *a)
{
    struct shop_request *visit = x->shop;
    if (a->code != 0) {
        respond_problem(x, 0, a->error, a->fields);
        return;
    }
    const struct guest *owner = shown_order_read(a, &visit->current_order)
                                    ? shop_find_guest(visit, visit->current_order.customer)
                                    : NULL;
    if (owner == NULL) {
        shop_reject_stranger(x);
    } else if (visit->command->guest->held && !visit->current_order.held) {
        respond_error(x, 0, ERR_CONFLICT, "", "this is possible only while the order is held");
    } else {
        x->user.guest = owner->customer;
        /* Parse the request again, because reading the order has overwritten x->args. */
        if (parse_request(x)) {
            submit_command(x);
        }
    }
}

void shop_run_command(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    struct shop_request *visit = x->shop;
    const struct guest_def *rules = visit->command->guest;
    if (rules->books && h->o.web != NULL && h->o.web->checkout != NULL) {
        respond_error(x, 403, ERR_NOPERM, h->o.web->checkout,
                      "this shop uses an external checkout");
        return;
    }
    bool is_write = visit->command->read == READ_NONE;
    if ((is_write && !shop_count_change(x)) || !parse_request(x)) {
        return;
    }
    /* rules->order is the name of the argument that holds an order ID, or NULL. */
    const struct call_value *order =
        rules->order != NULL ? call_value(&visit->call, rules->order) : NULL;
    if (order != NULL) {
        shop_read_order(x, order->text, on_order_read);
    } else if (rules->order != NULL && is_write) {
        respond_error(x, 400, ERR_BADARG, "", "%s: an order id is required", rules->order);
    } else {
        submit_command(x);
    }
}
