/* The policy editor. Admins can edit and check the policy, rehearse it against past requests, deploy it and roll it back. */
import { Problem } from "../../shared/api.js";
import { announce, fill, h } from "../../shared/dom.js";
import { runCommand, fetchAll } from "../data/ask.js";
import { shortTime } from "../data/words.js";
import { createEditor } from "../parts/editor.js";
import { runAction, confirmDialog, errorBox } from "../parts/problem.js";
import { commonRules, withRule } from "../parts/ready_rules.js";
import { rehearsalReport } from "../parts/rehearsal.js";

/** @typedef {{ version: number, name?: string, author: string, time: number, active: boolean, restored?: number }} Version */

const MAIN = "policy.lua", DAY_MS = 86400000;

/** Fetches the source files of a policy version. For version 0, the default, only the policy file is returned, because the
 * default commands are not part of the policy.
 * @param {number} version @returns {Promise<Record<string, string>>} */
async function filesOf(version) {
    const { files } = await runCommand("policies", { version });
    return version === 0 ? { [MAIN]: files[MAIN] } : files;
}

/** Returns the file and line that an error message refers to, or null if it names none.
 * @param {unknown} error */
function errorLocation(error) {
    const found = error instanceof Problem ? /([\w/-]+\.lua):(\d+):/.exec(error.detail) : null;
    return found && { file: found[1], line: Number(found[2]) };
}

/** @param {string} text */
const statusNote = (text) => h("p", { class: "note", role: "status" }, text);

/** The state of the view: the files being edited, the deployed version, and the actions that work on them. */
class PolicyWorkspace {
    /** The source of each file, including edits that have not been deployed. @type {Record<string, string>} */
    #files = {};
    #openFile = MAIN;
    /** The active version. Deploys and rollbacks send it as `expect`, so they fail if another admin was faster. */
    #version = 0;
    result = h("div", { class: "stack" });
    tabs = h("div", { class: "tabs files", role: "group", "aria-label": "Files" });
    history = h("ol", { class: "versions" });
    /** @type {ReturnType<typeof createEditor>} */
    editor = createEditor({ name: "Policy source (Lua)", changed: () => { this.#files[this.#openFile] = this.editor.value; } });

    /** Loads the version history and opens the active version in the editor. */
    async load() {
        await this.#loadHistory();
        await this.#openVersion(this.#version);
    }

    /** @param {number} version */
    async #openVersion(version) {
        this.#files = await filesOf(version);
        this.#showFile(MAIN);
    }

    /** Shows a file in the editor. Tabs appear if the policy has several files. @param {string} name */
    #showFile(name) {
        const names = Object.keys(this.#files).sort();
        this.#openFile = name;
        this.editor.value = this.#files[name];
        this.tabs.hidden = names.length < 2;
        fill(this.tabs, names.map((one) => h("button", { "aria-pressed": String(one === name),
            onclick: () => this.#showFile(one) }, one)));
    }

    /** Returns a button that runs an action. If the action fails at a line of the policy, the editor marks that line.
     * @param {string} label @param {Record<string, string>} attributes @param {() => Promise<void>} action */
    actionButton(label, attributes, action) {
        const button = h("button", attributes, label);
        button.onclick = () => runAction(button, this.result, async () => {
            this.editor.mark(0);
            try {
                await action();
            } catch (error) {
                const at = errorLocation(error);
                if (!at || this.#files[at.file] === undefined) throw error;
                this.#showFile(at.file);
                this.editor.mark(at.line);
                fill(this.result, errorBox(error,
                    h("button", { onclick: () => this.editor.jump(at.line) }, `Go to line ${at.line}`)));
            }
        });
        return button;
    }

    async #loadHistory() {
        /** @type {Version[]} */
        const versions = await runCommand("policies");
        this.#version = versions[0]?.version ?? 0;
        fill(this.history, versions.map((version) => this.#historyItem(version)),
            h("li", { class: this.#version === 0 ? "active" : null }, h("strong", null, "default"),
                h("span", { class: "soft small" }, "anyone can book any available seat"),
                this.#version > 0 && this.#rollbackButton(0)));
    }

    /** @param {Version} entry */
    #historyItem({ version, name, author, time, active, restored }) {
        const label = (name || "unnamed") + (restored === undefined ? "" : " (restored)");
        return h("li", { class: active ? "active" : null }, h("strong", null, `${version}  `, h("bdi", null, label)),
            h("span", { class: "soft small" }, shortTime(time), author && [" by ", h("bdi", null, author)], active && ", active"),
            !active && this.#rollbackButton(version));
    }

    /** Returns a button that deploys an earlier version again, after confirmation.
     * @param {number} version @returns {HTMLButtonElement} */
    #rollbackButton(version) {
        const name = version === 0 ? "the default" : `version ${version}`;
        return this.actionButton("Roll back", { "aria-label": `Roll back to ${name}` }, async () => {
            if (!await confirmDialog(`Roll back to ${version === 0 ? "the default rules" : name}?`, "Roll back",
                { text: "The change takes effect immediately on all nodes." })) return;
            const deployed = await runCommand("rollback-policy", { version, expect: this.#version });
            await this.#loadHistory();
            await this.#openVersion(deployed.version);
            fill(this.result, statusNote(`Version ${deployed.version} is active. It is a copy of ${name}.`));
        });
    }

    /** Runs a subcommand of `policy` on the files in the editor. @param {string} verb @param {object} [options] */
    #runPolicyCommand(verb, options) {
        return runCommand("policy", { verb, words: [JSON.stringify(this.#files)], ...options });
    }

    /** Checks the edited policy without deploying it. */
    async check() {
        await this.#runPolicyCommand("check");
        fill(this.result, statusNote("The policy is valid and defines the rules for every event."));
    }

    /** Replays past requests against the edited policy and shows the report.
     * @param {string} period "day", "week", or "last" for the last 1,000 requests. */
    async rehearse(period) {
        await this.#runPolicyCommand("check");
        fill(this.result, h("p", { class: "soft", role: "status" }, "Replaying past requests. Sales are not affected…"));
        const midnight = new Date().setHours(0, 0, 0, 0);
        const range = period === "last" ? { last: 1000 } : { since: String(period === "day" ? midnight : midnight - 6 * DAY_MS) };
        const [report, events] = await Promise.all([this.#runPolicyCommand("rehearse", range), fetchAll("events")]);
        const currencies = new Set(events.map((/** @type {any} */ event) => event.currency));
        fill(this.result, rehearsalReport(report, currencies.size === 1 ? [...currencies][0] : null));
    }

    /** Shows how the edited policy differs from the active one, and deploys it after confirmation. */
    async deploy() {
        await this.#runPolicyCommand("check");
        const text = h("div", { class: "stack" },
            h("p", null, "The rules will apply to all new requests. Existing bookings are not affected."),
            renderDiff(await this.#runPolicyCommand("diff")));
        if (!await confirmDialog("Deploy these rules?", "Deploy", { text })) return;
        const deployed = await runCommand("deploy-policy", { source: JSON.stringify(this.#files), expect: this.#version });
        await this.#loadHistory();
        fill(this.result, statusNote(deployed.already ? "These rules are already active."
            : `Version ${deployed.version} is active on all nodes.`));
    }

    /** Inserts a rule into the main file and selects its line. @param {string} rule The rule's Lua source. */
    addRule(rule) {
        const source = withRule(this.#files[MAIN], rule);
        if (source === null) return;
        this.#files[MAIN] = source;
        this.#showFile(MAIN);
        announce(`Added ${rule} to the policy`);
        this.editor.jump(source.slice(0, source.indexOf(rule)).split("\n").length);
    }
}

/** Returns the Check, Rehearse and Deploy buttons. @param {PolicyWorkspace} workspace */
function toolbar(workspace) {
    const period = h("select", { id: "since", "aria-label": "Requests to rehearse" },
        h("option", { value: "day" }, "Today's requests"), h("option", { value: "week" }, "Last 7 days"),
        h("option", { value: "last" }, "Last 1,000 requests"));
    return h("div", { class: "line" }, workspace.actionButton("Check", { id: "check" }, () => workspace.check()),
        h("span", { class: "line group" },
            workspace.actionButton("Rehearse", { id: "rehearse" }, () => workspace.rehearse(period.value)), period),
        h("span", { class: "space" }),
        workspace.actionButton("Deploy", { class: "primary", id: "deploy" }, () => workspace.deploy()));
}

export async function open() {
    const workspace = new PolicyWorkspace();
    await workspace.load();
    return { title: "Rules", element: h("div", { class: "stack" }, h("h1", null, "Rules"),
        h("p", { class: "soft" }, "Rules control who can book which seats, how long holds last, and what tickets cost."),
        h("div", { class: "rules-desk" },
            h("div", { class: "stack" }, commonRules((rule) => workspace.addRule(rule)), workspace.tabs,
                workspace.editor.element, toolbar(workspace), workspace.result),
            h("aside", { "aria-label": "Versions" }, h("h2", null, "Versions"), workspace.history))) };
}

/** Renders the output of `policy diff`, with added and removed lines highlighted. @param {string} text */
function renderDiff(text) {
    return h("pre", { class: "difference", tabindex: 0 }, text.split("\n").map((line) => {
        const className = /^[+-]{3} /.test(line) ? "file" : line.startsWith("+") ? "added" : line.startsWith("-") ? "gone" : null;
        return h("span", { class: className }, `${line}\n`);
    }));
}
