/* The controls with which staff correct a reading. Each changes `reading.choices`, and then calls `changed`. */
import { h } from "../../../shared/dom.js";
import { localized } from "../../../shared/text.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { card, columnTitle, fieldOf, fieldTitle, SETTING, t, wordFor } from "./reading.js";

/** @typedef {import("./reading.js").Reading} Reading */
/** @typedef {import("./reading.js").Field} Field */
/** @typedef {import("../../parts/table.js").Column[]} Columns */

const UNUSED = "-", CALCULATION = ":";
const ENCODINGS = ["windows-1252", "windows-1250", "windows-1251", "windows-1253", "windows-1254", "windows-1257",
    "iso-8859-2", "macintosh", "ibm850"];

/** Returns a list to choose from. Without a value, it starts with an entry that asks for one.
 * @param {Record<string, any>} attributes @param {string[][]} options @param {string|undefined} value
 * @param {(value: string) => void} chosen */
function menu(attributes, options, value, chosen) {
    const select = h("select", attributes, !value && h("option", { value: "", disabled: true, selected: true }, t("choose")),
        options.map(([own, label]) => h("option", { value: own, selected: own === value }, label)));
    select.onchange = () => chosen(select.value);
    return select;
}

/** Returns the control for a field's value.
 * @param {Record<string, any>} attributes @param {Field} field @param {string|undefined} value
 * @param {(value: string) => void} chosen */
function valueControl(attributes, field, value, chosen) {
    const names = field.type === "flag" ? ["true", "false"] : field.meanings;
    if (names) return menu(attributes, names.map((name) => [name, wordFor("meaning", name)]), value, chosen);
    if (field.options) {
        const options = field.options.map((one) => [one.value, one.title ?? one.value]);
        const own = value && !options.some(([known]) => known === value) ? [[value, value]] : [];
        return menu(attributes, [...value ? [["", "–"]] : [], ...own, ...options], value, chosen);
    }
    const kind = field.type === "currency" ? "currency" : ["zone", "time_zone"].includes(field.name) && "timeZone";
    const list = kind && h("datalist", { id: `${attributes.id}-list` },
        Intl.supportedValuesOf(kind).map((one) => h("option", { value: one })));
    const input = h("input", { ...attributes, value: value ?? "", list: list && list.id });
    let sent = input.value;
    input.onchange = input.onblur = () => {
        if (input.value.trim() !== sent) chosen(sent = input.value.trim());
    };
    return [input, list];
}

/** @param {Record<string, string>} object @param {string} key @param {string} value */
function put(object, key, value) {
    if (value) object[key] = value;
    else delete object[key];
}

/** Takes back what was chosen for a column. A calculation may share it with a field, and stays.
 * @param {Reading} reading @param {import("./reading.js").Column} column */
export function release(reading, { word, column: number }) {
    const { choices } = reading, isOther = (/** @type {string} */ one) => one !== word && one !== String(number);
    choices.ignore = choices.ignore.filter(isOther);
    delete choices.constant?.[word];
    for (const [field, given] of Object.entries(choices.columns)) {
        const left = [given].flat().filter((one) => field.includes(CALCULATION) || isOther(one));
        if (left.length === 0) delete choices.columns[field];
        else choices.columns[field] = left.length === 1 ? left[0] : left;
    }
    for (const name of Object.keys(choices.set).filter((one) => /^\w+:(empty|other)\b/.test(one))) {
        const isOwn = name.endsWith(`:${word}`) || reading.groups?.some((one) => one.choice === name && one.column === number);
        if (isOwn || reading.questions.some((one) => one.cell === name)) delete choices.set[name];
    }
}

/** @param {Reading} reading @param {import("./reading.js").Column} column @param {string} name A field, or UNUSED. */
function assign(reading, column, name) {
    const { choices } = reading, { word } = column;
    release(reading, column);
    const field = fieldOf(reading, name), others = (field.like ?? name) === "status" && choices.columns[name] || [];
    if (name === UNUSED) choices.ignore.push(word);
    else choices.columns[name] = [others, word].flat();
}

/** @param {import("./reading.js").Column} column */
const isUndecided = (column) => !column.field && !column.ignored && !column.calculation && column.examples.length > 0;

/** @param {import("./reading.js").Column} column */
const filledText = ({ filled = 0, blank = 0 }) => t("filled", { filled, rows: filled + blank });

/** @param {import("./reading.js").Sample} sample */
const sampleItem = ({ cell, line, entry = "" }) => h("li", null, cell ? h("bdi", null, cell) : h("em", null, t("blank")),
    line !== undefined && h("bdi", { class: "soft" }, ` (${t(entry ? "in-entry" : "in-row", { line: String(line), entry })})`));

/** Shows the columns that have values and no meaning, and sets all of them aside at once.
 * @param {Reading} reading @param {() => void} changed */
export function asideChoice(reading, changed) {
    const open = reading.questions.find((one) => one.about === "aside")?.columns?.map((number) => reading.columns[number - 1]);
    if (!open) return false;
    const button = h("button", { type: "button", id: "import-aside" }, t("set-aside", { count: open.length }));
    button.onclick = () => {
        for (const column of open) assign(reading, column, UNUSED);
        changed();
    };
    return card(t("aside"), h("p", { class: "note" }, t("aside-help")), h("ul", null, open.map((column) => h("li", null,
        h("strong", null, h("bdi", null, columnTitle(column))), ". ", filledText(column),
        h("ul", null, column.samples?.map(sampleItem))))),
    h("div", { class: "actions" }, button));
}

/** @param {Reading} reading @param {() => void} changed */
export function columnChoices(reading, changed) {
    /** @type {Columns} */
    const columns = [[t("column")], [t("examples"), "wide"], [t("read-as")]];
    const options = (/** @type {import("./reading.js").Column} */ { field, calculation }) => [
        [UNUSED, t(calculation ? "in-calculation" : "unused")],
        ...reading.fields.filter((one) => !one.option || one.name === field).map((one) => [one.name, fieldTitle(one)])];
    const isAsked = (/** @type {number} */ number) => reading.questions
        .some((one) => one.about !== "value" && one.columns?.includes(number));
    return reading.columns.length > 0 && card(t("columns"), dataTable(columns, h("tbody", null, reading.columns.map((column) =>
        tableRow(columns, [h("bdi", null, columnTitle(column)), [h("bdi", null, column.examples.join(" | ")),
            Boolean(column.filled) && h("small", { class: "below" }, filledText(column))], [
            menu({ id: `import-column-${column.column}`, "aria-label": `${t("read-as")}: ${columnTitle(column)}` },
                options(column), isAsked(column.column) || isUndecided(column) ? undefined : column.field ?? UNUSED,
                (name) => {
                    assign(reading, column, name);
                    changed();
                }),
            column.guessed && h("small", { class: "below" }, t("guessed"))]])))));
}

/** @param {Reading} reading @param {() => void} changed */
export function valueChoices(reading, changed) {
    /** @type {Columns} */
    const columns = [[t("value")], [t("row-count"), "number wide"], [t("means")]];
    const groups = (reading.groups ?? []).map(({ field, column, cells, count, meaning, choice }) => {
        const label = t(`cells-${cells}`, { column: columnTitle(reading.columns[column - 1]) });
        return tableRow(columns, [h("bdi", null, label), count,
            valueControl({ id: `import-${cells}-${column}`, "aria-label": label }, fieldOf(reading, field), meaning, (value) => {
                put(reading.choices.set, choice, value);
                changed();
            })]);
    });
    return groups.length + reading.values.length > 0 && card(t("values"), dataTable(columns, h("tbody", null, groups,
        reading.values.map(({ field: name, cell, meaning, count }, i) => {
            const field = fieldOf(reading, name), label = `${fieldTitle(field)}: ${cell}`;
            return tableRow(columns, [h("bdi", null, label), count,
                valueControl({ id: `import-value-${i}`, "aria-label": label }, field, meaning, (value) => {
                    put(reading.choices.values[name] ??= {}, cell, value);
                    changed();
                })]);
        }))));
}

/** Offers a value for the options of the import, and for fields that no column has.
 * @param {Reading} reading @param {() => void} changed */
export function fixedValues(reading, changed) {
    const { set } = reading.choices, has = (/** @type {string} */ name) => reading.columns.some((one) => one.field === name);
    const isAsked = (/** @type {string} */ name) => reading.questions.some((one) => one.field === name
        && ["column", "set"].includes(one.about));
    const isUsual = (/** @type {Field} */ { name, type }) => name === "event" || type === "currency" && !has(name);
    const advised = [...reading.problems, ...reading.notes]
        .flatMap(({ message }) => [...localized(message).matchAll(SETTING)].map((one) => one[1]));
    const fields = reading.fields.filter((one) => !one.derived && (one.option && !one.rare || set[one.name] || isAsked(one.name)
        || advised.includes(one.name) || reading.columns.length > 0 && isUsual(one)));
    return fields.length > 0 && card(t("for-all"), h("div", { class: "form-grid" }, fields.map((field) =>
        h("label", null, fieldTitle(field), valueControl({ id: `import-set-${field.name}` }, field, set[field.name], (value) => {
            put(set, field.name, value);
            changed();
        })))));
}

/** @param {Reading} reading @param {() => void} changed @param {boolean} isOpen */
export function fileChoices(reading, changed, isOpen) {
    const { choices, questions } = reading, asked = (/** @type {string} */ about) => questions.find((one) => one.about === about);
    const choice = (/** @type {"sheet"|"encoding"|"date_order"|"decimal"} */ key, /** @type {string[][]} */ options) =>
        h("label", null, t(key), menu({ id: `import-${key}` }, options, asked(key) ? undefined : reading[key], (value) => {
            choices[key] = value;
            changed();
        }));
    const examples = new Map(asked("encoding")?.encodings?.map((one) => [one.name, `${one.name}: ${one.example}`]));
    const header = h("input", { id: "import-header", type: "number", min: 0, value: asked("header") ? "" : reading.header });
    header.onchange = () => {
        choices.header = header.value === "" ? undefined : header.valueAsNumber;
        changed();
    };
    const isNeeded = ["sheet", "encoding", "date_order", "header"].some(asked);
    return reading.header !== undefined && h("details", { class: "card", id: "import-format", open: isOpen || isNeeded },
        h("summary", null, t("file-format")), h("div", { class: "form-grid" },
            reading.sheets.length > 1 && choice("sheet", reading.sheets.map((name) => [name, name])),
            h("label", null, t("header"), header),
            Boolean(reading.encoding) && choice("encoding", ENCODINGS.map((name) => [name, examples.get(name) ?? name])),
            choice("date_order", ["dmy", "mdy", "ymd"].map((order) => [order, t(order)])),
            choice("decimal", [["point", "1,200.50"], ["comma", "1.200,50"]])));
}
