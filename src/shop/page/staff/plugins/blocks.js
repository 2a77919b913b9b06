/* Draws the blocks that a plugin's view returns (lua/shop/features/plugin_pages/blocks.lua). They are untrusted data: text
 * stays text, a link leads only to a view that changes nothing or to the plugin's own route, and a form runs only the plugin's
 * own commands. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { publicPath } from "../../shared/paths.js";
import { localized } from "../../shared/text.js";
import { focusFault, panelForm } from "../counter/fields.js";
import { dryRun } from "../data/ask.js";
import { calendarDay, dateAndTime, formatNumber } from "../data/words.js";
import { staffUrl, viewUrl } from "../parts/go.js";
import { confirmDialog, runAction } from "../parts/problem.js";
import { settlementLines } from "../parts/settlement.js";
import { dataTable, tableRow } from "../parts/table.js";
import { formFields } from "./form_fields.js";

/** @typedef {import("../../shared/dom.js").Child} Child */
/** What the blocks of one view need. `commands` are those of the plugin that the user may run. `submit` runs one, or loads the
 * view again with other arguments if `command` is undefined. `heading` is the tag of a heading inside the view.
 * @typedef {{ plugin: string, title: string, commands: Set<string>, heading: "h2"|"h3"|"h4", currency: string|null,
 *   submit(command: string|undefined, values: Record<string, any>): Promise<void> }} Scope */

const NOTE_CLASSES = new Map([["ok", "note good"], ["error", "note bad"]]);

/** @param {any} label */
const text = (label) => h("bdi", null, localized(label));

/** @param {any} block @param {Scope} scope @returns {Child} */
function link(block, { plugin, commands }) {
    /** @param {string} href @param {string} [target] */
    const anchor = (href, target) => h("a", { href, target }, text(block.text));
    if (block.order) return anchor(staffUrl("orders", block.order));
    if (block.event) return anchor(staffUrl("events", block.event));
    if (block.view) return commands.has(block.view) ? anchor(viewUrl(block.view, block.values)) : text(block.text);
    const base = publicPath(`/x/${plugin}/`), url = new URL(base + String(block.route).slice(1), location.origin);
    return url.pathname.startsWith(base) ? anchor(url.href, "_blank") : text(block.text);
}

/** Returns what staff have chosen in a form's menus, maps and boxes, and the money that its command would move.
 * @param {{ command: string, fields?: any[] }} block @param {Record<string, any>} values */
async function quote({ command, fields = [] }, values) {
    const response = await dryRun(command, values);
    return h("div", { class: "stack" }, fields.map(({ name, type, label, choices }) => {
        const value = values[name];
        const chosen = type === "seats" ? value?.join(", ")
            : choices?.find((/** @type {any} */ one) => one.value === value)?.label;
        return value === true ? h("p", null, text(label)) : chosen && h("p", null, text(label), ": ", text(chosen));
    }), settlementLines(response?.settlement));
}

/** Returns a form, or null if the user may not run its command. @param {any} block @param {Scope} scope @returns {Child} */
function form(block, scope) {
    if (block.command !== undefined && !scope.commands.has(block.command)) return null;
    const fields = formFields(block.fields ?? [], block.currency ?? scope.currency);
    const label = localized(block.button), errorSlot = h("div"), hasFields = fields.elements.length > 0;
    const button = h("button", { class: hasFields && block.command ? "primary" : null }, label);
    const element = panelForm(async () => {
        fields.validate();
        if (focusFault(element) || button.disabled) return;
        const values = { ...block.values, ...fields.read() };
        await runAction(button, errorSlot, async () => {
            const details = block.quote && await quote(block, values);
            if (block.confirm && !await confirmDialog(localized(block.confirm), label, { text: details })) return;
            await scope.submit(block.command, values);
        });
        if (button.isConnected) button.focus();
    }, block.title && h(scope.heading, null, text(block.title)),
    hasFields && h("div", { class: "form-grid" }, fields.elements),
    h("div", { class: "actions" }, button), errorSlot);
    element.addEventListener("picked", fields.refresh);
    element.classList.toggle("with-fields", hasFields);
    return element;
}

/** @param {any} value @param {Scope} scope @returns {Child} */
function cell(value, scope) {
    if (typeof value === "number") return formatNumber(value);
    switch (value.type) {
        case "money": return money(value.amount, value.currency ?? scope.currency);
        case "time": return dateAndTime(value.at);
        case "day": return calendarDay(value.date);
        case "link": return link(value, scope);
        case "form": return form(value, scope);
        default: return text(value);
    }
}

/** @param {{ columns: any[], rows: any[][], footer?: any[], empty?: any }} block @param {Scope} scope @returns {Child} */
function table({ columns, rows, footer, empty }, scope) {
    if (rows.length === 0) return empty && h("p", { class: "soft" }, text(empty));
    const isFigure = (/** @type {any} */ value) => typeof value === "number" || value.type === "money" || value.type === "form";
    /** @type {import("../parts/table.js").Column[]} */
    const heads = columns.map((label, i) => [localized(label), rows.some((row) => isFigure(row[i])) ? "number" : undefined]);
    const rowOf = (/** @type {any[]} */ row) => tableRow(heads, row.map((value) => cell(value, scope)));
    const sheet = dataTable(heads, h("tbody", null, rows.map(rowOf)));
    if (footer) sheet.firstElementChild?.append(h("tfoot", null, rowOf(footer)));
    // A table that is wider than the screen scrolls, which must work by keyboard too.
    Object.assign(sheet, { tabIndex: 0, role: "group", ariaLabel: scope.title });
    return sheet;
}

/** Returns the elements for a view's blocks. @param {any[]} blocks @param {Scope} scope @returns {Child[]} */
export function drawBlocks(blocks, scope) {
    return blocks.map((block) => {
        switch (block.type) {
            case "heading": return h(scope.heading, null, text(block.text));
            case "note": return h("p", { class: NOTE_CLASSES.get(block.status) ?? "note" }, text(block.text));
            case "facts": return h("dl", { class: "facts" }, block.rows.map((/** @type {any[]} */ [name, value]) =>
                h("div", null, h("dt", null, cell(name, scope)), h("dd", null, cell(value, scope)))));
            case "table": return table(block, scope);
            case "form": return form(block, scope);
            default: return h("p", null, cell(block, scope));
        }
    });
}
