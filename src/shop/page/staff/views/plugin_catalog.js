/* A catalog of the plugins that ship with Usher and that a venue needs to sell online. Each has a button that installs
 * it. */
import { h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { describeSetting, pluginSummary, pluginTitle } from "../data/plugin_names.js";
import { useStyles, useWords } from "../parts/assets.js";
import { passesRehearsal } from "../parts/deployment_check.js";
import { confirmDialog, runAction } from "../parts/problem.js";
import { reloadPluginViews } from "../plugins/registry.js";
import words from "../words/catalog.js";

/** A row of the command `payment-providers`.
 * @typedef {{ name: string, summary: string, http: boolean, secrets: string[],
 *   settings: import("../parts/settings_fields.js").Setting[] }} Provider */
/** A plugin that can be installed. `needs` lists what must be set up for it, as the keys "needs-NAME" of the messages.
 * @typedef {{ name: string, needs?: string[], provider?: Provider }} Offer */
/** What a plugin may do, in English and as data.
 * @typedef {{ permissions: string[], grants: { kind: string, names: string[] }[] }} Permissions */

const t = useWords(words);
useStyles("catalog");

/** A payment provider needs no entry here, except to give it a place before the end. @type {Offer[]} */
const OFFERS = [
    { name: "mail", needs: ["mail", "url"] },
    { name: "stripe" }, { name: "mollie" }, { name: "test-pay" }, { name: "invoices" }, { name: "self-service" },
    { name: "transfer" }, { name: "extras" },
    { name: "members", needs: ["mail", "url"] },
    { name: "subscriptions", needs: ["mail", "url"] },
    { name: "withdrawal", needs: ["mail"] },
];

/** @param {Provider} provider @returns {Offer} */
function providerOffer(provider) {
    return { name: provider.name, provider, needs: provider.secrets.length > 0 || provider.http ? ["provider"] : [] };
}

/** Resolves to the offers, with every payment provider that is shipped or installed. */
export async function loadOffers() {
    /** @type {Provider[]} */
    const providers = await runCommand("usher:payment-providers");
    return [...new Map([...OFFERS, ...providers.map(providerOffer)].map((offer) => [offer.name, offer])).values()];
}

/** Returns a list item for each of a plugin's permissions. One that has no translation is shown in the server's words.
 * @param {Permissions} plugin */
export function permissionItems({ grants, permissions }) {
    return permissions.map((english, i) => {
        const key = `may-${grants[i].kind}`;
        if (t(key) === key) return h("li", { lang: "en" }, english);
        // The sentence says what a `tx` method does, so its name would tell a manager nothing.
        const names = grants[i].names.filter((name) => !name.startsWith("tx:"));
        return h("li", null, t(key), names.length > 0 && h("code", { class: "below soft" }, names.join(", ")));
    });
}

/** Installs a shipped plugin if the user confirms, and returns whether it did. Its permissions are folded, because it
 * comes from the same source as the node.
 * @param {string} name
 * @param {{ question: string, action: string, note?: HTMLElement, set?: string[], expect: number }} options `set` has the
 *   plugin's settings, each as "name=value". The installation fails unless the revision `expect` is still active, or no
 *   revision if it is 0. */
async function confirmAndInstall(name, { question, action, note, set = [], expect }) {
    const source = `usher:${name}`;
    const checked = await runCommand("usher:install-plugin", { source, check: true });
    const text = h("div", { class: "stack" }, h("p", null, pluginSummary({ name, summary: "" }), " ", t("is-shipped")), note,
        h("details", null, h("summary", null, t("may")),
            h("ul", { class: "catalog-permissions small", tabindex: 0, "aria-label": t("may") }, permissionItems(checked))));
    if (!await confirmDialog(question, action, { text }) || !await passesRehearsal("plugin", source, set)) return false;
    await runCommand("usher:install-plugin", { source, set, yes: true, expect });
    await reloadPluginViews();
    return true;
}

/** Reloads the page after an installation, because the menu may change. @param {boolean} isInstalled */
function reloadIf(isInstalled) { if (isInstalled) location.reload(); }

/** Installs a shipped plugin if the user confirms. @param {string} name @param {string[]} set @param {HTMLElement} [note] */
export const installShipped = (name, set, note) => confirmAndInstall(name,
    { question: t("install-question", { title: pluginTitle(name) }), action: t("install"), note, set, expect: 0 });

/** @param {Offer} offer @param {string[]} set */
function install({ name, needs = [] }, set) {
    const note = needs.length === 0 ? undefined
        : h("p", { class: "note" }, t("needs"), needs.map((one) => h("span", { class: "below" }, t(`needs-${one}`))));
    return installShipped(name, set, note).then(reloadIf);
}

/** Returns the notice and the button that update an outdated copy of a shipped plugin.
 * @param {{ name: string, revision: number }} plugin @param {HTMLElement} errorSlot */
export function updateOffer({ name, revision }, errorSlot) {
    const button = h("button", null, t("update"));
    button.onclick = () => runAction(button, errorSlot, () => confirmAndInstall(name, {
        question: t("update-question", { title: pluginTitle(name) }), action: t("update"),
        note: h("p", { class: "note" }, t("update-keeps")), expect: revision }).then(reloadIf));
    return h("div", { class: "line" }, h("span", { class: "badge warn" }, t("outdated")), button);
}

/** Returns the form that installs one plugin. @param {Offer} offer */
function offerForm(offer) {
    const title = pluginTitle(offer.name), errorSlot = h("div");
    const required = (offer.provider?.settings ?? []).filter((setting) => setting.required);
    const inputs = required.map(({ name }) => h("input", { name, required: true, autocomplete: "off" }));
    const button = h("button", { "aria-label": t("install-this", { title }) }, t("install"));
    const readSettings = () => inputs.map(({ name, value }) => `${name}=${value.trim()}`);
    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        void runAction(button, errorSlot, () => install(offer, readSettings())).then(() => button.focus());
    }
    return h("form", { class: "card stack", onsubmit },
        h("h3", null, title),
        h("p", { class: "soft" }, pluginSummary(offer.provider ?? { name: offer.name, summary: "" })),
        inputs.map((input, i) => h("label", null, describeSetting(offer.name, required[i], "").label, input)),
        errorSlot, button);
}

/** Returns the section with the plugins that are not installed yet. @param {{ name: string }[]} installed */
export async function pluginCatalog(installed) {
    const offers = (await loadOffers()).filter((offer) => !installed.some(({ name }) => name === offer.name));
    return h("section", { class: "stack" }, h("h2", null, t("add-plugin")), h("div", { class: "catalog" }, offers.map(offerForm)),
        h("p", { class: "soft small" }, t("others"), " ", h("code", null, "usher plugin install")));
}
