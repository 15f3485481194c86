// Sends one file, for the dashboard (upload.js) and for upload links (link_upload.js). A large file
// goes in parts, and a part that fails is sent again. If the file is chosen again after a reload,
// the node lists the parts that it has, and those with the right CID are not sent.
//
// It uses XMLHttpRequest, because fetch does not tell how much was sent. web/client/part_uploads.ts
// does the same for programs.

/**
 * @typedef {object} Sending
 * @property {File} file
 * @property {string} name
 * @property {string} wholeUrl where a single request goes
 * @property {string} partsUrl where an upload in parts begins
 * @property {string} query
 * @property {Record<string, string>} headers
 * @property {string} key the same name, size and key continue an upload
 * @property {AbortSignal} signal cancels the upload, and deletes its parts
 * @property {(bytes: number) => void} onSent
 * @property {() => void} onWait called before a failed request is repeated
 */
/**
 * The status is 0 if the connection broke. `isRepeated`: it was tried again for long enough.
 * @typedef {{ status: number, json?: any, isRepeated?: boolean }} Answer
 */
/** @typedef {(sending: Sending) => Promise<Answer>} SendFile */

(() => {
  const partBytes = 16 * 2 ** 20;
  /** Of all files together, but each file has one: HTTP/1.1 has only six connections. */
  const partsAtOnce = 3;
  const quietMs = 120_000;
  /** Long enough for a train's tunnel. "Try again" then goes on where the upload has stopped. */
  const patienceMs = 300_000;
  const passing = [0, 408, 429, 500, 502, 503, 504];
  let running = 0;

  /** @type {SendFile} */
  async function sendFile(sending) {
    const { file, wholeUrl, query, headers, signal, onSent } = sending;
    let answer = file.size > partBytes ? await sendParts(sending) : undefined;
    // Another tab has used the same upload, or the pool has dropped it.
    if (answer?.status === 404 || answer?.json?.upload !== undefined) {
      answer = await sendParts({ ...sending, key: randomText() });
    }
    return answer ?? await ask("PUT", wholeUrl + query, { body: file, headers, signal, onSent });
  }

  /**
   * Resolves with nothing if the file must go in a single request.
   * @param {Sending} sending @returns {Promise<Answer | undefined>}
   */
  async function sendParts(sending) {
    const { file: { size }, name, key, partsUrl, query, headers, signal } = sending;
    const body = { name, size, partBytes, key };
    const begun = await insist(
      sending,
      () => ask("POST", partsUrl + query, { body, headers, signal }),
    );
    if (begun.json?.sendWhole) return undefined;
    if (begun.status !== 200) return begun;
    const url = `${partsUrl}/${begun.json.id}`;
    let answer = await sendEach(sending, { url, stored: begun.json.parts });
    if (Array.isArray(answer)) {
      const once = { ...headers, "idempotency-key": `"${randomText()}"` };
      const last = { body: { parts: answer }, headers: once, signal };
      answer = await insist(sending, () => ask("POST", url + query, last));
    }
    // The parts stay for another attempt, also after a new login and for "Replace it".
    const mayGoOn = [...passing, 401, 412].includes(answer.status) && !signal.aborted;
    if (!mayGoOn && ![200, 201].includes(answer.status)) await ask("DELETE", url, {});
    return answer;
  }

  /**
   * Resolves with the CIDs of all parts, or with the first failure.
   * @param {Sending} sending
   * @param {{ url: string, stored: { number: number, cid: string }[] }} upload
   * @returns {Promise<string[] | Answer>}
   */
  async function sendEach(sending, { url, stored }) {
    const { file, signal } = sending;
    const known = new Map(stored.map(({ number, cid }) => [number, cid]));
    /** @type {string[]} */
    const cids = [];
    /** @type {Answer | undefined} */
    let failure;
    let done = 0;
    /** @param {number} index */
    const send = async (index) => {
      const body = file.slice(index * partBytes, (index + 1) * partBytes);
      let sent = 0;
      /** @param {number} bytes */
      const onSent = (bytes) => {
        sending.onSent(done += bytes - sent);
        sent = bytes;
      };
      const cid = known.get(index + 1);
      const answer = cid !== undefined && cid === await cidOf(body)
        ? { status: 200, json: { cid } }
        : await insist(sending, () => ask("PUT", `${url}/${index + 1}`, { body, signal, onSent }));
      if (answer.status !== 200) return void (failure ??= answer);
      cids[index] = answer.json.cid;
      onSent(body.size);
    };
    const busy = new Set();
    running++;
    for (let index = 0; index * partBytes < file.size && !failure && !signal.aborted; index++) {
      const work = send(index).finally(() => busy.delete(work));
      busy.add(work);
      while (busy.size >= Math.max(1, Math.floor(partsAtOnce / running))) await Promise.race(busy);
    }
    await Promise.all(busy);
    running--;
    return failure ?? (signal.aborted ? { status: 0 } : cids);
  }

  /**
   * Repeats a request while its failure may pass.
   * @param {Sending} sending @param {() => Promise<Answer>} request @returns {Promise<Answer>}
   */
  async function insist({ file, signal, onWait }, request) {
    for (let waitMs = 250, giveUpAt = 0;; waitMs = Math.min(5_000, 2 * waitMs)) {
      const answer = await request();
      if (!passing.includes(answer.status) || signal.aborted) return answer;
      // A browser does not read a file that has changed, and reports a broken connection.
      if (await bytesOf(file.slice(0, 1)) === undefined) {
        return { status: 400, json: { detail: "The file was changed or moved; choose it again" } };
      }
      giveUpAt ||= Date.now() + patienceMs;
      if (Date.now() > giveUpAt) return { ...answer, isRepeated: true };
      onWait();
      await new Promise((resolve) => setTimeout(resolve, waitMs));
    }
  }

  /**
   * One request. A body that is no Blob is sent as JSON.
   * @param {string} method @param {string} url
   * @param {{ body?: object } & Partial<Pick<Sending, "headers" | "signal" | "onSent">>} more
   * @returns {Promise<Answer>}
   */
  function ask(method, url, { body, headers = {}, signal, onSent }) {
    if (signal?.aborted) return Promise.resolve({ status: 0 });
    return new Promise((resolve) => {
      const request = new XMLHttpRequest();
      const abort = () => request.abort();
      let quiet = setTimeout(abort, quietMs);
      request.open(method, url);
      request.responseType = "json";
      for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
      request.upload.onprogress = ({ loaded }) => {
        clearTimeout(quiet);
        quiet = setTimeout(abort, quietMs);
        onSent?.(loaded);
      };
      request.onloadend = () => {
        clearTimeout(quiet);
        signal?.removeEventListener("abort", abort);
        resolve({ status: request.status, json: request.response });
      };
      signal?.addEventListener("abort", abort);
      if (body === undefined || body instanceof Blob) return request.send(body);
      request.setRequestHeader("content-type", "application/json");
      request.send(JSON.stringify(body));
    });
  }

  const randomText = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

  /** Resolves with nothing if the file cannot be read any more. @param {Blob} blob */
  const bytesOf = (blob) => blob.arrayBuffer().then((all) => new Uint8Array(all), () => undefined);

  // ---- the CID of a part, as shared/blocks/ makes it: leaves of 1 MiB below one dag-pb block
  /** @param {Blob} part */
  async function cidOf(part) {
    const bytes = await bytesOf(part);
    if (bytes === undefined) return undefined;
    const [links, sizes] = /** @type {[number[], number[]]} */ ([[], []]);
    for (let at = 0; at < bytes.length; at += 2 ** 20) {
      const leaf = bytes.subarray(at, at + 2 ** 20);
      const cid = [1, 0x55, 0x12, 32, ...await sha256(leaf)];
      if (leaf.length === bytes.length) return base32(cid);
      links.push(...field(2, [...field(1, cid), ...field(2, []), 0x18, ...varint(leaf.length)]));
      sizes.push(0x20, ...varint(leaf.length));
    }
    const root = [...links, ...field(1, [0x08, 2, 0x18, ...varint(bytes.length), ...sizes])];
    return base32([1, 0x70, 0x12, 32, ...await sha256(new Uint8Array(root))]);
  }

  /** @param {number} number @returns {number[]} */
  const varint = (number) => number < 128 ? [number] : [number & 127 | 128, ...varint(number >> 7)];

  /** A field of protobuf. @param {number} number @param {number[]} bytes */
  const field = (number, bytes) => [number << 3 | 2, ...varint(bytes.length), ...bytes];

  /** @param {number[]} bytes */
  function base32(bytes) {
    const bits = bytes.map((byte) => byte.toString(2).padStart(8, "0")).join("");
    const letters = "abcdefghijklmnopqrstuvwxyz234567";
    return `b${
      bits.replace(/.{1,5}/g, (five) => letters.charAt(parseInt(five.padEnd(5, "0"), 2)))
    }`;
  }

  /**
   * Browsers hash only on HTTPS pages and on this machine. Source: FIPS 180-4, 6.2
   * @param {Uint8Array<ArrayBuffer>} bytes
   */
  async function sha256(bytes) {
    if (crypto.subtle) return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
    await new Promise((resolve) => setTimeout(resolve)); // lets the page draw
    const padded = new DataView(new ArrayBuffer(Math.ceil((bytes.length + 9) / 64) * 64));
    new Uint8Array(padded.buffer).set(bytes);
    padded.setUint8(bytes.length, 0x80);
    padded.setUint32(padded.byteLength - 4, bytes.length * 8);
    const state = rootFractions(8, Math.sqrt);
    const [constants, words] = [rootFractions(64, Math.cbrt), new Int32Array(64)];
    for (let at = 0; at < padded.byteLength; at += 64) {
      for (let round = 0; round < 16; round++) words[round] = padded.getInt32(at + 4 * round);
      compress(state, { words, constants });
    }
    const digest = new DataView(new ArrayBuffer(32));
    state.forEach((word, index) => digest.setInt32(4 * index, word));
    return new Uint8Array(digest.buffer);
  }

  /** @param {Int32Array} state @param {{ words: Int32Array, constants: Int32Array }} block */
  function compress(state, { words, constants }) {
    let [a = 0, b = 0, c = 0, d = 0, e = 0, f = 0, g = 0, h = 0] = state;
    for (let round = 0; round < 64; round++) {
      if (round >= 16) {
        const far = words[round - 15] ?? 0, near = words[round - 2] ?? 0;
        words[round] = (words[round - 16] ?? 0) + (turn(far, 7) ^ turn(far, 18) ^ far >>> 3) +
          (words[round - 7] ?? 0) + (turn(near, 17) ^ turn(near, 19) ^ near >>> 10);
      }
      const one = h + (turn(e, 6) ^ turn(e, 11) ^ turn(e, 25)) + (e & f ^ ~e & g) +
          (constants[round] ?? 0) + (words[round] ?? 0) | 0;
      const two = (turn(a, 2) ^ turn(a, 13) ^ turn(a, 22)) + (a & b ^ a & c ^ b & c) | 0;
      h = g, g = f, f = e, e = d + one | 0, d = c, c = b, b = a, a = one + two | 0;
    }
    [a, b, c, d, e, f, g, h].forEach((word, index) => state[index] = (state[index] ?? 0) + word);
  }

  /** @param {number} word @param {number} bits */
  const turn = (word, bits) => word >>> bits | word << 32 - bits;

  /**
   * The first 32 bits after the point in the roots of the first primes.
   * @param {number} count @param {(prime: number) => number} root
   */
  function rootFractions(count, root) {
    /** @type {number[]} */
    const primes = [];
    for (let number = 2; primes.length < count; number++) {
      if (primes.every((prime) => number % prime > 0)) primes.push(number);
    }
    return Int32Array.from(primes, (prime) => root(prime) % 1 * 2 ** 32);
  }

  Reflect.set(globalThis, "skyringSendFile", sendFile);
})();
