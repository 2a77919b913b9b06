/* The entry point of the box office. It checks the login, routes URLs to views, and renders the navigation bar. */
import { onConnectionChange, request } from "../shared/api.js";
import { announce, fill, h } from "../shared/dom.js";
import { loadTranslations } from "../shared/text.js";
import { nodePath, publicPath } from "../shared/paths.js";
import { runCommand } from "./data/ask.js";
import { setZone } from "./data/words.js";
import { currentUser, logOut, loginForm } from "./login.js";
import { navigate } from "./parts/go.js";
import { errorBox } from "./parts/problem.js";

/** @typedef {import("./login.js").User} User */
/** The argument of a view's open() function. `params` holds the path segments that the route captured.
 * @typedef {{ params: string[], query: URLSearchParams, user: User, venue: string }} Context */
/** An open view. `close` stops its timers and streams.
 * @typedef {{ title: string, element: HTMLElement, close?: () => void, wide?: boolean }} View */
/** @typedef {{ open(context: Context): Promise<View> }} ViewModule */

/** @type {[RegExp, () => Promise<ViewModule>][]} */
const ROUTES = [
    [/^\/staff$/, () => import("./views/today.js")],
    [/^\/staff\/events\/([^/]+)$/, () => import("./counter/counter.js")],
    [/^\/staff\/events\/([^/]+)\/list$/, () => import("./views/door_list.js")],
    [/^\/staff\/events\/([^/]+)\/waiting$/, () => import("./views/waiting.js")],
    [/^\/staff\/orders$/, () => import("./views/search.js")],
    [/^\/staff\/orders\/([^/]+)$/, () => import("./counter/counter.js").then(({ openOrder }) => ({ open: openOrder }))],
    [/^\/staff\/tickets$/, () => import("./views/tickets.js")],
    [/^\/staff\/door(?:\/([^/]+))?$/, () => import("./views/door.js")],
    [/^\/staff\/new$/, () => import("./views/new_event.js")],
    [/^\/staff\/rules$/, () => import("./views/rules.js")],
    [/^\/staff\/plugins$/, () => import("./views/plugins.js")],
    [/^\/staff\/cluster$/, () => import("./views/cluster.js")],
];

/** The navigation links: path, label, and whether only admins see the link. @type {[string, string, boolean][]} */
const NAV_LINKS = [["/staff", "Events", false], ["/staff/orders", "Orders", false], ["/staff/door", "Door", false],
    ["/staff/new", "New event", false], ["/staff/rules", "Rules", true], ["/staff/plugins", "Plugins", true],
    ["/staff/cluster", "Cluster", false]];

const main = h("main", { id: "main", tabindex: -1 });
/** @type {View|null} */
let current = null;
let generation = 0;

/** Appends the links of plugins to the navigation. The box office works without them, for example on an older node.
 * @param {HTMLElement} nav */
async function addPluginLinks(nav) {
    /** @type {{ label: string, path: string }[]} */
    const entries = await runCommand("usher:plugin-menu", {}, { retry: false }).catch(() => []);
    nav.append(...entries.map(({ label, path }) => h("a", { href: publicPath(path) }, label)));
}

/** Returns the top bar, with the navigation links, the logout button and the connection warning.
 * @param {User} user @param {string} venue */
function topBar(user, venue) {
    const links = NAV_LINKS.filter(([, , admin]) => !admin || user.access === "admin")
        .map(([href, name]) => h("a", { href: publicPath(href) }, name));
    const nav = h("nav", { "aria-label": "Box office" }, links);
    void addPluginLinks(nav);
    const logOutButton = user.name && h("button", { class: "quiet", onclick: logOut }, `Log out ${user.name}`);
    const connectionWarning = h("p", { class: "trouble", role: "status", hidden: true }, "Connection lost. Reconnecting…");
    onConnectionChange((unreachable) => { connectionWarning.hidden = !unreachable; });
    return h("header", { class: "bar no-print" }, h("a", { class: "skip", href: "#main" }, "Skip to content"),
        h("span", { class: "theatre" }, venue), nav, logOutButton, connectionWarning);
}

function highlightNavLink() {
    const pathname = nodePath();
    let best = "";
    for (const [href] of NAV_LINKS) {
        if ((pathname === href || pathname.startsWith(`${href}/`)) && href.length > best.length) best = href;
    }
    for (const link of document.querySelectorAll(".bar nav a")) {
        if (link.getAttribute("href") !== publicPath(best)) link.removeAttribute("aria-current");
        else {
            link.setAttribute("aria-current", "page");
            link.scrollIntoView({ inline: "center", block: "nearest" });
        }
    }
}

/** Loads and opens the view that matches the current URL.
 * @param {User} user @param {string} venue @returns {Promise<View>} */
async function openCurrentView(user, venue) {
    for (const [pattern, load] of ROUTES) {
        const found = pattern.exec(nodePath());
        if (!found) continue;
        const params = found.slice(1).map((part) => part && decodeURIComponent(part));
        const view = await load();
        return view.open({ params, query: new URLSearchParams(location.search), user, venue });
    }
    return { title: "Not found", element: h("div", { class: "stack" }, h("h1", null, "Page not found"),
        h("p", null, h("a", { href: publicPath("/staff") }, "Back to events"))) };
}

/** Replaces the current view with the one for the current URL. If the user navigates again while it loads, it is
 * discarded.
 * @param {User} user @param {string} venue @param {boolean} first True on page load, when the focus must not be
 * moved. */
async function show(user, venue, first) {
    const started = ++generation;
    highlightNavLink();
    main.setAttribute("aria-busy", "true");
    /** @type {View} */
    let view;
    try {
        view = await openCurrentView(user, venue);
    } catch (error) {
        view = { title: "Error", element: h("div", { class: "stack" }, errorBox(error),
            h("p", null, h("a", { href: publicPath("/staff") }, "Back to events"))) };
    }
    if (started !== generation) {
        view.close?.();
        return;
    }
    current?.close?.();
    current = view;
    main.setAttribute("aria-busy", "false");
    main.classList.toggle("wide", view.wide === true);
    fill(main, view.element);
    document.title = `${view.title} · Box office`;
    if (first) return;
    window.scrollTo(0, 0);
    main.focus({ preventScroll: true });
    announce(view.title);
}

/** Handles clicks on links within the box office by switching the view without a page load.
 * @param {MouseEvent} event */
function handleLinkClick(event) {
    const link = event.target instanceof Element ? event.target.closest("a") : null;
    if (!link || event.defaultPrevented || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey
        || link.target || link.origin !== location.origin || link.hash || !nodePath(link.pathname).startsWith("/staff")) return;
    event.preventDefault();
    navigate(link.pathname + link.search);
}

async function start() {
    await loadTranslations(["en"], (language) => import(`../shared/words/${language}.js`));
    const settings = await request("GET", "/shop/settings", undefined, { retry: false }).catch(() => ({}));
    const venue = settings.name || "Box office";
    setZone(settings.time_zone);
    const user = await currentUser();
    if (!user) {
        document.body.append(loginForm(venue));
        return;
    }
    document.body.append(topBar(user, venue), main);
    document.addEventListener("click", handleLinkClick);
    window.addEventListener("popstate", () => show(user, venue, false));
    await show(user, venue, true);
}

start().catch((error) => document.body.append(h("main", null, errorBox(error))));
