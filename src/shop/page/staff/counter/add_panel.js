/* The panel that adds tickets to an existing order. */
import { h } from "../../shared/dom.js";
import { menu } from "../../shared/form.js";
import { offeredType } from "../../shared/offers.js";
import { nameOf } from "../data/contacts.js";
import { useWords } from "../parts/assets.js";
import { placeKey, typesIn } from "./basket.js";
import { changePanel } from "./move_panel.js";
import words from "../words/counter.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {Extract<import("./counter.js").Task, { kind: "add" }>} AddTask */

const t = useWords(words);

const COUNT_MAX = 1000;

/** @param {Desk} desk @param {string} label A seat or an area. */
const categoryOf = (desk, label) => desk.event.areas?.find(({ area }) => area === label)?.category ?? desk.categoryOf(label);

/** Returns the argument `seats`, which has one entry for equal standing tickets. @param {string} event @param {AddTask} task */
function seatArguments(event, { added }) {
    return [...new Set(added.map(({ seat, count, type }) => {
        const equal = added.filter((one) => placeKey(one.seat, one.type) === placeKey(seat, type));
        return placeKey(`${event}:${seat}${count ? `*${equal.length}` : ""}`, type);
    }))];
}

/** @param {Desk} desk @param {AddTask} task @param {number} index */
function ticketRow(desk, task, index) {
    const ticket = task.added[index], seat = desk.nameOf(ticket.seat), types = typesIn(desk, categoryOf(desk, ticket.seat));
    const select = menu(types.map(({ type, type_name: name }) => [type ?? "", name ?? type ?? t("full-price")]),
        ticket.type ?? "", { id: `added-${index}`, "aria-label": t("type-of", { seat }) });
    const equal = task.added.filter((one) => placeKey(one.seat, one.type) === placeKey(ticket.seat, ticket.type));
    if (equal[0] !== ticket) return null; // Equal standing tickets share a row.
    const others = task.added.filter((one) => !equal.includes(one));
    select.onchange = () =>
        desk.set({ ...task, added: task.added.map((one) => equal.includes(one) ? { ...one, type: select.value } : one) });
    const count = h("input", { type: "number", id: `added-count-${index}`, min: 1, max: COUNT_MAX, value: equal.length,
        "aria-label": t("add-count", { seat }) });
    count.onchange = () => {
        const length = Math.min(Math.max(Math.floor(count.valueAsNumber) || 1, 1), COUNT_MAX);
        desk.set({ ...task, added: [...others.slice(0, index), ...Array.from({ length }, () => ({ ...ticket })),
            ...others.slice(index)] });
    };
    return h("li", null, h("strong", null, seat), Boolean(ticket.count) && count, types.length > 1 && select,
        h("button", { class: "quiet", "aria-label": t("add-remove", { seat }),
            onclick: () => desk.set({ ...task, added: others }) }, "×"));
}

/** @param {Desk} desk @param {AddTask} task */
export function addPanel(desk, task) {
    const { order, added, isFree } = task;
    for (const ticket of added.filter(({ type }) => type === undefined)) {
        ticket.type = offeredType(desk.prices?.prices, categoryOf(desk, ticket.seat), null, added.map(({ type }) => type)) ?? "";
    }
    const freeBox = h("input", { type: "checkbox", id: "add-free", checked: isFree,
        onchange: () => desk.set({ ...task, isFree: !isFree }) });
    return changePanel(desk, { order, command: "usher:add-seats", title: t("add-tickets"), verb: t("add-to-order"),
        request: added.length === 0 ? null
            : { order: order.order, seats: seatArguments(desk.event.event, task), waive_price: isFree || undefined },
        lines: [h("p", null, h("strong", null, h("bdi", null, nameOf(order)))), h("p", { class: "soft" }, t("add-tickets-help")),
            h("ul", { class: "chosen" }, added.map((_, index) => ticketRow(desk, task, index))),
            h("label", { class: "choice" }, freeBox, h("span", null, t("method-comp")))],
        done: t("saved"), back: () => desk.showOrder(order) });
}
