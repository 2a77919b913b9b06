/* The entry point of the box office. It checks the login, routes URLs to views, and renders the navigation bar. */
import { onTrouble, request } from "../shared/api.js";
import { announce, fill, h } from "../shared/dom.js";
import { speak } from "../shared/text.js";
import { nodePath, publicPath } from "../shared/paths.js";
import { setZone } from "./data/words.js";
import { currentUser, logOut, loginForm } from "./login.js";
import { go } from "./parts/go.js";
import { problemBox } from "./parts/problem.js";

/** @typedef {import("./login.js").User} User */
/** The argument of a view's open() function. `params` holds the path segments that the route captured.
 * @typedef {{ params: string[], query: URLSearchParams, user: User, theatre: string }} Context */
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
    [/^\/staff\/cluster$/, () => import("./views/cluster.js")],
];

/** The navigation links: path, label, and whether only admins see the link. @type {[string, string, boolean][]} */
const PLACES = [["/staff", "Events", false], ["/staff/orders", "Orders", false], ["/staff/door", "Door", false],
    ["/staff/new", "New event", false], ["/staff/rules", "Rules", true], ["/staff/cluster", "Cluster", false]];

const main = h("main", { id: "main", tabindex: -1 });
/** @type {View|null} */
let current = null;
let turn = 0;

/** Returns the top bar, with the navigation links, the logout button and the connection warning.
 * @param {User} user @param {string} theatre */
function bar(user, theatre) {
    const links = PLACES.filter(([, , admin]) => !admin || user.access === "admin")
        .map(([href, name]) => h("a", { href: publicPath(href) }, name));
    const who = user.name && h("button", { class: "quiet", onclick: logOut }, `Log out ${user.name}`);
    const trouble = h("p", { class: "trouble", role: "status", hidden: true }, "Connection lost. Reconnecting…");
    onTrouble((trying) => { trouble.hidden = !trying; });
    return h("header", { class: "bar no-print" }, h("a", { class: "skip", href: "#main" }, "Skip to content"),
        h("span", { class: "theatre" }, theatre), h("nav", { "aria-label": "Box office" }, links), who, trouble);
}

function markPlace() {
    const pathname = nodePath();
    let best = "";
    for (const [href] of PLACES) {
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
 * @param {User} user @param {string} theatre @returns {Promise<View>} */
async function viewHere(user, theatre) {
    for (const [pattern, load] of ROUTES) {
        const found = pattern.exec(nodePath());
        if (!found) continue;
        const params = found.slice(1).map((part) => part && decodeURIComponent(part));
        const view = await load();
        return view.open({ params, query: new URLSearchParams(location.search), user, theatre });
    }
    return { title: "Not found", element: h("div", { class: "stack" }, h("h1", null, "Page not found"),
        h("p", null, h("a", { href: publicPath("/staff") }, "Back to events"))) };
}

/** Replaces the current view with the one for the current URL. If the user navigates again while it loads, it is discarded.
 * @param {User} user @param {string} theatre @param {boolean} first */
async function show(user, theatre, first) {
    const mine = ++turn;
    markPlace();
    main.setAttribute("aria-busy", "true");
    /** @type {View} */
    let view;
    try {
        view = await viewHere(user, theatre);
    } catch (error) {
        view = { title: "Error", element: h("div", { class: "stack" }, problemBox(error),
            h("p", null, h("a", { href: publicPath("/staff") }, "Back to events"))) };
    }
    if (mine !== turn) {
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
function follow(event) {
    const link = event.target instanceof Element ? event.target.closest("a") : null;
    if (!link || event.defaultPrevented || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey
        || link.target || link.origin !== location.origin || link.hash || !nodePath(link.pathname).startsWith("/staff")) return;
    event.preventDefault();
    go(link.pathname + link.search);
}

async function start() {
    await speak(["en"], (language) => import(`../shared/words/${language}.js`));
    const settings = await request("GET", "/shop/settings", undefined, { patient: false }).catch(() => ({}));
    const theatre = settings.name || "Box office";
    setZone(settings.time_zone);
    const user = await currentUser();
    if (!user) {
        document.body.append(loginForm(theatre));
        return;
    }
    document.body.append(bar(user, theatre), main);
    document.addEventListener("click", follow);
    window.addEventListener("popstate", () => show(user, theatre, false));
    await show(user, theatre, true);
}

start().catch((error) => document.body.append(h("main", null, problemBox(error))));
