/* What a manager has to do, from Usher and from the plugins' views for the place "tasks". Each list reads only one page. */
import { h } from "../../../shared/dom.js";
import { money } from "../../../shared/money.js";
import { localized } from "../../../shared/text.js";
import { runCommand } from "../../data/ask.js";
import { formatNumber } from "../../data/words.js";
import { useWords } from "../../parts/assets.js";
import { staffUrl, viewUrl } from "../../parts/go.js";
import { errorBox } from "../../parts/problem.js";
import { viewsIn } from "../../plugins/registry.js";
import words from "../../words/home.js";

/** `more` means that there are more than `count`.
 * @typedef {{ text: string, href: string, count?: number, more?: boolean, amounts: string[] }} Task */

const t = useWords(words);
const PAGE = 200;

/** Resolves to the task for the rows of a command, if it has any.
 * @param {string} key @param {string} report @param {string} command @param {object} values
 * @param {string} field The name of a row's amount. @returns {Promise<Task[]>} */
async function listed(key, report, command, values, field) {
    /** @type {any[]} */
    const page = await runCommand(command, values);
    // A refund that a provider pays is no task.
    const rows = page.filter((row) => !row.more && !row.automatic), sums = new Map();
    for (const row of rows) sums.set(row.currency, (sums.get(row.currency) ?? 0) + row[field]);
    return rows.length === 0 ? [] : [{ text: t(key), href: staffUrl("reports", report), count: rows.length,
        more: page.at(-1).more, amounts: [...sums].map(([currency, sum]) => money(sum, currency)) }];
}

/** @param {import("../../plugins/registry.js").PluginView} view @returns {Promise<Task[]>} */
async function ofPlugin({ plugin, command }) {
    // A command of the policy or a script can hide one of the plugin's, so the node says whose each name is.
    const own = new Set(await runCommand("usher:permissions", { plugin }));
    /** @type {any[]} */
    const blocks = own.has(command) ? (await runCommand(command)).blocks : [];
    return blocks.filter(({ view }) => own.has(view)).map(({ text, view, values, count, more, amount, currency }) => ({
        text: localized(text), href: viewUrl(view, values), count, more,
        amounts: amount === undefined ? [] : [money(amount, currency)] }));
}

/** @param {Task} task */
const item = ({ text, href, count, more, amounts }) => h("li", null, h("a", { href },
    h("span", { class: "badge warn" }, count === undefined ? "!" : formatNumber(count), more && "+"), " ", h("bdi", null, text),
        " ",
    h("span", { class: "soft" }, amounts.join(", "), more && amounts.length > 0 && "+")));

/** Resolves to the list of tasks, with an error for each source that has failed. */
export async function taskList() {
    const results = await Promise.allSettled([
        listed("owed-refunds", "refunds", "usher:ledger", { owed: true, limit: PAGE }, "refund_owed"),
        listed("open-transfers", "transfers", "usher:transfers", {}, "due"),
        ...(await viewsIn("tasks")).map(ofPlugin)]);
    const items = results.flatMap((result) =>
        result.status === "fulfilled" ? result.value.map(item) : [h("li", null, errorBox(result.reason))]);
    return items.length > 0 ? h("ul", { class: "task-list" }, items) : h("p", { class: "card soft" }, t("no-tasks"));
}
