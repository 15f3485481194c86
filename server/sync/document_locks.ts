// Holds a WebDAV lock on each document that is open on this computer. Drives then show it as in
// use, and other computers save their edits as conflict copies.
//
// Locks only prevent conflicts, so a failure here never affects the sync. A lock expires by itself
// if the computer sleeps or loses its connection.

import { hasCode, isSkyringError, messageOf } from "../../shared/base/errors.ts";
import { encodeName } from "../../shared/base/name.ts";
import type { Ask } from "../../web/client/connection.ts";
import { bodyOf } from "../../web/client/sent_body.ts";
import { findOpenDocuments } from "./open_documents.ts";
import type { SyncContext } from "./sync_context.ts";
import type { SyncSession } from "./sync_pass.ts";

const lockSeconds = 600;
const renewMs = 180_000;
/** Limits the requests for a folder that was copied with many owner files. */
const locksMax = 100;
/** The timeout of a request, and of one that must not delay the exit after Ctrl-C. */
const [requestMsMax, exitMsMax] = [10_000, 400];
const [lockedStatus, internalErrorStatus] = [423, 500];

type Session = Pick<SyncSession, "root" | "folder" | "scanner" | "host" | "status">;

interface Claim {
  /** Undefined if the pool has not granted the lock. */
  readonly token: string | undefined;
  readonly at: number;
  readonly isTaken?: boolean;
}

/** The locks of one synced folder. Disposal releases them. */
export class DocumentLocks implements AsyncDisposable {
  readonly #context: SyncContext;
  readonly #session: Session;
  /** By the document's full name in the pool. */
  readonly #claims = new Map<string, Claim>();
  #working = Promise.resolve();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;
  #warned = "";

  constructor(context: SyncContext, session: Session) {
    [this.#context, this.#session] = [context, session];
  }

  /**
   * Locks the open documents in the background, and unlocks the others. A closed document stays
   * locked while `isUnsent` is true for its path in the folder, so that its last save cannot lose.
   */
  update(isUnsent: (name: string) => boolean = () => false): void {
    const { scanner, host } = this.#session;
    if (host.lockHolder === undefined) return;
    if (this.#isClosed || scanner.ownerFiles.size + this.#claims.size === 0) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.update(), renewMs / 3);
    this.#working = this.#working.then(() => this.#reconcile(isUnsent))
      .catch((error) => this.#warnOf(error));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    await this.#working;
    await Promise.all([...this.#claims.keys()].map((name) => this.#release(name)));
  }

  async #reconcile(isUnsent: (name: string) => boolean): Promise<void> {
    const prefix = `${this.#session.folder}/`;
    // A one-way sync never replaces a document, so it has no reason to keep others from saving.
    const limit = this.#session.status.flow?.direction === "two-way" ? locksMax : 0;
    const open = findOpenDocuments(this.#session).slice(0, limit).map((name) => prefix + name);
    for (const name of [...this.#claims.keys()]) {
      if (!open.includes(name) && !isUnsent(name.slice(prefix.length))) await this.#release(name);
    }
    for (const name of open) {
      const [old, at] = [this.#claims.get(name), this.#context.now()];
      if (this.#isClosed) return;
      // A new document can be locked as soon as it is uploaded, so a refusal is not remembered.
      if (old?.token !== undefined && at - old.at < renewMs) continue;
      const claim = { at, ...await this.#claim(name, old?.token) };
      this.#claims.set(name, claim);
      if (!claim.isTaken || old?.isTaken) continue;
      const text = `${name} is in use on another computer; your changes become a conflict copy`;
      this.#context.emit({ kind: "warning", text });
    }
  }

  /** Renews a lock, or takes a new one. @throws never */
  async #claim(name: string, token: string | undefined): Promise<Omit<Claim, "at">> {
    const holder = this.#session.host.lockHolder ?? "";
    // Without If-Match, locking a missing file would create it.
    const headers = { "timeout": `Second-${lockSeconds}`, "depth": "0", "if-match": "*" };
    const ask = token === undefined
      ? { headers, body: bodyOf(lockRequestOf(holder)) }
      : { headers: { ...headers, if: `(<${token}>)` } };
    try {
      return { token: tokenIn(await this.#send("LOCK", { name, ...ask }), holder) };
    } catch (error) {
      this.#warnOf(error);
      if (token !== undefined) {
        return hasCode(error, "precondition_failed") ? this.#claim(name, undefined) : { token };
      }
      if (!isSkyringError(error) || error.data["status"] !== lockedStatus) return { token };
      // After a crash, the lock is this computer's own.
      const found = await this.#send("PROPFIND", { name, headers: { depth: "0" } })
        .catch((error) => this.#warnOf(error));
      const own = tokenIn(found ?? "", holder);
      return own === undefined ? { token, isTaken: found !== undefined } : { token: own };
    }
  }

  async #release(name: string): Promise<void> {
    const token = this.#claims.get(name)?.token;
    this.#claims.delete(name);
    if (token === undefined) return;
    const exiting = this.#context.signal.aborted && { isCleanup: true, quietMs: exitMsMax };
    const headers = { "lock-token": `<${token}>` };
    // If the request fails, the lock expires by itself.
    await this.#send("UNLOCK", { name, headers, ...exiting }).catch((error) => this.#warnOf(error));
  }

  /** Reports an unexpected error once. Refusals are normal, and the sync reports outages itself. */
  #warnOf(error: unknown): undefined {
    const isExpected = isSkyringError(error) && error.data["status"] !== internalErrorStatus;
    if (isExpected || this.#context.signal.aborted) return;
    const text = `Cannot lock or unlock the open documents: ${messageOf(error)}`;
    if (text !== this.#warned) this.#context.emit({ kind: "warning", text });
    this.#warned = text;
  }

  async #send(method: string, { name, ...ask }: Ask & { readonly name: string }): Promise<string> {
    const options = { patienceMs: 0, quietMs: requestMsMax, ...ask };
    return await (await this.#context.client.request(method, `/dav/${encodeName(name)}`, options))
      .text();
  }
}

function lockRequestOf(holder: string): string {
  return '<D:lockinfo xmlns:D="DAV:"><D:lockscope><D:exclusive/></D:lockscope>' +
    `<D:locktype><D:write/></D:locktype><D:owner>Skyring sync ${holder}</D:owner></D:lockinfo>`;
}

/** The token of the holder's lock in a `lockdiscovery` element. */
function tokenIn(xml: string, holder: string): string | undefined {
  const lock = xml.split("<D:activelock>").slice(1).find((one) => one.includes(holder));
  return /<D:locktoken><D:href>([^<]+)/.exec(lock ?? "")?.[1];
}
