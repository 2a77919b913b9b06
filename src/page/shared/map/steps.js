/* Keyboard navigation on the seat map: finds the seat that a key press moves the focus to. */

/** @typedef {import("./house.js").Seat} Seat */
/** @typedef {import("./house.js").House} House */

/** @type {Record<string, [number, number]>} */
const SIDES = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };

/** Returns the nearest seat in the direction of an arrow key, or `from` if there is none. Sideways distance counts three times.
 * Up and Down stay close to the x coordinate `column`, because staggered rows would otherwise make the focus drift sideways.
 * @param {House} house @param {Seat} from @param {string} key @param {number} column @returns {Seat} */
function nextSeat(house, from, key, column) {
    const [right, down] = SIDES[key];
    const x = right ? from.x : column;
    let best = from, least = Infinity;
    for (const seat of house.seats) {
        const along = (seat.x - from.x) * right + (seat.y - from.y) * down;
        if (along < 0.3 || seat === from || (down && seat.row === from.row && Math.abs(seat.x - from.x) > 0.3)) continue;
        const aside = right ? Math.abs(seat.y - from.y) : Math.abs(seat.x - x);
        const far = along + 3 * aside + (right && seat.row !== from.row ? 0.5 : 0);
        if (far < least) [best, least] = [seat, far];
    }
    return best;
}

/** Returns the seat that a key press moves the focus to, or null if the key is not a navigation key.
 * @param {House} house @param {Seat} from @param {KeyboardEvent} event @param {number} column
 * @param {(seat: Seat) => boolean} isFree @returns {Seat|null} */
export function seatByKey(house, from, event, column, isFree) {
    const { key } = event;
    if (key in SIDES) {
        let seat = nextSeat(house, from, key, column);
        // With Shift, the arrow keys skip unavailable seats.
        for (let last = from; event.shiftKey && !isFree(seat) && seat !== last;) {
            last = seat;
            seat = nextSeat(house, seat, key, column);
        }
        return seat;
    }
    const { seats } = from.row;
    if (key === "Home") return seats[0];
    if (key === "End") return seats[seats.length - 1];
    if (key === "PageUp" || key === "PageDown") {
        const step = key === "PageUp" ? -1 : 1;
        const there = house.rows.filter((row) => row.seats.length > 0);
        let at = there.indexOf(from.row);
        while (there[at]?.section === from.row.section) at += step;
        return there[at]?.seats[0] ?? from;
    }
    return null;
}
