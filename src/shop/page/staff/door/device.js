/* A device at the door that keeps working offline. This module uses neither the DOM nor the network directly.
 *
 * Three rules keep a device from admitting a ticket twice:
 * - Check-ins and updates of the list take turns, also between tabs.
 * - A check-in is stored before it is shown.
 * - The device uploads its scans before it believes anything that the cluster says about a ticket. */

/** @typedef {{ hash: string, old?: string, seat: string, type?: string, gate?: string, pending?: true, at?: number,
 *   door?: string, by_name?: true, old_seat?: string, at_table?: import("../../shared/seat_names.js").Parts }} Ticket */
/** @typedef {{ key: string, tickets: Ticket[], card?: string, balance?: number, currency?: string }} DoorOrder */
/** `ended` is set when the device may no longer admit offline. `listedAt` and `fullAt` are the cluster's times of the last
 * list and the last full list, and `skew` is how far its clock is ahead at most. If the device's time lagged, an undo would
 * seem older than a check-in whose response was lost, and the cluster would drop it.
 * @typedef {{ event: string, door: string, title: string, zone?: string, secret: string, skew: number, conflicts: number,
 *   ended?: boolean, listedAt?: number, fullAt?: number, scanForm?: string, reentryMs?: number,
 *   canCount?: boolean, about?: string }} State */
/** Durable storage. `write` is atomic, and deletes the keys that have no value. The keys are "state", "order:KEY" for a
 * DoorOrder, "ticket:HASH" for its order's KEY, "card:HASH:KEY" for each order that has had a card or an old
 * barcode, and "scan:SCAN" for a scan that waits for its upload, in the form that `sync-door` takes.
 * `keys` omits the prefix. `lock` runs the functions that have the same name one after another.
 * @typedef {{ get(key: string): Promise<any>, keys(prefix: string): Promise<string[]>, clear(): Promise<void>,
 *   write(entries: [string, unknown?][]): Promise<void>, lock<T>(name: string, work: () => Promise<T>): Promise<T> }} Store */
/** Sends a command once, and gives up soon. @typedef {(command: string, values: object, key?: string) => Promise<any>} Send */
/** A request to `admit` that can be sent again. The device notes its time in `at`.
 * @typedef {{ values: object, key: string, at?: number }} Tap */
/** @typedef {{ kind: "ended" }|{ kind: "unknown" }|{ kind: "void" }
 *   |{ kind: "admit"|"reenter"|"used"|"gate", ticket: Ticket, order: DoorOrder, canCount?: boolean }} Verdict */

const SCANS_PER_UPLOAD = 100;
/** Only a full list shows that an order has moved to another event. */
const FULL_LIST_EVERY_MS = 15 * 60000;
const OUTAGES = ["OFFLINE", "BUSY", "NOQUORUM", "NOTREADY", "UNKNOWN", "NOSPACE"];

/** Returns whether an error means that the cluster cannot decide now. @param {any} error */
export const isOutage = (error) => OUTAGES.includes(error?.code);

/** @param {Uint8Array} bytes */
const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");

/** @param {string} text */
const digest = async (text) => hex(new Uint8Array(await crypto.subtle.digest("SHA-256", new TextEncoder().encode(text)), 0, 10));

/** Returns the key of an order in the list. */
export const keyOf = digest;

/** Hashes a code, which may be typed in any way that `scan` accepts. @param {string} code */
const hashOf = (code) => digest(code.toUpperCase().replace(/[- ]/g, "").replace(/O/g, "0").replace(/[IL]/g, "1"));

/** Hashes the barcode of an imported ticket, as lua/shop/features/tickets/old_codes.lua does. @param {string} code */
function oldHashOf(code) {
    const upper = code.trim().replace(/[a-z]+/g, (text) => text.toUpperCase());
    return digest(`old:${/[^\d ]/.test(upper) ? upper : upper.replaceAll(" ", "").replace(/^0+/, "")}`);
}

/** Returns the barcode inside a scan, as lua/shop/features/tickets/scan_forms.lua does.
 * @param {string|undefined} form @param {string} scan */
function barcodeIn(form, scan) {
    const [, anyStart, before, after, anyEnd] = /^(\*?)(.*)\{barcode\}(.*?)(\*?)$/.exec(form ?? "") ?? [];
    const source = (/** @type {string} */ text) => text.replace(/[^\w{}]/g, "\\$&").replace(/\{/g, ".{");
    return form && new RegExp(`${anyStart ? "" : "^"}${source(before)}(.+?)${source(after)}${anyEnd ? "" : "$"}`, "i")
        .exec(scan)?.[1];
}

/** @param {DoorOrder} order */
function entriesOf(order) {
    /** @type {[string, unknown][]} */
    const entries = [[`order:${order.key}`, order]];
    for (const { hash } of order.tickets) entries.push([`ticket:${hash}`, order.key]);
    for (const card of [order.card, ...order.tickets.map(({ old }) => old)]) {
        if (card) entries.push([`card:${card}:${order.key}`, true]);
    }
    return entries;
}

/** @typedef {{ seat: string, type?: string }} Place */
/** @param {DoorOrder} order @param {Place} place */
const ticketsAt = (order, { seat, type }) => order.tickets.filter((one) => one.seat === seat && one.type === type);

/** A check-in by name has used no particular code, so it passes to an unused ticket of the same kind if there is one.
 * @param {DoorOrder} order @param {Ticket} ticket */
function passOnCheckIn(order, ticket) {
    const other = ticket.by_name && ticketsAt(order, ticket).find((one) => !one.at);
    if (!other) return;
    Object.assign(other, { at: ticket.at, door: ticket.door, by_name: true });
    ticket.at = undefined;
}

/** Returns the time of a scan that waits for its upload. @param {string} scan */
const timeOf = (scan) => parseInt(scan.split("@")[1]);

export class Device {
    /** False from a failed request until the next response. Meanwhile, scans do not wait for the network. */
    online = true;
    #lastTime = 0;
    #store;
    #send;

    /** @param {Store} store @param {Send} send */
    constructor(store, send) {
        this.#store = store;
        this.#send = send;
    }

    /** @returns {Promise<State|undefined>} */
    state() { return this.#store.get("state"); }

    /** Returns the scans that wait for their upload, oldest first. */
    async unsent() { return (await this.#store.keys("scan:")).sort((a, b) => timeOf(a) - timeOf(b)); }

    /** Returns whether the list has had an imported ticket with this barcode. @param {string} code */
    async knowsOld(code) { return Boolean(await this.#oldHash(code)); }

    /** Returns the hash under which the list has had a barcode, which may be inside the scan. @param {string} scan */
    async #oldHash(scan) {
        for (const code of [scan, barcodeIn((await this.state())?.scanForm, scan)]) {
            const hash = code && await oldHashOf(code);
            if (hash && (await this.#store.keys(`card:${hash}:`)).length > 0) return hash;
        }
        return undefined;
    }

    /** Takes a door, after leaving the previous one. @param {Pick<State, "event"|"door"|"title"|"about"|"zone">} post */
    async join(post) {
        await this.leave();
        await this.#store.lock("turn", async () => {
            const state = { ...post, secret: hex(crypto.getRandomValues(new Uint8Array(16))), skew: 0, conflicts: 0 };
            await this.#store.write([["state", { ...state, ended: true }]]); // If the response is lost, leave() needs the secret.
            await this.#step(state, "join");
            await this.#store.write([["state", state]]);
        });
    }

    /** Uploads the scans, frees the door and deletes the list. */
    leave() {
        return this.#store.lock("sync", () => this.#turn(async (state) => {
            try {
                await this.#step(state, "upload"); // Without a network, this fails while the device is still usable.
                await this.#upload(state);
                await this.#store.write([["state", { ...state, ended: true }]]);
                await this.#step(state, "leave");
            } catch (error) {
                // The event was removed, or the cluster has never accepted this door.
                const isGone = ["NOTFOUND", "BADARG", "CONFLICT"].includes(/** @type {any} */ (error).code);
                if (!isGone) throw error;
            }
            await this.#store.clear();
        }));
    }

    /** Uploads the scans and updates the list. */
    sync() {
        return this.#store.lock("sync", async () => {
            const before = await this.state();
            if (!before) return;
            if (!this.online) await this.#step(before, "upload"); // Try the network without holding up the scans.
            const isFull = Date.now() + before.skew - (before.fullAt ?? 0) > FULL_LIST_EVERY_MS;
            const unlisted = new Set(isFull ? await this.#store.keys("order:") : []);
            /** @type {string|undefined} */
            let after;
            let listedAt = 0;
            do {
                after = await this.#turn(async (state) => {
                    await this.#upload(state);
                    const askedAt = Date.now();
                    const page = await this.#step(state, "list", { since: isFull ? undefined : state.listedAt, after });
                    const orders = page.orders ?? [], entries = orders.flatMap(entriesOf);
                    listedAt ||= page.now;
                    for (const { key } of orders) unlisted.delete(key);
                    if (!page.after) {
                        for (const key of unlisted) entries.push([`order:${key}`]);
                        Object.assign(state, { listedAt }, isFull && { fullAt: listedAt });
                    }
                    await this.#store.write([...entries, ["state", { ...state, skew: page.now - askedAt,
                        conflicts: page.conflicts, scanForm: page.scan_form, reentryMs: page.reentry_ms,
                        canCount: page.takes_counts, ended: state.ended || !page.active }]]);
                    return page.after;
                });
            } while (after);
        });
    }

    /** Runs `scan` or `admit` on the cluster, and returns the response. @type {Send} */
    run = (...request) => this.#store.lock("turn", () => this.#checkIn(...request));

    /** Checks a ticket in. Returns the cluster's response or throws its rejection. In an outage, the device decides. It does
     * so in the same turn, because after a lost response, a newer list would show this very scan as an earlier use.
     * @param {string} code @param {string} [key] @returns {Promise<{ response?: any, verdict?: Verdict }>} */
    scan(code, key) {
        return this.#store.lock("turn", async () => {
            try {
                if (this.online) return { response: await this.#checkIn("usher:scan", { code }, key) };
            } catch (error) {
                if (!isOutage(error)) throw error;
            }
            const hash = await this.#oldHash(code) ?? await hashOf(code);
            return { verdict: await this.#decide(await this.state(), hash) };
        });
    }

    /** Admits `by` more people of an order at a place, or undoes that many check-ins if it is negative. With `tap`, it asks
     * the cluster first. Resolves to the response, or to the order as the device has changed it, or to neither if the device
     * may not decide that. The request and the scans name the same times, so the cluster counts only one.
     * @param {string} key @param {Place} place @param {number} by @param {Tap} [tap]
     * @returns {Promise<{ response?: any, order?: DoorOrder }>} */
    count(key, place, by, tap) {
        return this.#store.lock("turn", async () => {
            /** @type {[State|undefined, DoorOrder|undefined]} */
            const [state, order] = await Promise.all([this.state(), this.#store.get(`order:${key}`)]);
            const latest = (order?.tickets ?? []).reduce((time, one) => Math.max(time, one.at ?? 0), 0);
            const at = state?.canCount && !state.ended ? tap?.at ?? this.#time(state, latest) : undefined;
            if (at) this.#lastTime = Math.max(this.#lastTime, at + Math.abs(by)); // Each person takes a millisecond.
            try {
                if (tap && this.online) {
                    tap.at = at;
                    return { response: await this.#checkIn("usher:admit", { ...tap.values, tap: at }, tap.key) };
                }
            } catch (error) {
                if (!isOutage(error)) throw error;
            }
            if (!state || !order || !at) return {};
            const own = ticketsAt(order, place).filter((one) => !one.pending && (one.gate ?? state.door) === state.door);
            // Like `admit --undo`, take the check-ins by name first, and then the latest scans.
            const chosen = (by > 0 ? own.filter((one) => !one.at) : own.filter((one) => one.at && one.door === state.door)
                .reverse().sort((a, b) => Number(!a.by_name) - Number(!b.by_name) || (b.at ?? 0) - (a.at ?? 0)))
                .slice(0, Math.abs(by));
            if (chosen.length < Math.abs(by)) return {};
            /** @type {[string, unknown][]} */
            const scans = chosen.map((ticket, i) => {
                Object.assign(ticket, by > 0 ? { at: at + i, door: state.door, by_name: true }
                    : { at: undefined, by_name: undefined });
                return [`scan:${ticket.hash}@${at + i}${by > 0 ? "*" : "-"}`, true];
            });
            await this.#store.write([[`order:${key}`, order], ...scans]);
            return { order };
        });
    }

    /** Returns the cluster's time. It is later at each call, and than `after`, because it orders the scans.
     * @param {State} state */
    #time(state, after = 0) { return this.#lastTime = Math.max(this.#lastTime + 1, after + 1, Date.now() + state.skew); }

    /** @param {string} command @param {object} values @param {string} [key] */
    async #checkIn(command, values, key) {
        const state = await this.state();
        if (state) await this.#upload(state);
        const response = await this.#ask(command, { ...values, event: state?.event, door: state?.door,
            device: state?.secret }, key);
        if (response.listed) await this.#store.write(entriesOf(response.listed));
        return response;
    }

    /** @param {State|undefined} state @param {string} hash @returns {Promise<Verdict>} */
    async #decide(state, hash) {
        if (!state || state.ended) return { kind: "ended" };
        const key = await this.#store.get(`ticket:${hash}`), keys = key ? [key] : await this.#store.keys(`card:${hash}:`);
        if (keys.length === 0) return { kind: "unknown" };
        /** @type {(DoorOrder|undefined)[]} */
        const orders = await Promise.all(keys.map((one) => this.#store.get(`order:${one}`)));
        const matches = orders.flatMap((listed) => listed?.tickets
            .filter((one) => [one.hash, one.old, listed.card].includes(hash))
            .map((one) => ({ order: listed, ticket: one })) ?? []);
        if (matches.length === 0) return { kind: "void" };
        const unused = matches.filter((match) => !match.ticket.at);
        const at = this.#time(state);
        const isHere = (/** @type {Ticket} */ one) => !one.pending && (one.gate ?? state.door) === state.door;
        const mustWait = (/** @type {Ticket} */ one) => Math.max(0, at - (one.at ?? at)) < (state.reentryMs ?? Infinity);
        // As in lua/shop/features/tickets/scans.lua, a shared code counts as a re-entry if it can be one.
        const { order, ticket } = matches.find(({ ticket: one }) => one.at && isHere(one) && !mustWait(one))
            ?? unused.find(({ ticket: one }) => isHere(one))
            ?? unused[0] ?? matches.reduce((a, b) => (a.ticket.at ?? 0) < (b.ticket.at ?? 0) ? a : b);
        passOnCheckIn(order, ticket);
        const isUsed = Boolean(ticket.at);
        if (isUsed && mustWait(ticket)) return { kind: "used", ticket, order };
        if (ticket.gate && ticket.gate !== state.door) return { kind: "gate", ticket, order };
        if (ticket.pending) return { kind: "unknown" };
        Object.assign(ticket, { at, door: state.door, by_name: undefined });
        const mark = !isUsed && (order.card === hash || matches.length > 1) ? "+" : "";
        await this.#store.write([[`order:${order.key}`, order], [`scan:${ticket.hash}@${ticket.at}${mark}`, true]]);
        return { kind: isUsed ? "reenter" : "admit", ticket, order, canCount: state.canCount };
    }

    /** Runs `work` in its turn, unless the device has no door. @template T @param {(state: State) => Promise<T>} work */
    #turn(work) {
        return this.#store.lock("turn", async () => {
            const state = await this.state();
            return state && work(state);
        });
    }

    /** @param {State} state */
    async #upload(state) {
        const scans = await this.unsent();
        while (scans.length > 0) {
            const { accepted } = await this.#step(state, "upload", { scans: scans.slice(0, SCANS_PER_UPLOAD) });
            await this.#store.write(scans.splice(0, accepted).map((scan) => [`scan:${scan}`]));
        }
    }

    /** @param {State} state @param {string} step @param {object} [values] */
    #step({ event, door, secret }, step, values) {
        return this.#ask("usher:sync-door", { event, door, device: secret, step, ...values });
    }

    /** @param {Parameters<Send>} request */
    async #ask(...request) {
        try {
            const response = await this.#send(...request);
            this.online = true;
            return response;
        } catch (error) {
            this.online = !isOutage(error);
            throw error;
        }
    }
}
