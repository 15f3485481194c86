// Uploads the queued files, a few at a time. Of many files, only those that run or need an answer
// have a line of their own. A file that the pool already has is skipped, and a different one is
// replaced only after the user agrees.

import { plainNameHeader } from "../../../shared/api/upload_batch.ts";
import { formatSize } from "../../../shared/base/units.ts";
import { counted, whole } from "../../../shared/base/words.ts";
import { lastSegment } from "../../../shared/base/paths.ts";
import { button, hasFewConnections } from "../page/elements.ts";
import { noteBytesSent } from "../page/node_silence.ts";
import { bareButton, createLine, lineOf, link, offerSpace, panel, say } from "./lines.ts";
import { type Answer, connection, sendFile, withPatience } from "./send.ts";
import { StoredFiles } from "./stored_files.ts";
import { resetRate, showTotal } from "./total.ts";
import type { UploadFolder } from "./upload_folder.ts";
import {
  checking,
  isBusy,
  type Line,
  omissions,
  reading,
  running,
  runningAlone,
  those,
  type Upload,
  uploads,
  waiting,
} from "./uploads.ts";

const smallBytes = 4e6;
// HTTP/1.1 has six connections. Events, thumbnails and polls each need one of them.
const [atOnce, smallAtOnce] = [2, hasFewConnections() ? 3 : 8];
/** Of many files, the smallest go in batches (upload_batches.ts). Four batches can run at once. */
const [batchedBytes, batchedAtOnce] = [256 * 1_024, 256];
/** With more uploads than this, stored ones are not listed. */
const listedMax = 8;
/** Further uploads that need an answer get it from the buttons for all. */
const askingMax = 50;
const nameTaken = "a file with this name exists";

const storedFiles = new StoredFiles(connection);
const close = button("Close", dismiss);
let total: Line | undefined;
let totalTimer: ReturnType<typeof setTimeout> | undefined;

/** Queues files for a folder. An empty `path` stands for the name of the file. */
export function add(chosen: { file: File; path: string }[], folder: UploadFolder): void {
  resetRate();
  const isListed = uploads.length + chosen.length <= listedMax;
  for (const { file, path: given } of chosen) {
    const path = given || file.name;
    const name = folder.name + path;
    const upload: Upload = {
      name,
      folder,
      path,
      chosenPath: path,
      file,
      sent: 0,
      state: "checking",
      replace: false,
    };
    uploads.push(upload);
    if (!isListed) continue;
    say(upload, `${formatSize(file.size)}, waiting`);
    panel().append(lineOf(upload).row);
  }
  for (const upload of uploads.slice(uploads.length - chosen.length)) {
    check(upload);
  }
  start();
}

/** Runs a lookup for an upload, and then `use`, unless the upload was cancelled meanwhile. */
async function lookUp<Result>(
  upload: Upload,
  run: (signal: AbortSignal) => Promise<Result>,
  use: (result: Result) => void,
): Promise<void> {
  const { signal } = upload.request = new AbortController();
  upload.state = "checking";
  checking.add(upload);
  offerCancel(upload);
  const result = await run(signal);
  if (!checking.delete(upload)) return;
  use(result);
  start();
}

/** Compares the file with the pool's, and then skips it, asks the user or queues it. */
function check(upload: Upload, { refusal }: { refusal?: Answer } = {}): void {
  upload.replace = false;
  upload.path = upload.chosenPath;
  const [wasRefused, mayBeOwn] = [refusal !== undefined, refusal?.wasRepeated === true];
  const compare = async (signal: AbortSignal) => {
    const name = await upload.folder.nameOf(upload.path);
    return await withPatience(() => storedFiles.compare(upload.file, { name, signal }), {
      // An interrupted attempt may have taken the name. A node that is starting cannot tell yet.
      shouldRetry: ({ kind }) => mayBeOwn && kind === "unknown",
      signal,
      onWait: () => showRetry(upload),
    });
  };
  lookUp(upload, compare, (found) => {
    upload.storedCid = "stored" in found ? found.stored.cid : undefined;
    if ("stored" in found) rename(upload, found.stored.name);
    if (found.kind === "identical" && mayBeOwn) finish(upload, { status: 201 });
    else if (found.kind === "identical") skip(upload);
    else if (found.kind === "damaged" && !wasRefused) replace(upload);
    else if (found.kind === "different") ask(upload, `${nameTaken}, with different content`);
    else if (!wasRefused) enqueue(upload);
    else if (found.kind === "absent") ask(upload, nameTaken);
    else fail(upload, `${nameTaken}, and could not be compared`);
  });
}

function enqueue(upload: Upload): void {
  upload.state = "waiting";
  waiting.add(upload);
}

function skip(upload: Upload): void {
  settle(upload, "skipped", "already stored");
  if (upload.line !== undefined) link(upload);
}

function fail(upload: Upload, why: string): void {
  settle(upload, "failed", `not stored: ${why}`);
  choice(upload, "Try again", retry);
}

function ask(upload: Upload, words: string): void {
  settle(upload, "taken", words);
  choice(upload, "Keep both", keepBoth);
  choice(upload, "Replace it", replace);
}

function keepBoth(upload: Upload): void {
  lookUp(upload, () => storedFiles.claimNumbered(upload.folder.name + upload.path), (name) => {
    if (name === undefined) return fail(upload, "the node did not respond");
    rename(upload, name);
    enqueue(upload);
  });
}

function replace(upload: Upload): void {
  upload.replace = true;
  enqueue(upload);
}

/** A selection can have two photos with one name. Neither may replace the other. */
function replaceAll(): void {
  const accepted = those("stored", "skipped", "waiting", "sending");
  const selections = new Map(accepted.map(({ name, folder }) => [name, folder]));
  again(those("taken"), (upload) => {
    if (selections.get(upload.name) === upload.folder) return keepBoth(upload);
    selections.set(upload.name, upload.folder);
    replace(upload);
  });
}

/** An upload replaces only the version that it was compared with. */
function preconditionOf({ replace, storedCid }: Upload): Record<string, string> {
  if (!replace) return { "if-none-match": "*" };
  return storedCid === undefined ? {} : { "if-match": `"${storedCid}"` };
}

/** The failed attempt may have stored the file after all. */
function retry(upload: Upload): void {
  if (upload.replace) enqueue(upload);
  else check(upload);
}

function rename(upload: Upload, name: string): void {
  upload.name = name;
  upload.path = upload.path.replace(/[^/]*$/, "") + lastSegment(name);
}

/** Several uploads have one button for all. */
function offerCancel(upload: Upload): void {
  const acts = uploads.length === 1 ? lineOf(upload).acts : undefined;
  if (acts?.childElementCount === 0) acts.append(bareButton("Cancel", () => cancel([upload])));
}

/** Sends as many waiting files as may run, and updates the panel. */
export function start(): void {
  for (const upload of waiting) {
    const isBatched = uploads.length > listedMax && upload.file.size <= batchedBytes;
    const isSmall = [upload, ...runningAlone].every(({ file }) => file.size <= smallBytes);
    const isFull = isBatched
      ? running.size >= batchedAtOnce
      : runningAlone.size >= (isSmall ? smallAtOnce : atOnce);
    if (isFull) break;
    send(upload, isBatched);
  }
  if (isBusy() && total !== undefined) showSoon();
  else updateTotal();
  const isOpen = isBusy() || uploads.some(({ state }) => state === "taken" || state === "failed");
  panel().toggleAttribute("data-open", isOpen);
  panel().toggleAttribute("data-busy", isBusy());
  panel().hidden = uploads.length + omissions.length === 0;
  if (close.parentElement === null) panel().append(close);
  close.hidden = isBusy();
}

function dismiss(): void {
  uploads.length = omissions.length = 0;
  total = undefined;
  panel().replaceChildren();
  panel().removeAttribute("data-open");
  panel().removeAttribute("data-busy");
  panel().hidden = true;
}

/** Keeps earlier results out of the totals of a new selection. */
export function dismissFinished(): void {
  if (!panel().hasAttribute("data-open")) dismiss();
}

function send(upload: Upload, isBatched: boolean): void {
  upload.state = "sending";
  waiting.delete(upload);
  running.add(upload);
  if (!isBatched) runningAlone.add(upload);
  lineOf(upload).bar.hidden = false;
  const request = new AbortController();
  upload.request = request;
  if (!isBatched && !lineOf(upload).row.isConnected) panel().append(lineOf(upload).row);
  offerCancel(upload);
  const { file } = upload;
  say(upload, `0 of ${formatSize(file.size)}`);
  upload.folder.upload(upload.path, (name) =>
    sendFile({
      file,
      name,
      isBatched,
      wholePath: `/api/files/${name.split("/").map(encodeURIComponent).join("/")}`,
      partsPath: "/api/parts",
      query: { mtime: String(file.lastModified) },
      headers: { ...preconditionOf(upload), [plainNameHeader]: "1" },
      isUnconditional: upload.replace && upload.storedCid === undefined,
      key: `at ${file.lastModified}`,
      signal: request.signal,
      onSent: (bytes) => showSent(upload, bytes),
      onWait: () => showRetry(upload),
    })).then((answer) => finish(Object.assign(upload, { name: answer.name }), answer));
}

const sentWords = ({ sent, file }: Upload) => `${formatSize(sent)} of ${formatSize(file.size)}`;

function showRetry(upload: Upload): void {
  upload.isRetrying = true;
  say(upload, `${sentWords(upload)}; no response, retrying`);
  showSoon();
}

function showSent(upload: Upload, bytes: number): void {
  upload.isRetrying = false;
  upload.sent = bytes;
  const isAll = bytes >= upload.file.size;
  lineOf(upload).bar.value = isAll ? 100 : bytes / upload.file.size * 100;
  lineOf(upload).bar.classList.toggle("waits", isAll);
  say(upload, isAll ? "all sent; waiting until it is stored" : sentWords(upload));
  showSoon();
  // The first bytes only fill the buffers of this computer.
  if (bytes > 65_536) noteBytesSent();
}

function finish(upload: Upload, outcome: Answer): void {
  const { status, json: answer } = outcome;
  upload.isRetrying = false;
  lineOf(upload).bar.classList.remove("waits");
  running.delete(upload);
  runningAlone.delete(upload);
  // A batch that was already being sent still stores its files.
  const isStoredAnyway = () => status === 201 && uploads.includes(upload);
  if (upload.state === "cancelled" && !isStoredAnyway()) return start();
  if (status === 200 || status === 201) {
    upload.sent = upload.file.size;
    lineOf(upload).bar.value = 100;
    const { least = 0 } = answer?.replicas ?? {};
    link(upload);
    settle(
      upload,
      "stored",
      panel().hasAttribute("data-member") || answer === undefined
        ? "stored"
        : answer?.need
        ? `stored with ${least + answer.need - 1} shards of each block`
        : `stored with ${counted(least, "copy")}`,
    );
  } else if (status === 412) {
    // The name was taken after the first check, perhaps by the same file.
    check(upload, { refusal: outcome });
  } else {
    const other = status === 413 ? "a proxy refuses requests of this size" : undefined;
    const why = answer?.detail ?? other ?? "the node did not respond";
    fail(upload, why);
    if (status === 507) offerSpace(upload);
  }
  start();
  // As the event of the node, which not every page gets.
  document.dispatchEvent(new CustomEvent("file"));
}

/** Records an upload's result, and shows it unless the list would become too long. */
function settle(upload: Upload, state: Upload["state"], words: string): void {
  upload.state = state;
  delete upload.request;
  const hidesRow = state === "stored" || state === "skipped"
    ? uploads.length > listedMax
    : panel().childElementCount > askingMax;
  if (hidesRow) {
    upload.line?.row.remove();
    delete upload.line;
    return;
  }
  const { row, bar, acts } = lineOf(upload);
  bar.hidden = state !== "stored";
  acts.replaceChildren();
  say(upload, words);
  if (!row.isConnected) panel().append(row);
}

function choice(upload: Upload, label: string, action: (upload: Upload) => void): void {
  upload.line?.acts.append(bareButton(label, () => again([upload], action)));
}

/** Adding up a large folder takes a moment, so it is not done for each event. */
function showSoon(): void {
  totalTimer ??= setTimeout(updateTotal, 200);
}

function updateTotal(): void {
  clearTimeout(totalTimer);
  totalTimer = undefined;
  if (uploads.length < 2 && omissions.length === 0) return;
  if (total === undefined) {
    total = createLine("all uploads");
    total.says.setAttribute("role", "status");
    panel().prepend(total.row);
  }
  showTotal(total);
  showOrders(total.acts);
}

function showOrders(place: HTMLElement): void {
  const [taken, failed] = [those("taken").length, those("failed").length];
  const asksAll = taken > 1 || those("taken").some(({ line }) => line === undefined);
  const possible: [boolean, string, () => void][] = [
    [isBusy(), "Cancel", () => cancel(uploads)],
    [asksAll, `Keep both (${counted(taken, "file")})`, () => again(those("taken"), keepBoth)],
    [asksAll, `Replace (${counted(taken, "file")})`, replaceAll],
    [failed > 1, `Try all ${whole(failed)} again`, () => again(those("failed"), retry)],
  ];
  const orders = possible.filter(([applies]) => applies);
  const kinds = possible.map(([applies]) => applies).join();
  // The same buttons stay, so that a click or the focus is not lost.
  if (place.dataset["orders"] !== kinds) {
    place.replaceChildren(...orders.map(([, label, run]) => bareButton(label, run)));
  }
  place.dataset["orders"] = kinds;
  [...place.children].forEach((each, index) => each.textContent = orders[index]?.[1] ?? "");
}

function cancel(some: Upload[]): void {
  for (const walking of reading) walking.abort();
  reading.clear();
  for (const upload of some) {
    if (!["checking", "waiting", "sending"].includes(upload.state)) continue;
    checking.delete(upload);
    waiting.delete(upload);
    upload.state = "cancelled";
    upload.request?.abort();
    upload.line?.row.remove();
  }
  if (uploads.length === 1) dismiss();
  else start();
}

function again(some: Upload[], action: (upload: Upload) => void): void {
  for (const upload of some) {
    upload.sent = 0;
    upload.line?.acts.replaceChildren();
  }
  resetRate();
  for (const upload of some) action(upload);
  start();
}
