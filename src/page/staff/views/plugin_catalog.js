/* A catalog of the plugins that ship with Usher and that a venue needs to sell online. Each has a button that installs
 * it. */
import { h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { useStyles, useWords } from "../parts/assets.js";
import { confirmDialog, runAction } from "../parts/problem.js";

/** A plugin that can be installed. `settings` lists the plugin's settings that have no default. `profile` lists the
 * keys that the operator must set in each node's configuration file. Passwords go there, because they are never stored
 * in the cluster.
 * @typedef {{ name: string, settings?: string[], profile?: string[] }} Offer */

const t = useWords("catalog");
useStyles("catalog");

/** @type {Offer[]} */
const OFFERS = [
    { name: "mail", profile: ["mail", "web.url"] },
    { name: "stripe", profile: ["plugins.stripe.secrets", "outgoing"] },
    { name: "mollie", profile: ["plugins.mollie.secrets", "outgoing"] },
    { name: "test-pay", profile: ['plugins["test-pay"].secrets'] },
    { name: "self-service" },
    { name: "transfer", settings: ["holder", "iban"] },
];

/** Shows what a plugin needs and what it may do, and installs it if the user confirms. The page then reloads, because the menu
 * may change.
 * @param {Offer} offer @param {string[]} set The plugin's settings, each as "name=value". */
async function install({ name, profile }, set) {
    const source = `usher:${name}`;
    /** @type {{ permissions: string[] }} */
    const { permissions } = await runCommand("usher:install-plugin", { source, check: true });
    const text = h("div", { class: "stack" },
        profile && h("p", { class: "note" }, t("needs-profile"), profile.map((key) => h("code", { class: "below" }, key))),
        h("p", null, t("may")), h("ul", { class: "catalog-permissions small", lang: "en", tabindex: 0, "aria-label": t("may") },
            permissions.map((one) => h("li", null, one))));
    if (!await confirmDialog(t("install-question", { title: t(`title-${name}`) }), t("install"), { text })) return;
    // `expect: 0` makes the command fail if someone else has installed the plugin in the meantime.
    await runCommand("usher:install-plugin", { source, set, yes: true, expect: 0 });
    location.reload();
}

/** Returns the form that installs one plugin. @param {Offer} offer */
function offerForm(offer) {
    const title = t(`title-${offer.name}`), errorSlot = h("div");
    const inputs = (offer.settings ?? []).map((name) => h("input", { name, required: true, autocomplete: "off" }));
    const button = h("button", { "aria-label": t("install-this", { title }) }, t("install"));
    const readSettings = () => inputs.map(({ name, value }) => `${name}=${value.trim()}`);
    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        void runAction(button, errorSlot, () => install(offer, readSettings())).then(() => button.focus());
    }
    return h("form", { class: "card stack", onsubmit },
        h("h3", null, title),
        h("p", { class: "soft" }, t(`about-${offer.name}`)),
        inputs.map((input) => h("label", null, t(`setting-${input.name}`), input)),
        errorSlot, button);
}

/** Returns the section with the plugins that are not installed yet. @param {{ name: string }[]} installed */
export function pluginCatalog(installed) {
    const offers = OFFERS.filter((offer) => !installed.some(({ name }) => name === offer.name));
    return h("section", { class: "stack" }, h("h2", null, t("add-plugin")), h("div", { class: "catalog" }, offers.map(offerForm)),
        h("p", { class: "soft small" }, t("others"), " ", h("code", null, "usher plugin install")));
}
