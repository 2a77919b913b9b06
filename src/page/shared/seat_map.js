/* The interactive seat map, which supports mouse, touch, keyboard and screen readers. The whole map is one tab stop. Arrow keys
 * move between seats, and with Shift they skip to the next available seat. Home and End move to the ends of a row, Page Up and
 * Page Down move between sections, + and - zoom, and 0 shows all seats.
 *
 * A seat's state is never shown by color alone: unavailable seats are smaller, and selected seats have a check mark. */
import { h } from "./dom.js";
import { placeHouse } from "./map/house.js";
import { createPicture } from "./map/paint.js";
import { seatByKey } from "./map/steps.js";
import { createView } from "./map/view.js";
import { say } from "./text.js";

/** @typedef {import("./map/house.js").Layout} Layout */
/** @typedef {import("./map/house.js").Seat} HouseSeat */
/** @typedef {import("./map/house.js").Area} Area */
/** A seat as it is passed to the callbacks. `state` is "free" or the seat's value in `taken`. `mine` is true if the current
 * customer holds the seat.
 * @typedef {HouseSeat & { state: string, selected: boolean, mine: boolean }} MapSeat */
/** @typedef {object} Options
 * @property {Layout} layout
 * @property {Record<string, string>} taken The state of every seat that is not available, by label.
 * @property {(seat: MapSeat) => string} describe Returns a seat's accessible name, such as "Row C, seat 4, available".
 * @property {(seat: MapSeat) => string} [hint] Returns a seat's tooltip. The default is the accessible name.
 * @property {(seat: MapSeat) => void} onSelect Called when the user clicks a seat or presses Enter or Space on it.
 * @property {(area: Area) => void} [onArea] Called when the user clicks a standing area.
 * @property {Set<string>} [selected] The labels of the seats that are selected initially.
 * @property {Set<string>} [mine] The labels of the customer's own seats, which are treated as available.
 * @property {(seat: MapSeat) => boolean} [canSelect] By default, available and selected seats respond to clicks.
 * @property {string[]} [categories] The order in which categories are assigned colors. The default is the chart's order.
 * @property {string} [name] The accessible name of the map. */

const CLICK_PX = 22; // The smallest seat that a finger can hit reliably. Tapping a smaller seat zooms in instead.
const NUMBER_PX = 19; // The smallest seat that shows its number. The digits are then 9 px high.
const SMALL_HOUSE = 1500; // Up to this many seats, screen readers can reach every seat at any zoom level.
const ROWS_AT_ONCE = 12; // How many rows of a large map get their numbers and cells in one animation frame.

/** @param {Options} options */
export function createSeatMap(options) {
    const house = placeHouse(options.layout);
    const selected = new Set(options.selected), mine = new Set(options.mine);
    /** @type {Map<string, string>} */
    let taken = new Map(Object.entries(options.taken));
    const byLabel = new Map(house.seats.map((seat) => [seat.label, seat]));
    const categories = [...new Set([...options.categories ?? [], ...house.seats.map((seat) => seat.category)])];
    const colours = new Map(categories.map((name, i) => [name, i]));

    /** @param {HouseSeat} seat */
    const stateOf = (seat) => mine.has(seat.label) ? "free" : taken.get(seat.label) ?? "free";
    /** @param {HouseSeat} seat @returns {MapSeat} */
    const shown = (seat) => ({ ...seat, state: taken.get(seat.label) ?? "free", selected: selected.has(seat.label),
        mine: mine.has(seat.label) });
    /** @param {HouseSeat} seat */
    const canSelect = (seat) => options.canSelect ? options.canSelect(shown(seat))
        : selected.has(seat.label) || stateOf(seat) === "free";

    const picture = createPicture(house, { stateOf, canSelect, isSelected: (seat) => selected.has(seat.label),
        colourOf: (seat) => colours.get(seat.category) ?? 0, describe: (seat) => options.describe(shown(seat)) });
    const hint = h("div", { class: "map-hint", "aria-hidden": "true", hidden: true });
    const grid = h("div", { class: "map-frame", role: "grid", "aria-label": options.name ?? say("map"),
        "aria-rowcount": house.rows.length, "aria-multiselectable": "true" });
    grid.append(picture.element);
    const button = (/** @type {string} */ sign, /** @type {string} */ name, /** @type {() => void} */ onclick) =>
        h("button", { type: "button", tabindex: -1, "aria-label": name, title: name, onclick }, sign);
    const element = h("div", { class: "seat-map" }, grid, hint, h("div", { class: "map-buttons" },
        button("+", say("zoom-in"), () => view.zoom(1.6)), button("−", say("zoom-out"), () => view.zoom(1 / 1.6)),
        button("⤢", say("zoom-all"), () => view.fit())));

    // ---- What is seen has numbers and can be clicked --------------------------------------------
    let current = house.seats.find((seat) => stateOf(seat) === "free") ?? house.seats[0];
    let column = current?.x ?? 0;
    let seen = { left: 0, top: 0, right: 0, bottom: 0 }, seatPx = 0, frame = 0;
    /** @type {HouseSeat|undefined} the one under the mouse */
    let hinted;
    /** @type {Set<number>} */
    const changed = new Set();

    function work() {
        frame = 0;
        if (changed.size > 0) picture.repaint(changed);
        if (hinted && changed.has(hinted.row.index)) hint.textContent = (options.hint ?? options.describe)(shown(hinted));
        changed.clear();
        const isSeen = (/** @type {typeof seen} */ box) => box.right > seen.left && box.left < seen.right
            && box.bottom > seen.top && box.top < seen.bottom;
        const small = house.seats.length <= SMALL_HOUSE;
        const done = picture.equip((_, box) => seatPx >= NUMBER_PX && isSeen(box), (row, box) => small
            || row === current?.row || (seatPx >= CLICK_PX * 0.7 && isSeen(box)), small ? 60 : ROWS_AT_ONCE);
        if (current) picture.cellOf(current).setAttribute("tabindex", "0");
        if (!done) plan();
    }
    function plan() { frame ||= requestAnimationFrame(work); }

    const view = createView(grid, picture.element, house.box, house.seats.length > SMALL_HOUSE, (box, px) => {
        [seen, seatPx] = [box, px];
        element.classList.toggle("far", px < NUMBER_PX);
        plan();
    });

    // ---- Hands ---------------------------------------------------------------------------------
    /** @param {EventTarget|null} target @returns {HouseSeat|undefined} */
    function seatAt(target) {
        const cell = target instanceof Element ? target.closest(".cell") : null;
        return cell ? house.rows[Number(cell.getAttribute("data-row"))].seats[Number(cell.getAttribute("data-at"))] : undefined;
    }
    /** @param {HouseSeat} seat */
    function makeCurrent(seat) {
        if (current) picture.cellOf(current).setAttribute("tabindex", "-1");
        current = seat;
        const cell = picture.cellOf(seat);
        cell.setAttribute("tabindex", "0");
        return cell;
    }
    /** @param {MouseEvent} event the point in the house, in seat widths */
    function placeOf(event) {
        const box = picture.element.getBoundingClientRect();
        return { x: house.box.left + (event.clientX - box.left) / view.seatPx(),
            y: house.box.top + (event.clientY - box.top) / view.seatPx() };
    }
    /** The seat at a point of the house. @param {{ x: number, y: number }} point */
    const nearest = ({ x, y }) => house.seats.find((seat) => Math.abs(seat.x - x) < 0.5 && Math.abs(seat.y - y) < 0.5);
    grid.addEventListener("click", (event) => {
        if (event.detail > 0 && view.wasDragged()) return;
        // A quick hand is there before the cells are.
        const seat = seatAt(event.target) ?? (event.detail > 0 ? nearest(placeOf(event)) : undefined);
        // Without a pointer (a screen reader's click) there is nothing to aim at.
        if (event.detail > 0 && seatPx < CLICK_PX && /** @type {PointerEvent} */ (event).pointerType !== "mouse") {
            view.zoom(CLICK_PX * 1.6 / seatPx, placeOf(event));
        } else if (seat) {
            makeCurrent(seat);
            if (canSelect(seat)) options.onSelect(shown(seat));
        } else if (event.detail > 0 && seatPx < CLICK_PX * 0.7) {
            view.zoom(CLICK_PX * 1.3 / seatPx, placeOf(event));
        } else if (options.onArea) {
            const { x, y } = placeOf(event);
            const area = house.areas.find((one) => x > one.left && x < one.right && y > one.top && y < one.bottom);
            if (area) options.onArea(area);
        }
    });
    grid.addEventListener("keydown", (event) => {
        if (!current || event.ctrlKey || event.altKey || event.metaKey) return;
        if (event.key === "+" || event.key === "=") view.zoom(1.6);
        else if (event.key === "-") view.zoom(1 / 1.6);
        else if (event.key === "0") view.fit();
        else if (event.key === "Enter" || event.key === " ") {
            if (canSelect(current)) options.onSelect(shown(current));
        } else {
            const seat = seatByKey(house, current, event, column, (one) => stateOf(one) === "free");
            if (!seat) return;
            if (event.key !== "ArrowUp" && event.key !== "ArrowDown") column = seat.x;
            makeCurrent(seat).focus({ preventScroll: true });
            view.show([seat], NUMBER_PX + 3);
        }
        event.preventDefault();
    });
    grid.addEventListener("focusin", (event) => { // a screen reader moves the focus by itself
        const seat = seatAt(event.target);
        if (seat && seat !== current) makeCurrent(seat);
    });
    grid.addEventListener("pointerover", (event) => {
        const seat = event.pointerType === "mouse" && !event.buttons ? seatAt(event.target) : undefined;
        hinted = seat;
        hint.hidden = !seat;
        if (!seat || !(event.target instanceof Element)) return;
        const cell = event.target.getBoundingClientRect(), frameBox = element.getBoundingClientRect();
        hint.textContent = (options.hint ?? options.describe)(shown(seat));
        hint.style.left = `${Math.min(Math.max(cell.left + cell.width / 2 - frameBox.left, 130), frameBox.width - 130)}px`;
        hint.style.top = `${cell.top - frameBox.top}px`;
        hint.classList.toggle("below", cell.top - frameBox.top < 60);
    });
    grid.addEventListener("pointerleave", () => { hint.hidden = true; });

    /** @param {string} label */
    function touch(label) {
        const seat = byLabel.get(label);
        if (seat) changed.add(seat.row.index);
    }
    /** @param {Set<string>} set @param {Iterable<string>} labels */
    function become(set, labels) {
        const now = new Set(labels);
        for (const label of [...set, ...now]) if (set.has(label) !== now.has(label)) touch(label);
        set.clear();
        for (const label of now) set.add(label);
    }
    return {
        element,
        /** Writes below an area's name how it stands. @param {string} name @param {string} text */
        noteArea: picture.noteArea,
        /** The seats of the house, for looking up. */
        seats: /** @type {ReadonlyMap<string, HouseSeat>} */ (byLabel),
        /** Some seats have changed: their states, undefined or "free" for those that are free again.
         * @param {Record<string, string|undefined>} changes */
        update(changes) {
            for (const [label, state] of Object.entries(changes)) {
                if (state && state !== "free") taken.set(label, state); else taken.delete(label);
                touch(label);
            }
            plan();
        },
        /** All states anew. @param {Record<string, string>} all */
        replace(all) {
            const before = taken;
            taken = new Map(Object.entries(all));
            for (const [label, state] of taken) if (before.get(label) !== state) touch(label);
            for (const label of before.keys()) if (!taken.has(label)) touch(label);
            plan();
        },
        /** These are selected, and no others. With `own`: they are the customer's, too.
         * @param {Iterable<string>} labels @param {Iterable<string>} [own] */
        select(labels, own) {
            become(selected, labels);
            if (own) become(mine, own);
            plan();
        },
        /** Brings seats into view, without moving the keyboard's place. @param {string[]} labels */
        show(labels) {
            view.show(labels.flatMap((label) => byLabel.get(label) ?? []), NUMBER_PX + 3);
        },
        /** Puts the keyboard's place on a seat and shows it. @param {string} label */
        focus(label) {
            const seat = byLabel.get(label);
            if (!seat) return;
            column = seat.x;
            makeCurrent(seat).focus({ preventScroll: true });
            view.show([seat], NUMBER_PX + 3);
        },
        destroy() {
            cancelAnimationFrame(frame);
            view.destroy();
            element.remove();
        },
    };
}
