/* Asking the node. Every answer of the page's server is JSON; what it refuses becomes a Problem, with the
 * words for people and the seats that may be had instead. */
import { publicPath } from "./paths.js";

/** What the server said no to (RFC 9457), or `code` OFFLINE when nobody answered. */
export class Problem extends Error {
    /** @param {Record<string, any>} answer the problem's members */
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
        /** @type {string[]} seats, as words of a command, that would be granted */
        this.instead = answer.free_nearby ?? answer.possible ?? answer.alternative ?? [];
        /** @type {Record<string, any>} */
        this.answer = answer;
    }
}

// Another try may do better: no answer, a node that stops, a cluster that is electing its leader.
const PASSING = new Set(["OFFLINE", "BUSY", "NOQUORUM", "NOTREADY", "UNKNOWN"]);
const PAUSES_MS = [200, 400, 800, 1500, 2500, 4000];

/** @type {string|null} */
let login = null;
let skew = 0; // ms that the server's clock is ahead of this one

/** What time it is for the server, which ends holds by its own clock. */
export function serverTime() { return Date.now() + skew; }

/** @param {string|null} date of an answer, in whole seconds */
function setClock(date) {
    const ahead = date ? Date.parse(date) + 500 - Date.now() : 0;
    skew = Math.abs(ahead) > 1500 ? ahead : 0;
}

/** From now on every request carries this `Authorization`; null: none.
 * @param {string|null} authorization */
export function setLogin(authorization) { login = authorization; }

/** @type {Set<(trying: boolean) => void>} */
const watchers = new Set();

/** Calls back when a request gets no answer and is tried again, and when one is answered again.
 * @param {(trying: boolean) => void} watcher */
export function onTrouble(watcher) { watchers.add(watcher); }

/** Reports to the watchers whether the node is unreachable. @param {boolean} trying */
export function setTrouble(trying) { for (const watcher of watchers) watcher(trying); }

/** A word that no other request has, for `key`. */
export function newKey() {
    const bytes = crypto.getRandomValues(new Uint8Array(16));
    return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** @param {string} method @param {string} path @param {RequestInit} init */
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
    } catch { /* what stands between us and the node has answered */ }
    if (response.ok && (answer !== null || text === "")) return answer;
    throw new Problem({ code: response.status >= 500 ? "NOTREADY" : "INTERNAL", detail: response.statusText, ...answer,
        status: response.status });
}

/** Asks the node and returns its answer, or throws a Problem. Requests that change something carry a key, so that
 * one sent again when no answer came has its effect once; they and reads are tried for some ten seconds.
 * @param {"GET"|"POST"} method
 * @param {string} path such as "/shop/events"
 * @param {object} [body]
 * @param {{ key?: string, signal?: AbortSignal, patient?: boolean }} [options] `patient` false: one try
 * @returns {Promise<any>} */
export async function request(method, path, body, options = {}) {
    /** @type {Record<string, string>} */
    const headers = { Accept: "application/json" };
    if (login) headers.Authorization = login;
    if (body) headers["Content-Type"] = "application/json";
    if (method === "POST") headers["Idempotency-Key"] = options.key ?? newKey();
    /** @type {RequestInit} */
    const init = { headers, body: body && JSON.stringify(body), signal: options.signal,
        credentials: login ? "omit" : "same-origin" }; // with its own login a browser asks for none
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

/** A list of any length: one that was cut says where it goes on.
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

/** The same of an address. @param {string} path */
export function readAll(path) {
    return wholeList((after) => request("GET", after ? `${path}?after=${encodeURIComponent(after)}` : path));
}
