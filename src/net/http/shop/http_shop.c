/* Routes the guest API under /shop/. Every client is treated as a guest here, even one with a
 * password, an API key or a local address.
 *
 * Guests can run only the commands whose definitions have a `guest` declaration, and only with the
 * arguments that the declaration lists. Each guest command is served at the route in its
 * declaration. The fixed routes below are for responses that are not simply a command's
 * response. */
#include "net/http/shop/http_shop.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "net/http/reading/named_arguments.h"

#define PREFIX "/shop/"

typedef void (*shop_handler)(struct http_exchange *x);

static const struct shop_route {
    const char *method, *path;
    shop_handler run;
    const char *command; /* The read command that the route runs, or NULL. */
} routes[] = {
    { "GET", "/shop/settings", shop_settings, NULL },
    { "GET", "/shop/events", shop_events, "events" },
    { "GET", "/shop/events/*", shop_event, "event" },
    { "GET", "/shop/events/*/seats", shop_read, "seats" },
    { "GET", "/shop/events/*/layout", shop_layout, NULL },
    { "GET", "/shop/events/*/stream", shop_stream, NULL },
    { "GET", "/shop/events/*/map", shop_map, "seats" },
    { "GET", "/shop/events/*/map/stream", shop_map_stream, "seats" },
    { "GET", "/shop/pictures/*", shop_picture, NULL },
    { "GET", "/shop/orders", shop_orders, "orders" },
    { "GET", "/shop/orders/*", shop_order, "order" },
    { "GET", "/shop/orders/*/ticket.svg", shop_ticket, "order" },
    { "GET", "/shop/key", shop_get_key, NULL },
    { "POST", "/shop/key", shop_set_key, NULL },
    { "POST", "/shop/link", shop_open_link, NULL },
};
#define ROUTES_COUNT (sizeof routes / sizeof routes[0])

/* Returns the command whose `guest.route` equals `route`, or NULL. If several commands match, a
 * built-in or policy command takes precedence over a plugin's command. */
static const struct command_def *find_declared(const struct registry *registry, struct span route)
{
    const struct command_def *found = NULL;
    for (size_t i = 0; i < registry_count(registry); i++) {
        const struct command_def *def = registry_at(registry, i);
        if (def->guest != NULL && def->guest->route != NULL && span_is(route, def->guest->route) &&
            (found == NULL || (found->plugin != NULL && def->plugin == NULL))) {
            found = def;
        }
    }
    return found;
}

/* Returns the command that guests reach at this path, or NULL.
 *
 * A command that declares the path as its route takes precedence. Otherwise /shop/NAME and
 * /shop/usher:NAME both mean the built-in command NAME. This fallback keeps a built-in command
 * reachable if a user-defined command has taken its name.
 *
 * The fallback excludes the built-in commands that were introduced in Usher 0.1.0 or 0.2.0. A
 * policy (the deployed Lua rules) can replace those commands, and guests must then use the
 * replacement. */
static const struct command_def *find_command(const struct registry *registry, struct span path)
{
    size_t skip = path.len > strlen(PREFIX) ? strlen(PREFIX) : path.len;
    struct span route = span_make(path.data + skip, path.len - skip);
    bool qualified = memchr(route.data, ':', route.len) != NULL;
    const struct command_def *def = qualified ? NULL : find_declared(registry, route);
    char name[NAME_BYTES_MAX];
    if (def != NULL || route.len >= sizeof name - strlen(COMMAND_QUALIFIER)) {
        return def;
    }
    (void)snprintf(name, sizeof name, "%s%.*s", qualified ? "" : COMMAND_QUALIFIER,
                   SPAN_ARG(route));
    def = registry_find(registry, span_of(name));
    /* guest_declaration_is_inherited() is true for the commands from Usher 0.1.0 and 0.2.0. */
    bool reachable = def != NULL && def->guest != NULL && def->guest->route != NULL &&
                     def->since != NULL && !guest_declaration_is_inherited(def->since);
    return reachable ? def : NULL;
}

/* Sets x->shop->command to `def`. It takes a reference, so that the definition stays valid if the
 * commands are redeployed during the request. If `def` is NULL or guests may not call the command,
 * responds with 404 and returns false. */
static bool use_command(struct http_exchange *x, const struct command_def *def)
{
    if (def == NULL || def->guest == NULL) {
        respond_no_route(x, false, false);
        return false;
    }
    x->shop->command = (struct command_def *)def;
    x->shop->command->refs++;
    return true;
}

/* Returns the handler for a request to the shop, and sets x->shop->command to the command to run.
 * Tries the fixed routes first, and then the routes that commands declare for shop visitors.
 * Returns NULL after responding with an error. */
static shop_handler find_handler(struct http_exchange *x)
{
    const struct registry *registry = service_registry(x->conn->server->o.service);
    bool has_get = false, has_post = false;
    for (const struct shop_route *route = routes; route < routes + ROUTES_COUNT; route++) {
        struct span parts[PATH_WILDCARDS_MAX] = { { "", 0 } };
        if (!path_matches(route->path, x->in.path, parts)) {
            continue;
        }
        if (!method_matches(x, route->method)) {
            has_get = has_get || strcmp(route->method, "GET") == 0;
            has_post = has_post || strcmp(route->method, "POST") == 0;
        } else if (!percent_decode(parts[0], false, &x->shop->path_id)) {
            respond_error(x, 400, ERR_BADARG, "", "the URL is malformed");
            return NULL;
        } else {
            (void)snprintf(x->shop->command_name, sizeof x->shop->command_name, "%s",
                           route->command != NULL ? route->command : "");
            bool usable = route->command == NULL ||
                          use_command(x, registry_find(registry, span_of(route->command)));
            return usable ? route->run : NULL;
        }
    }
    const struct command_def *def = has_get || has_post ? NULL : find_command(registry, x->in.path);
    /* A read-only command requires GET. Any other command (READ_NONE) requires POST. */
    if (def != NULL && method_matches(x, def->read != READ_NONE ? "GET" : "POST")) {
        /* Another command might have the same name as `def`. In that case, add the prefix "usher:"
         * to select the built-in command. */
        (void)snprintf(x->shop->command_name, sizeof x->shop->command_name, "%s%s",
                       registry_find(registry, span_of(def->name)) == def ? "" : COMMAND_QUALIFIER,
                       def->name);
        if (!use_command(x, def)) {
            return NULL;
        }
        return def->guest->shared ? shop_read_shared : shop_run_command;
    }
    if (def != NULL) {
        has_post = def->read == READ_NONE;
        has_get = !has_post;
    }
    respond_no_route(x, has_get, has_post);
    return NULL;
}

void shop_serve(struct http_exchange *x)
{
    if (!shop_is_open(x->conn->server)) {
        respond_error(x, 403, ERR_NOPERM, "set `web.shop = true` in the profile to enable it",
                      "the shop is disabled on this node");
        return;
    }
    /* If `run` is NULL, an error has been sent and `x` may have been freed. */
    shop_handler run = shop_begin(x) ? find_handler(x) : NULL;
    struct error e;
    /* Fail the request if this node is not up to date. The exception is a request for the shop's
     * settings, which list the other nodes and do not depend on the replicated state. */
    if (run != NULL && run != shop_settings &&
        service_check_current(x->conn->server->o.service, &e) != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
    } else if (run != NULL) {
        x->user = (struct policy_user){ .name = span_of(GUEST_USER),
                                        .access = ACCESS_PUBLIC,
                                        .guest = x->shop->guest.customer };
        run(x);
    }
}
