/* The cluster view. It shows each node's role and replication lag, and the results of the `doctor` checks. */
import { fill, h } from "../../shared/dom.js";
import { runCommand } from "../data/ask.js";
import { plural } from "../data/words.js";
import { poll } from "../parts/go.js";
import { runAction, confirmDialog, errorBox } from "../parts/problem.js";
import { tableRow, dataTable } from "../parts/table.js";

const POLL_MS = 2000;
const STATUS_LABELS = /** @type {Record<string, string>} */ ({ ok: "OK", warn: "warning", error: "error" });

/** @type {import("../parts/table.js").Column[]} */
const COLUMNS = [["Node"], ["Role"], ["Lag", "number wide"], ["Write latency", "number wide"], ["Uptime", "wide"],
    ["Version", "wide"], ["", "number"]];

/** Formats a duration in a single unit, such as "5 minutes" or "3 days". @param {number} seconds */
function duration(seconds) {
    if (seconds < 120) return plural(Math.round(seconds), "second");
    if (seconds < 7200) return plural(Math.round(seconds / 60), "minute");
    return seconds < 172800 ? plural(Math.round(seconds / 3600), "hour") : plural(Math.round(seconds / 86400), "day");
}

/** @param {import("../staff.js").Context} context */
export async function open({ user }) {
    const nodes = h("tbody"), checks = h("ul", { class: "checks" }), errorSlot = h("div"),
        summary = h("p", { class: "soft", role: "status" });

    /** Returns a button that transfers leadership to a node. @param {any} node */
    function makeLeaderButton(node) {
        const button = h("button", { id: `lead-${node.address}` }, "Make leader");
        button.onclick = () => runAction(button, errorSlot, async () => {
            const text = h("p", null, "Sales will continue. Requests in progress may be delayed briefly.");
            if (!await confirmDialog(`Make ${node.address} the leader?`, "Make leader", { text })) return;
            await runCommand("transfer-leader", { address: node.address });
            await refresh();
        });
        return button;
    }
    /** @param {any} node */
    function rowOf(node) {
        const unreachable = !node.reachable, behind = node.behind ?? 0;
        const role = unreachable ? h("span", { class: "badge cancelled" }, "unreachable")
            : node.leader ? h("span", { class: "badge leads" }, "Leader") : "Follower";
        const address = h("span", null,
            node.address.split(/(?=[.:])/).flatMap((/** @type {string} */ part) => [h("wbr"), part]));
        return tableRow(COLUMNS, [address, role, unreachable ? "" : behind === 0 ? "none" : plural(behind, "entry", "entries"),
            node.write_ms === undefined ? "" : `${node.write_ms.toFixed(1)} ms`,
                node.uptime_s === undefined ? "" : duration(node.uptime_s),
            node.version, !unreachable && !node.leader && user.access === "admin" && makeLeaderButton(node)],
                unreachable ? "away" : null);
    }
    /** @param {any} check */
    const checkItem = (check) => h("li", { class: check.status }, h("span", { class: "mark" },
        STATUS_LABELS[check.status] ?? check.status), h("strong", null, check.check),
        h("span", null, check.text, check.advice && h("small", { class: "below" }, check.advice)));
    async function refresh() {
        const [list, doctor] = await Promise.all([runCommand("status", { cluster: true }, { retry: false }),
            runCommand("doctor", {}, { retry: false })]);
        const focused = document.activeElement?.id;
        fill(nodes, list.map(rowOf));
        const rank = ["error", "warn", "ok"];
        fill(checks, [...doctor].sort((a, b) => rank.indexOf(a.status) - rank.indexOf(b.status)).map(checkItem));
        const bad = doctor.filter((/** @type {any} */ one) => one.status !== "ok").length;
        const summaryText = bad === 0 ? "All checks passed." : `${plural(bad, "problem")} found.`;
        if (summary.textContent !== summaryText) summary.textContent = summaryText;
        if (focused) document.getElementById(focused)?.focus();
    }
    await refresh().catch((error) => fill(errorSlot, errorBox(error)));
    return { title: "Cluster", close: poll(POLL_MS, refresh), element: h("div", { class: "stack wide-gap" },
        h("div", null, h("h1", null, "Cluster"), summary), errorSlot,
        dataTable(COLUMNS, nodes), h("section", null, h("h2", null, "Checks"), checks)) };
}
