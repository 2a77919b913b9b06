/* The page on which a subscriber keeps the seats for the next season, wishes for others, or declines. */
import { deadlineOf, renewalNotice } from "./order.js";
import { dateSection } from "./series.js";
import { translator } from "./words.js";

const RANKS = ["first", "second", "third"];

/** Resolves to a sentence for each stored wish, with its seats and its price. @param {any} kit */
async function storedWishes(kit) {
    const { next } = await kit.request("GET", `/shop/subscription?order=${encodeURIComponent(kit.query.order)}`);
    return Promise.all((next?.wishes ?? []).map(async (/** @type {string[]} */ seats, /** @type {number} */ i) =>
        translator(kit)("wished", { rank: i + 1, seats: await kit.seatNames(next.dates[0].event, seats),
            price: next.wish_prices[i] === false ? "–" : kit.money(next.wish_prices[i], next.currency) })));
}

/** @param {any} kit @param {any} next The field of `subscription`. */
function wishForm(kit, next) {
    const { h, form, request, query } = kit, t = translator(kit), size = next.seats.length;
    const canKeep = next.price !== undefined;
    const initial = next.declined || size === 0 && !canKeep ? "decline" : next.wishes.length > 0 || !canKeep ? "move" : "keep";
    const fields = (size > 0 ? RANKS : []).map((name, i) => ({ name, type: "seats", label: t(name), required: i === 0,
        min: size, max: size, events: [next.dates[0].event], any: true, prices: next.prices, selected: next.wishes[i] }));
    const text = t("not-binding", { date: deadlineOf(kit, next) });
    const element = form({ title: t("question"), button: t("save"), text, fields, async send(/** @type {object} */ wishes) {
        const choice = element.elements.choice.value, decline = choice === "decline";
        await request("POST", "/shop/wish-seats", { order: query.order, decline, ...choice === "move" && wishes });
        const stored = choice === "move" ? await storedWishes(kit) : [];
        return { message: [t(decline ? "declined" : "saved", { date: deadlineOf(kit, next) }), ...stored].join(" ") };
    } }, { untitled: true });
    const wishes = h("div", { class: "stack", hidden: initial !== "move" }, h("p", { class: "soft small" }, t("move-text")),
        [...element.querySelectorAll(".question")]);
    const onchange = () => { wishes.hidden = element.elements.choice.value !== "move"; };
    element.prepend(h("fieldset", { class: "methods", onchange }, h("legend", null, t("question")),
        [...canKeep ? ["keep"] : [], ...size > 0 ? ["move"] : [], "decline"].map((value) => h("label", { class: "choice" },
            h("input", { type: "radio", name: "choice", value, checked: value === initial }), t(value)))), wishes);
    return element;
}

/** @param {any} kit */
export default async function (kit) {
    const { element, h, request, query, heading, title, money, seatNames } = kit, t = translator(kit);
    const found = await request("GET", `/shop/subscription?order=${encodeURIComponent(query.order ?? "")}`)
        .catch((/** @type {any} */ error) => {
            if (!["NOPERM", "NOTFOUND", "BADARG"].includes(error.code)) throw error;
        });
    const next = found?.next, isOpen = next?.stage === "wishes";
    if (!next || next.stage === "ended") return heading(title, t(found ? "stage-ended" : "use-link"));
    heading(t("next-season", next), isOpen && t("stage-wishes", { date: deadlineOf(kit, next) }));
    if (!isOpen) element.append(renewalNotice(kit, next, query.order));
    const seats = h("section", { class: "card stack" }, h("h2", null, t("your-seats")),
        h("div", null, h("p", null, await seatNames(next.dates[0].event, next.seats)),
            next.standing && h("p", null, next.standing.join(", ")), next.price !== undefined
            && h("p", null, h("strong", { class: "price" }, money(next.price, next.currency)), " ",
                h("span", { class: "soft" }, t("for-all", { count: next.dates.length })))),
        isOpen && wishForm(kit, next));
    return element.append(h("div", { class: "columns" }, seats, dateSection(kit, next)));
}
