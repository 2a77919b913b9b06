/* Finds QR codes and barcodes in a picture. It does not use the browser's BarcodeDetector, which on Android silently finds
 * nothing while Play Services lacks its library. */

/** @typedef {{ text: string, corners: { x: number, y: number }[] }} Code */
/** Calls must not overlap. @typedef {(picture: ImageData) => Promise<Code[]>} Decoder */

const FOLDER = new URL(".", import.meta.url).href;

/** @type {Promise<Decoder>|undefined} */
let loading;

/** @returns {Promise<Decoder>} */
async function workerDecoder() {
    // Only offline.html may get files from the cache: see worker.js.
    const worker = new Worker(`${FOLDER}decoder_worker.js${location.href.startsWith(FOLDER) ? "" : "?live"}`);
    /** @returns {Promise<Code[]>} */
    const response = () => new Promise((resolve, reject) => {
        function fail() {
            worker.terminate();
            loading = undefined;
            reject(new Error("the decoder has failed"));
        }
        worker.onmessage = ({ data }) => data ? resolve(data) : fail();
        worker.onerror = (event) => {
            event.preventDefault();
            fail();
        };
    });
    await response();
    return (picture) => {
        worker.postMessage(picture, [picture.data.buffer]);
        return response();
    };
}

/** Resolves to the page's decoder, which then needs no network. After a failure, the next call tries again. */
export const loadDecoder = () => loading ??= workerDecoder();
