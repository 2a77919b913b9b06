/* The dialog in which staff edit a seating plan: they select seats on the map to change them, and list standing areas. */
import { h, submit } from "../../shared/dom.js";
import { field } from "../../shared/form.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { dryRun } from "../data/ask.js";
import { layoutOf } from "../data/layout.js";
import { shortSeats } from "../data/words.js";
import { useStyles, useWords } from "./assets.js";
import { confirmDialog, runAction } from "./problem.js";
import words from "../words/plan_editor.js";

/** @typedef {import("../data/layout.js").Chart} Chart */
/** @typedef {import("../data/layout.js").ChartSeat} ChartSeat */

const t = useWords(words);
useStyles("plan_editor");

const MARKS = /** @type {const} */ (["accessible", "companion", "restricted"]);

/** The name of an area cannot contain spaces. @param {HTMLInputElement} input */
const nameIn = (input) => input.value.trim().replace(/\s+/g, "_");

/** @param {string} key @param {() => void} onclick */
const button = (key, onclick) => h("button", { type: "button", onclick }, t(key));

/** The map, and the controls that change its selected seats. */
class SeatEditor {
    /** @type {Set<string>} */
    #selected = new Set();
    /** @type {ReturnType<typeof createSeatMap>|undefined} */
    map;
    place = h("div", { class: "map-place" });
    #scope = h("select", null, ["seat", "row", "section"].map((value) => h("option", { value }, t(`scope-${value}`))));
    #status = h("p", { role: "status" });
    #totals = h("p", { class: "soft small" });
    #known = h("datalist", { id: "plan-categories" });
    #front = h("select", { onchange: () => this.draw() },
        ["stage", "screen"].map((value) => h("option", { value }, t(`front-${value}`))));

    /** @param {Chart["sections"]} sections They are changed in place. @param {string[][]} [levels]
     * @param {Chart["front"]} [front] */
    constructor(sections, levels, front) {
        this.#front.value = front ?? "stage";
        this.levels = levels;
        this.sections = sections;
        const category = h("input", { list: this.#known.id, autocomplete: "off" });
        const mark = h("select", null, ["unchanged", "ordinary", ...MARKS].map((value) => h("option", { value }, t(value))));
        this.form = h("form", { class: "stack" }, field(t("front"), this.#front, { help: t("front-help") }),
            h("label", null, t("scope"), this.#scope), this.#status,
            h("div", { class: "line fields" }, h("label", null, t("category"), category), h("label", null, t("kind"), mark)),
            h("div", { class: "line" }, h("button", null, t("apply")), button("remove-seats", () => this.#remove())),
            this.#totals, this.#known);
        this.form.onsubmit = (submitted) => {
            submitted.preventDefault();
            if (this.#selected.size === 0) return;
            for (const seat of this.#seats().filter(({ label }) => this.#selected.has(label))) {
                seat.category = category.value.trim() || seat.category;
                if (mark.value !== "unchanged") for (const one of MARKS) seat[one] = one === mark.value || undefined;
            }
            category.value = "";
            mark.value = "unchanged";
            this.draw();
        };
    }

    /** @returns {Chart["front"]} */
    front() { return this.#front.value === "screen" ? "screen" : undefined; }

    #seats() { return this.sections.flatMap(({ rows }) => rows.flatMap((row) => row.seats)); }

    #remove() {
        const isRemoved = (/** @type {ChartSeat} */ seat) => this.#selected.has(seat.label);
        for (const section of this.sections) {
            for (const row of section.rows) {
                // The seats on both sides of a gap must not become neighbors.
                row.seats.forEach((seat, i) => { if (i > 0 && isRemoved(seat)) row.seats[i - 1].aisle_after = true; });
                row.seats = row.seats.filter((seat) => !isRemoved(seat));
            }
            section.rows = section.rows.filter((row) => row.seats.length > 0);
        }
        this.draw();
    }

    /** @param {import("../../shared/seat_map.js").MapSeat} clicked */
    #toggle(clicked) {
        const scope = this.#scope.value;
        const seats = scope === "seat" ? [clicked] : scope === "row" ? clicked.row.seats
            : [...this.map?.seats.values() ?? []].filter((seat) => seat.row.section === clicked.row.section);
        for (const { label } of seats) this.#selected[clicked.selected ? "delete" : "add"](label);
        this.map?.select([...this.#selected]);
        this.#status.textContent = t("selected", { count: this.#selected.size });
    }

    /** Draws the seats with none selected. */
    draw() {
        /** @type {Map<string, number>} */
        const counts = new Map();
        for (const { category } of this.#seats()) counts.set(category, (counts.get(category) ?? 0) + 1);
        this.#selected.clear();
        this.#status.textContent = t("select");
        this.#totals.textContent = [...counts].map(([name, count]) => `${name}: ${count}`).join(" · ");
        this.#known.replaceChildren(...[...counts.keys()].map((value) => h("option", { value })));
        this.map?.destroy();
        this.map = undefined;
        this.form.hidden = this.place.hidden = counts.size === 0;
        if (counts.size === 0) return;
        const layout = layoutOf({ sections: this.sections, areas: [], front: this.front() }, this.levels);
        this.map = createSeatMap({ layout, taken: {}, name: t("map"),
            onSelect: (seat) => this.#toggle(seat),
            describe: (seat) => [shortSeats(seat.label), seat.category,
                ...MARKS.filter((one) => seat[one]).map((one) => t(one))].join(", ") });
        this.place.append(this.map.element);
    }
}

/** Creates the fields of the standing areas. @param {Partial<Chart["areas"][0]>[]} areas */
function areaFields(areas) {
    const list = h("div", { class: "stack" }), more = button("add-area", () => add({}).focus());
    /** @type {Set<() => Chart["areas"][0]>} */
    const readers = new Set();
    /** @param {Partial<Chart["areas"][0]>} area */
    function add(area) {
        const name = h("input", { required: true, value: area.name?.replaceAll("_", " ") ?? "",
            oninput() { category.placeholder = name.value; } });
        const capacity = h("input", { type: "number", required: true, min: 1, value: area.capacity ?? "" });
        // Buyers see the category, so by default it has the venue's own word for the area.
        const category = h("input", { list: "plan-categories", value: area.category ?? "" });
        const read = () => ({ name: nameIn(name), capacity: capacity.valueAsNumber,
            category: category.value.trim() || name.value.trim() });
        const row = h("div", { class: "plan-area", role: "group", "aria-label": t("area") },
            h("label", null, t("area-name"), name),
            h("label", null, t("capacity"), capacity), h("label", null, t("category"), category));
        row.append(button("remove-area", () => {
            readers.delete(read);
            row.remove();
            more.focus();
        }));
        readers.add(read);
        list.append(row);
        return name;
    }
    areas.forEach(add);
    return { elements: [list, more], read: () => [...readers].map((read) => read()) };
}

/** Lets the user edit a copy of a plan. Resolves to the new plan as JSON, which the node has accepted, or to "" if the user
 * cancels or changes nothing.
 * @param {{ sections: Chart["sections"], areas: Partial<Chart["areas"][0]>[], front?: Chart["front"] }} plan
 * @param {string[][]} [levels] The arrangement of its sections. @returns {Promise<string>} */
export function editPlan(plan, levels) {
    const seats = new SeatEditor(structuredClone(plan.sections), levels, plan.front);
    const areas = areaFields(plan.areas), errorSlot = h("div");
    const read = () => JSON.stringify({ sections: seats.sections.filter(({ rows }) => rows.length > 0), areas: areas.read(),
        front: seats.front() });
    const original = read();
    const form = h("form", { class: "stack" }, areas.elements, errorSlot, h("p", { class: "soft small" }, t("copy")),
        h("div", { class: "line end" }, button("cancel", cancel), h("button", { class: "primary" }, t("use"))));
    const dialog = h("dialog", { class: "plan-editor", "aria-labelledby": "plan-editor" },
        h("h2", { id: "plan-editor" }, t("title")),
        h("div", null, seats.place, h("div", { class: "stack" }, seats.form, form)));
    async function cancel() {
        if (read() === original || await confirmDialog(t("discard-question"), t("discard"))) dialog.close("");
    }
    dialog.oncancel = (event) => {
        event.preventDefault();
        void cancel();
    };
    form.onsubmit = (submitted) => {
        submitted.preventDefault();
        submit(seats.form); // A change that was typed for the selected seats must not be lost.
        void runAction(null, errorSlot, async () => {
            const edited = read();
            await dryRun("add-chart", { id: `preview-${Date.now()}`, plan: edited });
            dialog.close(edited === original ? "" : edited);
        });
    };
    document.body.append(dialog);
    dialog.showModal();
    seats.draw();
    if (!seats.map) form.querySelector("input")?.focus();
    return new Promise((resolve) => {
        dialog.onclose = () => {
            seats.map?.destroy();
            dialog.remove();
            resolve(dialog.returnValue);
        };
    });
}
