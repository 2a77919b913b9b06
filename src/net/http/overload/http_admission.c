/* Decides which requests an overloaded node rejects, before any command or plugin runs for them.
 *
 * Staff, buyers and the routes of payment providers are always served. Any other request is
 * rejected once the node's load reaches a threshold. The threshold depends on the request's path.
 *
 * A buyer is a guest who has a hold, a recent booking or a waiting room pass. The node looks that
 * up in its own store under the customer ID from the guest's cookie. Every node therefore
 * recognizes a buyer, and a visitor cannot claim to be one. */
#include "net/http/overload/http_overload.h"

#include <stdio.h>
#include <string.h>

#include "base/hash.h"
#include "base/text.h"
#include "net/http/shop/http_shop.h"
#include "store/order_fields.h"

/* The prefix of the keys that hold the expiry times of waiting room passes. The customer ID follows
 * the prefix. The byte \1 marks a key as internal to Usher. */
#define PASS_PREFIX "\1room-pass:"
/* A level above every load level, for requests that are never rejected. */
#define NEVER       (LOAD_DOUBLE + 1)

/* ---- Requests -------------------------------------------------------------------------------- */

/* For each path, the load level at which the node starts to reject visitors. Visitors who have a
 * hold, a recent booking or a waiting room pass are exempt. The first matching row applies. A path
 * without a row, such as a static file, a health check or the staff page, is never rejected. */
static const struct gate {
    const char *path;
    int level;        /* The lowest enum load_level that rejects the request, or NEVER. */
    bool page;        /* True if the path is an HTML page of the shop. */
    bool names_order; /* True if the first wildcard is an order's ID. */
} gates[] = {
    { "/", .level = LOAD_CROWDED, .page = true },
    { "/events/**", .level = LOAD_CROWDED, .page = true },
    { "/orders/*", .level = LOAD_CROWDED, .page = true, .names_order = true },
    { "/orders/*/", .level = LOAD_CROWDED, .page = true, .names_order = true },
    { "/t/*", .level = LOAD_DOUBLE, .page = true },
    { "/t/**", .level = LOAD_DOUBLE },
    /* These two paths are served from memory, so serving them is as cheap as rejecting them. */
    { "/shop/waiting-room", .level = NEVER },
    { "/shop/settings", .level = NEVER },
    /* A buyer who comes from an embedded shop has no cookie on this site yet, and needs this
     * request to get one. */
    { "/shop/key", .level = NEVER },
    { "/shop/orders/*", .level = LOAD_FULL, .names_order = true },
    { "/shop/orders/*/ticket.svg", .level = LOAD_FULL, .names_order = true },
    /* A visitor at the front of a waiting room's queue needs this request to enter the sale. If the
     * request fails for too long, the visitor is skipped. */
    { "/shop/place", .level = LOAD_DOUBLE },
    /* Ticket holders need these to see their tickets. */
    { "/shop/events/*", .level = LOAD_DOUBLE },
    { "/shop/ticket", .level = LOAD_DOUBLE },
    { "/shop/tickets", .level = LOAD_DOUBLE },
    { "/shop/seat-names", .level = LOAD_DOUBLE },
    { "/shop/shop-features", .level = LOAD_DOUBLE },
    { "/x/*/page/**", .level = LOAD_DOUBLE },
    { "/shop/events/*/stream", .level = LOAD_CROWDED },
    { "/shop/events/*/map/stream", .level = LOAD_CROWDED },
    { "/shop/**", .level = LOAD_FULL },
    { "/x/**", .level = LOAD_FULL },
    /* The staff page sends this before it shows the login form. */
    { "/v1/whoami", .level = NEVER },
    { "/v1/**", .level = LOAD_FULL },
};

/* Returns the first element of `gates` whose pattern matches the request's path, or NULL. Stores
 * the text that matched the pattern's first wildcard in *id. A path of the form /shop/usher:NAME is
 * rewritten to /shop/NAME before matching, and *id is then empty. */
static const struct gate *find_gate(const struct http_exchange *x, struct span *id)
{
    static const char qualified[] = "/shop/" COMMAND_QUALIFIER;
    const size_t skip = sizeof qualified - 1;
    struct span path = x->in.path;
    char plain[NAME_BYTES_MAX];
    if (path.len > skip && path.len < sizeof plain && memcmp(path.data, qualified, skip) == 0) {
        (void)snprintf(plain, sizeof plain, "/shop/%.*s", (int)(path.len - skip), path.data + skip);
        path = span_of(plain);
    }
    for (size_t i = 0; i < sizeof gates / sizeof gates[0]; i++) {
        struct span parts[PATH_WILDCARDS_MAX] = { SPAN_EMPTY, SPAN_EMPTY };
        if (path_matches(gates[i].path, path, parts)) {
            /* If the path was rewritten, parts[0] points into the local array `plain` and must not
             * be returned to the caller. */
            *id = path.data != plain ? parts[0] : SPAN_EMPTY;
            return &gates[i];
        }
    }
    return NULL;
}

static bool is_priority_route(const struct http_exchange *x)
{
    return x->route != NULL && route_call_terms(x->route)->priority;
}

/* ---- Buyers ---------------------------------------------------------------------------------- */

struct order_search {
    const struct store *store;
    uint64_t now_ms;
    bool found;
};

/* A callback for store_orders(). It sets `found` and ends the search if the order is held, or was
 * booked within the last BUYER_AFTER_BOOKING_MS. */
static bool check_order(void *arg, const struct order *o)
{
    struct order_search *search = arg;
    search->found =
        o->status == ORDER_HELD ||
        store_order_booked_ms(search->store, o) + BUYER_AFTER_BOOKING_MS > search->now_ms;
    return !search->found;
}

static bool has_pass(const struct store *store, const struct guest *g, uint64_t now_ms)
{
    /* The key is PASS_PREFIX followed by the customer ID. Its value is the pass's expiry time. */
    char key[sizeof PASS_PREFIX + GUEST_CUSTOMER_BYTES] = PASS_PREFIX;
    struct span value;
    int64_t until_ms;
    memcpy(key + sizeof PASS_PREFIX - 1, g->customer, sizeof g->customer);
    return store_kv(store, span_of(key), &value) && text_int64(value, &until_ms) &&
           until_ms > (int64_t)now_ms;
}

static bool is_buying(const struct store *store, const struct guest *g, uint64_t now_ms)
{
    struct order_search search = { .store = store, .now_ms = now_ms };
    /* The status -2 selects the live orders, which are those that are held or booked. */
    const struct order_filter live = { .customer = span_of(g->customer), .status = -2 };
    store_orders(store, &live, check_order, &search);
    return search.found || has_pass(store, g, now_ms);
}

/* Returns the node's store, or NULL while the node is starting. */
static const struct store *store_of(const struct http_exchange *x)
{
    struct cluster *c = service_cluster(x->conn->server->o.service);
    return c != NULL ? cluster_store(c) : NULL;
}

/* Returns true if the request's cookies identify a guest who has a hold, a recent booking or a
 * waiting room pass. The cookies can hold a browser's current guest identity and several earlier
 * ones. All of these identities are checked. */
static bool is_from_buyer(const struct http_exchange *x)
{
    const struct store *store = store_of(x);
    struct env *env = x->conn->server->o.env;
    struct shop_request visit;
    const struct guest *g;
    shop_read_cookies(x, &visit);
    for (size_t i = 0; store != NULL && (g = shop_guest_at(&visit, i)) != NULL; i++) {
        if (is_buying(store, g, env->ops->wall_ms(env))) {
            return true;
        }
    }
    return false;
}

/* Returns true if `id` is the ID of a held or booked order. IDs cannot be guessed, so a request
 * with such an ID comes from a buyer, who may be showing a ticket or continuing a purchase in
 * another browser. */
static bool is_live_order(const struct http_exchange *x, struct span id)
{
    const struct store *store = store_of(x);
    const struct order *o = store != NULL ? store_order(store, id) : NULL;
    return o != NULL && (o->status == ORDER_HELD || o->status == ORDER_BOOKED);
}

/* ---- The decision ---------------------------------------------------------------------------- */

/* Rejects a request because the node is overloaded. A browser that is loading a page gets an HTML
 * waiting page that reloads itself. Other clients get a BUSY error. The retry delay is random, so
 * that the rejected visitors do not all return at once. */
static void reject_newcomer(struct http_exchange *x, bool is_page_path)
{
    static const struct error full = { .code = ERR_BUSY,
                                       .message = "this node is full; nothing was done",
                                       .hint = "try again in a few seconds" };
    struct env *env = x->conn->server->o.env;
    unsigned random = (unsigned)hash_mix(x->conn->id, env->ops->mono_ns(env));
    unsigned seconds = WAITING_PAGE_S_MIN + random % (WAITING_PAGE_S_MAX - WAITING_PAGE_S_MIN + 1);
    bool wants_page =
        is_page_path || span_is(http_request_field(&x->in, "sec-fetch-mode", 0), "navigate");
    if (x->route != NULL) {
        route_call_count(x->route, 429);
    }
    response_add_header(x, "Retry-After", "%u", seconds);
    if (wants_page && method_matches(x, "GET")) {
        waiting_page_serve(x, seconds);
    } else {
        respond_problem(x, 0, &full, span_of("\"full\":true"));
    }
}

bool admission_allows(struct http_exchange *x)
{
    struct http *h = x->conn->server;
    enum capacity_limit limit;
    struct span id;
    if (exchange_is_authenticated(x) || is_priority_route(x)) {
        return true;
    }
    int level = (int)capacity_level(h, &limit);
    const struct gate *gate = level != LOAD_NORMAL ? find_gate(x, &id) : NULL;
    /* Allow the request in any of these cases:
     * - Its path is not restricted at this load level.
     * - It is a POST (or any method but GET) to a page. A browser that returns from a payment
     *   provider sends such a request without the guest's cookie, and just gets a redirect.
     * - Its path contains the ID of a held or booked order.
     * - It comes from a guest who has a hold, a recent booking or a waiting room pass. */
    if (gate == NULL || level < gate->level || (gate->page && !method_matches(x, "GET")) ||
        (gate->names_order && is_live_order(x, id)) || is_from_buyer(x)) {
        return true;
    }
    capacity_count_rejection(h, limit);
    reject_newcomer(x, gate->page);
    return false;
}

unsigned admission_plugin_reserve(const struct http_exchange *x)
{
    /* Logged-in users and buyers can exceed the plugin's request limit by PLUGIN_REQUESTS_RESERVE.
     * Other callers can exceed the limit only on a route with `priority`. Anyone can call such a
     * route, so those callers get only half of PLUGIN_REQUESTS_RESERVE. */
    if (exchange_is_authenticated(x) || is_from_buyer(x)) {
        return PLUGIN_REQUESTS_RESERVE;
    }
    return is_priority_route(x) ? PLUGIN_REQUESTS_RESERVE / 2 : 0;
}
