/* Recomputes a waiting room's draw in the browser. It uses the same algorithm as `usher verify-draw`, which
 * docs/reference/draw.md specifies. */
import { request } from "../../shared/api.js";

/** The published draw. `list` is the hash of the list of entries. `seed` is absent until the list is fixed.
 * @typedef {{ size: number, groups: { group: number, size: number }[], list: string, seed?: string }} Draw */
/** A visitor's entry in the list of a draw. `number` is its position in the list, `slot` is its position within its
 * priority group, and `head` is the hash of the list up to this entry.
 * @typedef {{ number: number, group: number, slot: number, head: string }} Entry */
/** The name of a failed check of the draw. The translation key of its message is `room-fault-NAME`.
 * @typedef {"commitment"|"seed"|"list"|"entry"|"position"} Fault */

const ROUNDS = 64; // The number of rounds of the shuffle.

/** Whether the browser can compute hashes. Browsers offer SHA-256 only on HTTPS pages and on localhost. */
export const canHash = Boolean(globalThis.crypto.subtle);

const encoder = new TextEncoder();

/** Returns the SHA-256 hash of the parts, joined with colons. @param {...(string|number)} parts */
async function hash(...parts) {
    return new Uint8Array(await crypto.subtle.digest("SHA-256", encoder.encode(parts.join(":"))));
}

/** Returns the same hash as hash(), in hexadecimal. @param {...(string|number)} parts */
export async function hexHash(...parts) {
    return Array.from(await hash(...parts), (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Returns the position that the draw gives to an entry. Returns undefined if the entry's number within its group
 * exceeds the size that the draw lists for that group.
 * @param {Draw} draw It must have a seed. @param {Entry} entry */
export async function drawnPosition({ seed = "", size, list, groups }, { group, slot }) {
    const count = groups.find((one) => one.group === group)?.size ?? 0;
    if (slot > count) return undefined;
    const key = await hexHash(seed, size, list);
    let index = slot - 1;
    // Shuffle the entry within its group with the swap-or-not shuffle, as docs/reference/draw.md specifies. Each round
    // pairs `index` with another index, and one bit of a hash decides whether the two swap.
    for (let round = 1; round <= ROUNDS; round++) {
        // The first six bytes of the hash, as a big-endian number, modulo the group's size.
        const pivot = (await hash(key, group, round)).slice(0, 6).reduce((sum, byte) => sum * 256 + byte, 0) % count;
        const other = (pivot - index + count) % count, high = Math.max(index, other);
        // Each hash supplies the bits for 256 indexes. Test the bit for `high`.
        const bits = await hash(key, group, round, high >> 8);
        if (bits[(high & 255) >> 3] >> (high & 7) & 1) index = other;
    }
    // Positions count from 1, and all groups with a lower number come first.
    return groups.reduce((sum, one) => one.group < group ? sum + one.size : sum, index + 1);
}

/** Returns whether two publications of a draw describe the same list. @param {Draw} a @param {Draw} b */
export function isSameList(a, b) {
    const keyOf = (/** @type {Draw} */ draw) => [draw.size, draw.list,
        ...draw.groups.map(({ group, size }) => `${group}=${size}`).sort()].join(" ");
    return keyOf(a) === keyOf(b);
}

/** Downloads the whole list of a draw's entries, in the form that `usher verify-draw` reads from a file.
 * @param {string} event @param {number} size The number of entries to expect.
 * @param {(done: number) => void} progress Called with the number of entries that have arrived.
 * @returns {Promise<{ entries: string[] }>} */
export async function downloadList(event, size, progress) {
    const fetchPage = (/** @type {number} */ after) =>
        request("GET", `/shop/usher:draw?${new URLSearchParams({ event, after: String(after) })}`);
    const list = await fetchPage(0);
    // Stop at an empty page or beyond the expected size, so that a faulty node cannot keep the loop running.
    while (list.more && list.entries.length <= size) {
        progress(list.entries.length);
        const page = await fetchPage(list.entries.length);
        list.entries.push(...page.entries);
        list.more = page.more && page.entries.length > 0;
    }
    delete list.more;
    return list;
}

/** Verifies the published list of a draw's entries, and returns the checks that fail. "list" fails if the list's hash
 * or group sizes differ from those in `draw`. "entry" fails if the visitor's `entry` is missing from the list.
 * @param {string[]} entries @param {string} commitment @param {Draw} draw @param {Entry} entry
 * @param {(done: number) => void} progress Called with the number of entries that have been checked.
 * @returns {Promise<Fault[]>} */
export async function checkList(entries, commitment, draw, entry, progress) {
    /** @type {Map<number, number>} */
    const sizes = new Map();
    let head = commitment, count = 0, isListed = false;
    for (const line of entries) {
        const group = Number.parseInt(line, 10), slot = (sizes.get(group) ?? 0) + 1;
        sizes.set(group, slot);
        // The hashes form a chain: each covers the previous hash and one more entry.
        head = await hexHash(head, line);
        if (++count === entry.number) isListed = head === entry.head && group === entry.group && slot === entry.slot;
        if (count % 1000 === 0) progress(count);
    }
    /** @type {Fault[]} */
    const faults = [];
    if (!isSameList(draw, { size: count, list: head, groups: [...sizes].map(([group, size]) => ({ group, size })) })) {
        faults.push("list");
    }
    // A visitor who joined after the draw has a higher number, and is not expected in the list.
    if (entry.number <= draw.size && !isListed) faults.push("entry");
    return faults;
}
