/* CSV export. Spreadsheets execute a cell that starts like a formula, so such cells are prefixed with an apostrophe. A customer
 * name such as "=HYPERLINK(...)" therefore stays plain text. */
import { EXPONENTS } from "../../shared/currencies.js";

const FORMULA = /^[\s\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]*[=+\-@\uff1d\uff0b\uff0d\uff20]|^[\t\r\n]/;

/** Converts an amount from minor to major units, which a spreadsheet reads as a number.
 * @param {number} minor @param {string|null|undefined} currency */
export const decimal = (minor, currency) => minor / 10 ** (currency ? EXPONENTS[currency] ?? 2 : 0);

/** Formats one CSV cell. Text is always quoted. @param {string|number|null|undefined} value */
export function cell(value) {
    if (typeof value === "number") return String(value);
    const text = (value ?? "").toString();
    return `"${(FORMULA.test(text) ? `'${text}` : text).replaceAll('"', '""')}"`;
}

/** Formats rows as CSV, with a byte order mark so that spreadsheets detect UTF-8.
 * @param {(string|number|null|undefined)[][]} rows The first row holds the column names. */
export const csv = (rows) => `\ufeff${rows.map((row) => row.map(cell).join(",")).join("\r\n")}\r\n`;

/** Makes the browser download a text as a CSV file. @param {string} name @param {string} text */
export function download(name, text) {
    const address = URL.createObjectURL(new Blob([text], { type: "text/csv;charset=utf-8" }));
    const link = document.createElement("a");
    [link.href, link.download] = [address, name];
    link.click();
    setTimeout(() => URL.revokeObjectURL(address), 60000);
}
