/* Identifies the guest who made a shop request, manages the guest cookies and submits commands for
 * the guest. */
#include "net/http/shop/http_shop.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"

/* One year, so that a buyer keeps access to a ticket bought long in advance. */
#define COOKIE_S 31536000

/* ---- The guest ------------------------------------------------------------------------------ */

bool shop_is_open(const struct http *h)
{
    int state = h->o.web != NULL ? (int)h->o.web->shop.state : SHOP_UNSAID;
    return state == SHOP_OPEN || (state == SHOP_UNSAID && access_count(h->o.access) == 0);
}

/* Adds a Set-Cookie header. If the page is in another site's frame, browsers keep only a
 * partitioned cookie, which must be Secure. */
static void put_cookie(struct http_exchange *x, const char *name, const char *value, bool framed)
{
    struct span prefix = proxy_prefix(x);
    response_add_header(x, "Set-Cookie", "%s=%s; Path=%.*s; Max-Age=%d; HttpOnly%s; SameSite=%s",
                        name, value, SPAN_ARG(prefix.len > 0 ? prefix : span_of("/")), COOKIE_S,
                        framed || proxy_secure(x) ? "; Secure" : "",
                        framed ? "None; Partitioned" : "Lax");
    if (x->cache == CACHE_SHARED) {
        x->cache = CACHE_PRIVATE;
    }
}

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

static bool has_cookie(const struct http_exchange *x, struct guest *out)
{
    struct span cookies;
    for (size_t i = 0; (cookies = http_request_field(&x->in, "cookie", i)).data != NULL; i++) {
        if (guest_of_cookies(cookies, out)) {
            return true;
        }
    }
    return false;
}

/* The cookie is set with the page, so that two concurrent API requests do not create two guests.
 * Only the page request reveals that it is in another site's frame, so the partitioned cookie is
 * renewed here. */
void shop_set_page_cookie(struct http_exchange *x)
{
    struct guest g;
    bool framed = span_is(http_request_field(&x->in, "sec-fetch-site", 0), "cross-site") &&
                  span_is(http_request_field(&x->in, "sec-fetch-dest", 0), "iframe");
    if (!shop_is_open(x->conn->server)) {
        return;
    }
    bool had_cookie = has_cookie(x, &g);
    if (!had_cookie) {
        guest_new(x->conn->server->o.env, &g);
    }
    if (!had_cookie || framed) {
        put_cookie(x, GUEST_COOKIE, g.token, framed);
    }
}

/* ---- Request state --------------------------------------------------------------------------- */

bool shop_begin(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    if (h->visitors == NULL) {
        h->visitors = visitors_new();
    }
    x->shop = h->visitors != NULL ? mem_zalloc(sizeof *x->shop) : NULL;
    if (x->shop == NULL) {
        respond_error(x, 0, ERR_NOMEM, "try again", "out of memory");
        return false;
    }
    x->shop->had_cookie = has_cookie(x, &x->shop->guest);
    if (!x->shop->had_cookie) {
        guest_new(h->o.env, &x->shop->guest);
    }
    struct span cookies;
    for (size_t i = 0; x->shop->had_cookie && x->shop->earlier_count == 0 &&
                       (cookies = http_request_field(&x->in, "cookie", i)).data != NULL;
         i++) {
        x->shop->earlier_count = guest_earlier_of_cookies(cookies, x->shop->earlier);
    }
    proxy_client(x, x->shop->address);
    return true;
}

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
    buf_free(&visit->path_id);
    buf_free(&visit->body);
    mem_free(visit);
    x->shop = NULL;
}

/* ---- Running commands ------------------------------------------------------------------------ */

void shop_submit(struct http_exchange *x, exchange_result_fn on_result)
{
    x->user.access = x->shop->route->access;
    exchange_submit(x, on_result);
}

void shop_read_order(struct http_exchange *x, struct span order, exchange_result_fn on_result)
{
    arg_list_clear(&x->args);
    arg_list_add(&x->args, span_of("order"));
    arg_list_add(&x->args, span_of("--"));
    arg_list_add(&x->args, order);
    x->user.access = ACCESS_CLIENT;
    exchange_submit(x, on_result);
}

bool shop_allows_argument(const struct shop_route *route, struct span argument)
{
    const char *at = route->arguments;
    while (argument.len > 0 && (at = strchr(at, ' ')) != NULL) {
        at++;
        if (strncmp(at, argument.data, argument.len) == 0 && at[argument.len] == ' ') {
            return true;
        }
    }
    return false;
}
