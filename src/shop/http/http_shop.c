/* The entrance of the guest API under /shop/. Every client is treated as a guest here, even one
 * with a password, an API key or a local address. Guests can run only the commands whose
 * definitions have a `guest` declaration, and only with the arguments that it lists. */
#include "shop/http/http_shop.h"

#include <stdio.h>
#include <string.h>

#include "net/http/http_routes.h"

#define PREFIX "/shop/"

static struct span route_of(const struct http_exchange *x)
{
    return span_make(x->in.path.data + strlen(PREFIX), x->in.path.len - strlen(PREFIX));
}

/* Returns the built-in command that /shop/NAME or /shop/usher:NAME names, or the policy's
 * replacement of it, if that has a route. */
static const struct command_def *find_built_in(const struct http_exchange *x)
{
    struct span route = route_of(x);
    char name[NAME_BYTES_MAX];
    if (route.len >= sizeof name - strlen(COMMAND_QUALIFIER)) {
        return NULL;
    }
    (void)snprintf(name, sizeof name, "%s%.*s",
                   memchr(route.data, ':', route.len) != NULL ? "" : COMMAND_QUALIFIER,
                   SPAN_ARG(route));
    const struct command_def *def = registry_find(exchange_registry(x), span_of(name));
    return def != NULL && def->guest != NULL && def->guest->route != NULL ? def : NULL;
}

/* Returns the command that guests reach at the request's path, or NULL. A built-in or policy
 * command that declares the route comes first, and then a plugin's.
 *
 * Otherwise a built-in command stays reachable if a plugin's or a script's command hides it. */
static const struct command_def *find_declared(const struct http_exchange *x)
{
    struct span route = route_of(x);
    bool qualified = memchr(route.data, ':', route.len) != NULL;
    const struct command_def *found =
        qualified ? NULL : registry_find_route(exchange_registry(x), route);
    if (found != NULL) {
        return found;
    }
    found = find_built_in(x);
    return found != NULL && (qualified || span_is(route, found->guest->route)) ? found : NULL;
}

int shop_priority(const struct http_exchange *x)
{
    /* A command that takes the route of a built-in one, such as a copy of it, keeps its priority.
     */
    const struct command_def *def = find_declared(x), *built_in = find_built_in(x);
    int priority = def != NULL ? def->guest->priority : PRIORITY_NORMAL;
    return built_in != NULL && built_in->guest->priority > priority ? built_in->guest->priority
                                                                    : priority;
}

/* Sets x->visit->command to the command that the route runs, if it runs one. Returns false after
 * responding with an error. */
static bool choose_command(struct http_exchange *x)
{
    const char *name = x->match->name;
    bool is_declared = x->match->method == NULL;
    if (!is_declared && name == NULL) {
        return true;
    }
    const struct registry *registry = exchange_registry(x);
    const struct command_def *def =
        is_declared ? find_declared(x) : registry_find(registry, span_of(name));
    if (def == NULL || def->guest == NULL) {
        respond_no_route(x, false, false);
        return false;
    }
    bool is_read = def->read != READ_NONE;
    if (is_declared && !method_matches(x, is_read ? "GET" : "POST")) {
        respond_no_route(x, is_read, !is_read);
        return false;
    }
    bool is_hidden = registry_find(registry, span_of(def->name)) != def;
    (void)snprintf(x->visit->command_name, sizeof x->visit->command_name, "%s%s",
                   is_hidden ? COMMAND_QUALIFIER : "", def->name);
    x->visit->command = (struct command_def *)def;
    x->visit->command->refs++;
    x->user.access = def->guest->access;
    x->refuses_cursor = def->guest->customer != NULL;
    return true;
}

bool shop_admits(struct http_exchange *x)
{
    struct error e;
    if (!method_matches(x, "GET") && !method_matches(x, "POST")) {
        respond_no_route(x, true, true);
        return false;
    }
    if (!shop_is_open(x->conn->server)) {
        respond_error(x, 403, ERR_NOPERM, "set `web.shop = true` in the profile to enable it",
                      "the shop is disabled on this node");
        return false;
    }
    if (!shop_begin(x) || !route_allows(x)) {
        return false;
    }
    x->user = (struct policy_user){ .name = span_of(GUEST_USER),
                                    .access = ACCESS_PUBLIC,
                                    .guest = x->visit->guest.customer };
    if (!choose_command(x)) {
        return false;
    }
    /* The settings list the other nodes, so a node that is out of date still serves them. */
    if (x->match->run != shop_settings &&
        service_check_current(x->conn->server->o.service, &e) != 0) {
        respond_problem(x, 0, &e, SPAN_EMPTY);
        return false;
    }
    return true;
}
