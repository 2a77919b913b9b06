/* The check-in view. Staff start check-in for an event on a device. After that, opening a ticket's link on that device leads here
 * and admits the guests. */
import { setUnreachable } from "../../shared/api.js";
import { fill, h } from "../../shared/dom.js";
import { publicPath } from "../../shared/paths.js";
import { whereOf } from "../../shared/where.js";
import { actionButton } from "../counter/fields.js";
import { runCommand, fetchEvents, fetchTotals } from "../data/ask.js";
import { fetchSeatNames } from "../data/seat_names.js";
import { startOfToday } from "../data/clock.js";
import { nameOf } from "../data/contacts.js";
import { isTicketCode, isToday, placeName, placesOf, shortTime, startOf, titleOf, venueZone,
    whenAndWhere } from "../data/words.js";
import { canWorkOffline, device } from "../door/browser_device.js";
import { forgetCamera, prepareCamera } from "../door/camera_switch.js";
import { isOutage } from "../door/device.js";
import { install, isInstalled, uninstall } from "../door/install.js";
import { deviceStatus, needsNetworkPanel } from "../door/panels.js";
import { codeIn, scanner } from "../door/scanner.js";
import { ALL_SHOWINGS, allShowings, oneEvent, otherDayNote } from "../door/showings.js";
import { endOfNight, hasCookie, loadCheckInSession, loginStep, saveCheckInSession } from "../login.js";
import { useStyles, useWords } from "../parts/assets.js";
import { withoutTicketsUrl } from "../parts/door_result.js";
import { eventPages } from "../parts/event_pages.js";
import { staffUrl, navigate, poll } from "../parts/go.js";
import { errorBox, runAction } from "../parts/problem.js";
import words from "../words/door.js";
import loginWords from "../words/login.js";
import { navLabel } from "../routes.js";
import { openGates } from "./gates.js";

/** @typedef {import("../parts/door_result.js").CheckInSession} CheckInSession */
/** @typedef {import("../data/ask.js").Order} Order */
/** @typedef {import("../door/showings.js").Entrance} Entrance */

const t = useWords(words), loginText = useWords(loginWords);
useStyles("counter");

const COUNT_EVERY_MS = 10000, SYNC_EVERY_MS = 5000, EVENTS_PER_PAGE = 20, MATCHES_MAX = 20, SEATS_PER_MATCH = 4;
const STARTED_MAX = 10, RUNNING_MS = 3 * 3600000;

/** @param {string} event */
const gatesUrl = (event) => `${staffUrl("door")}?gates=${encodeURIComponent(event)}`;

/** Returns the list of the orders that a search has found. Each item is a link that checks in that order.
 * @param {Order[]} orders @param {string} event @param {string} showing The event's name, if the door has several. */
async function matchList(orders, event, showing) {
    const shown = orders.map((order) => placesOf(order, event).slice(0, SEATS_PER_MATCH));
    const seatName = await fetchSeatNames(event, shown.flat());
    return h("ul", { class: "matches" }, orders.map((order, i) => {
        const seatLines = shown[i].map((place) =>
            h("span", { class: "below" }, placeName({ ...place, seat: seatName(place.seat) })));
        const hasMoreSeats = placesOf(order, event).length > SEATS_PER_MATCH;
        return h("li", null, h("a", { href: withoutTicketsUrl(order.order) },
            h("strong", null, h("bdi", null, nameOf(order))),
            h("span", null, showing, seatLines, hasMoreSeats && "…")));
    }));
}

/** Returns whether the text, which is neither a ticket code nor an order's ID, is the barcode of an imported ticket.
 * @param {string} code @param {CheckInSession} session */
const isOldBarcode = (code, { event, offline }) => runCommand("usher:ticket",
    { code, event: event === ALL_SHOWINGS ? undefined : event }, { retry: !offline })
    .then(() => true, (error) => error.code === "DENIED");

/** Looks up what door staff have typed or scanned. A ticket code, an old barcode, an order ID or a seat's full label
 * starts the check-in. For other text, the matching orders are listed, because a name or a partial label such as A13
 * may match several.
 * @param {string} text @param {CheckInSession} session @param {Entrance} entrance
 * @param {boolean} [isCode] Whether the camera has read the text. */
async function lookUp(text, session, entrance, isCode) {
    const code = codeIn(text);
    history.replaceState(null, "", staffUrl("door")); // Forget the previous ticket and its idempotency key.
    if (session.offline && await device.knowsOld(text)) return entrance.ticket(text);
    if (isTicketCode(code)) return entrance.ticket(code);
    if (isCode && !code) return entrance.ticket(text);
    if (session.offline && !device.online) return needsNetworkPanel();
    if (code) return await isOldBarcode(text, session) ? entrance.ticket(text) : entrance.order(code, false);
    const byId = await runCommand("order", { order: text.toUpperCase() }, { retry: !session.offline })
        .catch((error) => { if (isOutage(error)) throw error; });
    if (byId) return entrance.order(byId.order, false);
    if (await isOldBarcode(text, session)) return entrance.ticket(text);
    const events = await entrance.events(), lists = [];
    let hasMore = false;
    for (const event of events) {
        const rows = await runCommand("usher:search", { text: [text], event, limit: MATCHES_MAX });
        /** @type {Order[]} */
        const found = rows.filter((/** @type {Order} */ row) => row.status === "booked" || row.status === "held");
        // Look for an order whose seat has exactly this label. Entries with a `count` are standing tickets.
        const atSeat = events.length === 1 && found.find((order) => placesOf(order, event).some((place) => !place.count
            && place.seat.toUpperCase() === text.toUpperCase()));
        if (atSeat) return entrance.order(atSeat.order, true);
        if (found.length > 0) lists.push(await matchList(found, event, entrance.nameOf(event)));
        hasMore ||= Boolean(rows.at(-1)?.more);
    }
    const matches = lists.length === 0 ? h("p", { class: "note bad", role: "alert" }, t("none-found", { text })) : lists;
    const moreMatchesNote = hasMore && h("p", { class: "small soft" }, t("more-matches"));
    return h("div", null, matches, moreMatchesNote);
}

/** Creates the status line that shows how many of the sold tickets have been checked in. Returns its element, and a
 * function that refreshes the numbers.
 * @param {CheckInSession} session */
function checkInCounter(session) {
    const element = h("p", { class: "inside", role: "status" });
    async function refresh() {
        const totals = (!session.offline || device.online) && await fetchTotals(session.event).catch(() => null);
        if (totals) setUnreachable(false);
        const text = totals ? t("inside", totals) : "";
        // Setting the same text would make screen readers repeat it.
        if (text !== element.textContent) element.textContent = text;
    }
    void refresh();
    return { element, refresh };
}

/** Returns what the device has stored for working offline, if anything. */
const storedState = async () => canWorkOffline ? device.state().catch(() => undefined) : undefined;

/** Sends the remaining scans, frees the door, and deletes what the device has stored. */
async function leaveDoor() {
    if (!await storedState()) return;
    await device.leave();
    await uninstall();
}

/** Creates the fields for the door's name and for working offline. `offer` suggests an event's free gates. */
function doorFields() {
    const door = h("input", { id: "door-name", maxlength: 64, placeholder: t("door-example"), autocomplete: "off",
        list: "gates" });
    const label = h("span", null, t("door-name")), gates = h("datalist", { id: "gates" });
    const offline = h("input", { type: "checkbox", disabled: !canWorkOffline, onchange() {
        door.required = offline.checked;
        label.textContent = t(offline.checked ? "door-name-needed" : "door-name");
    } });
    /** @param {string} event */
    async function offer(event) {
        offline.disabled = !canWorkOffline || !event; // A device has the list of one event.
        offline.checked &&= !offline.disabled;
        offline.dispatchEvent(new Event("change"));
        /** @type {{ strict: boolean, doors: import("./gates.js").Door[] }|null} */
        const plan = event ? await runCommand("usher:doors", { event }, { retry: false }).catch(() => null) : null;
        fill(gates, plan?.doors.filter((gate) => !gate.seen_at).map((gate) => h("option", { value: gate.name })));
        if (plan?.strict && !offline.checked && !offline.disabled) {
            offline.checked = canWorkOffline;
            offline.dispatchEvent(new Event("change"));
        }
    }
    return { door, offline, offer, elements: [h("label", null, label, door), gates, h("label", { class: "choice" }, offline,
        h("span", null, t("work-offline"),
            h("span", { class: "help" }, t(canWorkOffline ? "work-offline-help" : "needs-https"))))] };
}

/** Returns the last few events that have started today or are still running, for latecomers. @param {number} now */
async function startedEvents(now) {
    /** @type {{ events: import("../data/ask.js").Event[] }} */
    const { events } = await runCommand("usher:agenda", { from: now, backwards: true, limit: STARTED_MAX });
    return events.filter((one) => isToday(one) || (one.starts_at ?? 0) > now - RUNNING_MS).reverse();
}

/** Returns the form that starts check-in for an event and a door. @param {import("../login.js").User} user */
async function startForm(user) {
    const { door, offline, offer, elements } = doorFields(), gatesLink = h("a", null, t("gates"));
    const eventSelect = h("select", { id: "event", required: true, onchange: showEvent });
    const chosenName = h("p", { class: "help chosen-event", "aria-hidden": "true" }); // A phone cuts it off in the list.
    const warning = h("div", { "aria-live": "polite" });
    /** @type {import("../data/ask.js").Event[]} */
    let offered = [];
    function showEvent() {
        const event = offered.find((one) => one.event === eventSelect.value);
        fill(warning, otherDayNote(event),
            eventSelect.value === ALL_SHOWINGS && h("p", { class: "help" }, t("all-showings-help")));
        chosenName.textContent = eventSelect.value && eventSelect.selectedOptions[0].textContent;
        Object.assign(gatesLink, { href: gatesUrl(eventSelect.value), hidden: !event });
        void offer(event?.event ?? "");
    }
    const now = Date.now(), started = await startedEvents(now);
    const pages = eventPages({ limit: EVENTS_PER_PAGE, searchLabel: t("find-title"),
        filter: (title) => ({ from: title ? startOfToday() : now, title: title || undefined }),
        draw(events, title) {
            offered = [...title ? [] : started, ...events]
                .filter((one) => !one.attributes.production_draft && !one.attributes.cancelled);
            // Preselect the event whose start is nearest, of those that are running or start today.
            const distance = (/** @type {typeof events[0]} */ one) => Math.abs((one.starts_at ?? 0) - now);
            const [likelyEvent] = offered.filter((one) => isToday(one) && (one.starts_at ?? 0) > now - RUNNING_MS)
                .sort((a, b) => distance(a) - distance(b));
            const chosen = eventSelect.value || likelyEvent?.event;
            const options = offered.map((one) => {
                const timePrefix = startOf(one) ? `${shortTime(startOf(one) ?? 0)}  ` : "";
                return h("option", { value: one.event, selected: one.event === chosen },
                    [`${timePrefix}${titleOf(one)}`, whereOf(one)].filter(Boolean).join(" · "));
            });
            fill(eventSelect, offered.length === 0 && h("option", { value: "" }, t("no-events")), options,
                offered.length > 1 && h("option", { value: ALL_SHOWINGS, selected: chosen === ALL_SHOWINGS }, t("all-showings")));
            showEvent();
        } });
    await pages.load();
    // Door staff have no choice, because their login can do no more anyway.
    const onlyScan = h("input", { type: "checkbox", checked: hasCookie(), disabled: user.staff_role === "door" });
    const button = h("button", { class: "primary large" }, t("start")), errorSlot = h("div");
    // After a logout or at 5 a.m., the device may still have scans.
    await leaveDoor().catch((error) => fill(errorSlot, errorBox(error)));
    async function startCheckIn() {
        const session = { event: eventSelect.value, door: door.value.trim() };
        await leaveDoor();
        if (offline.checked) {
            await device.join({ ...session, title: "", ...await fetchHeading(session.event), zone: venueZone() });
            await install(storedState);
        }
        if (onlyScan.checked) await loginStep("door", { ends_at: endOfNight() });
        saveCheckInSession(session);
        // Loading the page again removes the views that the login may no longer open.
        if (onlyScan.checked && !onlyScan.disabled) location.assign(publicPath("/staff/door"));
        else navigate(staffUrl("door"));
    }
    return h("form", { class: "card stack duty", onsubmit(/** @type {SubmitEvent} */ submitted) {
        submitted.preventDefault();
        void runAction(button, errorSlot, startCheckIn);
    } },
        h("h1", null, navLabel("/staff/door")),
        h("p", { class: "soft" }, t("start-text")),
        h("div", null, h("label", null, t("event"), eventSelect), chosenName, warning),
        h("details", null, h("summary", null, t("other-date")), h("div", { class: "stack" }, pages.search, pages.more)),
        elements,
        hasCookie() && !onlyScan.disabled && h("label", { class: "choice" }, onlyScan,
            h("span", null, loginText("only-scan"), h("span", { class: "help" }, loginText("only-scan-help")))),
        errorSlot, button,
        hasCookie() && onlyScan.disabled && h("p", { class: "small soft" }, loginText("only-scan-help")),
        !user.name && h("p", { class: "small soft" }, t("start-note")), gatesLink);
}

/** Returns an event's title, and its date and hall, or undefined if the event does not exist.
 * @param {string} id @returns {Promise<{ title: string, about?: string }|undefined>} */
async function fetchHeading(id) {
    if (id === ALL_SHOWINGS) return { title: t("all-showings") };
    const event = (await fetchEvents([id])).get(id);
    return event && { title: titleOf(event), about: whenAndWhere(event) };
}

/** Keeps the device's list and files up to date until `close` is called, and shows its status. @param {string} event */
function synchronizer(event) {
    const status = deviceStatus(device), errorSlot = h("div");
    async function sync() {
        const error = await device.sync().then(async () => { if (!await isInstalled()) await install(storedState); })
            .catch((problem) => problem);
        if (device.online) await prepareCamera().catch(() => {}); // The camera's button reports that.
        fill(errorSlot, error && !isOutage(error) && errorBox(error));
        await status.refresh();
    }
    const stopPolling = poll(SYNC_EVERY_MS, sync);
    window.addEventListener("online", sync);
    void status.refresh().then(sync);
    return { refresh: status.refresh, element: h("div", null, status.element, errorSlot),
        link: h("a", { href: gatesUrl(event) }, t("gates")),
        close() {
            stopPolling();
            window.removeEventListener("online", sync);
        } };
}

/** Opens the check-in view, or the form that starts a check-in session if none is active.
 * @param {import("../staff.js").Context} context */
export async function open({ params: [id], query, user }) {
    const gatesOf = query.get("gates");
    if (gatesOf) return openGates(gatesOf);
    const saved = loadCheckInSession(), state = await storedState();
    // The field must appear even in an outage, or the door would not recover from it.
    const outage = { title: navLabel("/staff/door"), about: "" };
    const { title, about } = saved && (state ?? await fetchHeading(saved.event).catch(() => outage)) || {};
    if (!saved || !title) return { title: navLabel("/staff/door"), element: h("div", { class: "stack" },
        id && h("p", { class: "note" }, t("not-started")), await startForm(user)) };

    const session = { ...saved, offline: Boolean(state) };
    const all = session.event === ALL_SHOWINGS && allShowings(session), entrance = all || oneEvent(session), warning = h("div");
    if (all) await all.refresh();
    else fetchEvents([session.event]).then((byId) => warning.replaceWith(otherDayNote(byId.get(session.event)) || ""), () => {});
    // `id` is a ticket code or an order ID from the URL. If there is one, perform the check-in now. With `?override`,
    // an order is admitted without scanning its tickets.
    const result = id && await (isTicketCode(id) ? entrance.ticket(id) : entrance.order(id, query.has("override")));
    const count = all || checkInCounter(session), sync = state && synchronizer(session.event), errorSlot = h("div");
    const refresh = () => void Promise.all([count.refresh(), sync?.refresh()]);
    const isKnown = async (/** @type {string} */ code) => session.offline && await device.knowsOld(code)
        || (!session.offline || device.online) && isOldBarcode(code, session);
    const field = scanner((text, isCode) => lookUp(text, session, entrance, isCode).finally(refresh), isKnown, result);
    const head = h("header", { class: "door-head" }, h("div", null, h("h1", null, h("bdi", null, title)),
        session.door && h("span", { class: "soft" }, ` ${session.door}`),
        about && h("p", { class: "soft" }, about)), !all && count.element);
    const stopButton = actionButton({ class: "quiet" }, t("stop"), errorSlot, async () => {
        await leaveDoor();
        saveCheckInSession(null);
        forgetCamera();
        navigate(staffUrl("door"));
    });
    const closers = [poll(COUNT_EVERY_MS, async () => { await count.refresh(); }), field.close, sync?.close];
    return { title: id ? t("ticket") : navLabel("/staff/door"), close: () => closers.forEach((close) => close?.()),
        element: h("div", { class: "door stack", onreplaced: refresh },
            head, !all && warning, sync?.element, field.elements, all && all.element, stopButton, errorSlot, sync?.link) };
}
