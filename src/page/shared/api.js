/* The HTTP client of all pages. Responses are JSON. A rejected request throws a Problem, which holds a message for the user and
 * any seats that the server suggests instead. */
import { publicPath } from "./paths.js";

/** An error response from the server (RFC 9457). `code` is OFFLINE if there was no response. */
export class Problem extends Error {
    /** @param {Record<string, any>} answer The JSON body of the error response. */
    constructor(answer) {
        super(answer.detail ?? answer.title ?? answer.code);
        this.name = "Problem";
        /** @type {string} */
        this.code = answer.code ?? "INTERNAL";
        /** @type {string} */
        this.detail = answer.detail ?? answer.title ?? "";
        /** @type {string|undefined} */
        this.hint = answer.hint;
        /** @type {string|undefined} */
        this.rule = answer.rule;
        /** @type {string|undefined} */
        this.seat = answer.seat;
        /** Seats that the server suggests instead, in command syntax such as "C5=child". @type {string[]} */
        this.instead = answer.free_nearby ?? answer.possible ?? answer.alternative ?? [];
        /** @type {Record<string, any>} */
        this.answer = answer;
    }
}

// Errors that may be temporary, such as a lost connection, a node shutting down or a leader election.
const PASSING = new Set(["OFFLINE", "BUSY", "NOQUORUM", "NOTREADY", "UNKNOWN"]);
const PAUSES_MS = [200, 400, 800, 1500, 2500, 4000];

/** @type {string|null} */
let login = null;
let skew = 0; // How far the server's clock is ahead of the browser's, in ms.

/** Returns the current time on the server's clock, which decides when holds expire. */
export function serverTime() { return Date.now() + skew; }

/** Estimates the clock skew from a response. The Date header has whole seconds, so small differences are ignored.
 * @param {string|null} date The value of the Date header. */
function setClock(date) {
    const ahead = date ? Date.parse(date) + 500 - Date.now() : 0;
    skew = Math.abs(ahead) > 1500 ? ahead : 0;
}

/** Sets the Authorization header for all later requests. Pass null to send none.
 * @param {string|null} authorization */
export function setLogin(authorization) { login = authorization; }

/** @type {Set<(trying: boolean) => void>} */
const watchers = new Set();

/** Registers a callback that gets true when a request fails and is being retried, and false when the server responds again.
 * @param {(trying: boolean) => void} watcher */
export function onTrouble(watcher) { watchers.add(watcher); }

/** Notifies the registered callbacks of whether the node is unreachable. @param {boolean} trying */
export function setTrouble(trying) { for (const watcher of watchers) watcher(trying); }

/** Returns 128 random bits in hexadecimal, for use as an idempotency key or another unique ID. */
export function newKey() {
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Sends a request once and returns the parsed response. Throws a Problem on failure.
 * @param {string} method @param {string} path @param {RequestInit} init */
async function once(method, path, init) {
    let response, text;
    try {
        response = await fetch(publicPath(path), { method, ...init });
        text = await response.text();
    } catch (error) {
        if (init.signal?.aborted) throw error;
        throw new Problem({ code: "OFFLINE", detail: "no response" });
    }
    setClock(response.headers.get("Date"));
    /** @type {any} */
    let answer = null;
    try {
        answer = text ? JSON.parse(text) : null;
    } catch { /* The body is not JSON, so it probably comes from a proxy. */ }
    if (response.ok && (answer !== null || text === "")) return answer;
    throw new Problem({ code: response.status >= 500 ? "NOTREADY" : "INTERNAL", detail: response.statusText, ...answer,
        status: response.status });
}

/** Sends a request to the node and returns the parsed response, or throws a Problem. Temporary failures are retried for about ten
 * seconds. Every POST carries an idempotency key, so a retry never applies a change twice.
 * @param {"GET"|"POST"} method
 * @param {string} path For example, "/shop/events".
 * @param {object} [body]
 * @param {{ key?: string, signal?: AbortSignal, patient?: boolean }} [options] `key` replaces the random idempotency key. Set
 * `patient` to false to disable retries.
 * @returns {Promise<any>} */
export async function request(method, path, body, options = {}) {
    /** @type {Record<string, string>} */
    const headers = { Accept: "application/json" };
    if (login) headers.Authorization = login;
    if (body) headers["Content-Type"] = "application/json";
    if (method === "POST") headers["Idempotency-Key"] = options.key ?? newKey();
    /** @type {RequestInit} */
    const init = { headers, body: body && JSON.stringify(body), signal: options.signal,
        credentials: login ? "omit" : "same-origin" }; // "omit" stops the browser from opening its own login dialog.
    for (let tried = 0; ; tried++) {
        try {
            const answer = await once(method, path, init);
            if (tried > 0) setTrouble(false);
            return answer;
        } catch (error) {
            const again = error instanceof Problem && PASSING.has(error.code) && options.patient !== false;
            if (!again && tried > 0 && error instanceof Problem) setTrouble(false);
            if (!again || tried === PAUSES_MS.length) throw error;
            setTrouble(true);
            await new Promise((resolve) => { setTimeout(resolve, PAUSES_MS[tried]); });
        }
    }
}

/** Reads a paginated list until it ends or has at least `most` items. If a page is not the last one, its final item holds the
 * cursor for the next page.
 * @param {(after?: string) => Promise<any[]>} readPage @param {number} [most]
 * @returns {Promise<any[]>} */
export async function wholeList(readPage, most = 50000) {
    /** @type {any[]} */
    const all = [];
    let after;
    do {
        const page = await readPage(after);
        const last = page.at(-1);
        after = last?.more ? /--after '?([^\s']+)/.exec(last.next)?.[1] : undefined;
        all.push(...last?.more ? page.slice(0, -1) : page);
    } while (after && all.length < most);
    return all;
}

/** Reads all pages of the list at `path`. @param {string} path */
export function readAll(path) {
    return wholeList((after) => request("GET", after ? `${path}?after=${encodeURIComponent(after)}` : path));
}
