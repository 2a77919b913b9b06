/* The installed plugins, each with a form that is built from the schema of its settings. */
import { fill, h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { useWords } from "../parts/assets.js";
import { confirmDialog, runAction } from "../parts/problem.js";
import { pluginCatalog } from "./plugin_catalog.js";

/** @typedef {{ name: string, type: string, required: boolean, help?: string, choices?: string[], min?: number, max?: number,
 *   default?: any, value?: any }} Setting */
/** @typedef {{ name: string, version: string, summary: string, enabled: boolean, revision: number, settings: Setting[],
 *   permissions: string[], secrets: string[] }} Plugin */

const t = useWords("admin");

/** Formats a setting's value as text for `plugin set`, or returns "" if the value is undefined.
 * @param {Setting} setting @param {any} value */
function textOf(setting, value) {
    if (value === undefined) return "";
    return setting.type === "json" ? JSON.stringify(value) : String(value);
}

/** Returns the control for a setting. An empty control means that the default applies. @param {Setting} setting */
function controlFor(setting) {
    const fallback = textOf(setting, setting.default), value = textOf(setting, setting.value);
    const common = { name: setting.name, required: setting.required };
    const choices = setting.type === "bool" ? ["true", "false"] : setting.choices;
    if (choices) {
        const label = (/** @type {string} */ one) => setting.type !== "bool" ? one : t(one === "true" ? "yes" : "no");
        return h("select", common,
            h("option", { value: "" }, fallback ? t("default-is", { value: label(fallback) }) : t("not-set")),
            choices.map((one) => h("option", { value: one, selected: one === value }, label(one))));
    }
    const typed = { ...common, value, placeholder: fallback || (setting.type === "duration" ? t("duration-example") : null) };
    if (setting.type === "json" || `${value}${fallback}`.includes("\n")) return h("textarea", { ...typed, rows: 4 });
    const numeric = setting.type === "int" || setting.type === "number";
    return h("input", { type: numeric ? "number" : setting.type === "url" ? "url" : "text", min: setting.min, max: setting.max,
        step: setting.type === "number" ? "any" : null, autocomplete: "off", ...typed });
}

/** Returns the form for a plugin's settings. It sends only the changed fields, so it does not overwrite other settings
 * that another admin has changed.
 * @param {Plugin} plugin @param {HTMLElement} result The element that shows the confirmation or the error.
 * @param {(() => boolean)[]} dirtyChecks Receives a function that reports whether the form has unsaved changes. */
function settingsForm(plugin, result, dirtyChecks) {
    const fields = plugin.settings.map((setting) => {
        const control = controlFor(setting);
        return { setting, control, saved: control.value };
    });
    dirtyChecks.push(() => fields.some(({ control, saved }) => control.value !== saved));
    const save = h("button", { class: "primary" }, t("save-settings"));
    async function submit() {
        const changed = fields.filter(({ control, saved }) => control.value !== saved);
        const set = changed.filter(({ control }) => control.value !== "")
            .map(({ control }) => `${control.name}=${control.value}`);
        const unset = changed.filter(({ control }) => control.value === "").map(({ control }) => control.name);
        await runCommand("usher:change-plugin", { name: plugin.name, verb: "set", set, unset, expect: plugin.revision });
        for (const field of changed) field.saved = field.control.value;
        fill(result, h("p", { class: "note", role: "status" }, t("settings-saved")));
    }
    return h("form", { class: "stack", onsubmit(/** @type {Event} */ event) {
        event.preventDefault();
        void runAction(save, result, submit);
    } }, fields.map(({ setting, control }) => h("label", null, setting.name,
        setting.help && h("span", { class: "soft small" }, ` ${setting.help}`), control)), h("div", { class: "line" }, save));
}

/** Returns the button that disables or enables a plugin. The page then reloads, because the menu may change.
 * @param {Plugin} plugin @param {HTMLElement} result */
function switchButton(plugin, result) {
    const button = h("button", { class: "quiet" }, t(plugin.enabled ? "disable" : "enable"));
    button.onclick = () => runAction(button, result, async () => {
        if (plugin.enabled && !await confirmDialog(t("disable-question", { name: plugin.name }), t("disable"),
            { danger: true, text: t("disable-text") })) return;
        await runCommand("usher:change-plugin", { name: plugin.name, verb: plugin.enabled ? "disable" : "enable" });
        location.reload();
    });
    return button;
}

/** Returns the card for an installed plugin. Its settings form adds a function to `dirtyChecks` that reports unsaved changes.
 * @param {Plugin} plugin @param {(() => boolean)[]} dirtyChecks */
function pluginCard(plugin, dirtyChecks) {
    const result = h("div");
    return h("section", { class: "card stack", "aria-label": plugin.name },
        h("div", { class: "line" }, h("h2", null, plugin.name),
            h("span", { class: "soft" }, plugin.version, !plugin.enabled && ` (${t("disabled")})`), switchButton(plugin, result)),
        plugin.summary && h("p", null, plugin.summary),
        plugin.settings.length > 0 && settingsForm(plugin, result, dirtyChecks), result,
        plugin.permissions.length > 0 && h("details", null, h("summary", null, t("plugin-permissions")),
            h("ul", { class: "note" }, plugin.permissions.map((text) => h("li", null, text)))));
}

export async function open() {
    /** @type {{ name: string }[]} */
    const installed = await runCommand("usher:plugins");
    const plugins = await Promise.all(installed.map(({ name }) => runCommand("usher:plugins", { name })));
    /** @type {(() => boolean)[]} */
    const dirtyChecks = [];
    return { title: t("nav-plugins"), unsaved: () => dirtyChecks.some((isDirty) => isDirty()),
        element: h("div", { class: "stack" }, h("h1", null, t("nav-plugins")),
            plugins.map((plugin) => pluginCard(plugin, dirtyChecks)), pluginCatalog(installed)) };
}
