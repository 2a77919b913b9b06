/* Draws a seat map as SVG. Seats of a row that look the same share one path, so 20,000 seats need only a few hundred elements,
 * and a change redraws a single row. Seat numbers and cells (the elements for clicks and screen readers) are created only for the
 * rows that the caller asks for. */
import { svg } from "../dom.js";
import { say } from "../text.js";

/** @typedef {import("./house.js").House} House */
/** @typedef {import("./house.js").Seat} Seat */
/** @typedef {import("./house.js").Row} Row */
/** @typedef {import("./house.js").Box} Box */

export const UNIT = 20; // SVG units per seat width.
const COLOURS = 8;

/** Formats a coordinate with at most one decimal place, to keep paths short. @param {number} n */
const short = (n) => String(Math.round(n * 10) / 10);

/** @type {Map<string, string>} */
const shapes = new Map();

/** Returns the outline of a seat with a rounded back, as SVG path commands relative to the seat's center.
 * @param {number} half Half the seat's size, in seat widths. @param {number} turn The rotation in radians. */
function shapeOf(half, turn) {
    const key = `${half} ${turn.toFixed(2)}`;
    const known = shapes.get(key);
    if (known) return known;
    const cos = Math.cos(turn), sin = Math.sin(turn), s = half * UNIT, front = s * 0.36, back = s * 0.72;
    /** @param {number} x @param {number} y */
    const to = (x, y) => `${short(x * cos - y * sin)} ${short(x * sin + y * cos)}`;
    const path = `m${to(-s + front, -s)}l${to(2 * s - 2 * front, 0)}q${to(front, 0)} ${to(front, front)}`
        + `l${to(0, 2 * s - front - back)}q${to(0, back)} ${to(-back, back)}l${to(-2 * s + 2 * back, 0)}`
        + `q${to(-back, 0)} ${to(-back, -back)}l${to(0, -2 * s + front + back)}q${to(0, -front)} ${to(front, -front)}z`;
    shapes.set(key, path);
    return path;
}

// Icons that are drawn on seats, as path commands relative to the seat's center.
const TICK = "m-3.7 .3l2.6 2.7l4.9-5.5";
const WHEELCHAIR = "m-1.4-5.4h.01m-.01 2.6v3.5h3.6l1.6 3.2m-5.2-4.8h2.8m-4-.9a3 3 0 1 0 4.1 4.3";

/** Callbacks that decide how each seat is drawn and labeled.
 * @typedef {{ stateOf(seat: Seat): string, colourOf(place: { category: string }): number, describe(seat: Seat): string,
 *   isSelected(seat: Seat): boolean, canSelect(seat: Seat): boolean }} Looks */

/** The SVG elements of one row. `numbers` and `cells` are null while the row does not need them.
 * @typedef {{ row: Row, group: SVGGElement, box: Box, paths: Map<string, SVGPathElement>, numbers: SVGGElement|null,
 *   cells: SVGGElement|null }} DrawnRow */

/** The groups that hold the seat numbers and the cells of all rows.
 * @typedef {{ numbers: SVGGElement, cells: SVGGElement }} Layers */
/** @typedef {(row: Row, box: Box) => boolean} RowFilter */

/** Returns the path data for a row's seats and icons, keyed by the CSS classes of each path.
 * @param {Row} row @param {Looks} looks @returns {Map<string, string>} */
function pathDataOf(row, looks) {
    const data = new Map();
    /** @param {string} name @param {string} path */
    const add = (name, path) => data.set(name, (data.get(name) ?? "") + path);
    for (const seat of row.seats) {
        const at = `M${short(seat.x * UNIT)} ${short(seat.y * UNIT)}`;
        const state = looks.stateOf(seat), selected = looks.isSelected(seat);
        const free = state === "free" || selected;
        const name = selected ? "seat selected" : free ? `seat free c${looks.colourOf(seat) % COLOURS}` : `seat ${state}`;
        add(name, at + shapeOf(selected ? 0.46 : free ? 0.42 : 0.25, seat.turn));
        if (selected) add("sign selected", at + TICK);
        else if (free && seat.accessible) add("sign", at + WHEELCHAIR);
    }
    return data;
}

/** Draws the seats of a row, reusing its existing path elements. @param {DrawnRow} drawn @param {Looks} looks */
function paintSeats(drawn, looks) {
    const data = pathDataOf(drawn.row, looks);
    for (const [name, path] of drawn.paths) if (!data.has(name)) path.setAttribute("d", "");
    for (const [name, commands] of data) {
        let path = drawn.paths.get(name);
        if (!path) {
            path = svg("path", { class: name });
            drawn.paths.set(name, path);
            if (name.startsWith("sign")) drawn.group.append(path); else drawn.group.prepend(path);
        }
        path.setAttribute("d", commands);
    }
}

/** Draws the numbers of a row's available seats, and the row's name at both ends. @param {Row} row @param {Looks} looks */
function drawNumbers(row, looks) {
    const group = svg("g");
    for (const seat of row.seats) {
        if (looks.stateOf(seat) !== "free" || looks.isSelected(seat) || seat.accessible) continue;
        group.append(svg("text", { x: short(seat.x * UNIT), y: short(seat.y * UNIT + 0.4) }, seat.number));
    }
    const first = row.seats[0], last = row.seats.at(-1);
    if (first && last && !first.table) {
        const side = first.x <= last.x ? 1 : -1;
        for (const [seat, offset] of /** @type {[Seat, number][]} */ ([[first, -side], [last, side]])) {
            group.append(svg("text", { class: "row-name", x: short((seat.x + offset * Math.cos(seat.turn)) * UNIT),
                y: short((seat.y + offset * Math.sin(seat.turn)) * UNIT + 0.4) }, row.name));
        }
    }
    return group;
}

/** Sets the accessible name and state of a seat's cell. @param {Element} cell @param {Seat} seat @param {Looks} looks */
function labelCell(cell, seat, looks) {
    cell.setAttribute("aria-label", looks.describe(seat));
    cell.setAttribute("aria-selected", String(looks.isSelected(seat)));
    cell.setAttribute("aria-disabled", String(!looks.canSelect(seat)));
}

/** Returns an ARIA grid row with one focusable cell per seat. @param {Row} row @param {Looks} looks */
function createCells(row, looks) {
    const group = svg("g", { role: "row", "aria-label": say("row", { row: row.name }), "aria-rowindex": row.index + 1 });
    row.seats.forEach((seat, at) => {
        const cell = svg("rect", { class: "cell", role: "gridcell", tabindex: -1, "aria-colindex": at + 1,
            "data-row": row.index, "data-at": at, x: short((seat.x - 0.5) * UNIT), y: short((seat.y - 0.5) * UNIT),
            width: UNIT, height: UNIT, rx: 5 });
        labelCell(cell, seat, looks);
        group.append(cell);
    });
    return group;
}

/** Redraws a row's seats, and its numbers and cells if it has any. @param {DrawnRow} drawn @param {Looks} looks */
function repaintRow(drawn, looks) {
    paintSeats(drawn, looks);
    if (drawn.numbers) {
        const numbers = drawNumbers(drawn.row, looks);
        drawn.numbers.replaceWith(numbers);
        drawn.numbers = numbers;
    }
    const cells = drawn.cells?.children;
    if (cells) drawn.row.seats.forEach((seat, at) => labelCell(cells[at], seat, looks));
}

/** Adds numbers and cells to the rows that need them, and removes them from the others. It adds them to at most `limit`
 * rows, and returns false if more rows are waiting.
 * @param {DrawnRow[]} rows @param {Layers} layers @param {Looks} looks
 * @param {{ needsNumbers: RowFilter, needsCells: RowFilter, limit: number }} options */
function updateDetails(rows, layers, looks, { needsNumbers, needsCells, limit }) {
    let added = 0;
    for (const drawn of rows) {
        const numbers = needsNumbers(drawn.row, drawn.box), cells = needsCells(drawn.row, drawn.box);
        if (!numbers && drawn.numbers) {
            drawn.numbers.remove();
            drawn.numbers = null;
        }
        if (!cells && drawn.cells) {
            drawn.cells.remove();
            drawn.cells = null;
        }
        if ((numbers && !drawn.numbers) || (cells && !drawn.cells)) {
            if (added++ >= limit) return false;
            if (numbers && !drawn.numbers) layers.numbers.append(drawn.numbers = drawNumbers(drawn.row, looks));
            if (cells && !drawn.cells) insertRow(layers.cells, drawn.cells = createCells(drawn.row, looks));
        }
    }
    return true;
}

/** Draws a venue and returns the SVG element with methods that update it. @param {House} house @param {Looks} looks */
export function createPicture(house, looks) {
    const { box } = house;
    /** @type {DrawnRow[]} */
    const rows = house.rows.map((row) => ({ row, group: svg("g"), box: rowBox(row), paths: new Map(), numbers: null,
        cells: null }));
    const layers = { numbers: svg("g", { class: "numbers", "aria-hidden": "true" }), cells: svg("g", { class: "cells" }) };
    const notes = house.areas.map((area) => svg("text", { class: "area-note", x: (area.left + area.right) / 2 * UNIT,
        y: ((area.top + area.bottom) / 2 + 0.9) * UNIT }));
    const background = svg("g", { class: "around", "aria-hidden": "true" }, surroundings(house),
        house.areas.map((area) => areaOf(area, looks.colourOf(area) % COLOURS)), notes);
    const viewBox = [box.left, box.top, box.right - box.left, box.bottom - box.top].map((n) => n * UNIT).join(" ");
    const element = svg("svg", { viewBox, role: "presentation" }, background,
        svg("g", { class: "rows", "aria-hidden": "true" }, rows.map((drawn) => drawn.group)), layers.numbers, layers.cells);
    for (const drawn of rows) paintSeats(drawn, looks);

    return {
        element,
        /** Redraws the rows with the given indexes. @param {Iterable<number>} indexes */
        repaint(indexes) {
            for (const index of indexes) repaintRow(rows[index], looks);
        },
        /** @param {Parameters<typeof updateDetails>[3]} options */
        updateDetails: (options) => updateDetails(rows, layers, looks, options),
        /** Returns a seat's cell, and creates the cells of its row if necessary. @param {Seat} seat */
        cellOf(seat) {
            const drawn = rows[seat.row.index];
            if (!drawn.cells) insertRow(layers.cells, drawn.cells = createCells(drawn.row, looks));
            return /** @type {SVGRectElement} */ (drawn.cells.children[seat.row.seats.indexOf(seat)]);
        },
        /** Sets the caption under a standing area's name. @param {string} name @param {string} text */
        noteArea(name, text) {
            const at = house.areas.findIndex((area) => area.area === name);
            if (at >= 0) notes[at].textContent = text;
        },
    };
}

/** Inserts a row of cells in chart order, because screen readers read the rows in document order.
 * @param {SVGGElement} cells @param {SVGGElement} row */
function insertRow(cells, row) {
    const index = Number(row.getAttribute("aria-rowindex"));
    let next = cells.lastElementChild, behind = null;
    while (next && Number(next.getAttribute("aria-rowindex")) > index) [behind, next] = [next, next.previousElementSibling];
    cells.insertBefore(row, behind);
}

/** Returns the bounds of a row, including space for the row name at both ends.
 * @param {Row} row @returns {Box} */
function rowBox(row) {
    const box = { left: Infinity, top: Infinity, right: -Infinity, bottom: -Infinity };
    for (const { x, y } of row.seats) {
        box.left = Math.min(box.left, x - 1.5);
        box.right = Math.max(box.right, x + 1.5);
        box.top = Math.min(box.top, y - 0.5);
        box.bottom = Math.max(box.bottom, y + 0.5);
    }
    return box;
}

/** Draws a standing area with its name. @param {import("./house.js").Area} area @param {number} colour */
function areaOf(area, colour) {
    const x = area.left * UNIT, y = area.top * UNIT;
    return svg("g", {}, svg("rect", { class: `area c${colour}`, x, y, width: (area.right - area.left) * UNIT,
        height: (area.bottom - area.top) * UNIT, rx: 10 }),
        svg("text", { class: "area-name", x: (area.left + area.right) / 2 * UNIT,
            y: ((area.top + area.bottom) / 2 - 0.3) * UNIT }, area.area));
}

/** Draws the stage, the tables and the section names. @param {House} house */
function surroundings(house) {
    const { stage, sections, tables } = house;
    const wide = (stage.right - stage.left) * UNIT, high = (stage.bottom - stage.top) * UNIT;
    const x = stage.left * UNIT, y = stage.top * UNIT, dip = high * 0.5;
    const shape = stage.turned ? `M${x} ${y + high}v${-high + dip}q${wide / 2} ${-dip * 1.6} ${wide} 0v${high - dip}z`
        : `M${x} ${y}h${wide}v${high - dip}q${-wide / 2} ${dip * 1.6} ${-wide} 0z`;
    const drawing = [svg("path", { class: "stage", d: shape }),
        svg("text", { class: "stage-name", x: x + wide / 2, y: y + high * 0.52 }, say("stage"))];
    for (const table of tables) {
        drawing.push(svg("circle", { class: "table", cx: table.x * UNIT, cy: table.y * UNIT, r: table.radius * UNIT }),
            svg("text", { class: "table-name", x: table.x * UNIT, y: table.y * UNIT }, table.name));
    }
    if (sections.length > 1) {
        for (const section of sections) {
            drawing.push(svg("text", { class: "section-name", x: (section.left + section.right) / 2 * UNIT,
                y: (section.top - 0.75) * UNIT }, section.name));
        }
    }
    return drawing;
}
