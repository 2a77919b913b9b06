/* Shows what the command `import` has understood. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { localized } from "../../../shared/text.js";
import { useWords } from "../../parts/assets.js";
import { dataTable, tableRow } from "../../parts/table.js";
import words from "../../words/import.js";

/** @typedef {import("../../../shared/text.js").Label} Label */
/** @typedef {import("../../../shared/dom.js").Child} Child */
/** @typedef {{ name: string, type: string, title?: Label, like?: string, required?: boolean, option?: boolean,
 *   derived?: boolean, rare?: boolean, meanings?: string[], operations?: string[],
 *   options?: { value: string, title?: string }[] }} Field */
/** @typedef {{ column: number, heading: string, word: string, field?: string, guessed?: boolean, ignored?: boolean,
 *   examples: string[], filled?: number, blank?: number, calculation?: string, samples?: Sample[] }} Column */
/** @typedef {{ cell: string, line?: number, entry?: string }} Sample */
/** @typedef {{ title: Label, count: number, sums: { sum: string, currency?: string }[] }} Control */
/** @typedef {{ about: string, field?: string, columns?: number[], cell?: string, line?: number, label?: Label,
 *   encodings?: { name: string, example: string }[] }} Question */
/** @typedef {{ field: string, column: number, cells: string, count: number, meaning?: string, choice: string }} Group */
/** @typedef {{ line?: number, message: Label, earlier?: boolean }} Remark */
/** @typedef {{ columns: Record<string, string|string[]>, ignore: string[], values: Record<string, Record<string, string>>,
 *   set: Record<string, string> } & Record<string, any>} Choices */
/** @typedef {{ format: string, rows: number, written: boolean, header?: number, sheet?: string, sheets: string[],
 *   encoding?: string, date_order?: string, decimal?: string, fields: Field[], columns: Column[], choices: Choices,
 *   values: { field: string, cell: string, meaning?: string, count: number }[], first_rows: Record<string, any>[],
 *   questions: Question[], problems: Remark[], problem_count: number, notes: Remark[], left_out_count: number,
 *   left_out: { reason: string, line?: number, text: string }[], control?: Control,
 *   groups?: Group[], consequences: (Remark & { largest?: boolean })[],
 *   totals: { title: Label, count?: number, amount?: number, currency?: string, earlier?: boolean }[] }} Reading */

export const t = useWords(words);

/** Returns a word that an importer has declared, translated if the page knows it. @param {string} prefix @param {string} name */
export const wordFor = (prefix, name) => Object.hasOwn(words.en, `${prefix}-${name}`) ? t(`${prefix}-${name}`) : name;

/** @param {Field} field */
export const fieldTitle = ({ title, name, like }) => title ? localized(title) : wordFor("field", like || name);

/** @param {Reading} reading @param {string} [name] */
export const fieldOf = (reading, name) => reading.fields.find((one) => one.name === name) ?? { name: "", type: "text" };

/** @param {Column} column */
export const columnTitle = (column) => column.heading || t("column-number", { number: column.column });

/** @param {string} heading @param {...(Child|Child[])} content */
export const card = (heading, ...content) => h("section", { class: "card stack" }, h("h2", null, heading), ...content);

/** @param {Reading} reading @param {Question} question */
function questionText(reading, { about, field, columns = [], cell = "", line = 0, label }) {
    if (label && about === "overruled") return t("ask-overruled", { finding: localized(label) });
    if (label && about !== "column") return localized(label);
    const column = columns.map((number) => columnTitle(reading.columns[number - 1])).join(", ");
    return t(label ? "ask-partly" : about === "column" && column ? "ask-which" : `ask-${about}`,
        { field: fieldTitle(fieldOf(reading, field)), column, cell, line });
}

/** @param {string} heading @param {string} className @param {string[]} items @param {number} [count] All, also unlisted ones. */
const listNote = (heading, className, items, count = 0) => items.length > 0 && h("div", { class: `note ${className}` },
    h("strong", null, heading), h("ul", null, items.map((text) => h("li", null, h("bdi", null, text))),
        count > items.length && h("li", null, t("and-more", { count: count - items.length }))));

/** @param {number|undefined} line @param {string} text */
const atLine = (line, text) => line ? t("at-line", { line, text }) : text;

/** Messages advise values as the terminal sets them, such as "others=skip". */
export const SETTING = /\b([a-z_]+)=([\w-]+)/g;

/** Returns a message that names each setting as the page does. @param {Reading} reading @param {Label} message */
const messageText = (reading, message) => localized(message).replace(SETTING, (whole, name, value) => {
    const field = fieldOf(reading, name);
    if (!field.name) return whole;
    return t("setting", { field: fieldTitle(field), value: value === "ID" ? "…" : wordFor("meaning", value) });
});

/** Returns the questions, the problems, the warnings and what was left out. @param {Reading} reading */
export function remarks(reading) {
    const texts = (/** @type {Remark[]} */ list) =>
        list.map(({ line, message }) => atLine(line, messageText(reading, message)));
    return [listNote(t("questions"), "bad", reading.questions.map((one) => questionText(reading, one))),
        listNote(t("problems"), "bad", texts(reading.problems), reading.problem_count),
        listNote(t("notes"), "", texts(reading.notes.filter((one) => !one.earlier))),
        listNote(t("left-out"), "", reading.left_out.map(({ line, text }) => atLine(line, text)), reading.left_out_count)];
}

/** Returns what the file does to earlier imports: the counts, and then the first entries. @param {Reading} reading */
export const earlierLines = (reading) => [
    ...reading.totals.filter((one) => one.earlier).map(({ title, count }) => `${localized(title)}: ${count}`),
    ...reading.notes.filter((one) => one.earlier).map(({ line, message }) => atLine(line, localized(message)))];

/** @param {Reading} reading */
export const earlierNote = (reading) => listNote(t("earlier"), "", earlierLines(reading));

/** @param {Reading} reading */
export const totals = (reading) => reading.totals.length > 0 && h("dl", { class: "figures" },
    reading.totals.map(({ title, count, amount, currency }) => h("div", null, h("dt", null, localized(title)),
        h("dd", null, [count, amount === undefined ? amount : money(amount, currency)]
            .filter((one) => one !== undefined).join(" · ")))));

/** @param {Reading} reading */
export const consequences = (reading) => reading.consequences.length > 0 && card(t("consequences"), h("ul", { class: "stack" },
    reading.consequences.map(({ line, message, largest }) => h("li", null,
        largest && [h("strong", null, t("largest")), " "], h("bdi", null, atLine(line, localized(message)))))));

/** @param {Reading} reading */
export function firstRows({ fields, first_rows: rows }) {
    const shown = fields.filter(({ name }) => rows.some((row) => row[name] !== undefined));
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("line")], ...shown.map((field) => /** @type {[string]} */ ([fieldTitle(field)]))];
    const text = (/** @type {Field} */ field, /** @type {any} */ value) => value !== undefined
        && h("bdi", null, field.meanings || field.type === "flag" ? wordFor("meaning", String(value)) : String(value));
    const table = dataTable(columns, h("tbody", null,
        rows.map((row) => tableRow(columns, [row.line, ...shown.map((field) => text(field, row[field.name]))]))));
    table.tabIndex = 0; // A wide table scrolls, and has nothing else that takes the focus.
    return rows.length > 0 && card(t("first-rows"), table);
}
