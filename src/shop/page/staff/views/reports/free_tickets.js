/* The part of the sales report that shows who has given tickets away. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { runCommand } from "../../data/ask.js";
import { formatNumber } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { userName } from "./report.js";
import words from "../../words/reports.js";

const t = useWords(words);

/** @param {Record<string, any>} selection The arguments of `sales`. */
export async function freeTickets(selection) {
    /** @type {{ user?: string, currency?: string, free_tickets?: number, free_value?: number }[]} */
    const rows = await runCommand("usher:sales", { ...selection, by: "user" });
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("given-by")], [t("tickets"), "number"], [t("given-value"), "number"]];
    const body = h("tbody", null, rows.map(({ user, currency, free_tickets: count, free_value: value = 0 }) => count !== undefined
        && tableRow(columns, [h("bdi", null, user ? userName(user) : t("no-login")),
            formatNumber(count), money(value, currency)])));
    return h("section", { class: "stack", id: "free-tickets" }, h("h2", null, t("free-tickets")), dataTable(columns, body));
}
