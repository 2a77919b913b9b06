/* The waiting room, which a visitor without a pass sees instead of an event's seat map.
 *
 * A waiting page holds no connection and polls only the room's status, which all visitors share. It contacts the
 * leader twice: to join, and to claim the turn. A failed request changes nothing, and the next poll tries again. */
import { Problem, request, serverTime, setUnreachable } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { publicPath } from "../../shared/paths.js";
import { browserStore } from "../../shared/storage.js";
import { language, loadTranslations } from "../../shared/text.js";
import { isHeld } from "../event/basket.js";
import { errorMessage } from "../event/notice.js";
import { isOnWaitingList } from "../event/waiting.js";
import { createForm, fetchForms } from "../forms.js";
import { slot } from "../slots.js";
import { adoptGuestKey, rememberGuest } from "../order/own_link.js";
import { fetchPerformance } from "../sale.js";
import { availableCount } from "../what.js";
import { showPass } from "./pass.js";
import { RoomView } from "./view.js";
import { Visit } from "./visit.js";

/** @typedef {import("./visit.js").Room} Room */

const POLL_MIN_MS = 2000; // Polling faster is useless, because HTTP caches keep the room's status this long.
const POLL_TIMEOUT_MS = 10000;
const POLLS_PER_MS = 5; // After the opening, the polls of all visitors are spread out to about this rate.

/** Fetches the waiting room's status, which is the same for all visitors.
 * @param {string} event @param {Parameters<typeof request>[3]} [options] @returns {Promise<Room>} */
const fetchRoom = (event, options) =>
    request("GET", `/shop/usher:waiting-room?${new URLSearchParams({ event })}`, undefined, options);

/** Loads the waiting room's messages and stylesheet. The stylesheet is inserted before the venue's own (theatre.css),
 * so that the venue can override it. */
function loadAssets() {
    const words = loadTranslations([language()], (code) => import(publicPath(`/page/shop/room/words/${code}.js`)));
    return Promise.all([words, new Promise((resolve) => {
        document.head.insertBefore(h("link", { rel: "stylesheet", href: publicPath("/page/shop/room/room.css"),
            onload: resolve, onerror: resolve }), document.querySelector("link[href*='theatre.css']"));
    })]);
}

/** Returns whether the waiting room is admitting visitors. Admission continues when the event is sold out, so that
 * visitors can join the waiting list.
 * @param {Room} room */
const isCalling = (room) => (room.status === "open" || room.status === "sold_out") && !room.paused;

/** Returns the time until the next poll. It is random, so that the visitors do not poll together.
 * @param {Room} room @param {Visit} visit */
function pollDelay(room, visit) {
    const position = visit.isWaiting() && visit.position();
    const usualMs = room.poll_ms * (0.75 + Math.random() / 2);
    if (room.status === "before" || room.status === "drawing") {
        // Poll soon after the sale opens. The more visitors have joined, the more widely their polls are spread.
        const spreadMs = POLL_MIN_MS
            + Math.random() * Math.min(room.poll_ms, room.claim_ms / 2, room.joined / POLLS_PER_MS);
        return Math.min(usualMs, Math.max(0, room.opens - serverTime()) + spreadMs);
    }
    if (!position || room.status === "closed") return usualMs;
    // `rate` is the most positions that are called per minute.
    const untilTurnMs = isCalling(room) ? (position - room.called) / Math.max(room.rate, 1) * 60000 : Infinity;
    // Poll at least twice before the earliest possible turn, and several times while the turn can be claimed.
    const soonMs = Math.max(POLL_MIN_MS, Math.min(untilTurnMs / 2, room.claim_ms / 4));
    return Math.min(usualMs, soonMs * (1 + Math.random() / 2));
}

/** Keeps the waiting room's page up to date until the visitor is admitted. */
class Wait {
    #timer = 0;
    #failures = 0;
    #isBusy = false;
    #isJoining = false;
    #hasJoined = false;
    /** True once the page has fetched the visitor's position from the leader because its verification of the draw
     * failed. It does that only once. */
    #hasAsked = false;
    #admitted = () => {};
    #room;
    #visit;

    /** @param {import("./view.js").Context} context @param {Visit} visit @param {Room} room */
    constructor(context, visit, room) {
        this.#room = room;
        this.#visit = visit;
        this.view = new RoomView(context, visit, () => this.#join().then(() => this.#step(false)));
    }

    /** Resolves when the visitor has a pass. `show` is called with the room's element if the visitor has to wait.
     * @param {(element: HTMLElement) => void} show */
    async untilAdmitted(show) {
        const admitted = new Promise((resolve) => { this.#admitted = () => resolve(undefined); });
        const stop = new AbortController(), clock = setInterval(() => this.view.tick(), 1000);
        const wake = () => { if (!document.hidden) void this.#step(true); };
        document.addEventListener("visibilitychange", wake, stop);
        addEventListener("online", wake, stop);
        await this.#step(false);
        if (this.#visit.status() !== "admitted") show(this.view.element);
        await admitted;
        stop.abort();
        clearInterval(clock);
        clearTimeout(this.#timer);
    }

    async #join() {
        if (this.#isJoining) return;
        this.#isJoining = this.#hasJoined = true;
        this.view.setBusy(true);
        this.view.showError("");
        try {
            await this.#visit.join(this.#room);
        } catch (error) {
            if (!(error instanceof Problem)) throw error;
            this.view.showError(errorMessage(error, (label) => label));
        } finally {
            this.#isJoining = false;
            this.view.setBusy(false);
        }
    }

    /** Sends the requests that the waiting room's status calls for. If nobody is waiting, it joins the room
     * automatically. It fetches the visitor's status in three cases: it is the visitor's turn, the browser cannot
     * compute the visitor's position, or a check of the draw has failed. */
    async #advance() {
        const visit = this.#visit, room = this.#room;
        if (visit.status() === "absent" && isCalling(room) && room.joined <= room.called && !this.#hasJoined) await this.#join();
        await visit.observe(room);
        if (visit.isWaiting()) void rememberGuest();
        const position = visit.position(), hasDoubt = Boolean(visit.record()?.faults.length) && !this.#hasAsked;
        const isDue = visit.isWaiting() && (position ? position <= room.called : room.draw?.seed);
        if (hasDoubt || isDue) {
            await visit.place(room);
            this.#hasAsked ||= hasDoubt;
        }
    }

    /** Acts on the waiting room's status, for example by claiming the visitor's turn. Then it renders the page and
     * schedules the next poll.
     * @param {boolean} fetches Whether to poll first. @returns {Promise<void>} */
    async #step(fetches) {
        const wasBusy = this.#isBusy;
        if (!wasBusy) {
            this.#isBusy = true;
            clearTimeout(this.#timer);
            await this.#attempt(fetches);
            this.#isBusy = false;
        }
        if (this.#visit.status() === "admitted") return this.#admitted();
        if (!wasBusy) {
            const backoff = Math.min(this.#room.poll_ms, POLL_MIN_MS * this.#failures) * (1 + Math.random());
            this.#timer = window.setTimeout(() => this.#step(true), backoff || pollDelay(this.#room, this.#visit));
        }
        return this.view.render(this.#room);
    }

    /** Polls the waiting room's status if `fetches` is true, and then sends the requests that the status calls for. It
     * also counts how many attempts have failed in a row.
     * @param {boolean} fetches */
    async #attempt(fetches) {
        try {
            if (fetches) {
                const room = await fetchRoom(this.#visit.event, { retry: false, signal: AbortSignal.timeout(POLL_TIMEOUT_MS) });
                if (room.now >= this.#room.now) this.#room = room; // A cache or another node may return an older status.
            }
            await this.#advance();
            this.#failures = 0;
        } catch (error) {
            if (!(error instanceof Problem || error instanceof DOMException)) console.error(error);
            // NOTFOUND means that the event or its waiting room has been removed, so reload to leave the room.
            if (error instanceof Problem && error.code === "NOTFOUND") location.reload();
            this.#failures++;
        }
        setUnreachable(this.#failures > 1); // One failure is normal during a leader election.
    }
}

/** Fetches the other data that the waiting room shows: the performance, the visitor's orders and the venue's forms.
 * @param {import("../what.js").ShopEvent} event @param {string|null} venue The venue's name.
 * @returns {Promise<import("./view.js").Context>} */
async function fetchContext(event, venue) {
    const id = event.event;
    /** @type {Promise<import("../what.js").Order[]>} */
    const own = request("GET", "/shop/orders").catch(() => []);
    const [performance, orders, forms] = await Promise.all([fetchPerformance(id), own, fetchForms(id)]);
    return { event, performance,
        forms: [...forms.map((form) => createForm(form, { venue, currency: event.currency })), ...slot("event", { event })],
        orders: orders.filter((order) => (isHeld(order) || order.status === "booked")
            && order.seats.some((place) => place.event === id)) };
}

/** Shows the waiting room in `main` until the visitor may see the seat map. The result is a function that adds the
 * visitor's pass to the event's page.
 * @param {HTMLElement} main @param {import("../main.js").Settings} settings @param {import("../what.js").ShopEvent} event
 * @returns {Promise<(page: Parameters<typeof showPass>[1]) => void>} */
export async function waitForTurn(main, settings, event) {
    const id = event.event, visit = new Visit(id), addPass = showPass.bind(null, visit);
    const [hasAdopted] = await Promise.all([adoptGuestKey(), loadAssets()]);
    // The browser stores the visitor's place in the queue. Ask the server for it if it may be missing or may belong to
    // another guest. Also ask if it has a pass, because the pass works only while the guest cookie still exists.
    if (hasAdopted || !browserStore.isPersistent || visit.status() === "admitted") await visit.place().catch(() => {});
    // Skip the waiting room if the visitor has a pass, or is on the waiting list of an event with no seats left.
    if (visit.status() === "admitted" || (availableCount(event) <= 0 && isOnWaitingList(id))) return addPass;

    const [room, context] = await Promise.all([fetchRoom(id), fetchContext(event, settings.name)]);
    // If the sale has ended for good, there is nothing to wait for, and the event's page explains why.
    const state = context.performance?.sale.state;
    if (state === "over" || state === "cancelled" || (state === "closed" && room.status === "open")) return () => {};
    await new Wait(context, visit, room).untilAdmitted((element) => {
        fill(main, element);
        main.setAttribute("aria-busy", "false");
    });
    return addPass;
}
