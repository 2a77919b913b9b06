/* A list of upcoming performances with their prices and availability. The list is grouped by month, can be filtered
 * by month, day and title, and is loaded page by page. */
import { Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { locale, translate } from "../../shared/text.js";
import { startOf } from "../../shared/time.js";
import { errorMessage } from "../event/notice.js";
import { fetchProgramme, isGone, priceRangeLabel, saleLabel } from "../sale.js";
import { whereOf } from "../../shared/where.js";
import { eventPath, timeOf, titleOf } from "../what.js";

/** @typedef {import("../sale.js").Performance} Performance */
/** The options of a list of dates. `production` limits the list to one production, and `current` is the ID of the
 * event on display. `heading` is the tag name for the months' headings. If `inUrl` is true, the filter is kept in
 * the URL, so that the Back button returns to it.
 * @typedef {{ production?: string, current?: string, heading: "h2"|"h3", inUrl?: boolean }} Options */
/** A month such as "2027-03" or a day such as "2027-03-05", and a part of the title. "" selects all.
 * @typedef {{ month: string, date: string, title: string }} Filter */

const PAGE_SIZE = 24, TYPING_MS = 300;

/** Returns the date badge of an event: weekday, day and month. @param {import("../../shared/time.js").TimedEvent} date */
export function dateBadge(date) {
    if (!startOf(date)) return h("span", { class: "day" });
    return h("span", { class: "day" }, h("span", null, timeOf(date, { weekday: "short" })), " ",
        h("strong", null, timeOf(date, { day: "numeric" })), " ", h("span", null, timeOf(date, { month: "short" })));
}

/** Returns the list item that links to a performance. If the list is limited to one production, the item shows the time
 * instead of the title.
 * @param {Performance} performance @param {Options} options */
function dateItem(performance, { production, current }) {
    // In a list for one production, the start time is the item's heading, and includes the weekday.
    const time = timeOf(performance, { ...production && { weekday: "long" }, hour: "numeric", minute: "2-digit" });
    const hasPrice = !["closed", "cancelled", "over"].includes(performance.sale.state);
    const href = eventPath(performance);
    const badge = dateBadge(performance);
    const heading = h("strong", null, production && time ? time : titleOf(performance));
    const details = [!production && time, whereOf(performance)].filter(Boolean).join(" · ");
    const description = h("span", { class: "event-name" }, heading, h("span", { class: "soft" }, details));
    const price = h("span", { class: "from" }, hasPrice && priceRangeLabel(performance));
    const saleInfo = h("span", { class: "event-side" }, price, saleLabel(performance));
    return h("li", null, h("a", { class: "event", href, "aria-current": performance.event === current && "page" },
        badge, description, saleInfo));
}

/** Formats a month such as "2027-03" as "Mar 2027". @param {string} month */
const monthName = (month) =>
    new Date(`${month}-01T00:00Z`).toLocaleDateString(locale(), { month: "short", year: "numeric", timeZone: "UTC" });

export class DateList {
    #months = h("div", { class: "months", role: "group", "aria-label": translate("months") });
    #groups = h("div", { class: "month-groups" });
    #errorNote = h("p", { class: "note bad", role: "alert", hidden: true });
    #more = h("button", { type: "button", class: "more", hidden: true, onclick: () => this.#showMore() },
        translate("more-dates"));
    #title = h("input", { type: "search" });
    #date = h("input", { type: "date", min: "2000-01-01", max: "2999-12-31" });
    #finder = h("div", { class: "columns", role: "search" });
    /** @type {Filter} */
    #filter = { month: "", date: "", title: "" };
    /** The cursor of the next page. @type {string|undefined} */
    #after;
    /** The number of requests sent so far. It is used to drop a response if the buyer has chosen another filter in the
     * meantime. */
    #requests = 0;

    /** @param {Options} options */
    constructor(options) {
        this.options = options;
        this.element = h("div", { class: "dates" }, this.#finder, this.#months, this.#errorNote, this.#groups, this.#more);
        fill(this.#finder, !options.production && h("label", null, translate("dates-search"), this.#title),
            h("label", null, translate("days-choose"), this.#date));
        let timer = 0;
        this.#finder.oninput = () => {
            clearTimeout(timer);
            timer = setTimeout(() => this.#choose(this.#filter.month), TYPING_MS);
        };
    }

    /** Shows the first page. Throws a Problem if it cannot be loaded. */
    async load() {
        const query = new URLSearchParams(this.options.inUrl ? location.search : ""), month = query.get("month") ?? "";
        [this.#title.value, this.#date.value] = [query.get("title") ?? "", query.get("date") ?? ""];
        await this.#showPage(this.#filterFor(/^\d{4}-(0[1-9]|1[0-2])$/.test(month) ? month : ""));
        this.#finder.hidden = !this.#after && !Object.values(this.#filter).some(Boolean); // A short list needs none.
        return this;
    }

    /** Combines a month with what the buyer has typed. A day replaces the month. @param {string} month */
    #filterFor(month) {
        const date = this.#date.validity.valid ? this.#date.value : "";
        return { month: date ? "" : month, date, title: this.#title.value.trim() };
    }

    /** Fetches and shows one page of performances. If the cursor `after` is given, they are appended to the list.
     * Otherwise they replace the list. Returns the first new list item, or undefined if there is none or a newer
     * request has started.
     * @param {Filter} filter @param {string} [after] */
    async #showPage(filter, after) {
        const number = ++this.#requests, { production, current } = this.options, { month, date: day, title } = filter;
        const dates = [];
        /** @type {Awaited<ReturnType<typeof fetchProgramme>>|undefined} */
        let page;
        do { // The node may end a page early, and a busy day begins with dates that are gone.
            page = await fetchProgramme({ production, month, day, title, after: page?.after ?? after, limit: PAGE_SIZE });
            if (number !== this.#requests) return undefined;
            dates.push(...page.dates.filter((date) => date.event === current || !isGone(date)));
        } while (page.after && dates.length < PAGE_SIZE / 2);
        [this.#filter, this.#after] = [filter, page.after];
        const nothing = translate(day || title ? "dates-none" : "no-events");
        if (!after) fill(this.#groups, !dates[0] && h("p", { class: "soft" }, nothing));
        const items = dates.map((date) => this.#listFor(date).appendChild(dateItem(date, this.options)));
        this.#more.hidden = !page.after;
        this.#showMonths(page.months);
        return items[0];
    }

    /** Returns the list element for the month of a performance. For a new month, it first adds a heading and an
     * empty list to the page.
     * @param {Performance} date */
    #listFor(date) {
        const name = startOf(date) ? timeOf(date, { month: "long", year: "numeric" }) : translate("no-date");
        const last = this.#groups.lastElementChild;
        if (last?.previousElementSibling?.textContent === name) return last;
        this.#groups.append(h(this.options.heading, { class: "month" }, name));
        return this.#groups.appendChild(h("ul", { class: "events" }));
    }

    /** Marks the button of the chosen month. The first call also creates the buttons, one for each month.
     * @param {string[]} months */
    #showMonths(months) {
        if (!this.#months.firstChild) {
            this.#months.hidden = months.length < 2 && !this.#filter.month;
            fill(this.#months, ["", ...months].map((month) => h("button", { type: "button", "data-month": month,
                onclick: () => {
                    this.#date.value = "";
                    return this.#choose(month);
                } }, month ? monthName(month) : translate("all-months"))));
        }
        for (const button of this.#months.querySelectorAll("button")) {
            button.ariaPressed = String(button.dataset.month === this.#filter.month && !this.#filter.date);
        }
    }

    /** Runs a request that the buyer started. If the request fails, its error is shown above the list.
     * @param {() => Promise<void>} work */
    async #reporting(work) {
        this.#errorNote.hidden = true;
        try {
            await work();
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            this.#errorNote.textContent = errorMessage(error, (label) => label);
            this.#errorNote.hidden = false;
            this.#errorNote.scrollIntoView({ block: "nearest" });
        }
    }

    /** Shows the matching dates of one month, or of all if `month` is "". @param {string} month */
    #choose(month) {
        return this.#reporting(async () => {
            await this.#showPage(this.#filterFor(month));
            this.#months.querySelector("[aria-pressed=true]")?.scrollIntoView({ block: "nearest", inline: "nearest" });
            announce(translate("dates-shown", { count: this.#groups.querySelectorAll("li").length }));
            const url = new URL(location.href);
            for (const [name, value] of Object.entries(this.#filter)) { // Even an empty month selects the list.
                if (value || name === "month") url.searchParams.set(name, value); else url.searchParams.delete(name);
            }
            if (this.options.inUrl) history.replaceState(null, "", url);
        });
    }

    /** Appends the next page, and moves the focus to its first date. */
    #showMore() {
        return this.#reporting(async () => (await this.#showPage(this.#filter, this.#after))?.querySelector("a")?.focus());
    }
}
