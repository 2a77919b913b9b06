/* The editable list of what is in the basket. */
import { h } from "../../shared/dom.js";
import { money } from "../../shared/money.js";
import { localized } from "../../shared/text.js";
import { shortSeats } from "../data/words.js";
import { useWords } from "../parts/assets.js";
import { areaOf, placeKey, typesIn, withPlaces } from "./basket.js";
import words from "../words/counter.js";

/** @typedef {import("./counter.js").Desk} Desk */
/** @typedef {import("./basket.js").Sale} Sale */

const t = useWords(words);

const LISTED_SEATS_MAX = 8; // A longer list is folded away.
const GOODS_COUNT_MAX = 10000;

/** @param {{ type?: string|null, type_name?: string }} price */
export const typeName = ({ type, type_name: name }) => name ?? type ?? t("full-price");

/** @param {Desk} desk @param {ReturnType<typeof typesIn>[0]} one */
const typeAndPrice = (desk, one) => `${typeName(one)} ${money(one.all_in ?? one.price, desk.prices.currency)}`;

/** @param {string} id @param {string} name @param {() => void} onclick */
const removeButton = (id, name, onclick) => h("button", { type: "button", class: "small-button", id: `drop-${id}`,
    "aria-label": t("remove-seat", { seat: name }), onclick }, "×");

/** Returns a number field that calls `changed` at each key. That redraws the panel, so it cannot wait until the field is left:
 * the button that staff then press would be replaced during the click.
 * @param {string} id @param {string} label @param {number} count @param {number} max @param {(count: number) => void} changed */
function countField(id, label, count, max, changed) {
    const field = h("input", { id: `count-${id}`, type: "number", min: 0, value: count || "", placeholder: "0",
        "aria-label": label,
        oninput() {
            changed(Math.min(max, Math.max(0, Math.trunc(Number(field.value)) || 0)));
            const next = document.getElementById(field.id);
            if (!(next instanceof HTMLInputElement)) return;
            const { value } = next;
            next.value = ""; // Only a new value puts the caret at the end of a number field.
            next.value = value;
            next.scrollIntoView({ block: "nearest" });
        } });
    return field;
}

/** Returns a seat's line, with a menu if its category has several ticket types. Full price has the value "".
 * @param {Desk} desk @param {Sale} task @param {string} label */
function seatLine(desk, task, label) {
    const types = typesIn(desk, desk.categoryOf(label)), chosen = desk.draft.types.get(label) ?? "";
    const select = h("select", { id: `type-${label}`, "aria-label": t("type-of", { seat: shortSeats(label) }), onchange() {
        desk.draft.types.set(label, select.value);
        desk.set(task);
    } }, types.map((one) => h("option", { value: one.type ?? "", selected: chosen === (one.type ?? "") },
        typeAndPrice(desk, one))));
    const hasEnded = chosen !== "" && !types.some((one) => one.type === chosen);
    if (hasEnded) select.append(h("option", { value: chosen, selected: true }, chosen));
    return h("li", null, h("strong", null, desk.nameOf(label)), select.length > 1 && select,
        removeButton(label, shortSeats(label), () => desk.set({ ...task, seats: task.seats.filter((one) => one !== label) })));
}

/** Returns a menu that gives one type to all selected seats that can have it, or false. A wheelchair user keeps theirs.
 * @param {Desk} desk @param {Sale} task */
function typeForAll(desk, task) {
    const { types } = desk.draft, labels = task.seats.filter((label) => types.get(label) !== "wheelchair");
    const offers = labels.flatMap((label) => typesIn(desk, desk.categoryOf(label)).filter((one) => one.type !== "wheelchair")
        .map((one) => ({ label, type: one.type ?? "", name: typeName(one) })));
    const names = new Map(offers.map(({ type, name }) => [type, name]));
    const select = h("select", { id: "all-types", onchange() {
        for (const { label, type } of offers) if (type === select.value) types.set(label, type);
        desk.set(task);
    } }, h("option", { disabled: true, selected: true }, "–"), [...names].map(([value, name]) => h("option",
        { value, selected: labels.every((label) => (types.get(label) ?? "") === value) }, name)));
    return labels.length > 2 && names.size > 1 && h("label", { class: "beside" }, t("type-for-all"), select);
}

/** Returns a standing area's line, with a number for each ticket type.
 * @param {Desk} desk @param {Sale} task @param {string} area */
function areaLine(desk, task, area) {
    const { category = "", capacity = 1 } = desk.event.areas?.find((one) => one.area === area) ?? {};
    const labels = new Map(typesIn(desk, category).map((one) => [placeKey(area, one.type), typeAndPrice(desk, one)]));
    for (const key of task.places.keys()) {
        if (areaOf(key) === area && !labels.has(key)) labels.set(key, typeName({ type: key.split("=")[1] }));
    }
    const others = new Map([...task.places].filter(([key]) => areaOf(key) !== area));
    return h("li", { class: "several" }, h("strong", null, area.replaceAll("_", " ")),
        removeButton(area, shortSeats(area), () => desk.set({ ...task, places: others })),
        [...labels].map(([key, label]) => h("div", { class: "type-count" }, h("span", null, label),
            countField(key, `${t("count-of", { area: shortSeats(area) })}: ${label}`, task.places.get(key) ?? 0, capacity,
                (count) => desk.set(withPlaces(task, key, count))))));
}

/** Creates a good's line. Its optional fields are folded away.
 * @param {Desk} desk @param {Sale} task @param {import("./basket.js").GoodsLine} line @param {number} position
 * @param {() => void} typed */
function goodsLine(desk, task, line, position, typed) {
    const { builder } = desk.goods, name = localized(line.good.name), id = `good-${position}`;
    const setCount = (/** @type {number} */ count) => desk.set({ ...task,
        goods: task.goods?.map((one) => one === line ? { ...line, count } : one) });
    const remove = () => desk.set({ ...task, goods: task.goods?.filter((one) => one !== line) });
    const fields = !builder ? [] : line.good.fields.map((spec) => {
        const field = builder.questionField(spec, line.values[spec.name], desk.event.currency);
        line.values[spec.name] = field.read();
        field.input.addEventListener("input", () => {
            line.values[spec.name] = field.read();
            if (field.input.hasAttribute("aria-invalid")) field.validate(false);
            typed();
        });
        return field;
    });
    const optional = fields.filter(({ input }) => !input.required);
    return { fields, element: h("li", { class: fields.length > 0 && "several" }, h("strong", null, h("bdi", null, name)),
        fields.length === 0 && !line.good.once
            && countField(id, t("count-of-good", { name }), line.count, GOODS_COUNT_MAX, setCount),
        removeButton(id, name, remove), fields.filter(({ input }) => input.required).map((one) => one.element),
        optional.length > 0 && h("details", { open: optional.some(({ input }) => input.value) },
            h("summary", null, t("more-fields")), h("div", { class: "stack" }, optional.map((one) => one.element)))) };
}

/** Creates the list. `typed` is called after each keystroke that affects the price.
 * @param {Desk} desk @param {Sale} task @param {() => void} typed */
export function basketLines(desk, task, typed) {
    const forAll = h("div", null, typeForAll(desk, task));
    const seats = task.seats.map((label) => seatLine(desk, task, label)), isLong = seats.length > LISTED_SEATS_MAX;
    const areas = [...new Set([...task.places.keys()].map(areaOf))].map((area) => areaLine(desk, task, area));
    const goods = (task.goods ?? []).map((line, i) => goodsLine(desk, task, line, i, typed));
    const folded = isLong && h("details", { open: desk.draft.listOpen,
        ontoggle(/** @type {any} */ event) { desk.draft.listOpen = event.target.open; } },
    h("summary", null, t("each-seat")), h("ul", { class: "chosen" }, seats));
    const lines = [...isLong ? [] : seats, ...areas, ...goods.map((one) => one.element)];
    return { element: h("div", { class: "stack" }, forAll, folded, lines.length > 0 && h("ul", { class: "chosen" }, lines)),
        validate: () => goods.forEach(({ fields }) => fields.forEach((field) => field.validate(true))) };
}
