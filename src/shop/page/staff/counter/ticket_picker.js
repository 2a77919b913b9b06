/* Lets staff scan or choose the very tickets that a change applies to. Standing tickets differ only by their codes. */
import { announce, fill, h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { placeName, ticketOf } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { errorBox } from "../parts/problem.js";
import { scannedText } from "../parts/scanned_text.js";
import { panelForm, textField } from "./fields.js";
import { ticketLabel } from "./quote.js";
import words from "../words/ticket_picker.js";

/** One ticket, as a place. `position` counts the order's tickets from 1.
 * @typedef {import("../data/ask.js").Place & { code: string, position: number, admitted: boolean }} Ticket */

const t = useWords(words);

/** A panel that is drawn again needs its tickets at once, or it would lose the focus. @type {WeakMap<object, Ticket[]>} */
const loaded = new WeakMap();

/** @param {import("../data/ask.js").Order} order @returns {Promise<Ticket[]>} */
export async function ticketsOf(order) {
    const { tickets } = await runCommand("usher:tickets", { order: order.order });
    return tickets.map((/** @type {any} */ one, /** @type {number} */ i) =>
        ({ ...one, count: one.standing ? 1 : undefined, position: i + 1 }));
}

/** Lists the codes in the field `taken` of a cancellation's dry run. @param {{ code?: string }[]} [taken] */
export const voidCodes = (taken) => taken
    && h("div", null, h("p", null, t("void")), h("ul", null, taken.map(({ code }) => h("li", { class: "id" }, code))));

/** Returns the field for a scan and the list of a booking's standing tickets. The first ticket that staff pick replaces the
 * selection, and further ones add to it.
 * @param {import("./counter.js").Desk} desk @param {import("./order_panel.js").OrderTask} task */
export function ticketPicker(desk, task) {
    const { order } = task, { event } = desk.event, list = h("div"), errorSlot = h("div");
    /** @param {Ticket} ticket */
    const nameOf = ({ seat, type }) => placeName({ seat: desk.nameOf(seat), type: type && ticketLabel({ type }, desk.prices) });
    /** @param {Ticket} ticket @param {boolean} isPicked */
    function pick(ticket, isPicked) {
        const seats = task.tickets ? task.seats.filter((label) => label !== ticket.seat) : [];
        const tickets = (task.tickets ?? []).filter(({ code }) => code !== ticket.code);
        if (isPicked && ticket.count) tickets.push(ticket);
        else if (isPicked) seats.push(ticket.seat);
        desk.set({ ...task, seats, tickets, standing: undefined });
    }
    /** @param {Ticket} ticket */
    function checkbox(ticket) {
        const box = h("input", { type: "checkbox", id: `ticket-${ticket.position}`, onchange: () => pick(ticket, box.checked),
            checked: task.tickets?.some(({ code }) => code === ticket.code) });
        return h("label", { class: "choice" }, box, h("span", null, nameOf(ticket), " ", h("span", { class: "id" }, ticket.code),
            ticket.admitted && ` (${t("used")})`));
    }
    async function load() {
        const tickets = (task.tickets && loaded.get(order)) || await ticketsOf(order);
        loaded.set(order, tickets);
        fill(list, tickets.filter((one) => one.count && one.event === event).map(checkbox));
        return tickets;
    }
    const showError = (/** @type {any} */ error) => fill(errorSlot, errorBox(error));
    let refused = "";
    const field = textField("returned", t("scan"), { autocapitalize: "characters" },
        (text) => text && text === refused ? t("not-here") : "");
    const scanned = scannedText(field.input);
    async function scan() {
        const code = ticketOf(scanned.take());
        if (!code) return;
        // The node also knows the barcodes of imported tickets.
        const found = await runCommand("usher:ticket", { code, event })
            .catch((error) => ["NOTFOUND", "DENIED"].includes(error.code) ? {} : Promise.reject(error));
        const tickets = await ticketsOf(order), ticket = found.order === order.order ? tickets[found.position - 1] : undefined;
        if (desk.task() !== task) return;
        loaded.set(order, tickets);
        field.input.focus();
        if (ticket?.event === event) {
            pick(ticket, true);
            announce(t("selected", { ticket: nameOf(ticket) }));
        } else {
            refused = field.input.value.trim();
            field.validate();
            field.input.select();
            announce(t("not-here"));
        }
    }
    if (task.tickets) load().catch(showError);
    return h("div", { class: "stack" },
        panelForm(() => scan().catch(showError), field.element, h("div", { class: "minor" }, h("button", null, t("select")))),
        h("details", { open: Boolean(task.tickets), ontoggle() { if (!list.firstChild) load().catch(showError); } },
            h("summary", null, t("list")), list), errorSlot);
}
