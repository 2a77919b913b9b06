/* Names seats as tickets print them, with their section, row and number. */
import { translate } from "./text.js";

/** An element of the response of `seat-names`.
 * @typedef {{ section?: string, row: string, number: string, table?: string }} Parts */

/** Returns a name such as "Stalls, Row C, seat 4" or "Table 2, seat 3". @param {Parts} parts */
export function seatName({ section, row, number, table }) {
    const name = translate(table ? "seat-at-table" : "seat-in-row", { row, seat: number, table: table ?? "" });
    return section && section !== "main" && section !== table ? `${section}, ${name}` : name;
}
