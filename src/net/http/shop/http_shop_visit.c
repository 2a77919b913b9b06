/* Identifies the guest who made a shop request, manages the guest cookies and submits commands for
 * the guest. */
#include "net/http/shop/http_shop.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"
#include "base/ticket_cipher.h"
#include "cluster/cluster.h"
#include "net/http/reading/named_arguments.h"

/* The guest cookie lasts one year, so that a buyer keeps access to a ticket bought long in
 * advance. */
#define COOKIE_S "31536000"

/* ---- The guest ------------------------------------------------------------------------------ */

/* Returns true if the shop is enabled. If the profile does not set `web.shop`, the shop is enabled
 * only if the profile has no users. */
bool shop_is_open(const struct http *h)
{
    int state = h->o.web != NULL ? (int)h->o.web->shop.state : SHOP_UNSAID;
    return state == SHOP_OPEN || (state == SHOP_UNSAID && access_count(h->o.access) == 0);
}

/* Returns the cluster's secret for signing guest keys, or an empty span if it has none yet. A link
 * that contains a guest key lets a buyer open their orders in any browser. */
struct span shop_key_secret(const struct http_exchange *x)
{
    struct cluster *c = service_cluster(x->conn->server->o.service);
    return c != NULL ? store_record(cluster_store(c), span_of(TICKET_KEY_RECORD)) : SPAN_EMPTY;
}

/* Adds a Set-Cookie header. `framed` is true if the page is in another site's frame. Browsers keep
 * a cookie there only if it is marked Partitioned and Secure. */
static void put_cookie(struct http_exchange *x, const char *name, const char *value, bool framed)
{
    struct span prefix = proxy_prefix(x);
    struct span path = prefix.len > 0 ? prefix : span_of("/");
    bool is_secure = framed || proxy_secure(x);
    size_t value_at = response_begin_header(x, "Set-Cookie");
    struct buf *out = &x->headers;
    buf_put_str(out, name);
    buf_put_u8(out, '=');
    buf_put_str(out, value);
    buf_put_str(out, "; Path=");
    buf_put(out, path.data, path.len);
    buf_put_str(out, "; Max-Age=" COOKIE_S "; HttpOnly");
    buf_put_str(out, is_secure ? "; Secure" : "");
    buf_put_str(out, framed ? "; SameSite=None; Partitioned" : "; SameSite=Lax");
    response_end_header(x, value_at);
    if (x->cache == CACHE_SHARED) {
        x->cache = CACHE_PRIVATE;
    }
}

/* Sets the cookie with the guest's token. If the browser had other guest tokens before, also sets
 * the cookie that lists them, separated by dots. */
void shop_put_cookies(struct http_exchange *x)
{
    const struct shop_request *visit = x->shop;
    char tokens[EARLIER_GUESTS_MAX * (GUEST_TOKEN_DIGITS + 1)];
    for (size_t i = 0; i < visit->earlier_count; i++) {
        char *token = tokens + i * (GUEST_TOKEN_DIGITS + 1);
        memcpy(token, visit->earlier[i].token, GUEST_TOKEN_DIGITS);
        token[GUEST_TOKEN_DIGITS] = i + 1 < visit->earlier_count ? '.' : 0;
    }
    if (visit->earlier_count > 0) {
        put_cookie(x, EARLIER_GUESTS_COOKIE, tokens, false);
    }
    put_cookie(x, GUEST_COOKIE, visit->guest.token, false);
}

/* Returns the guest with this customer ID if the browser has that guest's token, either as its
 * current token or as an earlier one. Returns NULL otherwise. */
const struct guest *shop_find_guest(const struct shop_request *visit, const char *customer)
{
    const struct guest *g = &visit->guest;
    for (size_t i = 0; strcmp(g->customer, customer) != 0; i++) {
        if (i == visit->earlier_count) {
            return NULL;
        }
        g = &visit->earlier[i];
    }
    return g;
}

/* Makes the browser act as the guest `g` from now on, by setting its cookies. The previous guest
 * moves to the front of the list of earlier guests, so that the browser can still reach that
 * guest's orders. */
void shop_switch_guest(struct http_exchange *x, struct guest g)
{
    struct shop_request *visit = x->shop;
    const struct guest *found = shop_find_guest(visit, g.customer);
    if (visit->had_cookie && found != &visit->guest) {
        visit->earlier_count += found == NULL && visit->earlier_count < EARLIER_GUESTS_MAX;
        size_t replaced =
            found != NULL ? (size_t)(found - visit->earlier) : visit->earlier_count - 1;
        memmove(visit->earlier + 1, visit->earlier, replaced * sizeof g);
        visit->earlier[0] = visit->guest;
    }
    visit->guest = g;
    shop_put_cookies(x);
}

bool shop_read_guest(const struct http_exchange *x, struct guest *out)
{
    struct span cookies;
    for (size_t i = 0; (cookies = http_request_field(&x->in, "cookie", i)).data != NULL; i++) {
        if (guest_of_cookies(shop_key_secret(x), cookies, out)) {
            return true;
        }
    }
    return false;
}

size_t shop_read_earlier_guests(const struct http_exchange *x, struct guest out[EARLIER_GUESTS_MAX])
{
    struct span cookies;
    size_t count = 0;
    for (size_t i = 0;
         count == 0 && (cookies = http_request_field(&x->in, "cookie", i)).data != NULL; i++) {
        count = guest_earlier_of_cookies(shop_key_secret(x), cookies, out);
    }
    return count;
}

/* Sets the guest cookie when the shop page itself is served. Otherwise the page's first two API
 * requests could run concurrently and create two guests.
 *
 * If the page is in another site's frame, the cookie is always set again, as a partitioned cookie.
 * This must happen here, because API requests do not reveal whether their page is in a frame. */
void shop_set_page_cookie(struct http_exchange *x)
{
    struct guest g;
    bool framed = span_is(http_request_field(&x->in, "sec-fetch-site", 0), "cross-site") &&
                  span_is(http_request_field(&x->in, "sec-fetch-dest", 0), "iframe");
    if (!shop_is_open(x->conn->server)) {
        return;
    }
    bool had_cookie = shop_read_guest(x, &g);
    if (!had_cookie) {
        guest_new(x->conn->server->o.env, &g);
    }
    if (!had_cookie || framed) {
        put_cookie(x, GUEST_COOKIE, g.token, framed);
    }
}

/* ---- Request state --------------------------------------------------------------------------- */

void shop_update_limits(struct http *h)
{
    const struct config_guest_limits *limits = &h->guest_limits;
    if (h->visitors != NULL) {
        visitors_set_limits(h->visitors, (uint64_t[QUOTAS_COUNT]){
                                             [QUOTA_CHANGES] = limits->changes,
                                             [QUOTA_HOLDS] = limits->holds,
                                             [QUOTA_SEATS] = limits->seats,
                                             [QUOTA_CODES] = limits->codes,
                                             [QUOTA_STREAMS] = limits->streams,
                                             [QUOTA_BOOKED] = limits->booked,
                                         });
    }
}

/* Creates the shop's state for a request (x->shop), and identifies the guest from the cookies or
 * creates a new guest. Returns false after responding with an error. */
bool shop_begin(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    if (h->visitors == NULL) {
        h->visitors = visitors_new((uint64_t[QUOTAS_COUNT]){ 0 });
        shop_update_limits(h);
    }
    x->shop = h->visitors != NULL ? mem_zalloc(sizeof *x->shop) : NULL;
    if (x->shop == NULL) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
        return false;
    }
    x->shop->had_cookie = shop_read_guest(x, &x->shop->guest);
    if (!x->shop->had_cookie) {
        guest_new(h->o.env, &x->shop->guest);
    } else {
        x->shop->earlier_count = shop_read_earlier_guests(x, x->shop->earlier);
    }
    proxy_client(x, x->shop->address);
    return true;
}

/* Frees the shop's state for one request (x->shop). If the request is an event stream, it stops
 * counting toward the quota of the client's address. */
void shop_free(struct http_exchange *x)
{
    struct shop_request *visit = x->shop;
    struct http *h = x->conn->server;
    if (visit == NULL) {
        return;
    }
    if (visit->streams) {
        visitors_count_stream(h->visitors, visit->address, false);
    }
    command_def_free(visit->command);
    call_free(&visit->call);
    buf_free(&visit->path_id);
    buf_free(&visit->body);
    mem_free(visit);
    x->shop = NULL;
}

/* ---- Running commands ------------------------------------------------------------------------ */

/* Submits a guest's command with the access level that its definition grants to guests. */
void shop_submit(struct http_exchange *x, exchange_result_fn on_result)
{
    x->user.access = x->shop->command->guest->access;
    exchange_submit(x, on_result);
}

/* Looks up an order by running the command `order`, and passes the result to `on_result`. The
 * request's access level is raised to `client` so that it may run that command. */
void shop_read_order(struct http_exchange *x, struct span order, exchange_result_fn on_result)
{
    arg_list_clear(&x->args);
    arg_list_add(&x->args, span_of("order"));
    arg_list_add(&x->args, span_of("--"));
    arg_list_add(&x->args, order);
    x->user.access = ACCESS_CLIENT;
    exchange_submit(x, on_result);
}

/* Returns true if guests may pass every parameter in the URL's query. Otherwise responds with an
 * error. */
bool shop_check_query(struct http_exchange *x, const struct guest_def *allowed)
{
    /* A pagination cursor replaces the query, but only in the list of events, which has no
     * customer. */
    struct span query =
        allowed->customer == NULL && paging_has_cursor(x) ? SPAN_EMPTY : x->in.query;
    while (query.len > 0) {
        const char *end = memchr(query.data, '&', query.len);
        size_t n = end != NULL ? (size_t)(end - query.data) : query.len;
        const char *equal = memchr(query.data, '=', n);
        struct span name = span_make(query.data, equal != NULL ? (size_t)(equal - query.data) : n);
        if (!guest_may_pass(allowed, name)) {
            respond_error(x, 400, ERR_BADARG, "", "guests cannot pass '%.*s' here",
                          (int)(name.len < 60 ? name.len : 60), name.data);
            return false;
        }
        n += end != NULL;
        query = span_make(query.data + n, query.len - n);
    }
    return true;
}

/* Builds a read command's arguments from the URL of a guest's request. If the command has a
 * customer argument, it is set to the guest's own customer ID. Returns false after responding with
 * an error. */
bool shop_args_from_query(struct http_exchange *x)
{
    const struct shop_request *visit = x->shop;
    const struct guest_def *guest = visit->command->guest;
    struct span id = buf_span(&visit->path_id), query = x->in.query;
    if (!shop_check_query(x, guest)) {
        return false;
    }
    if (guest->customer == NULL) {
        return args_from_query(x, visit->command_name, &id, id.len > 0);
    }
    struct buf full_query = BUF_INIT;
    struct error e = { 0 };
    buf_printf(&full_query, "%s=%s&%.*s", guest->customer, x->user.guest, SPAN_ARG(query));
    arg_list_clear(&x->args);
    arg_list_add(&x->args, span_of(visit->command_name));
    int rc = full_query.failed ? error_set(&e, ERR_NOMEM, "out of memory")
                               : named_arguments_query(visit->command, &id, id.len > 0,
                                                       buf_span(&full_query), &x->args, &e);
    buf_free(&full_query);
    if (rc != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
    }
    return rc == 0;
}
