/* Routes the guest API under /shop/. One table lists what an anonymous guest may do and with which
 * arguments, and everything else is rejected. Every client is treated as a guest here, even one
 * with a password, an API key or a local address.
 *
 * A request runs with the access level that its command requires. Each route must therefore allow
 * only arguments with which a guest cannot affect anything that belongs to others. */
#include "net/http/shop/http_shop.h"

#include <string.h>

#include "base/text.h"
#include "net/http/reading/named_arguments.h"

/* ---- The table ------------------------------------------------------------------------------ */

static const struct shop_route routes[] = {
    { "GET", "/shop/settings", shop_settings, NULL, "", ACCESS_PUBLIC, 0 },
    { "GET", "/shop/events", shop_events, "events", " after min_index ", ACCESS_PUBLIC, 0 },
    { "GET", "/shop/events/*", shop_event, "event", " min_index ", ACCESS_PUBLIC, 0 },
    { "GET", "/shop/events/*/seats", shop_read, "seats", " min_index ", ACCESS_PUBLIC, 0 },
    { "GET", "/shop/events/*/layout", shop_layout, NULL, "", ACCESS_PUBLIC, 0 },
    { "GET", "/shop/events/*/stream", shop_stream, NULL, " after heartbeat ", ACCESS_PUBLIC, 0 },
    { "GET", "/shop/orders", shop_orders, "orders", " after min_index ", ACCESS_OPERATOR,
      SHOP_CUSTOMER },
    { "GET", "/shop/orders/*", shop_order, "order", "", ACCESS_CLIENT, 0 },
    { "GET", "/shop/orders/*/ticket.svg", shop_ticket, "order", "", ACCESS_CLIENT, 0 },
    { "GET", "/shop/key", shop_get_key, NULL, "", ACCESS_PUBLIC, 0 },
    { "POST", "/shop/key", shop_set_key, NULL, " key ", ACCESS_PUBLIC, 0 },
    { "POST", "/shop/hold", shop_change, "hold", " event seats code ", ACCESS_CLIENT,
      SHOP_CUSTOMER | SHOP_SEATS },
    { "POST", "/shop/best", shop_change, "best", " events count tickets category split code ",
      ACCESS_CLIENT, SHOP_CUSTOMER | SHOP_SEATS },
    { "POST", "/shop/book", shop_change, "book", " event seats code contact ", ACCESS_CLIENT,
      SHOP_CUSTOMER | SHOP_SEATS | SHOP_CONTACT | SHOP_SELLS },
    { "POST", "/shop/set-seats", shop_change, "set-seats", " order seats code ", ACCESS_CLIENT,
      SHOP_OWN | SHOP_SEATS },
    { "POST", "/shop/extend", shop_change, "extend", " order ", ACCESS_CLIENT, SHOP_OWN },
    { "POST", "/shop/release", shop_change, "release", " order seats ", ACCESS_CLIENT, SHOP_OWN },
    { "POST", "/shop/confirm", shop_change, "confirm", " order price code contact ", ACCESS_CLIENT,
      SHOP_OWN | SHOP_CONTACT | SHOP_SELLS },
    { "POST", "/shop/contact", shop_change, "set-order", " order contact ", ACCESS_CLIENT,
      SHOP_OWN | SHOP_CONTACT },
    { "POST", "/shop/wait", shop_change, "wait", " event count tickets category code ",
      ACCESS_CLIENT, SHOP_CUSTOMER | SHOP_SEATS },
    { "POST", "/shop/leave", shop_change, "unwait", " event ", ACCESS_CLIENT, SHOP_CUSTOMER },
};
#define ROUTES_COUNT (sizeof routes / sizeof routes[0])

static const struct shop_route *find_route(struct http_exchange *x)
{
    bool reads = false, writes = false;
    for (size_t i = 0; i < ROUTES_COUNT; i++) {
        struct span parts[PATH_WILDCARDS_MAX] = { { "", 0 } };
        if (!path_matches(routes[i].path, x->in.path, parts)) {
            continue;
        }
        if (method_matches(x, routes[i].method)) {
            if (percent_decode(parts[0], false, &x->shop->path_id)) {
                return &routes[i];
            }
            respond_error(x, 400, ERR_BADARG, "", "the URL is malformed");
            return NULL;
        }
        reads = reads || strcmp(routes[i].method, "GET") == 0;
        writes = writes || strcmp(routes[i].method, "POST") == 0;
    }
    respond_no_route(x, reads, writes);
    return NULL;
}

void shop_serve(struct http_exchange *x)
{
    if (!shop_is_open(x->conn->server)) {
        respond_error(x, 403, ERR_NOPERM, "set `web.shop = true` in the profile to enable it",
                      "the shop is disabled on this node");
        return;
    }
    const struct shop_route *route = shop_begin(x) ? find_route(x) : NULL;
    struct error e;
    /* The settings stay available on a node that is not current, because they list the other nodes
     * and do not depend on the state. */
    if (route != NULL && route->run != shop_settings &&
        service_check_current(x->conn->server->o.service, &e) != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
        /* If it is NULL, an error was already sent and x may have been freed. */
    } else if (route != NULL) {
        x->shop->route = route;
        x->user = (struct policy_user){ .name = span_of(GUEST_USER),
                                        .access = ACCESS_PUBLIC,
                                        .guest = x->shop->guest.customer };
        x->shop->route->run(x);
    }
}
