/* Builds the names of seats as they are printed on tickets, with their section, row and number. */
import { translate } from "./text.js";

/** An element of the response of `seat-names`.
 * @typedef {{ section?: string, row: string, number: string, table?: string }} Parts */

/** Returns a name such as "Stalls, Row C, seat 4" or "Table 2, seat 3".
 * @param {Parts} parts @param {number} [count] The number of seats that are listed in `parts.number`. */
export function seatName({ section, row, number, table }, count = 1) {
    const name = translate(table ? "seat-at-table" : "seat-in-row", { row, seat: number, table: table ?? "", count });
    // Leave out the section if it is "main", the name of an unnamed section, or if it only repeats the table's name.
    return section && section !== "main" && section !== table ? `${section}, ${name}` : name;
}
