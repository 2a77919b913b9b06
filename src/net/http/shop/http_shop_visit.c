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
    answer_header(x, "Set-Cookie", "%s=%s; Path=%.*s; Max-Age=%d; HttpOnly%s; SameSite=%s", name,
                  value, SPAN_ARG(prefix.len > 0 ? prefix : span_of("/")), COOKIE_S,
                  framed || proxy_secure(x) ? "; Secure" : "",
                  framed ? "None; Partitioned" : "Lax");
    if (x->cache == CACHE_SHARED) {
        x->cache = CACHE_PRIVATE;
    }
}

void shop_put_cookies(struct http_exchange *x)
{
    const struct shop_visit *v = x->shop;
    char tokens[EARLIER_GUESTS_MAX * (GUEST_TOKEN_DIGITS + 1)];
    for (size_t i = 0; i < v->earlier_count; i++) {
        char *token = tokens + i * (GUEST_TOKEN_DIGITS + 1);
        memcpy(token, v->earlier[i].token, GUEST_TOKEN_DIGITS);
        token[GUEST_TOKEN_DIGITS] = i + 1 < v->earlier_count ? '.' : 0;
    }
    if (v->earlier_count > 0) {
        put_cookie(x, EARLIER_GUESTS_COOKIE, tokens, false);
    }
    put_cookie(x, GUEST_COOKIE, v->guest.token, false);
}

const struct guest *shop_find_guest(const struct shop_visit *v, const char *customer)
{
    const struct guest *g = &v->guest;
    for (size_t i = 0; strcmp(g->customer, customer) != 0; i++) {
        if (i == v->earlier_count) {
            return NULL;
        }
        g = &v->earlier[i];
    }
    return g;
}

void shop_switch_guest(struct http_exchange *x, struct guest g)
{
    struct shop_visit *v = x->shop;
    const struct guest *found = shop_find_guest(v, g.customer);
    if (v->known && found != &v->guest) {
        v->earlier_count += found == NULL && v->earlier_count < EARLIER_GUESTS_MAX;
        size_t replaced = found != NULL ? (size_t)(found - v->earlier) : v->earlier_count - 1;
        memmove(v->earlier + 1, v->earlier, replaced * sizeof g);
        v->earlier[0] = v->guest;
    }
    v->guest = g;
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
void shop_welcome(struct http_exchange *x)
{
    struct guest g;
    bool framed = span_is(http_request_field(&x->in, "sec-fetch-site", 0), "cross-site") &&
                  span_is(http_request_field(&x->in, "sec-fetch-dest", 0), "iframe");
    if (!shop_is_open(x->conn->server)) {
        return;
    }
    bool known = has_cookie(x, &g);
    if (!known) {
        guest_new(x->conn->server->o.env, &g);
    }
    if (!known || framed) {
        put_cookie(x, GUEST_COOKIE, g.token, framed);
    }
}

/* ---- Request state ---- */

bool shop_begin(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    if (h->visitors == NULL) {
        h->visitors = visitors_new();
    }
    x->shop = h->visitors != NULL ? mem_zalloc(sizeof *x->shop) : NULL;
    if (x->shop == NULL) {
        answer_fail(x, 0, ERR_NOMEM, "try again", "out of memory");
        return false;
    }
    x->shop->known = has_cookie(x, &x->shop->guest);
    if (!x->shop->known) {
        guest_new(h->o.env, &x->shop->guest);
    }
    struct span cookies;
    for (size_t i = 0; x->shop->known && x->shop->earlier_count == 0 &&
                       (cookies = http_request_field(&x->in, "cookie", i)).data != NULL;
         i++) {
        x->shop->earlier_count = guest_earlier_of_cookies(cookies, x->shop->earlier);
    }
    proxy_client(x, x->shop->address);
    return true;
}

void shop_free(struct http_exchange *x)
{
    struct shop_visit *v = x->shop;
    struct http *h = x->conn->server;
    if (v == NULL) {
        return;
    }
    if (v->streams) {
        visitors_stream(h->visitors, v->address, false);
    }
    buf_free(&v->part);
    buf_free(&v->body);
    mem_free(v);
    x->shop = NULL;
}

/* ---- Running commands ---- */

void shop_ask(struct http_exchange *x, exchange_answer_fn answered)
{
    x->user.access = x->shop->row->access;
    exchange_ask(x, answered);
}

void shop_ask_order(struct http_exchange *x, struct span order, exchange_answer_fn answered)
{
    word_list_clear(&x->words);
    word_put(&x->words, span_of("order"));
    word_put(&x->words, span_of("--"));
    word_put(&x->words, order);
    x->user.access = ACCESS_CLIENT;
    exchange_ask(x, answered);
}

bool shop_may_name(const struct shop_row *row, struct span argument)
{
    const char *at = row->arguments;
    while (argument.len > 0 && (at = strchr(at, ' ')) != NULL) {
        at++;
        if (strncmp(at, argument.data, argument.len) == 0 && at[argument.len] == ' ') {
            return true;
        }
    }
    return false;
}
