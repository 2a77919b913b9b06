/* Tells the views which commands the logged-in user may run, so that they offer only those. The server enforces the same list. */
import { runCommand } from "./ask.js";

const LEVELS = ["public", "client", "operator", "admin"];

/** @type {Set<string>} */
let permitted = new Set();

/** Loads the names of the commands that the user may run. @param {import("../login.js").User} user */
export async function loadPermissions(user) {
    /** @type {{ name: string, access: string }[]} */
    const commands = await runCommand("commands");
    permitted = new Set(commands.filter(({ access }) => LEVELS.indexOf(access) <= LEVELS.indexOf(user.access))
        .map(({ name }) => name));
}

/** Returns whether the user may run a command. It is false for a command that does not exist. @param {string} command */
export const can = (command) => permitted.has(command);
