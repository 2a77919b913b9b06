/* The buyer's basket for one event. It is a single held order that changes with each click. The page shows the buyer's selection
 * immediately, while the basket sends one request at a time, always for the latest selection. If the node rejects a request, the
 * selection reverts to the seats that are held. */
import { Problem, request, serverTime } from "../../shared/api.js";

/** @typedef {import("../what.js").Order} Order */
/** @typedef {{ seat: string, type?: string|null, count?: number }} Place */

/** Formats a place as a command argument: "A1", "A1=child" or "FLOOR*2". @param {Place} place */
const wordOf = ({ seat, type, count }) => seat + (count ? `*${count}` : "") + (type ? `=${type}` : "");

/** Returns a string that is equal for two lists of the same places, in any order. @param {Place[]} places */
const keyOf = (places) => places.map(wordOf).sort().join(" ");

/** Parses a place in command syntax, such as "C5=child" or "FLOOR*2". @param {string} word @returns {Place} */
export function placeOf(word) {
    const [, seat, count, type] = /^(.*?)(?:\*(\d+))?(?:=(.*))?$/.exec(word) ?? [];
    return { seat, ...count && { count: Number(count) }, ...type && { type } };
}

/** Returns whether an order is a hold that has not expired yet. @param {Order} order */
export const isHeld = (order) => order.status === "held" && (order.expires_at ?? 0) > serverTime();

/** @param {string} event its id
 * @param {{ changed(): void, refused(problem: Problem, wanted: Place[]): void, ended(places: Place[]): void }} on */
export function createBasket(event, on) {
    /** @type {Order|null} */
    let order = null;
    /** @type {Place[]} */
    let wanted = [];
    let working = false;
    let answered = Promise.resolve();

    /** @param {Order|null} one @returns {Place[]} */
    const placesOf = (one) => one?.seats.filter((place) => place.event === event)
        .map(({ seat, type, count }) => ({ seat, ...type && { type }, ...count && { count } })) ?? [];

    /** @param {Order|null} next */
    function take(next) {
        order = next && isHeld(next) ? next : null;
        wanted = placesOf(order);
        on.changed();
    }
    /** @param {Place[]} places @returns {Promise<Order|null>} */
    async function ask(places) {
        if (order && places.length === 0) {
            await request("POST", "/shop/release", { order: order.order });
            return null;
        }
        return order ? request("POST", "/shop/set-seats", { order: order.order, seats: places.map(wordOf) })
            : request("POST", "/shop/hold", { event, seats: places.map(wordOf) });
    }
    async function work() {
        working = true;
        while (keyOf(wanted) !== keyOf(placesOf(order))) {
            const aim = [...wanted];
            try {
                const answer = await ask(aim);
                order = answer && isHeld(answer) ? answer : null;
                if (keyOf(aim) === keyOf(wanted)) wanted = placesOf(order);
            } catch (error) {
                if (!(error instanceof Problem)) throw error;
                if (error.code === "EXPIRED" || (order && error.code === "NOTFOUND")) { // begin anew, with what is wanted
                    order = null;
                    continue;
                }
                wanted = placesOf(order);
                on.refused(error, aim);
            }
            on.changed();
        }
        working = false;
        on.changed();
    }
    /** @param {Place[]} places all that the buyer wants from now on */
    function want(places) {
        wanted = places;
        on.changed();
        if (!working) answered = work();
        return answered;
    }

    return {
        order: () => order,
        wanted: () => wanted,
        /** Is an answer awaited? */
        isWorking: () => working,
        /** The order, once it has all that is wanted now; null when something of it was refused. */
        async granted() {
            const aim = keyOf(wanted);
            await answered;
            return keyOf(placesOf(order)) === aim ? order : null;
        },
        want,
        /** Adds a seat, or gives it back. @param {Place} place */
        toggle(place) {
            const rest = wanted.filter((one) => one.seat !== place.seat);
            return want(rest.length < wanted.length ? rest : [...wanted, place]);
        },
        /** The order has changed elsewhere, or was found after a reload. */
        take,
        /** Holds what the node finds best. @param {{ count: number, tickets?: string[], category?: string }} wish */
        async best(wish) {
            try {
                take(await request("POST", "/shop/best", { events: event, ...wish }));
                return true;
            } catch (error) {
                if (!(error instanceof Problem)) throw error;
                on.refused(error, []);
                return false;
            }
        },
        async extend() {
            if (order) take(await request("POST", "/shop/extend", { order: order.order }));
        },
        /** The time has run out: what was held is nobody's now. */
        end() {
            const places = wanted;
            order = null;
            wanted = [];
            on.changed();
            on.ended(places);
        },
    };
}

/** @typedef {ReturnType<typeof createBasket>} Basket */
