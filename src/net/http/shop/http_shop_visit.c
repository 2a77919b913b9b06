/* A guest's request: who it is, and how it asks for its row's command. */
#include "net/http/shop/http_shop.h"

#include <string.h>

#include "base/mem.h"
#include "base/text.h"

#define COOKIE_S 31536000 /* a year: a ticket that is bought early is still the buyer's */

/* ---- The guest ------------------------------------------------------------------------------ */

bool shop_is_open(const struct http *h)
{
    int state = h->o.web != NULL ? (int)h->o.web->shop.state : SHOP_UNSAID;
    return state == SHOP_OPEN || (state == SHOP_UNSAID && access_count(h->o.access) == 0);
}

/* In a frame of another site, browsers keep only a partitioned cookie, which has to be Secure. */
void shop_put_cookie(struct http_exchange *x, const struct guest *g, bool framed)
{
    struct span prefix = proxy_prefix(x);
    answer_header(
        x, "Set-Cookie", GUEST_COOKIE "=%s; Path=%.*s; Max-Age=%d; HttpOnly%s; SameSite=%s",
        g->token, SPAN_ARG(prefix.len > 0 ? prefix : span_of("/")), COOKIE_S,
        framed || proxy_secure(x) ? "; Secure" : "", framed ? "None; Partitioned" : "Lax");
    if (x->cache == CACHE_SHARED) {
        x->cache = CACHE_PRIVATE;
    }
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

/* The cookie comes with the page, so that two concurrent requests do not create two guests. Only
 * this request shows that the page is in another site's frame, so that cookie is renewed here. */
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
        shop_put_cookie(x, &g, framed);
    }
}

/* ---- A visit -------------------------------------------------------------------------------- */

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

/* ---- Asking --------------------------------------------------------------------------------- */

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
