/* The form that creates an event from a title, a start time and a new or existing seating plan. A preview shows how the node
 * interpreted the plan before anything is saved. */
import { fill, h } from "../../shared/dom.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { runCommand, fetchAll, dryRun } from "../data/ask.js";
import { fetchLayout, layoutOf } from "../data/layout.js";
import { localStart, plural } from "../data/words.js";
import { staffUrl, navigate } from "../parts/go.js";
import { runAction, errorBox } from "../parts/problem.js";

/** @typedef {import("../../shared/map/house.js").Layout} Layout */

const PREVIEW_DELAY_MS = 400, FILE_BYTES_MAX = 15 * 1024 * 1024;
/** The limit for workbooks is lower, because base64 encoding makes them a third larger. */
const WORKBOOK_BYTES_MAX = 11 * 1024 * 1024;
const EXAMPLE = "Stalls\nA 1-12\nB 1-14\nBalcony C: 1-8";

/** Converts a title to an event ID. For example, "Hamlet, the film!" becomes "hamlet-the-film".
 * @param {string} title */
const idOf = (title) => title.toLocaleLowerCase().normalize("NFKD").replace(/[^\p{L}\p{N}]+/gu, "-").replace(/^-+|-+$/g,
    "").slice(0, 40);

/** Reads a text file in any encoding that spreadsheets commonly export: UTF-16, UTF-8 or Windows-1252.
 * @param {File} file */
async function readText(file) {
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
        /** @param {...import("../../shared/dom.js").Child} content */
        showMessage(...content) {
            clear();
            fill(element, content);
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

/** The form fields that choose an existing chart or import a new seating plan. They keep the preview up to date. */
class PlanPicker {
    #text = h("textarea", { id: "plan", rows: 8, spellcheck: "false", placeholder: EXAMPLE, "aria-describedby": "plan-help" });
    #file = h("input", { type: "file", id: "file", accept: ".xlsx,.ods,.csv,.tsv,.txt,.json,text/*,application/json" });
    #hall = h("input", { id: "plan-hall", autocomplete: "off" });
    #sheet = h("input", { id: "plan-sheet", autocomplete: "off" });
    #columns = h("input", { id: "plan-columns", autocomplete: "off", placeholder: "row=Line,seat=3" });
    #optionFields = h("details", null, h("summary", null, "Import options"), h("label", null, "Hall (--hall)", this.#hall),
        h("label", null, "Sheet (--sheet)", this.#sheet), h("label", null, "Columns (--columns)", this.#columns));
    #importFields = h("div", { class: "stack" }, h("label", null, "Upload a plan", this.#file),
        h("label", null, "Or type it here", this.#text), h("p", { class: "small soft", id: "plan-help" },
            "Use a spreadsheet (.xlsx, .ods or CSV), lines such as A 1-24, or a plan from pretix or seats.io."),
        this.#optionFields);
    /** The uploaded workbook as a data: URL. Typing a plan discards it. */
    #workbook = "";
    #timer = 0;
    /** Counts preview requests, so that the response to an outdated one can be ignored. */
    #latestRequest = 0;
    #chart;
    #pane;

    /** @param {{ chart: string, seats: number }[]} charts @param {ReturnType<typeof preview>} pane */
    constructor(charts, pane) {
        this.#pane = pane;
        this.#chart = h("select", { id: "chart" }, h("option", { value: "" }, "New seating plan"),
            charts.map(({ chart, seats }) => h("option", { value: chart }, `${chart} (${plural(seats, "seat")})`)));
        this.elements = [h("label", null, "Seating plan", this.#chart), this.#importFields];
        this.#text.oninput = () => {
            if (this.#workbook) this.#file.value = this.#workbook = "";
            this.#schedulePreview();
        };
        this.#hall.oninput = this.#sheet.oninput = this.#columns.oninput = () => this.#schedulePreview();
        this.#chart.onchange = () => void this.updatePreview();
        this.#file.onchange = () => this.#loadFile();
    }

    /** Returns the chosen chart's ID, the uploaded workbook or the typed plan. It is empty if there is none. */
    source() { return this.#chart.value || this.#workbook || this.#text.value; }

    /** Returns the import options as command arguments. They do not apply to an existing chart. */
    importOptions() {
        return this.#chart.value ? {} : { hall: this.#hall.value.trim() || undefined,
            sheet: this.#sheet.value.trim() || undefined, columns: this.#columns.value.trim() || undefined };
    }

    /** Draws the chosen plan. The node parses a new plan in a dry run, and any error is shown instead of the map. */
    async updatePreview() {
        const request = ++this.#latestRequest, chart = this.#chart.value;
        this.#importFields.hidden = chart !== "";
        if (!this.source().trim()) {
            this.#pane.showMessage(h("p", { class: "soft" }, "A preview of the seating plan will appear here."));
            return;
        }
        try {
            /** @type {{ plan?: any, notes?: string[] }} */
            const parsed = chart ? {} : await dryRun("add-chart", { id: `preview-${Date.now()}`, plan: this.source(),
                full: true, ...this.importOptions() });
            const layout = chart ? await fetchLayout(chart) : layoutOf(parsed.plan);
            if (request === this.#latestRequest) this.#pane.show(layout, parsed.notes);
        } catch (error) {
            if (request !== this.#latestRequest) return;
            this.#pane.showMessage(errorBox(error));
            this.#optionFields.open = true;
        }
    }

    /** Updates the preview once the user has stopped typing. */
    #schedulePreview() {
        clearTimeout(this.#timer);
        this.#timer = setTimeout(() => this.updatePreview(), PREVIEW_DELAY_MS);
    }

    /** Reads the uploaded file and previews it. A text file is copied into the text field, where it can be edited. */
    async #loadFile() {
        const file = this.#file.files?.[0];
        if (!file) return;
        const binary = await isWorkbook(file), limit = binary ? WORKBOOK_BYTES_MAX : FILE_BYTES_MAX;
        if (file.size > limit) {
            this.#pane.showMessage(h("p", { class: "note bad", role: "alert" },
                `This file is too large. The limit is ${limit >> 20} MB.`));
            return;
        }
        this.#workbook = binary ? await dataUrlOf(file) : "";
        this.#text.value = binary ? "" : await readText(file);
        this.#hall.value = this.#sheet.value = this.#columns.value = "";
        await this.updatePreview();
    }
}

/** Returns an event ID that is based on a title and is not in use yet. @param {string} title @returns {Promise<string>} */
async function unusedEventId(title) {
    const used = new Set((await fetchAll("events")).map((/** @type {any} */ one) => one.event));
    const base = idOf(title) || "event";
    for (let n = 1; ; n++) {
        const id = n === 1 ? base : `${base}-${n}`;
        if (!used.has(id)) return id;
    }
}

/** Returns the form that creates the event and then opens it.
 * @param {PlanPicker} plan @param {boolean} hasPolicy Whether a policy is deployed, so that a ruleset can be chosen. */
function eventForm(plan, hasPolicy) {
    const title = h("input", { id: "title", required: true, maxlength: 200, autocomplete: "off" });
    const start = h("input", { id: "start", type: "datetime-local", required: true });
    const currency = h("input", { id: "currency", value: "EUR", maxlength: 3, size: 3, pattern: "[A-Za-z]{3}",
        title: "A three-letter currency code, such as EUR" });
    const ruleset = h("input", { id: "ruleset", autocomplete: "off" });
    const button = h("button", { class: "primary large" }, "Create event"), errorSlot = h("div");

    /** @param {SubmitEvent} submitted */
    function submit(submitted) {
        submitted.preventDefault();
        void runAction(button, errorSlot, async () => {
            const { event } = await runCommand("add-event", { id: await unusedEventId(title.value), chart: plan.source(),
                ...plan.importOptions(), rules: ruleset.value.trim() || undefined,
                currency: currency.value.toUpperCase() || undefined,
                attributes: { title: title.value.trim(), ...localStart(start.value) } });
            navigate(staffUrl("events", event));
        });
    }

    return h("form", { class: "stack", onsubmit: submit }, h("label", null, "Title", title),
        h("div", { class: "line fields" }, h("label", null, "Start time", start),
            h("label", { class: "short" }, "Currency", currency)),
        plan.elements,
        hasPolicy && h("details", null, h("summary", null, "Event-specific rules"), h("label", null, "Ruleset name", ruleset)),
        errorSlot, button);
}

export async function open() {
    const [charts, policies] = await Promise.all([fetchAll("charts"), runCommand("policies").catch(() => [])]);
    const pane = preview(), plan = new PlanPicker(charts, pane);
    await plan.updatePreview();
    return { title: "New event", close: pane.clear, element: h("div", { class: "stack" }, h("h1", null, "New event"),
        h("div", { class: "halves" }, eventForm(plan, policies.length > 0), pane.element)) };
}
