// Sends the visitors' requests as a reverse proxy would: to each node in turn, over pools of keep-alive connections.
// It uses raw sockets instead of node:http, because it shares the machine with the nodes that it measures.
import net from "node:net";
import { gunzipSync } from "node:zlib";

const CONNECTIONS_MAX = 256; // For each node. Further requests wait for a connection.
const DOWN_MS = 500; // How long a node gets no requests after it refused a connection.
const TIMEOUT_MS = 35000; // The same as in contrib/nginx/usher.conf.
const EMPTY = Buffer.alloc(0), readBuffer = Buffer.allocUnsafe(1 << 18);

/** An HTTP response. Its status is 0 if none arrived. */
class Response {
    /** @param {string} head The status line and the headers. */
    constructor(head) {
        this.head = head;
        this.status = Number(head.slice(9, 12));
        this.body = EMPTY;
    }

    /** Returns the value of a header, or undefined. @param {string} name The name as the node spells it. */
    header(name) {
        const at = this.head.indexOf(`\r\n${name}: `);
        return at < 0 ? undefined : this.head.slice(at + name.length + 4, this.head.indexOf("\r\n", at + 2));
    }

    text() { return (this.header("Content-Encoding") ? gunzipSync(this.body) : this.body).toString(); }

    /** Returns the parsed body, or an empty object if the body is not JSON. */
    json() { return this.parsed ??= this.header("Content-Type")?.includes("json") ? JSON.parse(this.text()) : {}; }
}

const NO_RESPONSE = new Response("");

/** Opens a connection that passes its input to `receive`, which must copy what it keeps.
 * @param {number} port @param {(data: Buffer) => void} receive */
function connect(port, receive) {
    return net.connect({ host: "127.0.0.1", port, noDelay: true,
        onread: { buffer: readBuffer, callback: (length) => { receive(readBuffer.subarray(0, length)); } } });
}

/** A keep-alive connection, with at most one request in flight. */
class Connection {
    request = null;
    #head = "";
    #response = null;
    #missing = 0;

    /** @param {Pool} pool */
    constructor(pool) {
        this.pool = pool;
        this.socket = connect(pool.port, (data) => this.#receive(data))
            .on("error", (error) => { if (error.code === "ECONNREFUSED") pool.downUntil = Date.now() + DOWN_MS; })
            .on("close", () => {
                this.request?.resolve(NO_RESPONSE);
                pool.remove(this);
            });
    }

    send(request) {
        this.request = request;
        this.sentAt = Date.now();
        this.socket.write(request.text, "latin1");
    }

    /** @param {Buffer} data */
    #receive(data) {
        if (!this.request) return; // A node may announce that it closes an idle connection.
        const body = this.#response ? data : this.#receiveHead(data), response = this.#response;
        if (!response) return;
        if (response.body !== EMPTY) body.copy(response.body, response.body.length - this.#missing);
        this.#missing -= body.length;
        if (this.#missing > 0) return;
        this.request.resolve(response);
        this.request = this.#response = null;
        if (response.header("Connection") === "close") this.socket.destroy(); else this.pool.release(this);
    }

    /** Reads the status line and the headers, and returns the part of `data` that follows them. */
    #receiveHead(data) {
        const all = this.#head ? Buffer.concat([Buffer.from(this.#head, "latin1"), data]) : data;
        const end = all.indexOf("\r\n\r\n");
        this.#head = end < 0 ? all.latin1Slice() : "";
        if (end < 0) return EMPTY;
        const response = this.#response = new Response(all.latin1Slice(0, end + 2));
        if (response.header("Transfer-Encoding")) throw new Error(`unexpected chunked response: ${this.request.text}`);
        this.#missing = Number(response.header("Content-Length") ?? 0);
        if (!this.request.discard || response.status !== 200) response.body = Buffer.allocUnsafe(this.#missing);
        return all.subarray(end + 4);
    }
}

/** The connections to one node. */
class Pool {
    downUntil = 0;
    #all = new Set();
    #idle = [];
    #waiting = [];
    #oldest = []; // The front of the queue, reversed. Array.shift() would copy a long queue each time.

    /** @param {number} port */
    constructor(port) {
        this.port = port;
        setInterval(() => {
            for (const one of this.#all) if (one.request && Date.now() - one.sentAt > TIMEOUT_MS) one.socket.destroy();
        }, 1000).unref();
    }

    send(request) {
        if (this.#idle.length === 0 && this.#all.size < CONNECTIONS_MAX) {
            this.#idle.push(new Connection(this));
            this.#all.add(this.#idle[0]);
        }
        if (this.#idle.length > 0) this.#idle.pop().send(request); else this.#waiting.push(request);
    }

    #takeWaiting() {
        if (this.#oldest.length === 0) this.#oldest = this.#waiting.splice(0).reverse();
        return this.#oldest.pop();
    }

    release(connection) {
        const request = this.#takeWaiting();
        if (request) connection.send(request); else this.#idle.push(connection);
    }

    remove(connection) {
        this.#all.delete(connection);
        this.#idle = this.#idle.filter((other) => other !== connection);
        const request = this.#takeWaiting();
        if (request) this.send(request);
    }
}

export class Proxy {
    requests = 0;

    /** @param {number[]} ports The nodes' HTTP ports. */
    constructor(ports) { this.pools = ports.map((port) => new Pool(port)); }

    #nextPool() {
        const up = this.pools.filter((pool) => pool.downUntil < Date.now()), pools = up.length > 0 ? up : this.pools;
        return pools[this.requests++ % pools.length];
    }

    /** Sends a request once.
     * @param {string} text The whole request. @param {boolean} [discard] Whether to drop the body of a 200 response.
     * @returns {Promise<Response>} */
    send(text, discard) { return new Promise((resolve) => { this.#nextPool().send({ text, discard, resolve }); }); }

    /** Opens a stream on a connection of its own, and drops its data. Returns a function that closes it.
     * @param {string} text The whole request. @param {(status: number) => void} opened */
    stream(text, opened) {
        let isOpen = false;
        const socket = connect(this.#nextPool().port, (data) => {
            if (!isOpen) opened(Number(data.latin1Slice(9, 12)));
            isOpen = true;
        });
        socket.on("error", () => {}).write(text, "latin1");
        return () => socket.destroy();
    }
}
