/* The account page: asks for a login link, uses one, and shows the membership and the orders. */
import { languageFor, wordsFor } from "./words.js";

/** The response of `member-account`.
 * @typedef {{ email?: string, member_until?: number, offer?: { name: string, price: Record<string, string> },
 *   percent: number, tickets: number, early_hours: number,
 *   orders?: { id: string, key?: string, status: string, title: string, starts_at?: number, time_zone?: string }[] }} Account */

const language = languageFor(new URLSearchParams(location.search).get("language") ?? navigator.language);
const words = wordsFor(language), main = /** @type {HTMLElement} */ (document.querySelector("main"));
const shopUrl = (/** @type {string} */ path) => new URL(`../../../${path}`, import.meta.url).href;

/** @param {string} key @param {Record<string, unknown>} [values] */
const t = (key, values = {}) => words[key].replace(/\{(\w+)\}/g, (_, name) => String(values[name]));

/** Strings become text. @param {string} tag @param {object} properties @param {...unknown} children */
function h(tag, properties, ...children) {
    const element = Object.assign(document.createElement(tag), properties);
    element.append(.../** @type {(Node|string)[]} */ (children.flat().filter(Boolean)));
    return element;
}

const notice = h("p", { role: "alert" });

/** Sends `body` with POST, or else a GET. Rejects with the response's status. @param {string} path @param {object} [body] */
async function request(path, body) {
    const response = await fetch(shopUrl(path),
        body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
    const json = await response.json();
    if (!response.ok) throw Object.assign(new Error(json.detail), { code: json.code });
    return json;
}

/** Returns an event handler that runs `action` once at a time, and shows why it failed. @param {() => Promise<void>} action */
function guarded(action) {
    let isBusy = false;
    return async (/** @type {Event|undefined} */ event) => {
        event?.preventDefault();
        if (isBusy) return;
        isBusy = true;
        notice.textContent = "";
        await action().catch(({ code }) => { notice.textContent = words[`error-${code}`] ?? words.error; });
        isBusy = false;
    };
}

/** @param {string} key @param {() => Promise<void>} action */
const button = (key, action) => h("button", { type: "button", onclick: guarded(action) }, t(key));

/** @param {...unknown} parts */
function show(...parts) {
    const heading = h("h1", { tabIndex: -1 }, t("title"));
    main.replaceChildren(h("div", {}, h("a", { href: shopUrl("") }, t("back")), heading, notice, ...parts));
    heading.focus();
}

const emailInput = () => /** @type {HTMLInputElement} */ (h("input", { type: "email", required: true, autocomplete: "email" }));

function loginForm() {
    const input = emailInput();
    const onsubmit = guarded(async () => {
        await request("x/members/login", { email: input.value.trim(), language });
        notice.textContent = t("sent", { email: input.value.trim() });
    });
    return h("form", { onsubmit }, h("p", {}, t("login-text")), h("label", {}, t("email"), input), h("button", {}, t("send")));
}

/** @param {Account} account */
function membership({ member_until: until, offer, percent, tickets, early_hours: hours, email }) {
    if (!until && !offer) return [];
    const buy = async () => location.assign(shopUrl(`orders/${(await request("shop/hold-membership", {})).order}`));
    return [h("h2", {}, t("membership")),
        until && h("p", {}, t("member-until", { date: new Date(until).toLocaleDateString(language, { dateStyle: "long" }) })),
        percent > 0 && h("p", {}, t("discount", { percent, tickets })), hours > 0 && h("p", {}, t("early", { hours })),
        offer && h("p", {}, `${offer.name}: ${offer.price[language]}`),
        offer && email && button(until ? "renew" : "join", buy)];
}

/** @param {Account} account */
function orderList({ orders = [] }) {
    const items = orders.map(({ id, key, status, title, starts_at: start, time_zone: timeZone }) => h("li", {},
        h("a", { href: shopUrl(`orders/${id}${key ? `#${key}` : ""}`) }, title),
        [start && new Date(start).toLocaleString(language, { dateStyle: "medium", timeStyle: "short", timeZone }),
            status === "held" && t("held")].filter(Boolean).join(" · ")));
    return [h("h2", {}, t("orders")), items.length > 0 ? h("ul", {}, items) : h("p", {}, t("no-orders"))];
}

/** @param {boolean} everywhere */
async function logOut(everywhere) {
    if (everywhere) await request("shop/member-logout", {});
    await request("shop/logout", {});
    await showAccount();
}

/** @returns {Promise<void>} */
async function showAccount() {
    /** @type {Account} */
    const account = await request("shop/member-account");
    if (!account.email) return show(loginForm(), membership(account));
    account.orders?.push(...await request("x/members/guest-orders").catch(() => {
        notice.textContent = words["orders-missing"];
        return [];
    }));
    show(h("p", {}, t("logged-in", { email: account.email })), membership(account), orderList(account),
        h("p", {}, button("logout", () => logOut(false)), button("logout-all", () => logOut(true))));
}

/** A link is used only after a click, because some mail servers open the links in a mail. */
function start() {
    const token = location.hash.slice(1);
    history.replaceState(null, "", location.pathname + location.search);
    if (!token) {
        show();
        return void guarded(showAccount)(undefined);
    }
    const input = emailInput();
    const onsubmit = guarded(async () => {
        const { key } = await request("shop/member-login", { token, email: input.value.trim() }).catch(async (error) => {
            if (error.code === "EXPIRED") await showAccount();
            throw error;
        });
        await request("shop/key", { key });
        await showAccount();
    });
    show(h("form", { onsubmit }, h("label", {}, t("email"), input), h("button", {}, t("login"))));
}

document.documentElement.lang = language;
document.title = t("title");
addEventListener("hashchange", start);
start();
