// The script of a crowd link's page (web/pages/files/crowd_box.tsx). It makes no request and opens
// no connection until the visitor clicks. If the browser lacks anything that a crowd needs, it
// starts the plain download instead. On the page of an expired or revoked link, which has no box,
// it only deletes temporary copies.

import { formatSize } from "../../shared/base/units.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { CrowdDownload, type CrowdProgress } from "./crowd_download.ts";
import { abandonedMs, deleteFiles, type LeafStore, StorageFailure, sweep } from "./leaf_store.ts";
import { LinkApi, Refusal } from "./link_api.ts";
import { openCopy, openDatabase } from "./temporary_copy.ts";

const drawEveryMs = 1_000;

/** Each state's text. The box shows the state in `data-state`. */
const stateTexts = {
  ready: "",
  resumable: "This browser has a temporary copy from an earlier download.",
  starting: "Starting the download…",
  loading: "",
  saved: "",
  direct: "The browser was asked to download the file directly. See its list of downloads.",
  stopped: "Stopped. The temporary copy in this browser was deleted.",
  ended: "The link has expired or was revoked, so the download has stopped.",
  interrupted: "The download was interrupted. Check your connection, then continue the download.",
} as const;
const sourceTexts: Readonly<Record<CrowdProgress["source"], string>> = {
  node: "Downloading from the server",
  neighbour: "Downloading from a neighbour",
  none: "Connecting to a neighbour",
};

type State = keyof typeof stateTexts;

const part = <Kind extends HTMLElement>(name: string) =>
  document.getElementById(`crowd-${name}`) as Kind;

/** The box and buttons of the page. */
class CrowdPage {
  readonly #cid = part("box").dataset["cid"] ?? "";
  readonly #values = openDatabase();
  #state: State = "ready";
  /** Aborted when the visitor stops the current attempt. */
  #attempt = new AbortController();
  #store: LeafStore | undefined;
  #download: CrowdDownload | undefined;
  #fileUrl: string | undefined;

  /** Shows the controls, and deletes what earlier visits have left. */
  async open(): Promise<void> {
    const direct = part("direct");
    direct.textContent = "Download directly";
    direct.classList.remove("btn-main");
    direct.onclick = () => void (this.#state === "saved" || this.#end("direct"));
    part("start").onclick = () => void this.#start();
    part("stop").onclick = () => this.#end("stopped");
    part("save").onclick = () => this.#save();
    addEventListener("beforeunload", (event) => {
      if (this.#state === "loading") event.preventDefault();
    });
    addEventListener("pagehide", () => {
      this.#download?.stop();
      if (this.#state === "loading") this.#show("resumable");
    });
    part("box").hidden = false;
    this.#show("ready");
    setInterval(() => this.#draw(), drawEveryMs);
    const values = await this.#values;
    const hasLeaves = values !== undefined && await sweep(values, this.#cid).catch(() => false);
    if (hasLeaves && this.#state === "ready") this.#show("resumable");
  }

  get #canResume(): boolean {
    return this.#state === "resumable" || this.#state === "interrupted";
  }

  async #start(): Promise<void> {
    const { signal } = this.#attempt = new AbortController();
    this.#download = undefined;
    const isResumed = this.#canResume;
    this.#show("starting");
    const onError = (error: unknown) => void (signal.aborted || this.#recover(error, isResumed));
    try {
      const api = new LinkApi({ path: location.pathname, cid: this.#cid });
      const store = await openCopy(api, { values: await this.#values, signal });
      if (signal.aborted) return;
      this.#store = store;
      const onComplete = () => void this.#finish(store, signal).catch(onError);
      this.#download = new CrowdDownload({ api, store, onComplete, onError });
      this.#show("loading");
      this.#download.start();
    } catch (error) {
      onError(error);
    }
  }

  async #finish(store: LeafStore, signal: AbortSignal): Promise<void> {
    const file = await store.whole();
    if (signal.aborted) return;
    this.#fileUrl = URL.createObjectURL(file);
    this.#show("saved");
    this.#save();
  }

  #save(): void {
    const link = document.createElement("a");
    link.href = this.#fileUrl ?? "";
    link.download = part("box").dataset["name"] ?? "";
    link.click();
  }

  #recover(error: unknown, isResumed: boolean): void {
    if (this.#state === "saved") return this.#draw();
    if (error instanceof Refusal && [403, 404].includes(error.status)) return this.#end("ended");
    const isOutage = !(error instanceof Refusal || error instanceof StorageFailure);
    // The stored leaves are worth more than a plain download that would start from zero.
    if (isOutage && (isResumed || this.#store?.have)) return this.#show("interrupted");
    this.#end("direct");
    part("direct").click();
  }

  /** Stops downloading and serving, and deletes the temporary copy. */
  #end(state: State): void {
    this.#attempt.abort();
    this.#download?.stop();
    if (this.#fileUrl !== undefined) URL.revokeObjectURL(this.#fileUrl);
    const deleting = this.#store?.delete() ??
      this.#values.then((values) => values && deleteFiles(values, [this.#cid]));
    deleting.catch(() => undefined); // a later visit sweeps what is left
    this.#store = this.#download = this.#fileUrl = undefined;
    this.#show(state);
  }

  #show(state: State): void {
    this.#state = part("box").dataset["state"] = state;
    const canResume = this.#canResume;
    const isActive = state === "starting" || state === "loading" || state === "saved";
    // If the button vanished, the second half of a double click would hit its neighbour.
    part<HTMLButtonElement>("start").disabled = isActive;
    part("start").hidden = state === "saved" || state === "ended";
    part("start").textContent = canResume ? "Continue download" : "Download";
    part("direct").hidden = state === "saved" || state === "ended";
    // A page that has the whole file is not told if the link is revoked.
    part("expiry").hidden = state === "saved" || state === "ended";
    part("save").hidden = state !== "saved";
    part("stop").hidden = !isActive && !canResume;
    part("stop").textContent = `${canResume ? "Delete" : "Stop and delete"} the temporary copy`;
    part("figures").hidden = part("bar").hidden = state !== "loading" && state !== "saved";
    this.#draw();
  }

  #draw(): void {
    const [store, progress] = [this.#store, this.#download?.progress];
    setText("status", stateTexts[this.#state] || (progress ? this.#statusOf(progress) : ""));
    if (store === undefined || progress === undefined) return;
    const { fromNeighbours, fromNode, servedPeople, servedBytes } = progress;
    const [bar, share] = [part<HTMLProgressElement>("bar"), store.haveBytes / store.size];
    if (bar.value !== share) bar.value = share;
    setText("done", `${formatSize(store.haveBytes)} of ${formatSize(store.size)}`);
    setText("neighbours", formatSize(fromNeighbours));
    setText("node", formatSize(fromNode));
    const people = servedPeople === 1 ? "1 person" : `${servedPeople} people`;
    setText("served", servedPeople === 0 ? "nobody yet" : `${people}, ${formatSize(servedBytes)}`);
  }

  #statusOf({ source, isInRoom }: CrowdProgress): string {
    if (this.#state === "saved") {
      // Over plain HTTP, the browser may block the download, and the page cannot detect that. The
      // message therefore always explains how to unblock the file.
      const outcome = isSecureContext
        ? "Download complete."
        : "Received. If your browser blocks the file, choose “Keep” in its list of downloads.";
      return isInRoom
        ? `${outcome} Leave this page open to pass the file on.`
        : `${outcome} This browser no longer passes the file on.`;
    }
    if (this.#state !== "loading") return "";
    return this.#store?.isComplete ? "Saving…" : `${sourceTexts[source]}. Keep this page open.`;
  }
}

/** A screen reader announces each change of the status, so equal text is not written again. */
function setText(name: string, text: string): void {
  if (part(name).textContent !== text) part(name).textContent = text;
}

/** Deletes unused copies, and later again, since that of a page just closed still seems in use. */
async function sweepTwice(): Promise<void> {
  const values = await openDatabase();
  if (values === undefined) return;
  for (const pauseMs of [0, abandonedMs]) {
    await waitFor(pauseMs);
    await sweep(values, "").catch(() => false); // a later visit sweeps what is left
  }
}

// Otherwise the page keeps its plain download.
if (typeof RTCPeerConnection === "function" && "withResolvers" in Promise) {
  void (part("box") === null ? sweepTwice() : new CrowdPage().open());
}
