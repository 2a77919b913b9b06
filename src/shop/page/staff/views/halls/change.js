/* The view that moves a date to another hall. It shows the seats that Usher proposes before anything changes. */
import { Problem } from "../../../shared/api.js";
import { fill, h } from "../../../shared/dom.js";
import { field, menu } from "../../../shared/form.js";
import { dryRun, fetchAll, runCommand } from "../../data/ask.js";
import { contactOf, nameOf } from "../../data/contacts.js";
import { fetchCharts, planName } from "../../data/halls.js";
import { shortSeats, titleOf, whenAndWhere } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl } from "../../parts/go.js";
import { errorBox, runAction } from "../../parts/problem.js";
import { dataTable, tableRow } from "../../parts/table.js";
import { mailNote } from "../productions/date_dialog.js";
import { overlapNote } from "./overlaps.js";
import { missingPrices } from "./prices.js";
import words from "../../words/halls.js";

/** @typedef {{ id: string, from: string[], to: string[], unplaced: string[], split: boolean, other_category: boolean }} Row */
/** The response of `change-hall`.
 * @typedef {{ chart: string, hall: string, proposal: string, unplaced: number, orders: Row[], unblocked: string[],
 *   areas: { from: string, to?: string, count: number }[], overlaps: import("./overlaps.js").Overlap[] }} Proposal */

const t = useWords(words);

/** @param {string|false} text @param {string} tone */
const remark = (text, tone) => text && h("div", null, h("span", { class: `badge ${tone}` }, text));

/** An order on the guest list. @typedef {{ order: string, customer: string, seats: { seat: string }[] }} Guest */

/** @param {string} [event] @returns {Promise<Guest[]>} */
const fetchGuests = (event) => fetchAll("usher:guest-list", { event, limit: 1000 }, Infinity);

/** Names an order's buyer, and marks one whom staff must tell themselves. @param {string} id @param {Guest} [guest] */
function buyerOf(id, guest) {
    const { email, phone } = contactOf(guest ?? {});
    const isNamed = guest && !/^guest-[0-9a-f]+$/.test(nameOf(guest));
    return [isNamed && h("div", null, h("bdi", null, nameOf(guest))),
        h("a", { class: "id", href: staffUrl("orders", id) }, id),
        guest && !email && h("div", null, remark(t("no-mail"), "warn"), h("bdi", null, phone))];
}

/** Returns the table of old and new places, with the orders that need attention first. An order without seats is listed
 * only if its buyer gets no mail.
 * @param {Proposal} proposal @param {Guest[]} guests */
function placesTable({ orders, areas }, guests) {
    const byId = new Map(guests.map((one) => [one.order, one])), seatedIds = new Set(orders.map(({ id }) => id));
    const lacksMail = (/** @type {string} */ id) => !contactOf(byId.get(id) ?? {}).email;
    /** @type {import("../../parts/table.js").Column[]} */
    const columns = [[t("order-column")], [t("old-seats")], [t("new-seats")]];
    const weight = (/** @type {Row} */ row) => row.unplaced.length * 4 + Number(row.split) + Number(row.other_category)
        + Number(lacksMail(row.id));
    const noPlace = (/** @type {string[]} */ labels) =>
        remark(labels.length > 0 && t("no-place", { seats: shortSeats(...labels) }), "bad");
    const standing = areas.map(({ from, to, count }) =>
        [t("standing-tickets"), `${count} × ${shortSeats(from)}`, to ? shortSeats(to) : noPlace([from])]);
    const seated = [...orders].sort((a, b) => weight(b) - weight(a)).map((row) => [
        [...buyerOf(row.id, byId.get(row.id)), noPlace(row.unplaced),
            remark(row.split && t("split"), "warn"), remark(row.other_category && t("other-category"), "warn")],
        shortSeats(...row.from, ...row.unplaced), shortSeats(...row.to)]);
    const others = guests.filter(({ order }) => !seatedIds.has(order) && lacksMail(order))
        .map((one) => [buyerOf(one.order, one), t("standing-tickets"), ""]);
    const rows = [...standing, ...seated, ...others];
    return rows.length > 0 && dataTable(columns, h("tbody", null, rows.map((cells) => tableRow(columns, cells))));
}

/** @param {{ params: (string|undefined)[] }} context */
export async function open({ params: [id] }) {
    const [event, charts, mails] = await Promise.all([runCommand("event", { event: id }), fetchCharts(), mailNote()]);
    const others = charts.filter(({ chart, hall }) => hall && chart !== event.chart), { production } = event.attributes;
    const hall = menu([["", t("choose-hall")], ...others.map((one) => [one.chart, planName(one)])], "");
    const result = h("div", { class: "stack" }), errorSlot = h("div"), summary = h("div", { role: "status", tabindex: -1 });
    const choice = h("div", { class: "form-grid" }, field(t("new-hall"), hall)), about = h("span", null, whenAndWhere(event));

    /** @param {Proposal} proposal @param {Guest[]} guests */
    async function move({ chart, proposal }, guests) {
        /** @type {Proposal} */
        const done = await runCommand("usher:change-hall", { event: id, hall: chart, proposal }).catch(async (error) => {
            await propose();
            throw error;
        });
        choice.remove();
        about.textContent = whenAndWhere(await runCommand("event", { event: id }));
        fill(summary, h("p", { class: "note" }, t("moved", { hall: done.hall }), " ", mails));
        fill(result, overlapNote(done.overlaps), production && h("div", { class: "actions" },
            h("a", { class: "button", href: staffUrl("productions", production) }, t("back-to-production"))),
        placesTable(done, guests));
        summary.focus();
    }

    /** @param {Proposal} proposal @param {Guest[]} guests */
    function show(proposal, guests) {
        const { unplaced, unblocked } = proposal;
        const button = h("button", { class: "primary" }, t("confirm-move", { hall: proposal.hall }));
        button.onclick = () => runAction(button, errorSlot, () => move(proposal, guests));
        fill(summary, unplaced > 0 ? h("p", { class: "note bad" }, t("unplaced", { count: unplaced }))
            : h("p", null, t("all-placed"), " ", mails));
        fill(result, overlapNote(proposal.overlaps),
            unblocked.length > 0 && h("p", { class: "note" }, t("unblocked", { seats: shortSeats(...unblocked) })),
            unplaced === 0 && h("div", { class: "actions" }, button), placesTable(proposal, guests));
    }

    async function propose() {
        const chart = hall.value;
        for (const part of [summary, result, errorSlot]) part.replaceChildren();
        try {
            const proposal = chart && await dryRun("usher:change-hall", { event: id, hall: chart });
            const guests = proposal && await fetchGuests(id);
            if (proposal && chart === hall.value) show(proposal, guests);
        } catch (error) {
            const form = error instanceof Problem && error.reason === "categories_without_price"
                && await missingPrices(error.json.values, () => propose().then(() => summary.focus())).catch(errorBox);
            if (chart === hall.value) fill(errorSlot, form || errorBox(error));
        }
    }
    hall.onchange = propose;
    return { title: t("change-hall"), element: h("div", { class: "stack" },
        h("div", { class: "page-head" }, h("div", null, h("h1", null, t("change-hall")),
            h("p", null, h("bdi", null, titleOf(event)), " · ", about))), choice, errorSlot, summary, result) };
}
