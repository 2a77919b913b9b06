/* A reverse proxy may serve the node under a sub-path such as /tickets. Code therefore writes the node's own paths, like
 * "/events/1", and converts them here. */

/** The sub-path without a trailing slash, or "". This module's URL is ROOT/page/shared/paths.js. */
export const ROOT = new URL("../../", import.meta.url).pathname.slice(0, -1);

/** Returns the path under which the browser reaches one of the node's paths. @param {string} path */
export const publicPath = (path) => ROOT + path;

/** Returns the node's path for a path in the browser, without a trailing slash. @param {string} [path] */
export function nodePath(path = location.pathname) {
    return (`${path}/`.startsWith(`${ROOT}/`) ? path.slice(ROOT.length) : path).replace(/\/$/, "");
}
