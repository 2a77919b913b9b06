/* The installed plugins, each with a form that is built from the schema of its settings. */
import { EXPONENTS } from "../../shared/currencies.js";
import { fill, h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { describeSetting, isAmount, pluginSummary, pluginTitle } from "../data/plugin_names.js";
import { venueCurrency } from "../data/venue.js";
import { majorUnits } from "../parts/amount_field.js";
import { LANGUAGES, useWords } from "../parts/assets.js";
import { confirmDialog, runAction } from "../parts/problem.js";
import { permissionItems, pluginCatalog, updateOffer } from "./plugin_catalog.js";
import { reloadPluginViews } from "../plugins/registry.js";
import words from "../words/admin.js";
import { navLabel } from "../routes.js";

/** The definition of a plugin's setting, and its current `value`.
 * @typedef {{ name: string, type: string, required: boolean, help?: string, choices?: string[], min?: number,
 *   max?: number, default?: any, value?: any }} Setting */
/** An installed plugin.
 * @typedef {{ name: string, version: string, summary: string, enabled: boolean, revision: number, settings: Setting[],
 *   secrets: string[] } & import("./plugin_catalog.js").Permissions} Plugin */

const t = useWords(words);

/** Formats a setting's value as the text that the command `plugin set` accepts. Returns "" if the value is undefined.
 * @param {Setting} setting @param {any} value */
function textOf(setting, value) {
    if (value === undefined) return "";
    return setting.type === "json" ? JSON.stringify(value) : String(value);
}

/** Returns the control for a setting. An empty control means that the default applies. @param {Setting} setting */
function controlFor(setting) {
    const defaultText = textOf(setting, setting.default), value = textOf(setting, setting.value);
    const common = { name: setting.name, required: setting.required };
    const choices = setting.type === "bool" ? ["true", "false"] : setting.choices;
    if (choices) {
        /** Display names, by choice. Other choices are shown as they are. @type {Record<string, string>} */
        let names = {};
        if (setting.type === "bool") names = { true: t("yes"), false: t("no") };
        else if (setting.name === "language") names = LANGUAGES;
        const label = (/** @type {string} */ one) => Object.hasOwn(names, one) ? names[one] : one;
        return h("select", common,
            h("option", { value: "" }, defaultText ? t("default-is", { value: label(defaultText) }) : t("not-set")),
            choices.map((one) => h("option", { value: one, selected: one === value }, label(one))));
    }
    const placeholder = defaultText || (setting.type === "duration" ? t("duration-example") : null);
    const attributes = { ...common, value, placeholder };
    const isMultiline = setting.type === "json" || value.includes("\n") || defaultText.includes("\n");
    if (isMultiline) return h("textarea", { ...attributes, rows: 4 });
    let type = "text";
    if (setting.type === "int" || setting.type === "number") type = "number";
    else if (setting.type === "url") type = "url";
    return h("input", { type, min: setting.min, max: setting.max, step: setting.type === "number" ? "any" : null,
        autocomplete: "off", ...attributes });
}

/** Returns the control in which an amount is typed in major units, and a function that reads it in minor units.
 * @param {Setting} setting @param {string} currency */
function amountField({ name, required, value, min, max, default: usual }, currency) {
    const digits = EXPONENTS[currency] ?? 2;
    const major = (/** @type {number|undefined} */ minor) => majorUnits(minor, currency);
    const control = h("input", { type: "number", name, required, value: major(value), placeholder: major(usual),
        min: major(min), max: major(max), step: major(1) });
    return { control, read: () => String(Math.round(control.valueAsNumber * 10 ** digits)) };
}

/** @param {Setting} setting */
function plainField(setting) {
    const control = controlFor(setting);
    return { control, read: () => control.value };
}

/** Returns the form for a plugin's settings. It sends only the changed fields, so it does not overwrite other settings
 * that another admin has changed.
 * @param {Plugin} plugin @param {HTMLElement} result The element that shows the confirmation or the error.
 * @param {(() => boolean)[]} dirtyChecks Receives a function that reports whether the form has unsaved changes.
 * @param {string} currency */
function settingsForm(plugin, result, dirtyChecks, currency) {
    const fields = plugin.settings.map((setting) => {
        const { control, read } = isAmount(plugin.name, setting) ? amountField(setting, currency) : plainField(setting);
        return { ...describeSetting(plugin.name, setting, currency), control, read, saved: control.value };
    }).sort((a, b) => a.position - b.position);
    /** Returns a grid of either the advanced or the basic settings. Returns false if there are no such settings.
     * @param {boolean} isAdvanced */
    function grid(isAdvanced) {
        const cells = fields.filter(({ advanced }) => advanced === isAdvanced).map(({ label, help, control }) => {
            const id = `help-${plugin.name}-${control.name}`;
            if (help) control.setAttribute("aria-describedby", id);
            return h("div", { class: control.tagName === "TEXTAREA" && "full" }, h("label", null, label, control),
                help ? h("span", { class: "help", id }, help) : null);
        });
        return cells.length > 0 && h("div", { class: "plugin-settings" }, cells);
    }
    const advancedGrid = grid(true);
    dirtyChecks.push(() => fields.some(({ control, saved }) => control.value !== saved));
    const save = h("button", { class: "primary" }, t("save-settings"));
    async function submit() {
        const changed = fields.filter(({ control, saved }) => control.value !== saved);
        const set = changed.filter(({ control }) => control.value !== "")
            .map(({ control, read }) => `${control.name}=${read()}`);
        const unset = changed.filter(({ control }) => control.value === "").map(({ control }) => control.name);
        await runCommand("usher:change-plugin", { name: plugin.name, verb: "set", set, unset, expect: plugin.revision });
        for (const field of changed) field.saved = field.control.value;
        fill(result, h("p", { class: "note", role: "status" }, t("settings-saved")));
    }
    /** @param {Event} event */
    function onsubmit(event) {
        event.preventDefault();
        void runAction(save, result, submit);
    }
    const basicGrid = grid(false);
    const advancedSection = advancedGrid && h("details", null, h("summary", null, t("advanced")), advancedGrid);
    return h("form", { class: "stack", onsubmit }, basicGrid, advancedSection, h("div", { class: "line" }, save));
}

/** Returns the button that disables or enables a plugin. Disabling needs the user's confirmation. After the change, the
 * page reloads, because the menu may have changed.
 * @param {Plugin} plugin @param {HTMLElement} result The element that shows an error. */
function switchButton(plugin, result) {
    const button = h("button", { class: "quiet" }, t(plugin.enabled ? "disable" : "enable"));
    button.onclick = () => runAction(button, result, async () => {
        if (plugin.enabled && !await confirmDialog(t("disable-question", { name: pluginTitle(plugin.name) }), t("disable"),
            { danger: true, text: t("disable-text") })) return;
        await runCommand("usher:change-plugin", { name: plugin.name, verb: plugin.enabled ? "disable" : "enable" });
        await reloadPluginViews();
        location.reload();
    });
    return button;
}

/** Returns the card for an installed plugin. If the plugin has settings, also appends a function to `dirtyChecks`. That
 * function returns whether the settings form has unsaved changes.
 * @param {Plugin} plugin @param {(() => boolean)[]} dirtyChecks @param {boolean} isOutdated @param {string} currency */
function pluginCard(plugin, dirtyChecks, isOutdated, currency) {
    const result = h("div"), title = pluginTitle(plugin.name), summary = pluginSummary(plugin);
    return h("section", { class: "card stack plugin", "aria-label": title },
        h("div", { class: "line" }, h("h2", null, title),
            h("span", { class: "soft small" }, title.toLowerCase() !== plugin.name && `${plugin.name} `, plugin.version),
            !plugin.enabled && h("span", { class: "badge warn" }, t("disabled")), switchButton(plugin, result)),
        summary && h("p", { class: "soft" }, summary),
        isOutdated && updateOffer(plugin, result),
        plugin.settings.length > 0 && settingsForm(plugin, result, dirtyChecks, currency), result,
        plugin.permissions.length > 0 && h("details", null, h("summary", null, t("plugin-permissions")),
            h("ul", { class: "note" }, permissionItems(plugin))));
}

/** Opens the Plugins view, with a card for each installed plugin and a list of those that can be added. */
export async function open() {
    /** @type {{ name: string }[][]} */
    const [installed, outdated] = await Promise.all([runCommand("usher:plugins"), runCommand("usher:outdated-plugins")]);
    const plugins = await Promise.all(installed.map(({ name }) => runCommand("usher:plugins", { name })));
    /** @type {(() => boolean)[]} */
    const dirtyChecks = [];
    const currency = await venueCurrency();
    return { title: navLabel("/staff/plugins"), unsaved: () => dirtyChecks.some((isDirty) => isDirty()),
        element: h("div", { class: "stack" }, h("h1", null, navLabel("/staff/plugins")),
            plugins.map((plugin) => pluginCard(plugin, dirtyChecks, outdated.some(({ name }) => name === plugin.name), currency)),
            pluginCatalog(installed)) };
}
