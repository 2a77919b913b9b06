/* The web worker that finds codes in pictures with zxing-wasm, which the build adds as zxing.js and zxing.wasm. Its first
 * message says that it is ready. It then responds to each ImageData with the codes in it. A failure is the message null. */
/** @type {any} */
const scope = self;
// The default text mode would add brackets to some codes, which a handheld scanner does not.
// The family "Code39" would convert some codes of six digits to Code 32.
const OPTIONS = { textMode: "Plain", maxNumberOfSymbols: 8,
    formats: ["QRCode", "Code128", "Code39Std", "Code39Ext", "Code93", "Codabar", "EANUPC", "ITF",
        "PDF417", "Aztec", "DataMatrix"] };

/** @param {Promise<unknown>} work */
const respond = (work) => work.then((result) => scope.postMessage(result), () => scope.postMessage(null));

// The query tells worker.js whether these files may come from the cache.
scope.importScripts(`zxing.js${location.search}`);
void respond(scope.ZXingWASM.prepareZXingModule({ fireImmediately: true,
    overrides: { locateFile: () => `zxing.wasm${location.search}` } }).then(() => []));

scope.onmessage = (/** @type {MessageEvent<ImageData>} */ { data }) => respond(scope.ZXingWASM.readBarcodes(data, OPTIONS)
    .then((/** @type {any[]} */ codes) => codes.map(({ text, position }) => ({ text, corners: Object.values(position) }))));
