/* The views of the box office and the links to them. Each view is available only to users who may run the command
 * that its route names. */

/** The route of a view. Its four elements are the pattern of the URL path, the view's module, the command that the user
 * must be allowed to run, and the exported function that opens the view (`open` by default). The groups of the pattern
 * become the view's `params`.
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

/** Returns the route for a path on the node, or undefined. @param {string} path */
export const routeOf = (path) => ROUTES.find(([pattern]) => pattern.test(path));
