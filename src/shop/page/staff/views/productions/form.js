/* The form that adds, copies or edits a production, together with its seating chart, prices and first dates. A new production
 * starts with some settings of the most recently added production. */
import { h } from "../../../shared/dom.js";
import { field, menu } from "../../../shared/form.js";
import { runCommand } from "../../data/ask.js";
import { fetchCharts } from "../../data/halls.js";
import { exists, idOf, unusedId } from "../../data/ids.js";
import { localStart } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { navigate, staffUrl } from "../../parts/go.js";
import { PlanPicker, planPreview } from "../../parts/plan_picker.js";
import { runAction } from "../../parts/problem.js";
import { trackEdits } from "../../parts/unsaved.js";
import { createPriceForm } from "../../prices/price_form.js";
import { plannedOverlaps } from "../halls/overlaps.js";
import { DatesField, inZone } from "./dates_field.js";
import { card, inputValue } from "./parts.js";
import { pictureField } from "./picture_field.js";
import words from "../../words/productions.js";

/** @typedef {import("./parts.js").Production} Production */

const t = useWords(words);
const MINUTES_MAX = 43200; // No date lasts longer, so a sale that continues for this long ends with the date.

/** Returns the fields for a production's title, description, picture and duration, and a function that reads them as
 * command options.
 * @param {Partial<Production>} initial */
function descriptionFields(initial) {
    // The pattern rejects a title that consists only of whitespace.
    const title = h("input", { required: true, maxlength: 200, autocomplete: "off", pattern: ".*\\S.*", value: initial.title });
    const text = h("textarea", { rows: 4, maxlength: 4000, value: initial.text });
    // The duration is in minutes. The maximum is 30 days.
    const duration = h("input", { type: "number", min: 1, max: 43200, value: initial.duration });
    const picture = pictureField(initial.picture_data);
    return { title, duration,
        element: card(t("the-show"), h("div", { class: "form-grid" }, field(t("title"), title, { class: "full" }),
            field(t("text"), text, { class: "full" }), picture.element,
            field(t("duration"), duration, { help: t("duration-help") }))),
        values: async () => ({ title: title.value, text: text.value, duration: Number(duration.value),
            picture: await picture.value() }) };
}

/** Returns the fields that schedule the online sale, and a function that reads them as command options.
 * @param {Partial<Production>} initial @param {string} zone */
function saleFields(initial, zone) {
    const onSale = h("input", { type: "datetime-local", value: inputValue(initial.on_sale_at, zone) });
    const presale = h("input", { type: "datetime-local", value: inputValue(initial.presale_at, zone) });
    const code = h("input", { maxlength: 40, autocomplete: "off", value: initial.presale_code });
    const after = initial.online_after, lastsToEnd = after === MINUTES_MAX;
    const closing = menu(["before", "after", "end"].map((one) => [one, t(`closing-${one}`)]),
        lastsToEnd ? "end" : after ? "after" : "before");
    const minutes = h("input", { type: "number", min: 0, max: MINUTES_MAX,
        value: lastsToEnd ? 0 : after ?? initial.online_until ?? 0 });
    const minutesField = field(t("closing-minutes"), minutes);
    /** Hides unused minutes, and checks the presale. It needs a start time and a code, and must start before the general sale. */
    function validate() {
        minutesField.hidden = minutes.disabled = closing.value === "end";
        const hasPresale = presale.value !== "" || code.value !== "";
        onSale.required = presale.required = code.required = hasPresale;
        presale.setCustomValidity(onSale.value && presale.value >= onSale.value ? t("presale-too-late") : "");
    }
    validate();
    return {
        element: card(t("online-sale"), h("p", { class: "soft" }, t("online-sale-help")),
            h("div", { class: "form-grid", oninput: validate }, field(t("on-sale"), onSale, { help: t("on-sale-help") }),
                field(t("presale"), presale), field(t("presale-code"), code, { help: t("presale-code-help") }),
                field(t("online-until"), closing), minutesField)),
        values: (/** @type {string} */ chosenZone) => ({ on_sale: inZone(onSale.value, chosenZone),
            presale: inZone(presale.value, chosenZone), presale_code: code.value,
            online_until: closing.value === "before" ? Number(minutes.value) : 0,
            online_after: closing.value === "end" ? MINUTES_MAX
                : closing.value === "after" && Number(minutes.value) || undefined }) };
}

/** Returns a selector of time zones. @param {string} zone The zone that is selected at first. */
function zoneSelect(zone) {
    const names = [...new Set([zone, ...Intl.supportedValuesOf("timeZone")])].sort();
    return menu(names.map((name) => [name, name.replaceAll("_", " ")]), zone);
}

/** Returns the form's initial values, which are those of the production to edit or copy. For a new production, the
 * chart, the time zone and the end of the online sale are copied from the most recently added production.
 * @param {{ id?: string, copyOf?: string }} target @returns {Promise<Partial<Production>>} */
async function initialValues({ id, copyOf }) {
    if (id) return runCommand("usher:production", { id, picture_data: true });
    if (copyOf) {
        // A copy starts as a draft, without the original's sale schedule.
        return { ...await runCommand("usher:production", { id: copyOf, picture_data: true }), status: "draft",
            on_sale_at: undefined, presale_at: undefined, presale_code: undefined };
    }
    const { latest: newestId } = await runCommand("usher:productions", { limit: 1 });
    const newest = newestId ? await runCommand("usher:production", { id: newestId }) : {};
    return { chart: newest.chart, time_zone: newest.time_zone, online_until: newest.online_until,
        online_after: newest.online_after };
}

/** The form for a production. It saves in several steps and remembers which have succeeded, so that the user can submit
 * the form again after an error. */
class ProductionForm {
    #chartName = h("input", { maxlength: 40, autocomplete: "off", placeholder: t("plan-name-example") });
    #errorSlot = h("div");
    #id;
    #copyOf;
    #publishedChart;
    #show;
    #sale;
    #zone;
    #plan;
    #prices;
    /** The fields for performance dates that have not been saved yet. @type {DatesField|null} */
    #dates;
    #edits;

    /** Builds the form. It edits the production `id`, copies the production `copyOf`, or else adds a new production.
     * @param {{ id?: string, copyOf?: string }} target @param {Partial<Production>} initial
     * @param {{ plan: PlanPicker, preview: HTMLElement, prices: Awaited<ReturnType<typeof createPriceForm>> }} parts */
    constructor({ id, copyOf }, initial, { plan, preview, prices }) {
        const zone = initial.time_zone ?? localStart("").zone, isPublished = initial.status === "published";
        this.#id = id;
        this.#copyOf = copyOf;
        this.#plan = plan;
        this.#prices = prices;
        this.#show = descriptionFields(initial);
        this.#sale = saleFields(initial, zone);
        this.#zone = zoneSelect(zone);
        this.#zone.disabled = isPublished;
        this.#publishedChart = isPublished ? initial.chart : undefined;
        this.#dates = id ? null : new DatesField();
        this.title = t(id ? "edit-production" : copyOf ? "copy-production" : "new-production");
        const nameField = field(t("plan-name"), this.#chartName);
        const showNameField = () => { nameField.hidden = plan.chartId() !== ""; };
        showNameField();
        const venue = h("fieldset", { class: "stack", onchange: showNameField },
            h("legend", { class: "unseen" }, t("venue")), plan.elements, nameField, field(t("zone"), this.#zone),
            isPublished && h("p", { class: "help" }, t("venue-fixed")));
        this.element = h("form", { class: "stack wide-gap production-form" },
            h("div", { class: "page-head" }, h("h1", null, this.title)), this.#show.element,
            this.#dates && card(t("dates"), this.#dates.element), card(t("venue"), h("div", { class: "halves" }, venue, preview)),
            card(t("prices"), prices.element), this.#sale.element, this.#errorSlot, this.#buttons());
        this.#dates?.element.append(plannedOverlaps(this.element, () => ({ hall: plan.hallName(),
            dates: this.#dates?.values().map((date) => inZone(date, this.#zone.value)) ?? [],
            duration: Number(this.#show.duration.value) })));
        this.element.onsubmit = (submitted) => {
            submitted.preventDefault();
            const button = /** @type {HTMLButtonElement} */ (submitted.submitter);
            void runAction(button, this.#errorSlot, () => this.#save(button.value === "publish"));
        };
        this.#edits = trackEdits(this.element);
        this.unsaved = this.#edits.unsaved;
    }

    /** Returns the form's buttons. The Enter key triggers the first button, so the Publish button is never placed
     * first. */
    #buttons() {
        const back = this.#id ? staffUrl("productions", this.#id) : staffUrl("productions");
        return h("div", { class: "actions" },
            this.#id ? h("button", { class: "primary" }, t("save"))
                : [h("button", null, t("save-draft")), h("button", { class: "primary", value: "publish" }, t("publish"))],
            h("a", { class: "button quiet", href: back }, t("cancel")));
    }

    /** Saves the chart, the prices, the production and its dates, and then opens the production's page. Publishing is
     * the last step, so that a new production stays a draft if an earlier step fails.
     * @param {boolean} publish */
    async #save(publish) {
        const title = this.#show.title.value.trim(), chart = await this.#plan.save(this.#chartName.value);
        const id = this.#id ?? await unusedId(idOf(title) || "production", (one) => exists("usher:production", { id: one }));
        const list = await this.#prices.save(id, title);
        if (!list) return;
        const values = { id, chart, zone: this.#zone.value, price_list: list.price_list, currency: list.currency,
            ...await this.#show.values(), ...this.#sale.values(this.#zone.value) };
        const keepOrders = this.#publishedChart && this.#publishedChart !== chart || undefined;
        if (this.#id) await runCommand("usher:set-production", { ...values, keep_orders: keepOrders });
        else await runCommand("usher:add-production", { ...values, from: this.#copyOf });
        this.#id = id;
        if (this.#dates?.values().length) {
            await runCommand("usher:add-dates", { id, dates: this.#dates.values().map((date) => inZone(date, values.zone)) });
            this.#dates.remember();
            this.#dates.element.inert = true;
            this.#dates = null;
        }
        if (publish) await runCommand("usher:set-production", { id, status: "published" });
        this.#edits.saved();
        navigate(staffUrl("productions", id));
    }
}

/** Opens the form for the production `id`, for a copy of the production `copyOf`, or for a new one.
 * @param {{ id?: string, copyOf?: string }} target */
export async function openForm(target) {
    const [initial, charts] = await Promise.all([initialValues(target), fetchCharts()]);
    const pane = planPreview(), plan = new PlanPicker(charts, pane, initial.chart ?? charts[0]?.chart, Boolean(target.id));
    // The price form needs the price categories of the selected seating chart. The picker passes them to `onPlan` when
    // it has loaded the chart's preview, so wait for the preview before creating the price form.
    /** @type {{ chart?: string, categories: string[] }} */
    let initialChart = { categories: [] };
    plan.onPlan = (chosen) => { initialChart = chosen; };
    await plan.updatePreview();
    // `borrowed` is true if this production is an unsaved copy. The price form then shows the original's price list.
    const prices = await createPriceForm({ id: initial.price_list, currency: initial.currency, ...initialChart,
        borrowed: target.copyOf !== undefined });
    plan.onPlan = (chosen) => prices.setChart(chosen);
    const form = new ProductionForm(target, initial, { plan, preview: pane.element, prices });
    return { title: form.title, element: form.element, unsaved: form.unsaved, close: pane.clear };
}
