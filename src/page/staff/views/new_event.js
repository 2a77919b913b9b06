/* The form that creates an event from a title, a start time and a new or existing seating plan. A preview shows how the node
 * interpreted the plan before anything is saved. */
import { fill, h } from "../../shared/dom.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { ask, askAll, tryOut } from "../data/ask.js";
import { askLayout, layoutOf } from "../data/layout.js";
import { localStart, plural } from "../data/words.js";
import { addressOf, go } from "../parts/go.js";
import { carryOut, problemBox } from "../parts/problem.js";

/** @typedef {import("../../shared/map/house.js").Layout} Layout */

const READ_AFTER_MS = 400, FILE_BYTES_MAX = 15 * 1024 * 1024;
/** The limit for workbooks is lower, because base64 encoding makes them a third larger. */
const WORKBOOK_BYTES_MAX = 11 * 1024 * 1024;
const EXAMPLE = "Stalls\nA 1-12\nB 1-14\nBalcony C: 1-8";

/** Converts a title to an event ID. For example, "Hamlet, the film!" becomes "hamlet-the-film".
 * @param {string} title */
const idOf = (title) => title.toLocaleLowerCase().normalize("NFKD").replace(/[^\p{L}\p{N}]+/gu, "-").replace(/^-+|-+$/g,
    "").slice(0, 40);

/** Reads a text file in any encoding that spreadsheets commonly export: UTF-16, UTF-8 or Windows-1252.
 * @param {File} file */
async function textOf(file) {
    const bytes = new Uint8Array(await file.arrayBuffer());
    const utf16 = bytes[0] === 0xff && bytes[1] === 0xfe ? "utf-16le" : bytes[0] === 0xfe && bytes[1] === 0xff
        ? "utf-16be" : null;
    if (utf16) return new TextDecoder(utf16).decode(bytes);
    try {
        return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
    } catch {
        return new TextDecoder("windows-1252").decode(bytes);
    }
}

/** Returns whether a file is a ZIP archive (.xlsx, .ods) or an old .xls workbook. @param {File} file */
async function isWorkbook(file) {
    const start = new Uint8Array(await file.slice(0, 4).arrayBuffer()).join();
    return start === "80,75,3,4" || start === "208,207,17,224";
}

/** Returns a file as a base64 data: URL, which is how the node accepts workbooks.
 * @param {File} file @returns {Promise<string>} */
function dataUrlOf(file) {
    return new Promise((resolve, reject) => {
        const reader = new FileReader();
        reader.onload = () => resolve(String(reader.result));
        reader.onerror = () => reject(reader.error);
        reader.readAsDataURL(file);
    });
}

/** Creates the preview pane, which shows either a message or a seat map with its totals and import notes. */
function preview() {
    const element = h("section", { class: "preview", "aria-label": "Preview", "aria-live": "polite" });
    /** @type {ReturnType<typeof createSeatMap>|null} */
    let map = null;
    const clear = () => {
        map?.destroy();
        map = null;
    };
    return { element, clear,
        /** @param {...import("../../shared/dom.js").Child} words */
        say(...words) {
            clear();
            fill(element, words);
        },
        /** @param {Layout} layout @param {string[]} [notes] */
        show(layout, notes = []) {
            clear();
            const seats = layout.rows.reduce((sum, row) => sum + row.seats.length, 0);
            const categories = [...new Set([...layout.rows.flatMap((row) => row.seats.map((seat) => seat.category)),
                ...layout.areas.map((area) => area.category)])];
            map = createSeatMap({ layout, taken: {}, categories, name: "Seating plan preview",
                canSelect: () => false, onSelect() {},
                describe: (seat) => [seat.label, seat.row.section, seat.category].join(", ").replaceAll("_", " ") });
            fill(element, h("p", null, h("strong", null, plural(seats, "seat")), ` in ${plural(layout.rows.length, "row")}`,
                layout.areas.length > 0 && `, ${plural(layout.areas.length, "standing area")}`,
                categories.length > 1 && `; price categories: ${categories.join(", ")}`),
            notes.length > 0 && h("ul", { class: "note" }, notes.map((note) => h("li", null, note))),
                h("div", { class: "map-place" }, map.element));
        } };
}

export async function open() {
    const [names, policy] = await Promise.all([askAll("charts"), ask("policies").catch(() => [])]);
    const house = preview(), fault = h("div");
    const title = h("input", { id: "title", required: true, maxlength: 200, autocomplete: "off" });
    const start = h("input", { id: "start", type: "datetime-local", required: true });
    const currency = h("input", { id: "currency", value: "EUR", maxlength: 3, size: 3, pattern: "[A-Za-z]{3}",
        title: "A three-letter currency code, such as EUR" });
    const rules = h("input", { id: "ruleset", autocomplete: "off" });
    const chart = h("select", { id: "chart" }, h("option", { value: "" }, "New seating plan"),
        names.map((/** @type {any} */ one) => h("option", { value: one.chart }, `${one.chart} (${plural(one.seats, "seat")})`)));
    const plan = h("textarea", { id: "plan", rows: 8, spellcheck: "false", placeholder: EXAMPLE,
        "aria-describedby": "plan-help" });
    const file = h("input", { type: "file", id: "file",
        accept: ".xlsx,.ods,.csv,.tsv,.txt,.json,text/*,application/json" });
    const hall = h("input", { id: "plan-hall", autocomplete: "off" });
    const sheet = h("input", { id: "plan-sheet", autocomplete: "off" });
    const columns = h("input", { id: "plan-columns", autocomplete: "off", placeholder: "row=Line,seat=3" });
    const choices = h("details", null, h("summary", null, "Import options"), h("label", null, "Hall (--hall)", hall),
        h("label", null, "Sheet (--sheet)", sheet), h("label", null, "Columns (--columns)", columns));
    /** The chosen workbook as a data: URL. Typing a plan replaces it. */
    let workbook = "";
    const planOptions = () => chart.value ? {} : { hall: hall.value.trim() || undefined,
        sheet: sheet.value.trim() || undefined, columns: columns.value.trim() || undefined };
    const own = h("div", { class: "stack" }, h("label", null, "Upload a plan", file), h("label", null, "Or type it here", plan),
        h("p", { class: "small soft", id: "plan-help" },
            "Use a spreadsheet (.xlsx, .ods or CSV), lines such as A 1-24, or a plan from pretix or seats.io."), choices);
    const add = h("button", { class: "primary large" }, "Create event");
    /** @type {ReturnType<typeof setTimeout>|undefined} */
    let timer;
    let turn = 0;

    async function read() {
        const mine = ++turn;
        own.hidden = chart.value !== "";
        if (!chart.value && !workbook && !plan.value.trim()) {
            house.say(h("p", { class: "soft" }, "A preview of the seating plan will appear here."));
            return;
        }
        try {
            /** @type {{ plan?: any, notes?: string[] }} */
            const answer = chart.value ? {} : await tryOut("add-chart", { id: `preview-${Date.now()}`,
                plan: workbook || plan.value, full: true, ...planOptions() });
            const layout = chart.value ? await askLayout(chart.value) : layoutOf(answer.plan);
            if (mine === turn) house.show(layout, answer.notes);
        } catch (error) {
            if (mine !== turn) return;
            house.say(problemBox(error));
            choices.open = true;
        }
    }
    function soonRead() {
        clearTimeout(timer);
        timer = setTimeout(read, READ_AFTER_MS);
    }
    plan.oninput = () => {
        if (workbook) file.value = workbook = "";
        soonRead();
    };
    hall.oninput = sheet.oninput = columns.oninput = soonRead;
    chart.onchange = () => void read();
    file.onchange = async () => {
        const chosen = file.files?.[0];
        if (!chosen) return;
        const binary = await isWorkbook(chosen), limit = binary ? WORKBOOK_BYTES_MAX : FILE_BYTES_MAX;
        if (chosen.size > limit) {
            house.say(h("p", { class: "note bad", role: "alert" },
                `This file is too large. The limit is ${limit >> 20} MB.`));
            return;
        }
        workbook = binary ? await dataUrlOf(chosen) : "";
        plan.value = binary ? "" : await textOf(chosen);
        hall.value = sheet.value = columns.value = "";
        await read();
    };
    /** A free id made of the title. @returns {Promise<string>} */
    async function freeId() {
        const taken = new Set((await askAll("events")).map((/** @type {any} */ one) => one.event));
        const base = idOf(title.value) || "event";
        for (let n = 1; ; n++) {
            const id = n === 1 ? base : `${base}-${n}`;
            if (!taken.has(id)) return id;
        }
    }
    const form = h("form", { class: "stack", onsubmit(/** @type {SubmitEvent} */ event) {
        event.preventDefault();
        void carryOut(add, fault, async () => {
            const made = await ask("add-event", { id: await freeId(), chart: chart.value || workbook || plan.value,
                ...planOptions(), rules: rules.value.trim() || undefined,
                currency: currency.value.toUpperCase() || undefined, attributes: { title: title.value.trim(),
                    ...localStart(start.value) } });
            go(addressOf("events", made.event));
        });
    } }, h("label", null, "Title", title), h("div", { class: "line fields" }, h("label", null, "Start time", start),
        h("label", { class: "short" }, "Currency", currency)),
    h("label", null, "Seating plan", chart), own,
    policy.length > 0 && h("details", null, h("summary", null, "Event-specific rules"),
        h("label", null, "Ruleset name", rules)), fault, add);
    await read();
    return { title: "New event", close: house.clear, element: h("div", { class: "stack" }, h("h1", null, "New event"),
        h("div", { class: "halves" }, form, house.element)) };
}
