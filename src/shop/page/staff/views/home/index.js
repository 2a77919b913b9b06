/* The manager's home: the takings, what needs doing, today's events, and how each production sells. */
import { h } from "../../../shared/dom.js";
import { can } from "../../data/access.js";
import { runCommand } from "../../data/ask.js";
import { format, isToday } from "../../data/words.js";
import { useStyles, useWords } from "../../parts/assets.js";
import { startOfList } from "../../parts/event_pages.js";
import { errorBox } from "../../parts/problem.js";
import { navLabel } from "../../routes.js";
import { disputes } from "../disputes.js";
import { checklist } from "../settings/checklist.js";
import { eventList } from "../today.js";
import { salesCurves } from "./curves.js";
import { takings } from "./takings.js";
import { taskList } from "./tasks.js";
import words from "../../words/home.js";

const t = useWords(words);
useStyles("home");

const TODAY_MAX = 30;

async function todaysEvents() {
    /** @type {import("../../data/ask.js").Event[]} */
    const next = (await runCommand("usher:agenda", { from: await startOfList(), limit: TODAY_MAX })).events;
    const events = next.filter((event) => isToday(event)), list = eventList(/* large= */ false);
    list.show(events);
    return events.length > 0 && list.element;
}

/** A section without content is left out, and one that fails shows its error, so that the others still appear.
 * @param {string} name @param {Promise<HTMLElement|false>} loading */
async function section(name, loading) {
    const content = await loading.catch((error) => errorBox(error));
    return content && h("section", { class: name }, h("h2", null, t(name)), content);
}

/** Opens the home. */
export async function open() {
    const steps = can("checklist") ? checklist(/* isBrief= */ true) : null;
    const [money, tasks, today, curves] = await Promise.all([section("money", takings()), section("tasks", taskList()),
        section("on-today", todaysEvents()), can("sales-curves") && section("curves", salesCurves()), steps?.refresh()]);
    const isNew = !curves && !today; // The checklist comes first until there is something to sell.
    return { title: navLabel("/staff"), element: h("div", { class: "stack home" },
        h("h1", null, format(Date.now(), { weekday: "long", day: "numeric", month: "long" })),
        isNew && steps?.element, can("payments") && disputes(), money, tasks, curves, today, !isNew && steps?.element) };
}
