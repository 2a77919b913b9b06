/* Shows the bookings that break a rule which must hold always, and what observing rules would have rejected. */
import { h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { shortTime } from "../data/words.js";
import { useWords } from "./assets.js";
import { staffUrl } from "../parts/go.js";

const words = {
    en: {
        observed: "Rules that only observe", would: "{rule} would have rejected requests: {count}",
        debug: "To step through a request, run usher policy debug with its order.",
        broken: "Older bookings that break a rule: {count}", more: "at least {count}",
    },
    de: {
        observed: "Regeln, die nur beobachten", would: "{rule} hätte Anfragen abgelehnt: {count}",
        debug: "Mit usher policy debug und der Bestellung gehen Sie eine Anfrage Schritt für Schritt durch.",
        broken: "Ältere Buchungen, die gegen eine Regel verstoßen: {count}", more: "mindestens {count}",
    },
    fr: {
        observed: "Règles en observation", would: "{rule} aurait refusé des demandes : {count}",
        debug: "Pour suivre une demande pas à pas, lancez usher policy debug avec sa commande.",
        broken: "Réservations antérieures qui enfreignent une règle : {count}", more: "au moins {count}",
    },
    es: {
        observed: "Reglas que solo observan", would: "{rule} habría rechazado solicitudes: {count}",
        debug: "Para seguir una solicitud paso a paso, ejecute usher policy debug con su pedido.",
        broken: "Reservas anteriores que incumplen una regla: {count}", more: "al menos {count}",
    },
};
const t = useWords(words);

const PAGES_MAX = 20, SHOWN_MAX = 50;

/** @param {{ order?: string, message: string, at?: number }} one */
const item = ({ order, message, at }) => h("li", null, at !== undefined && `${shortTime(at)} `,
    order && [h("a", { href: staffUrl("orders", order) }, order), " "], h("bdi", null, message));

async function brokenBookings() {
    /** @type {{ order: string, message: string }[]} */
    const bookings = [];
    /** @type {string | undefined} */
    let after;
    for (let pages = 0; pages < PAGES_MAX && (pages === 0 || after); pages++) {
        const page = await runCommand("broken-rules", { after });
        bookings.push(...page.bookings);
        after = page.next;
    }
    const count = new Set(bookings.map(({ order }) => order)).size;
    return count > 0 && h("details", { id: "broken" },
        h("summary", null, t("broken", { count: after ? t("more", { count }) : count })),
        h("ul", null, bookings.slice(0, SHOWN_MAX).map(item)));
}

/** @param {{ rule: string, count: number }} total */
async function observedRule({ rule, count }) {
    const samples = await runCommand("observed-samples", { rule });
    return h("details", null, h("summary", null, t("would", { rule, count })), h("ul", null, samples.map(item)));
}

/** Returns the elements to show, which are none if there is nothing to report. */
export async function ruleReports() {
    const [broken, totals] = await Promise.all([brokenBookings(), runCommand("observed")]);
    return [broken, totals.length > 0 && h("section", { class: "stack", id: "observed" }, h("h2", null, t("observed")),
        await Promise.all(totals.map(observedRule)), h("p", { class: "soft small" }, t("debug")))];
}
