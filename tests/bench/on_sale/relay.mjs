// A mail relay that accepts every mail.
import net from "node:net";

/** Starts the relay, and returns the growing set of the codes in the texts that it receives.
 * @param {number} port @returns {Set<string>} */
export function startRelay(port) {
    const codes = new Set();
    net.createServer((socket) => {
        let input = "", isData = false;
        socket.setNoDelay(true).setEncoding("latin1").on("error", () => {}).on("data", (data) => {
            input += data;
            if (!input.endsWith(isData ? "\r\n.\r\n" : "\r\n")) return;
            if (isData) {
                const text = Buffer.from(input.match(/text\/plain[^]*?\r\n\r\n([^-.]*)/)[1], "base64").toString();
                for (const word of text.match(/[0-9A-Z-]{10,}/g) ?? []) codes.add(word);
            }
            isData = !isData && input.startsWith("DATA");
            socket.write(isData ? "354 continue\r\n" : input.startsWith("QUIT") ? "221 bye\r\n" : "250 ok\r\n");
            input = "";
        }).write("220 ready\r\n");
    }).listen(port, "127.0.0.1");
    return codes;
}
