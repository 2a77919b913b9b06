// Computes positions from a waiting room's published draw (docs/reference/draw.md). It shares no code with the
// node or the page, so a rehearsal also checks the description of the draw.
import { createHash } from "node:crypto";

const ROUNDS = 64;

const hash = (text) => createHash("sha256").update(text).digest();

/** Returns the SHA-256 hash of a text in hexadecimal. @param {string} text */
export const hexHash = (text) => hash(text).toString("hex");

/** Returns a function that computes the position of a receipt. All visitors share it, so each hash is computed once.
 * @param {{ commitment: string, draw: { size: number, list: string, seed: string, groups: object[] } }} room
 * @returns {(receipt: { number: number, group: number, slot: number }) => number} */
export function positionsOf({ commitment, draw }) {
    if (!draw?.size) return ({ number }) => number;
    if (hexHash(draw.seed) !== commitment) throw new Error("the seed does not match the commitment");
    const key = hexHash(`${draw.seed}:${draw.size}:${draw.list}`), groups = new Map();
    for (const { group, size } of draw.groups) {
        const before = draw.groups.reduce((sum, other) => sum + (other.group < group ? other.size : 0), 0);
        const rounds = Array.from({ length: ROUNDS }, (_, i) => {
            const prefix = `${key}:${group}:${i + 1}`;
            return { prefix, pivot: hash(prefix).readUIntBE(0, 6) % size, blocks: [] };
        });
        groups.set(group, { size, before, rounds });
    }
    return ({ number, group, slot }) => {
        if (number > draw.size) return number;
        const { size, before, rounds } = groups.get(group);
        let x = slot - 1;
        for (const { prefix, pivot, blocks } of rounds) {
            const other = (pivot - x + size) % size, high = Math.max(x, other);
            const bytes = blocks[high >> 8] ??= hash(`${prefix}:${high >> 8}`);
            if (bytes[(high & 255) >> 3] >> (high & 7) & 1) x = other;
        }
        return before + x + 1;
    };
}
