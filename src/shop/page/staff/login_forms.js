/* What the box office shows until the user has logged in: the login form, the reset of a password and the invitation. */
import { Problem } from "../shared/api.js";
import { fill, h } from "../shared/dom.js";
import { publicPath } from "../shared/paths.js";
import { language } from "../shared/text.js";
import { currentUser, hasCookie, linkedSecret, logInAsUser, loginStep } from "./login.js";
import { useWords } from "./parts/assets.js";
import { codeField, newPasswordField, normalPassword, passwordField, requiredField, secretForm } from "./parts/secret_form.js";
import words from "./words/login.js";

const t = useWords(words);

/** `show` replaces the form on the screen, and `done` ends the login.
 * @typedef {{ venue: string, show: (form: HTMLElement) => void, done: () => Promise<void> }} Screen */

/** @param {Screen} screen @param {string} title */
const heading = ({ venue }, title) => h("div", null, h("p", { class: "soft" }, venue), h("h1", { tabindex: -1 }, title));

/** @param {string} label @param {() => void} onclick */
const linkButton = (label, onclick) => h("button", { type: "button", class: "quiet", onclick }, label);

/** @param {Screen} screen */
const backButton = (screen) => linkButton(t("back"), () => screen.show(loginForm(screen)));

/** @param {Screen} screen @param {string} title @param {string} text */
const message = (screen, title, text) =>
    h("div", { class: "card stack" }, heading(screen, title), h("p", null, text), backButton(screen));

/** @param {Screen} screen @param {object} credentials The email address and the password. */
function codeForm(screen, credentials) {
    return secretForm([heading(screen, t("box-office")), codeField()], t("log-in"), async ({ code }) => {
        await loginStep("password", { ...credentials, code }, "");
        await screen.done();
    }, { NOAUTH: t("wrong-code") }, backButton(screen));
}

/** @param {Screen} screen @param {string} typed What the user has typed as a name or an address. */
async function showResetForm(screen, typed) {
    const status = await loginStep("status", {}, "").catch(() => ({}));
    if (!status.can_reset) return screen.show(message(screen, t("forgot"), t("no-reset")));
    const email = requiredField(t("email"), { name: "email", type: "email", autocomplete: "username",
        value: typed.includes("@") ? typed : "" });
    return screen.show(secretForm([heading(screen, t("forgot")), email], t("send-link"), async (values) => {
        await loginStep("reset", { email: values.email, language: language() }, "");
        screen.show(message(screen, t("check-mail"), t("link-sent")));
    }, {}, backButton(screen)));
}

/** @param {Screen} screen @param {string} [notice] */
function loginForm(screen, notice) {
    /** @param {Record<string, string>} values */
    async function submit({ name, password }) {
        const credentials = { email: name.trim(), password: normalPassword(password) };
        const asUser = () => logInAsUser(credentials.email, password);
        // The name of a user in the profile can have an @ too.
        const result = !name.includes("@") ? await asUser() : await loginStep("password", credentials, "")
            .catch((error) => error.code === "NOAUTH" || error.code === "NOTFOUND" ? asUser() : Promise.reject(error));
        if (result?.needs_code) screen.show(codeForm(screen, credentials));
        else await screen.done();
    }
    const who = requiredField(t("who"), { name: "name", autocomplete: "username", required: false });
    return secretForm([heading(screen, t("box-office")), notice && h("p", { class: "note bad" }, notice),
        who, passwordField(t("password"))],
    t("log-in"), submit, { NOAUTH: t("login-incorrect"), BADARG: t("login-incorrect"), NOPERM: t("login-not-staff") },
    linkButton(t("forgot"), () => void showResetForm(screen, who.querySelector("input")?.value ?? "")),
    h("p", { class: "small soft" }, t("login-key-help")));
}

/** Returns the form of an invitation or of a reset link. @param {Screen} screen @param {string} token */
async function invitationForm(screen, token) {
    const person = await loginStep("link", { token }, "")
        .catch((error) => error.code === "EXPIRED" ? null : Promise.reject(error));
    if (!person) return message(screen, t("link-ended"), t("link-ended-text"));
    // The address is shown even if it is known, so that a password manager stores it with the password.
    const email = requiredField(t("email"), { name: "email", type: "email", autocomplete: "username", value: person.email,
        readonly: Boolean(person.email), pattern: ".+@.+[.].+" }, person.email ? undefined : t("email-help"));
    return secretForm([heading(screen, t("choose", { name: person.name })), email, newPasswordField("password"),
        person.needs_code && codeField()], t("save-and-enter"), async (values) => {
        await loginStep("accept", { ...values, token, password: normalPassword(values.password) }, "");
        await screen.done();
    }, { BADARG: t("weak-password"), CONFLICT: t("email-taken"), EXPIRED: t("link-ended-text"), NOAUTH: t("wrong-code") });
}

/** Returns the user, after a login if one is needed or if a link asks for it.
 * @param {string} venue @returns {Promise<import("./login.js").User>} */
export async function requireLogin(venue) {
    const [kind, secret] = linkedSecret();
    if (kind) history.replaceState(null, "", location.pathname + location.search);
    const keyError = kind === "key" && await logInAsUser("", secret).catch((error) => error);
    if (keyError && !["NOAUTH", "NOPERM"].includes(keyError.code)) throw keyError;
    const known = kind !== "invite" && !keyError && await currentUser();
    if (known) return known;
    const main = document.body.appendChild(h("main", { class: "login" }));
    return new Promise((resolve, reject) => {
        /** @type {Screen} */
        const screen = { venue,
            show(form) {
                fill(main, form);
                /** @type {HTMLElement} */ (form.querySelector("input:not([readonly])") ?? form.querySelector("h1")).focus();
            },
            async done() {
                const user = await currentUser(), next = new URLSearchParams(location.search).get("next") ?? "";
                if (!user) throw new Problem({ code: "NOPERM" });
                // route.js sends a visitor here who has opened a plugin's page.
                if (hasCookie() && next.startsWith("/x/")) return location.replace(publicPath(next));
                main.remove();
                return resolve(user);
            } };
        if (kind === "invite") invitationForm(screen, secret).then(screen.show, reject);
        else screen.show(loginForm(screen, keyError ? t("link-ended") : undefined));
    });
}
