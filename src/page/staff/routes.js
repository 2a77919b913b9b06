/* The routes and navigation links of the box office. Each route specifies a view and a command. Only users who are
 * allowed to run that command can open the view. */

/** The route of a view. `pattern` matches the URL path, and its capture groups become the view's `params`. `module` is
 * the view's file. `command` is the command that the user must be allowed to run. `opener` names the exported function
 * that opens the view, and defaults to `open`.
 * @typedef {[pattern: RegExp, module: string, command: string, opener?: string]} Route */

/** @type {Route[]} */
export const ROUTES = [
    [/^\/staff$/, "views/today.js", "book"],
    [/^\/staff\/events\/([^/]+)$/, "counter/counter.js", "book"],
    [/^\/staff\/events\/([^/]+)\/list$/, "views/door_list.js", "orders"],
    [/^\/staff\/events\/([^/]+)\/waiting$/, "views/waiting.js", "orders"],
    [/^\/staff\/events\/([^/]+)\/room$/, "views/room.js", "orders"],
    [/^\/staff\/orders$/, "views/customers.js", "orders"],
    [/^\/staff\/orders\/([^/]+)$/, "counter/counter.js", "orders", "openOrder"],
    [/^\/staff\/customers(?:\/([^/]+))?$/, "views/customers.js", "orders"],
    [/^\/staff\/tickets$/, "views/tickets.js", "orders"],
    [/^\/staff\/door(?:\/([^/]+))?$/, "views/door.js", "admit"],
    [/^\/staff\/productions(?:\/([^/]+))?(?:\/([^/]+))?$/, "views/productions/index.js", "add-event"],
    [/^\/staff\/new$/, "views/new_event.js", "add-event"],
    [/^\/staff\/charts\/([^/]+)\/arrange$/, "views/arrange.js", "add-event"],
    [/^\/staff\/reports(?:\/([^/]+))?$/, "views/reports/index.js", "takings"],
    [/^\/staff\/team$/, "views/team.js", "key"],
    [/^\/staff\/rules$/, "views/rules.js", "deploy-policy"],
    [/^\/staff\/plugins$/, "views/plugins.js", "deploy-policy"],
    [/^\/staff\/cluster$/, "views/cluster.js", "nodes"],
];

/** The navigation links, each with its path and the key of its label in words/common/. @type {[string, string][]} */
export const NAV_LINKS = [
    ["/staff", "nav-events"], ["/staff/customers", "nav-customers"], ["/staff/door", "nav-door"],
    ["/staff/productions", "nav-productions"], ["/staff/new", "nav-new-event"], ["/staff/reports", "nav-reports"],
    ["/staff/team", "nav-team"], ["/staff/rules", "nav-rules"], ["/staff/plugins", "nav-plugins"],
    ["/staff/cluster", "nav-cluster"],
];

/** Returns the route that matches a URL path, or undefined. The path must not include a proxy's path prefix.
 * @param {string} path */
export const routeOf = (path) => ROUTES.find(([pattern]) => pattern.test(path));
