/* The test's own accounts of the season. They are calculated from the price lists, and use no figure from the server. */
"use strict";

/** The prices in pence. Hamlet and The Seagull share a list, and a new list starts with the fee of the previous one. */
const DRAMA = { premium: 4500, stalls: 3250, balcony: 1800, child: 1600, fee: 150 };
const PRICES = { "Hamlet": DRAMA, "The Seagull": DRAMA, "Cabaret": { premium: 5900, stalls: 4100, balcony: 2400, fee: 150 } };
const DISCOUNT_PERCENT = 10;

/** Returns the category of a seat such as "Stalls-A1". */
const categoryOf = (seat) => seat.startsWith("Balcony") ? "balcony" : /^Stalls-[A-C]/.test(seat) ? "premium" : "stalls";

const pounds = (pence) => (pence / 100).toLocaleString("en-GB", { style: "currency", currency: "GBP" });

/** Returns the amounts of a sale. `child` is the seat of a child's ticket, and `code` is the promotion code.
 * @param {{ title: string, seats: string[], child?: string, code?: string, isFree?: boolean }} sale */
function amountsOf({ title, seats, child, code, isFree }) {
    const list = PRICES[title], prices = seats.reduce((sum, seat) => sum + list[seat === child ? "child" : categoryOf(seat)], 0);
    const charges = isFree ? -prices : seats.length * list.fee - (code ? prices * DISCOUNT_PERCENT / 100 : 0);
    return { tickets: seats.length, prices, charges, total: prices + charges };
}

/** Returns the sum of one field of the entries. */
const sum = (entries, name) => entries.reduce((total, entry) => total + entry[name], 0);

/** Returns the entries as lists of those that have the same key. */
function groupsOf(entries, keyOf) {
    return [...new Set(entries.map(keyOf))].map((key) => entries.filter((entry) => keyOf(entry) === key));
}

class Accounts {
    /** The venue's current day, such as "2087-03-20". */
    day = "";
    #tickets = [];
    #money = [];

    /** Records booked tickets, or cancelled ones if `sign` is -1. */
    book(sale, sign = 1) {
        const amounts = Object.entries(amountsOf(sale)).map(([name, value]) => [name, sign * value]);
        this.#tickets.push({ day: this.day, title: sale.title, ...Object.fromEntries(amounts) });
    }

    /** Records a payment, or a refund if the amount is negative. */
    pay(clerk, method, amount) {
        this.#money.push({ day: this.day, clerk, method, received: Math.max(amount, 0), refunded: Math.max(-amount, 0),
            payments: amount > 0 ? 1 : 0, net: amount });
    }

    /** Returns the rows that the till report of a day must have, without its subtotals, in any order. */
    till(day) {
        const entries = this.#money.filter((entry) => entry.day === day);
        const cells = (some) => [String(sum(some, "payments")),
            ...["received", "refunded", "net"].map((name) => pounds(sum(some, name)))];
        const rows = groupsOf(entries, ({ clerk, method }) => `${clerk} ${method}`)
            .map((own) => [own[0].clerk, own[0].method, ...cells(own)]);
        return [...rows, ["Total", "", ...cells(entries)]];
    }

    /** Returns the sums of a month such as "2087-03", for each production and in all. */
    sales(month) {
        const entries = this.#tickets.filter(({ day }) => day.startsWith(month));
        const sums = (some) => ["tickets", "prices", "charges", "total"].map((name) => sum(some, name));
        const productions = groupsOf(entries, ({ title }) => title).map((own) => [own[0].title, ...sums(own)]);
        return { all: sums(entries), productions };
    }
}

module.exports = { Accounts, amountsOf, pounds };
