/* Decides whether a request is accepted, and as which user, before its body is read.
 *
 * On a node without users, local clients have admin access. But a local browser also runs pages
 * from other sites, and a local reverse proxy forwards remote clients, so these rules apply:
 *
 *   - Host must be an IP address, localhost or a name of this node. This defeats DNS rebinding.
 *   - A request that changes something must be JSON, which an HTML form cannot send. It must come
 *     from a page of this node, from an origin in `web.origins`, or from a client that is not a web
 *     page, such as curl.
 *   - A request with a proxy's header is refused, so that a proxy is useless until the profile
 *     names it. A client is not admin if it uses HTTP/1.0 or comes from another site's page.
 *   - A proxy may leave no trace in a request. So no client is admin if the profile has a
 *     setting for a public node (`web.proxies`, `web.names` or `web.url`).
 *
 * A plugin's route also accepts an HTML form if the request's headers prove that the form is on a
 * page of this node. A plugin's route that uses neither a login nor the guest cookie acts for no
 * user, so it accepts any content from any site. */
#include <string.h>

#include "base/text.h"
#include "net/http/http_routes.h"

static struct span get_header(const struct http_exchange *x, const char *name)
{
    return http_request_field(&x->in, name, 0);
}

static bool has_header(const struct http_exchange *x, const char *name)
{
    return get_header(x, name).data != NULL;
}

/* ---- The host ----------------------------------------------------------------------------- */

/* Removes ":port" from a host. The brackets of an IPv6 address such as [::1] are kept. */
static struct span without_port(struct span host)
{
    const char *end = host.len > 0 && host.data[0] == '[' ? memchr(host.data, ']', host.len)
                                                          : memchr(host.data, ':', host.len);
    if (end == NULL) {
        return host;
    }
    /* `end` points to the closing bracket, which is kept, or to the colon, which is not. */
    return span_make(host.data, (size_t)(end - host.data) + (*end == ']'));
}

/* Returns true if `host` looks like an IP address: digits and dots, or text in brackets. DNS
 * rebinding cannot affect such a host. */
static bool is_ip_address(struct span host)
{
    bool only_digits_and_dots = host.len > 0;
    for (size_t i = 0; i < host.len; i++) {
        only_digits_and_dots =
            only_digits_and_dots &&
            ((host.data[i] >= '0' && host.data[i] <= '9') || host.data[i] == '.');
    }
    return only_digits_and_dots || host.data[0] == '[';
}

/* Returns true if the Host header is empty, an IP address, localhost or a name of this node.
 * Rejecting all other hosts prevents DNS rebinding attacks. */
static bool is_known_host(const struct http_exchange *x)
{
    struct span host = without_port(x->in.host);
    if (host.len == 0 || is_ip_address(host) || text_ieq(host, span_of("localhost"))) {
        return true;
    }
    /* A proxy may send its own name for the backend, such as an nginx upstream name, as the host. A
     * name without a dot is safe from DNS rebinding, because public DNS has no such names. */
    if (proxy_expected(x->conn->server) && memchr(host.data, '.', host.len) == NULL) {
        return true;
    }
    if (text_ieq(host, without_port(proxy_configured_host(x->conn->server)))) {
        return true;
    }
    for (const char *const *name = x->conn->server->o.names; name != NULL && *name != NULL;
         name++) {
        if (text_ieq(host, span_of(*name))) {
            return true;
        }
    }
    return false;
}

/* ---- The origin ------------------------------------------------------------------------------ */

static bool is_allowed_origin(const struct http_exchange *x, struct span origin)
{
    const char *const *allowed = x->conn->server->o.origins;
    for (; allowed != NULL && *allowed != NULL; allowed++) {
        if (text_ieq(origin, span_of(*allowed))) {
            return true;
        }
    }
    return false;
}

/* Returns true if the origin matches the request's host. For example, "http://localhost:8000"
 * matches the host "localhost:8000". */
static bool origin_is_own(const struct http_exchange *x, struct span origin)
{
    const char *host = memmem(origin.data, origin.len, "://", 3);
    if (host == NULL) {
        return false;
    }
    struct span name = span_make(host + 3, origin.len - (size_t)(host + 3 - origin.data));
    return text_ieq(name, x->in.host) || text_ieq(name, proxy_host(x));
}

/* Returns true if a page of another origin made the request. A typed URL or a bookmark does not
 * count. */
static bool is_cross_origin(const struct http_exchange *x)
{
    struct span site = get_header(x, "sec-fetch-site"), origin = get_header(x, "origin");
    if (site.data != NULL) {
        return !text_ieq(site, span_of("same-origin")) && !text_ieq(site, span_of("none"));
    }
    return origin.data != NULL && !origin_is_own(x, origin);
}

static void put_cors(struct http_exchange *x, struct span origin)
{
    response_add_header(x, "Access-Control-Allow-Origin", "%.*s", (int)origin.len, origin.data);
    response_add_header(x, "Access-Control-Expose-Headers",
                        "ETag, Link, Location, RateLimit, RateLimit-Policy, Retry-After, "
                        "Usher-Changed-Since");
}

/* Responds to a CORS preflight request, which never carries credentials. */
static void respond_preflight(struct http_exchange *x)
{
    response_add_header(x, "Access-Control-Allow-Methods", "GET, HEAD, POST%s",
                        plugin_has_path(x) ? ", PUT, PATCH, DELETE" : "");
    response_add_header(
        x, "Access-Control-Allow-Headers",
        "Authorization, Content-Type, Idempotency-Key, If-None-Match, Last-Event-ID");
    response_add_header(x, "Access-Control-Max-Age", "600");
    respond(x, 204, NULL, span_make("", 0));
}

static bool is_json(struct span type)
{
    if (type.data == NULL) {
        return false;
    }
    const char *semicolon = memchr(type.data, ';', type.len);
    size_t n = semicolon != NULL ? (size_t)(semicolon - type.data) : type.len;
    while (n > 0 && (type.data[n - 1] == ' ' || type.data[n - 1] == '\t')) {
        n--;
    }
    return text_ieq(span_make(type.data, n), span_of("application/json"));
}

/* Returns true if the request can change state. A POST that only redirects cannot. */
static bool is_write_request(const struct http_exchange *x)
{
    return !x->match->only_redirects && !method_matches(x, "GET") && !method_matches(x, "OPTIONS");
}

/* ---- The decision ---------------------------------------------------------------------------- */

/* Returns true if the configuration gives local clients admin access without a login. That is the
 * case if the profile has no users and sets none of `web.names`, `web.proxies` and `web.url`. */
static bool trusts_local(const struct http *h)
{
    const struct config_web *web = h->o.web;
    bool has_names = web != NULL && web->names != NULL && web->names[0] != NULL;
    return access_count(h->o.access) == 0 && !has_names && !proxy_expected(h);
}

/* Returns true if the request gets admin access without a login: the node trusts local clients, and
 * the request comes from this machine without passing through a proxy. Returns false if the Origin
 * header names a different host than the Host header, because a proxy may have rewritten Host. */
static bool is_local_admin(const struct http_exchange *x)
{
    struct span origin = get_header(x, "origin");
    return trusts_local(x->conn->server) && x->conn->peer.local && !proxy_detected(x) &&
           (origin.data == NULL || origin_is_own(x, origin));
}

/* Returns true if a plugin route may accept this write request although its body is not JSON. That
 * is safe if a page of another site cannot have sent the request. */
static bool is_safe_for_plugin(const struct http_exchange *x)
{
    /* Without one of these headers, the origin of the request cannot be checked. */
    bool origin_known = has_header(x, "sec-fetch-site") || has_header(x, "origin");
    /* Methods such as PUT and DELETE are always safe. An HTML form cannot use them, and a script on
     * another site can use them only if this node approves the browser's CORS preflight request. */
    return (origin_known && !is_cross_origin(x)) || !span_is(x->in.method, "POST");
}

/* Returns true if a write request has an acceptable origin and content type. Otherwise responds
 * with an error. The content type must be JSON, except that a plugin's route (x->route) accepts
 * other types if is_safe_for_plugin() is true. `foreign` is true if the request comes from a page
 * of another site, and `web.origins` does not list that site. */
static bool check_write(struct http_exchange *x, bool foreign)
{
    bool json = is_json(get_header(x, "content-type"));
    if (foreign) {
        respond_error(x, 403, ERR_NOPERM, "add its origin to `web.origins` in the profile",
                      "pages from other sites may not send this request");
    } else if (!json && !(x->route != NULL && is_safe_for_plugin(x))) {
        respond_error(x, 415, ERR_BADARG, "with curl, use --json '{...}'",
                      "this request must have Content-Type: application/json");
    } else {
        return true;
    }
    return false;
}

bool guard_accepts(struct http_exchange *x)
{
    if (x->conn->peer.redirected) {
        redirect_port_serve(x);
        return false;
    }
    struct span origin = get_header(x, "origin");
    const struct http_options *o = &x->conn->server->o;
    bool origin_listed = origin.data != NULL && is_allowed_origin(x, origin),
         cross_origin = is_cross_origin(x);
    proxy_strip_prefix(x);
    route_find(x);
    login_step_find(x);
    if (o->origins != NULL && o->origins[0] != NULL) {
        response_add_header(x, "Vary", "Origin");
    }
    if (origin_listed) {
        put_cors(x, origin);
    }
    /* Health checks and benchmarks also use HTTP/1.0. */
    if (trusts_local(x->conn->server) && !x->in.version_1_0 && proxy_detected(x)) {
        respond_error(x, 421, ERR_NOPERM, "set `users`, `web.url` or `web.proxies` in the profile",
                      "this node trusts local clients without a login, so it serves no proxy");
        return false;
    }
    if (!is_known_host(x)) {
        respond_error(x, 421, ERR_NOPERM, "add it to `web.names` in the profile",
                      "'%.*s' is not a name of this node", (int)x->in.host.len, x->in.host.data);
        return false;
    }
    if (origin_listed && has_header(x, "access-control-request-method")) {
        respond_preflight(x);
        return false;
    }
    /* `route` stays NULL unless the request is for a plugin. */
    const struct route_terms *route = NULL;
    if (plugin_has_path(x) && (route = plugin_find_route(x)) == NULL) {
        return false; /* plugin_find_route() has sent the response. */
    }
    bool uses_login = route != NULL ? route->access > ACCESS_PUBLIC : x->match->login;
    /* Any site may send writes to a plugin route that uses neither a login nor a shop guest's
     * cookie, because such a route does not act on anyone's behalf. */
    bool open_to_all = route != NULL && !uses_login && !route->guest;
    x->user = access_anonymous(o->access);
    /* On a node without users, the anonymous user has admin access. Reduce that to public access if
     * the request is cross-origin, is for a public path, or is not from a trusted local client. */
    if (cross_origin || !uses_login || !is_local_admin(x)) {
        x->user.access = ACCESS_PUBLIC;
    }
    /* A plugin's route has its own limit. A wrong login is rejected before the body is read. */
    if (route == NULL && x->user.access == ACCESS_PUBLIC &&
        !(uses_login && has_header(x, "authorization"))) {
        x->conn->reader.body_max = GUEST_BODY_BYTES_MAX;
    }
    bool from_unlisted_site = cross_origin && !origin_listed;
    if (!open_to_all && is_write_request(x) && !check_write(x, from_unlisted_site)) {
        return false;
    }
    return !uses_login || login_check(x);
}
