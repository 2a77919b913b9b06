/* The form with which staff choose where the seat map draws the sections of a chart, with a preview. */
import { announce, fill, h } from "../../shared/dom.js";
import { levelsOf } from "../../shared/map/levels.js";
import { createSeatMap } from "../../shared/seat_map.js";
import { seatName } from "../../shared/seat_names.js";
import { runCommand } from "../data/ask.js";
import { fetchLayout } from "../data/layout.js";
import { chartName } from "../data/words.js";
import { useStyles, useWords } from "../parts/assets.js";
import { runAction } from "../parts/problem.js";
import words from "../words/arrange.js";

/** @typedef {import("../../shared/map/house.js").Layout} Layout */
/** @typedef {"forward"|"back"|"left"|"right"} Direction */

const t = useWords(words);
useStyles("arrange");

/** @type {Record<Direction, string>} */
const ARROWS = { forward: "↑", back: "↓", left: "←", right: "→" };

/** Returns the names of a layout's sections and standing areas, grouped into levels, as the seat map draws them.
 * @param {Layout} layout
 * @param {string[][]} [chosen] The arrangement that staff have saved. Without it, the arrangement is guessed. */
function drawnLevels(layout, chosen) {
    /** @type {Parameters<typeof levelsOf>[0]} */
    const sections = new Map();
    for (const { section, row, seats } of layout.rows) {
        sections.set(section, [...sections.get(section) ?? [], { name: row, seats }]);
    }
    const areas = sections.size > 0 ? layout.areas.map(({ area }) => area) : [], levels = levelsOf(sections, chosen, areas);
    const inFront = areas.filter((name) => !levels.flat().includes(name));
    return inFront.length > 0 ? [inFront, ...levels] : levels;
}

/** Moves a section of the seat map one step. Returns the new levels (lines of sections that lie side by side), or
 * null if the section cannot move that way. A section that moves forward or back gets a new level of its own. If it
 * was already alone on its level, it joins the adjacent level instead.
 * @param {string[][]} before @param {string} name @param {Direction} direction */
function moved(before, name, direction) {
    const levels = before.map((level) => [...level]), levelIndex = levels.findIndex((level) => level.includes(name));
    const level = levels[levelIndex], position = level.indexOf(name);
    const step = direction === "forward" || direction === "left" ? -1 : 1;
    level.splice(position, 1);
    if (direction === "left" || direction === "right") {
        if (before[levelIndex][position + step] === undefined) return null; // It is already at the end of its level.
        level.splice(position + step, 0, name);
    } else if (level.length > 0) {
        // Other sections remain on the old level. Give the moved section a new level in front of them or behind them.
        levels.splice(levelIndex + Math.max(step, 0), 0, [name]);
    } else if (levels[levelIndex + step]) {
        levels[levelIndex + step].push(name);
    } else {
        return null;
    }
    return levels.filter((one) => one.length > 0);
}

/** The editor for the arrangement of a chart's sections. It has buttons that move each section, and a map that
 * previews the result. */
class Editor {
    list = h("ol", { class: "arrange-levels" });
    preview = h("div", { class: "map-place" });
    /** @type {string[][]} */
    levels = [];
    /** @type {ReturnType<typeof createSeatMap>|undefined} */
    map;

    /** @param {Layout} layout */
    constructor(layout) { this.layout = layout; }

    /** Returns a section's or standing area's name as the map shows it. @param {string} name */
    #shown = (name) => name.replaceAll("_", " ");

    /** Returns the button that moves a section in one direction. @param {string} name @param {Direction} direction */
    #moveButton(name, direction) {
        const next = moved(this.levels, name, direction), label = t(`move-${direction}`, { name: this.#shown(name) });
        return h("button", { type: "button", "aria-label": label, title: label, "aria-disabled": String(!next), onclick: () => {
            if (!next) return;
            this.show(next);
            [...this.list.querySelectorAll("button")].find((button) => button.title === label)?.focus();
            announce(next.map((level, i) => `${t("level", { number: i + 1 })}: ${level.map(this.#shown).join(", ")}`).join(". "));
        } }, ARROWS[direction]);
    }

    /** Shows the positions of the chart's sections, both as a list and as a seat map. Each element of `levels` lists
     * the names of sections that are drawn side by side.
     * @param {string[][]} levels */
    show(levels) {
        this.levels = levels;
        fill(this.list, levels.map((level, i) => h("li", null, h("h2", null, t("level", { number: i + 1 })),
            level.map((name) => h("div", { class: "arrange-section" }, h("bdi", null, this.#shown(name)),
                /** @type {Direction[]} */ (Object.keys(ARROWS)).map((direction) => this.#moveButton(name, direction)))))));
        this.map?.destroy();
        this.map = createSeatMap({ layout: { ...this.layout, levels }, taken: {}, name: t("preview"), onSelect() {},
            describe: (seat) => seatName({ ...seat, section: seat.row.section, row: seat.row.name }) });
        this.preview.append(this.map.element);
    }
}

/** Opens the view in which staff arrange the sections of a chart. @param {import("../staff.js").Context} context */
export async function open({ params: [chart] }) {
    const layout = await fetchLayout(chart), title = t("title", { chart: chartName(chart) }), editor = new Editor(layout);
    const errorSlot = h("div"), status = h("p", { role: "status", class: "soft" });
    editor.show(drawnLevels(layout, layout.levels));
    let saved = editor.levels; // The last saved arrangement. Each level is a list of sections that lie side by side.

    /** Returns a button that runs the command `arrange-chart` and shows the resulting arrangement.
     * @param {string} key The message key of the button's label.
     * @param {() => object} getArguments Returns the command's arguments other than `chart`. */
    function saveButton(key, getArguments) {
        const button = h("button", { type: "button", class: key === "save" && "primary" }, t(key));
        button.onclick = () => runAction(null, errorSlot, async () => {
            status.textContent = "";
            const { levels } = await runCommand("usher:arrange-chart", { chart, ...getArguments() });
            editor.show(drawnLevels(layout, levels));
            saved = editor.levels;
            status.textContent = t("saved");
        });
        return button;
    }
    editor.list.addEventListener("click", () => { status.textContent = ""; });
    let reasonKey = ""; // The key of the message that explains why there is nothing to arrange.
    if (layout.coordinates) reasonKey = "has-coordinates";
    else if (editor.levels.flat().length < 2) reasonKey = "one-section";
    const form = reasonKey ? h("p", { class: "note" }, t(reasonKey))
        : h("div", { class: "card stack" }, editor.list, errorSlot,
            h("div", { class: "actions" }, saveButton("save", () => ({ levels: editor.levels })),
                saveButton("reset", () => ({ reset: true })), status));
    return { title, wide: true, close: () => editor.map?.destroy(),
        unsaved: () => JSON.stringify(editor.levels) !== JSON.stringify(saved),
        element: h("div", { class: "stack" },
            h("header", { class: "page-head" }, h("div", null, h("h1", null, title), h("p", null, t("help")))),
            h("div", { class: "arrange" }, form, editor.preview)) };
}
