/* The button that turns the camera on and off. The camera's code is loaded only when it is needed. */
import { fill, h } from "../../shared/dom.js";
import { tabStore } from "../../shared/storage.js";
import { useWords } from "../parts/assets.js";
import words from "../words/door.js";

const t = useWords(words);

const STORAGE_KEY = "usher-door-camera";
/** The texts for the errors of getUserMedia. @type {Record<string, string>} */
const PROBLEMS = { NotAllowedError: "camera-refused", SecurityError: "camera-refused", NotFoundError: "camera-missing",
    NotReadableError: "camera-busy", AbortError: "camera-busy" };

/** @type {AudioContext|undefined} */
let audio;
/** Each filming waits for the end of the previous one, also that of an earlier view. */
let filming = Promise.resolve();

/** Browsers allow sound only after a tap or a key, and iOS suspends it in the background. */
function allowSound() {
    const { audioSession } = /** @type {any} */ (navigator);
    if (audioSession) audioSession.type = "playback"; // An iPhone on silent plays no other kind, and cannot vibrate.
    (audio ??= new AudioContext()).resume().catch(() => {});
}

/** Gives one short high tone for a guest who may enter, and a long low one for all others. @param {boolean} isAdmitted */
function signalResult(isAdmitted) {
    if (!audio) return; // Before the first tap, browsers do not vibrate either.
    navigator.vibrate?.(isAdmitted ? 60 : [200, 100, 200]);
    if (audio.state !== "running") return;
    const tone = new OscillatorNode(audio, { type: "square", frequency: isAdmitted ? 1320 : 220 });
    tone.connect(new GainNode(audio, { gain: 0.2 })).connect(audio.destination);
    tone.start();
    tone.stop(audio.currentTime + (isAdmitted ? 0.1 : 0.5));
}

/** Loads all that the camera needs, so that it starts without a network. */
export const prepareCamera = () => import("./camera.js").then((camera) => camera.loadDecoder());

/** Turns the camera off for the next check-in session. */
export const forgetCamera = () => tabStore.removeItem(STORAGE_KEY);

/** Creates the button and the place for the picture. The camera stays on across views and reloads, and pauses while the page
 * is hidden. `seenAt` returns when it last saw a code.
 * @param {(text: string) => Promise<boolean>} check Resolves to whether the guest may enter. */
export function cameraSwitch(check) {
    const frame = h("div", { class: "camera" }), problem = h("div"), button = h("button", { type: "button", class: "large" });
    let isOn = Boolean(tabStore.getItem(STORAGE_KEY)), running = new AbortController(), seenAt = 0;

    /** @param {boolean} wanted @param {string} [why] The key of the text that says why the camera is off. */
    function turn(wanted, why) {
        isOn = wanted;
        if (isOn) tabStore.setItem(STORAGE_KEY, "on");
        else forgetCamera();
        fill(problem, why && h("p", { class: "note bad", role: "alert" }, t(why)));
        update();
    }
    /** @param {string|undefined} text */
    async function onCode(text) {
        if (text) signalResult(await check(text));
        seenAt = Date.now();
    }
    function update() {
        button.textContent = t(isOn ? "camera-off" : "camera-on");
        frame.hidden = !isOn;
        running.abort();
        if (!isOn || document.hidden) return;
        const { signal } = running = new AbortController();
        filming = filming.then(async () => {
            const camera = await import("./camera.js");
            await camera.film(frame, signal, onCode);
            if (!signal.aborted) turn(false);
            if (!isOn || document.hidden) camera.forgetCodes();
        }).catch((error) => { if (!signal.aborted) turn(false, PROBLEMS[error.name] ?? "camera-failed"); });
    }
    button.onclick = () => navigator.mediaDevices ? turn(!isOn) : turn(false, "camera-needs-https");
    const onGesture = () => { if (isOn) allowSound(); };
    document.addEventListener("click", onGesture);
    document.addEventListener("visibilitychange", update);
    update();
    return { frame, controls: [button, problem], seenAt: () => seenAt, close() {
        running.abort();
        document.removeEventListener("click", onGesture);
        document.removeEventListener("visibilitychange", update);
    } };
}
