/* Wraps localStorage and sessionStorage. In an embedded shop, any access to these storages throws if the browser blocks
 * third-party cookies. Values are then kept in memory until the next page load. */
import { ROOT } from "./paths.js";

/** `isPersistent` is false if the values last only until the next page load.
 * @typedef {{ getItem(name: string): string|null, setItem(name: string, value: string): void,
 *   removeItem(name: string): void, isPersistent: boolean }} Store */

/** Wraps localStorage or sessionStorage. The wrapper appends the shop's base path to each key, because all venues
 * under one host name share the same storage. If the browser denies access, values are kept in memory.
 * @param {"localStorage"|"sessionStorage"} kind @returns {Store} */
function storeOf(kind) {
    try {
        const storage = window[kind];
        return { getItem: (name) => storage.getItem(name + ROOT), setItem: (name, value) => storage.setItem(name + ROOT, value),
            removeItem: (name) => storage.removeItem(name + ROOT), isPersistent: true };
    } catch {
        const values = new Map();
        return { getItem: (name) => values.get(name) ?? null, setItem: (name, value) => values.set(name, value),
            removeItem: (name) => values.delete(name), isPersistent: false };
    }
}

export const browserStore = storeOf("localStorage");
export const tabStore = storeOf("sessionStorage");
