/* Converts a seating chart, as returned by `chart` and `add-chart --full`, to the layout that the seat map needs. */
import { runCommand } from "./ask.js";

/** @typedef {import("../../shared/map/house.js").Layout} Layout */
/** A seat in the response of the `chart` command.
 * @typedef {{ label: string, category: string, x?: number, y?: number, table?: string, accessible?: boolean,
 *   companion?: boolean, restricted?: boolean, aisle_after?: boolean }} ChartSeat */
/** The response of the `chart` command.
 * @typedef {{ sections: { name: string, rows: { name: string, seats: ChartSeat[] }[] }[],
 *   areas: { name: string, category: string, capacity: number }[], front?: "screen" }} Chart */

/** Estimates the width of a seat in the chart's own units, as the median distance between neighboring seats of a row.
 * Returns 1 if there are no such distances.
 * @param {ChartSeat[][]} rows */
function seatWidth(rows) {
    /** @param {ChartSeat} a @param {ChartSeat} b */
    const distance = (a, b) => Math.hypot((a.x ?? 0) - (b.x ?? 0), (a.y ?? 0) - (b.y ?? 0));
    // After slice(1), seats[i] is the seat before `seat`.
    const distances = rows.flatMap((seats) => seats.slice(1).map((seat, i) => distance(seat, seats[i])));
    const gaps = distances.filter((gap) => gap > 0).sort((a, b) => a - b);
    return gaps[Math.floor(gaps.length / 2)] ?? 1;
}

/** Converts a seating chart to the layout that the seat map draws. Coordinates are scaled to seat widths.
 * @param {Chart} chart @param {string[][]} [levels] An arrangement, which may name sections that have been removed.
 * @returns {Layout} */
export function layoutOf(chart, levels) {
    const rows = chart.sections.flatMap((section) => section.rows.map((row) => ({ section: section.name, ...row })));
    const seats = rows.flatMap((row) => row.seats);
    // Use the chart's coordinates only if every seat has them and they are not all the same point.
    const coordinates = seats.length > 0 && seats.every((seat) => seat.x !== undefined && seat.y !== undefined)
        && seats.some((seat) => seat.x !== seats[0].x || seat.y !== seats[0].y);
    const width = coordinates ? seatWidth(rows.map((row) => row.seats)) : 1;
    return {
        coordinates,
        front: chart.front,
        levels: levels?.map((level) => level.filter((name) => rows.some((row) => row.section === name)
            || chart.areas.some((area) => area.name === name))).filter((level) => level.length > 0),
        rows: rows.map((row) => ({ row: row.name, section: row.section, seats: row.seats.map(({ label, x, y, ...seat }) =>
            ({ ...seat, seat: label, x: (x ?? 0) / width, y: (y ?? 0) / width })) })),
        areas: chart.areas.map(({ name, ...area }) => ({ ...area, area: name })),
    };
}

/** @type {Map<string, Promise<Layout>>} */
const cache = new Map();

/** Fetches the layout of a seating chart. The seats never change, so they are cached. The positions of the sections on
 * the map (`levels`) can be edited by staff, so they are fetched each time. They are omitted if that request fails.
 * @param {string} chart @returns {Promise<Layout>} */
export async function fetchLayout(chart) {
    let layout = cache.get(chart);
    if (!layout) {
        layout = runCommand("chart", { chart }).then(layoutOf);
        layout.catch(() => cache.delete(chart)); // Do not cache a failed request.
        cache.set(chart, layout);
    }
    const { levels } = await runCommand("usher:arrangement", { chart }).catch(() => ({}));
    return { ...await layout, levels };
}
