/* Who is at the counter. Where the profile has no users, whoever sits at the node's machine is admin and nobody has to
 * log in. Else a name and password, or a key, goes with every request; it ends with the tab, or on a phone at the
 * door the next morning. */
import { request, setLogin } from "../shared/api.js";
import { h } from "../shared/dom.js";
import { publicPath } from "../shared/paths.js";
import { browserStore, tabStore } from "../shared/storage.js";

/** @typedef {{ name: string, access: "public"|"client"|"operator"|"admin", roles: string[] }} User */
/** What a phone at the door keeps: a ticket's link opens a new tab, which knows nothing of this one.
 * @typedef {{ event: string, door: string, login: string|null, until: number }} Duty */

const KEPT = "usher-staff", DUTY = "usher-door";

/** @returns {Duty|null} */
export function readDuty() {
    try {
        const duty = JSON.parse(browserStore.getItem(DUTY) ?? "null");
        if (duty?.until > Date.now()) return duty;
    } catch { /* of another version */ }
    browserStore.removeItem(DUTY);
    return null;
}

/** @param {Omit<Duty, "login"|"until">|null} duty null: it is over */
export function writeDuty(duty) {
    const until = new Date();
    until.setHours(until.getHours() < 5 ? 5 : 29, 0, 0, 0);
    if (duty) browserStore.setItem(DUTY, JSON.stringify({ ...duty, login: tabStore.getItem(KEPT),
        until: until.getTime() }));
    else browserStore.removeItem(DUTY);
}

export function logOut() {
    tabStore.removeItem(KEPT);
    writeDuty(null);
    location.assign(publicPath("/staff"));
}

/** @param {string} name @param {string} secret */
function headerOf(name, secret) {
    if (!name && secret.startsWith("usher_")) return `Bearer ${secret}`;
    const bytes = new TextEncoder().encode(`${name}:${secret}`);
    return `Basic ${btoa(String.fromCharCode(...bytes))}`;
}

/** Asked apart from all else: a browser would open a login window of its own at a refusal.
 * @param {string} login @returns {Promise<User|string>} who it is, or what is wrong */
async function tryLogin(login) {
    const response = await fetch(publicPath("/v1/whoami"), { method: "POST", body: "{}", credentials: "omit",
        headers: { "Content-Type": "application/json", Authorization: login } }).catch(() => null);
    if (!response) return "Cannot reach the server. Check that this device is on the venue's network.";
    if (response.status === 401) return "Incorrect username or password.";
    if (!response.ok) return (await response.json().catch(() => ({}))).detail ?? "The server returned an error. Try again.";
    const user = await response.json();
    return staffMay(user) ? user : "This account does not have staff access.";
}

/** @param {User} user */
const staffMay = (user) => user.access === "operator" || user.access === "admin";

/** Who is logged in; null: nobody who may see this page. @returns {Promise<User|null>} */
export async function currentUser() {
    const login = tabStore.getItem(KEPT) ?? readDuty()?.login ?? null;
    if (login) {
        const user = await tryLogin(login);
        if (typeof user === "object") {
            tabStore.setItem(KEPT, login);
            setLogin(login);
            return user;
        }
    }
    const user = await request("POST", "/v1/whoami", {});
    return staffMay(user) ? user : null;
}

/** The form that stands in the page's place until somebody has logged in. @param {string} theatre */
export function loginForm(theatre) {
    const fault = h("p", { class: "fault", id: "login-fault", role: "alert" });
    const name = h("input", { name: "name", autocomplete: "username", autocapitalize: "none", spellcheck: "false",
        autofocus: true });
    const secret = h("input", { name: "password", type: "password", autocomplete: "current-password", required: true,
        "aria-describedby": "login-fault" });
    const button = h("button", { class: "primary" }, "Log in");
    /** @param {Event} event */
    async function submit(event) {
        event.preventDefault();
        button.disabled = true;
        fault.textContent = "";
        const login = headerOf(name.value.trim(), secret.value);
        const user = await tryLogin(login);
        button.disabled = false;
        if (typeof user === "string") {
            fault.textContent = user;
            secret.setAttribute("aria-invalid", "true");
            secret.select();
            return;
        }
        tabStore.setItem(KEPT, login);
        location.reload();
    }
    return h("main", { class: "login" }, h("form", { class: "card stack", onsubmit: submit },
        h("div", null, h("p", { class: "soft" }, theatre), h("h1", null, "Box office")),
        h("label", null, "Username", name), h("label", null, "Password", secret), fault, button,
        h("p", { class: "small soft" }, "To use an API key, enter it as the password and leave the username empty.")));
}
