/* The installed plugins, each with a form that is built from the schema of its settings. */
import { fill, h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { confirmDialog, runAction } from "../parts/problem.js";

/** @typedef {{ name: string, type: string, required: boolean, help?: string, choices?: string[], min?: number, max?: number,
 *   default?: any, value?: any }} Setting */
/** @typedef {{ name: string, version: string, summary: string, enabled: boolean, revision: number, settings: Setting[],
 *   permissions: string[], secrets: string[] }} Plugin */

/** Returns a value as `plugin set` accepts it, or "" if there is none. @param {Setting} setting @param {any} value */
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
        const label = (/** @type {string} */ one) => setting.type !== "bool" ? one : one === "true" ? "Yes" : "No";
        return h("select", common, h("option", { value: "" }, fallback ? `Default (${label(fallback)})` : "Not set"),
            choices.map((one) => h("option", { value: one, selected: one === value }, label(one))));
    }
    const typed = { ...common, value, placeholder: fallback || (setting.type === "duration" ? "For example, 15m" : null) };
    if (setting.type === "json" || `${value}${fallback}`.includes("\n")) return h("textarea", { ...typed, rows: 4 });
    const numeric = setting.type === "int" || setting.type === "number";
    return h("input", { type: numeric ? "number" : setting.type === "url" ? "url" : "text", min: setting.min, max: setting.max,
        step: setting.type === "number" ? "any" : null, autocomplete: "off", ...typed });
}

/** Returns the form for a plugin's settings. It sends only the changed fields, so it does not overwrite other settings
 * that another admin has changed.
 * @param {Plugin} plugin @param {HTMLElement} result The element that shows the confirmation or the error. */
function settingsForm(plugin, result) {
    const fields = plugin.settings.map((setting) => {
        const control = controlFor(setting);
        return { setting, control, saved: control.value };
    });
    const save = h("button", { class: "primary" }, "Save settings");
    async function submit() {
        const changed = fields.filter(({ control, saved }) => control.value !== saved);
        const set = changed.filter(({ control }) => control.value !== "")
            .map(({ control }) => `${control.name}=${control.value}`);
        const unset = changed.filter(({ control }) => control.value === "").map(({ control }) => control.name);
        await runCommand("usher:change-plugin", { name: plugin.name, verb: "set", set, unset, expect: plugin.revision });
        for (const field of changed) field.saved = field.control.value;
        fill(result, h("p", { class: "note", role: "status" }, "The settings were saved."));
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
    const button = h("button", { class: "quiet" }, plugin.enabled ? "Disable" : "Enable");
    button.onclick = () => runAction(button, result, async () => {
        if (plugin.enabled && !await confirmDialog(`Disable ${plugin.name}?`, "Disable",
            { danger: true, text: "Its rules, pages and jobs stop. Its settings and data are kept." })) return;
        await runCommand("usher:change-plugin", { name: plugin.name, verb: plugin.enabled ? "disable" : "enable" });
        location.reload();
    });
    return button;
}

/** @param {Plugin} plugin */
function pluginCard(plugin) {
    const result = h("div");
    return h("section", { class: "card stack", "aria-label": plugin.name },
        h("div", { class: "line" }, h("h2", null, plugin.name),
            h("span", { class: "soft" }, plugin.version, !plugin.enabled && " (disabled)"), switchButton(plugin, result)),
        plugin.summary && h("p", null, plugin.summary),
        plugin.settings.length > 0 && settingsForm(plugin, result), result,
        plugin.permissions.length > 0 && h("details", null, h("summary", null, "What this plugin may do"),
            h("ul", { class: "note" }, plugin.permissions.map((text) => h("li", null, text)))));
}

export async function open() {
    /** @type {{ name: string }[]} */
    const installed = await runCommand("usher:plugins");
    const plugins = await Promise.all(installed.map(({ name }) => runCommand("usher:plugins", { name })));
    return { title: "Plugins", element: h("div", { class: "stack" }, h("h1", null, "Plugins"),
        plugins.length === 0 && h("p", { class: "soft" }, "No plugins are installed. Install one with ",
            h("code", null, "usher plugin install"), "."),
        plugins.map(pluginCard)) };
}
