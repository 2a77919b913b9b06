/* The programme by day: a row of days, and each film of the chosen day with its poster and its times. Only the full
 * script has this module, and it loads its own style sheet, so that a seat map loads neither. */
import { Problem, serverTime } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { publicPath } from "../../shared/paths.js";
import { locale, translate } from "../../shared/text.js";
import { dateFormat } from "../../shared/time.js";
import { whereOf } from "../../shared/where.js";
import { errorMessage } from "../event/notice.js";
import { fetchProgramme, isGone, priceRangeLabel, saleLabel } from "../sale.js";
import { eventPath, productionPath, timeOf, titleOf } from "../what.js";
import { createProductionCards, poster } from "./productions.js";

/** @typedef {import("../sale.js").Performance} Performance */

const PAGE_SIZE = 200;

/** Returns the day of a time in UTC, such as "2027-03-05". @param {number} ms */
const dayAt = (ms) => new Date(ms).toISOString().slice(0, 10);

/** @param {string} day @param {Intl.DateTimeFormatOptions} format */
const formatDay = (day, format) => dateFormat(locale(), format, "UTC").format(Date.parse(day));

/** Returns the day in the URL, or "" if it has no valid one. */
function linkedDay() {
    const day = new URLSearchParams(location.search).get("day") ?? "", ms = Date.parse(day);
    return ms > 0 && dayAt(ms) === day ? day : "";
}

/** The style sheet goes before the venue's own, which can then override it. */
const loadStyles = () => new Promise((resolve) => {
    const link = h("link", { rel: "stylesheet", href: publicPath("/page/shop/programme/days.css"),
        onload: resolve, onerror: resolve });
    document.head.insertBefore(link, document.querySelector("link[href*='theatre.css']"));
});

/** Fetches all dates of a day. With `withDays`, it also fetches the days that have dates, and "" selects the first.
 * @param {string} day @param {boolean} [withDays] */
async function fetchDay(day, withDays) {
    let page = await fetchProgramme({ day, limit: PAGE_SIZE, "by-day": withDays ? "true" : "" });
    const { dates, days = [] } = page, chosen = day || days[0];
    while (chosen && page.after) {
        page = await fetchProgramme({ day: chosen, limit: PAGE_SIZE, after: page.after });
        dates.push(...page.dates);
    }
    return { day: chosen, days, dates };
}

/** Returns the dates that are still to come or on sale, grouped by film, in the order of each film's first time.
 * @param {Performance[]} dates */
function filmsOf(dates) {
    /** @type {Map<string, Performance[]>} */
    const films = new Map();
    for (const date of dates) {
        if (isGone(date)) continue;
        const key = JSON.stringify([date.production, titleOf(date)]);
        films.set(key, [...films.get(key) ?? [], date]);
    }
    return [...films.values()];
}

/** Returns the link to the seats of one showing. @param {Performance} date */
function showing(date) {
    const where = whereOf(date);
    return h("li", null, h("a", { class: "showing", href: eventPath(date), "data-sale": date.sale.state },
        h("span", { class: "unseen" }, `${titleOf(date)}, `),
        h("strong", null, timeOf(date, { hour: "numeric", minute: "2-digit" })), " ",
        where && h("span", { class: "soft" }, where), " ", saleLabel(date)));
}

/** Returns a film with its times. @param {Performance[]} dates */
function film(dates) {
    const [first] = dates, title = titleOf(first), minutes = Number(first.attributes.duration);
    const priced = dates.filter((date) => date.price_to !== undefined && date.currency === first.currency);
    const price = priceRangeLabel({ currency: first.currency, price_from: Math.min(...priced.map((one) => one.price_from ?? 0)),
        price_to: Math.max(...priced.map((one) => one.price_to ?? 0)) });
    const facts = [minutes > 0 && translate("days-minutes", { minutes }), price].filter(Boolean).join(" · ");
    return h("li", { class: "film" }, poster({ production: first.production ?? title, title, picture: first.picture }),
        h("div", { class: "film-about" },
            h("h3", null, first.production ? h("a", { href: productionPath(first.production) }, title) : title),
            facts && h("p", { class: "soft" }, facts)),
        h("ul", { class: "showings" }, dates.map(showing)));
}

class Days {
    #row = h("nav", { class: "day-row", "aria-label": translate("days-choose") });
    #errorNote = h("p", { class: "note bad", role: "alert", hidden: true });
    #films = h("section", { class: "day-films" });
    element = h("div", { class: "by-day" }, this.#row, this.#errorNote, this.#films,
        h("p", null, h("a", { class: "button", href: publicPath("/?month=") }, translate("all-dates"))));
    /** Counts the requests, so that a response is dropped if the buyer has chosen another day since. */
    #requests = 0;

    /** @param {Awaited<ReturnType<typeof fetchDay>>} first */
    constructor({ day, days, dates }) {
        const today = dates[0] && dayAt(serverTime() + (dates[0].utc_offset_ms ?? 0));
        fill(this.#row, [...new Set([...days, day])].filter(Boolean).sort().map((one) => this.#link(one, one === today)));
        if (day) this.#show(day, dates); else fill(this.#films, h("p", { class: "soft" }, translate("no-events")));
        // The row has no size until it is on the page.
        new ResizeObserver(() => this.#centre()).observe(this.#row);
    }

    /** @param {string} day @param {boolean} isToday */
    #link(day, isToday) {
        /** @param {MouseEvent} click */
        const onclick = (click) => {
            if (click.ctrlKey || click.metaKey || click.shiftKey) return;
            click.preventDefault();
            void this.#choose(day);
        };
        return h("a", { href: publicPath(`/?day=${day}`), "data-day": day, onclick },
            h("span", null, isToday ? translate("days-today") : formatDay(day, { weekday: "short" })), " ",
            h("strong", null, formatDay(day, { day: "numeric" })), " ", h("span", null, formatDay(day, { month: "short" })));
    }

    #centre() {
        const link = /** @type {HTMLElement|null} */ (this.#row.querySelector("[aria-current]"));
        if (link) this.#row.scrollLeft = link.offsetLeft - (this.#row.clientWidth - link.offsetWidth) / 2;
    }

    /** @param {string} day @param {Performance[]} dates */
    #show(day, dates) {
        for (const link of this.#row.querySelectorAll("a")) {
            if (link.dataset.day === day) link.setAttribute("aria-current", "date"); else link.removeAttribute("aria-current");
        }
        const films = filmsOf(dates);
        fill(this.#films, h("h2", null, formatDay(day, { weekday: "long", day: "numeric", month: "long" })),
            films[0] ? h("ul", null, films.map(film)) : h("p", { class: "soft" }, translate("days-nothing")));
    }

    /** @param {string} day */
    async #choose(day) {
        const number = ++this.#requests;
        this.#errorNote.hidden = true;
        try {
            const { dates } = await fetchDay(day);
            if (number !== this.#requests) return;
            this.#show(day, dates);
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            if (number !== this.#requests) return;
            this.#errorNote.textContent = errorMessage(error, (label) => label);
            this.#errorNote.hidden = false;
            return;
        }
        const url = new URL(location.href);
        url.searchParams.set("day", day);
        history.replaceState(null, "", url);
        this.#centre();
        if (this.element.getBoundingClientRect().top < 0) this.element.scrollIntoView();
        announce(translate("dates-shown", { count: this.#films.querySelectorAll(".showing").length }));
    }
}

/** Returns the programme for the day in the URL, or else for the first day with dates. The productions follow below it
 * once they have loaded. Throws a Problem if the day cannot be loaded. */
export async function createDays() {
    const [first] = await Promise.all([fetchDay(linkedDay(), true), loadStyles()]);
    const season = h("section", { class: "day-season" });
    void createProductionCards().then((cards) => {
        if (cards) fill(season, h("h2", { class: "dates-title" }, translate("days-season")), cards);
    });
    return [new Days(first).element, season];
}
