// Keeps the certificate of one node or gateway current. It asks the pool at the time that the
// pool sets, or when the server's names change. A copy on disk lets the server start with HTTPS
// while the pool has no quorum. No failure discards the certificate that is in use.

import { createPrivateKey, type X509Certificate } from "node:crypto";
import * as v from "valibot";
import { tlsPairShape } from "../../../../shared/api/certificate_answers.ts";
import { backoffMs } from "../../../../shared/base/backoff.ts";
import { messageOf } from "../../../../shared/base/errors.ts";
import { nearExpiry, renewalTime, type Validity } from "../../../../shared/access/https/renewal.ts";
import { readIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import { every } from "../../../platform/work/clock.ts";
import type { Log } from "../../../platform/work/log.ts";
import { domainsOf, parseChain, type TlsPair, validityOf } from "./pem.ts";
import type { CertificateRequest, CertificateStatus } from "./pool_certificates.ts";

interface ManagedOptions extends Pick<CertificateRequest, "acme"> {
  /** Returns the host names and addresses to certify. It is polled, since addresses can change. */
  readonly names: () => readonly string[];
  readonly cachePath: string;
  readonly log: Log;
  /** Called once, when the pool has issued a certificate or confirmed the cached one. */
  readonly onReady?: (poolCaFingerprint: string | undefined) => void;
}

type AskPool = (request: CertificateRequest, signal: AbortSignal) => Promise<CertificateStatus>;

const cacheShape = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ pair: tlsPairShape, names: v.string(), directory: v.optional(v.string()) }),
);
const tickMs = 500;
const namesEveryMs = 10_000;
const retryMsMax = 60_000;
/**
 * How many certificate requests may fail before an error is reported. A few failures are normal
 * while a node is joining the pool.
 */
const silentErrors = 5;

/** The certificate that a server obtains from its pool. */
export class ManagedCertificate {
  readonly #options: ManagedOptions;
  readonly #stopping = new AbortController();
  readonly #stopTimers: (() => void)[] = [];
  #askPool: AskPool | undefined;
  #current:
    | { pair: TlsPair; names: string; validity: Validity; root: X509Certificate | undefined }
    | undefined;
  #names: readonly string[];
  #thumbprint: string | undefined;
  #failure: string | undefined;
  #refreshing: Promise<void> | undefined;
  #askAt = 0;
  #answeredAt = 0;
  #errors = 0;
  #isRestart = true;
  #isAnnounced = false;

  constructor(options: ManagedOptions) {
    this.#options = options;
    this.#names = options.names();
  }

  /** The current certificate and private key; undefined until the first certificate is issued. */
  get pair(): TlsPair | undefined {
    return this.#current?.pair;
  }

  /** The pool CA, if it issued this certificate. */
  get poolCa(): X509Certificate | undefined {
    return this.#options.acme === undefined ? this.#current?.root : undefined;
  }

  /** Why the certificate could not be obtained or renewed. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Whether this host name or IP address is one that the server requests its certificate for. */
  covers(name: string): boolean {
    return this.#names.includes(name);
  }

  /** The SHA-256 fingerprint of the pool CA, if it certifies this server for `name`. */
  readonly poolCaFor = (name: string): string | undefined =>
    this.covers(name) ? this.poolCa?.fingerprint256 : undefined;

  /** Returns the certificate's expiry time if it expires soon or has expired; else undefined. */
  nearEnd(now: number): number | undefined {
    return this.#current && nearExpiry(this.#current.validity, now);
  }

  /** The thumbprint of the pool's ACME account, which any server needs to answer a challenge. */
  async thumbprint(): Promise<string | undefined> {
    // A gateway is not told when the key changes. The limit keeps strangers from flooding the pool.
    const isOld = this.#thumbprint === undefined || performance.now() - this.#answeredAt > tickMs;
    if (this.#options.acme !== undefined && isOld) await this.#refresh();
    return this.#thumbprint;
  }

  /** Loads the copy on disk. A damaged copy is ignored, since the pool can replace it. */
  async load(): Promise<void> {
    const { cachePath, acme, log } = this.#options;
    try {
      const bytes = await readIfThere(cachePath);
      const cached = bytes && v.parse(cacheShape, new TextDecoder().decode(bytes));
      if (cached && cached.directory === acme?.directory) this.#use(cached);
    } catch {
      log.warn("certificate_cache_unreadable", { path: cachePath }); // The error may quote the key.
    }
  }

  /** Starts the timers that request and renew the certificate. */
  start(askPool: AskPool): void {
    this.#askPool = askPool;
    this.#stopTimers.push(
      // Poll the wall clock, because a single long timer would pause while the machine sleeps.
      every(tickMs, () => void (Date.now() >= this.#askAt && this.#refresh())),
      every(namesEveryMs, () => this.checkNames()),
    );
  }

  /** Requests a new certificate if the server's names have changed. */
  checkNames(): void {
    const names = this.#options.names();
    if (names.join() !== this.#names.join()) this.wake();
    this.#names = names;
  }

  /** Asks the pool again soon, even if a request is running now. */
  wake(): void {
    this.#askAt = 0;
  }

  stop(): void {
    this.#stopping.abort();
    for (const stopTimer of this.#stopTimers) stopTimer();
  }

  #refresh(): Promise<void> {
    return this.#refreshing ??= this.#ask().catch((error) => {
      const [now, current] = [Date.now(), this.#current];
      this.#askAt = now + backoffMs(this.#errors++, { firstMs: tickMs, maxMs: retryMsMax });
      const isFresh = current?.names === this.#names.join() && now < renewalTime(current.validity);
      if (this.#errors > silentErrors && !isFresh) this.#report(messageOf(error));
    }).finally(() => this.#refreshing = undefined);
  }

  async #ask(): Promise<void> {
    if (this.#askPool === undefined) return;
    const { acme, onReady } = this.#options;
    const [names, { signal }] = [this.#names, this.#stopping];
    const current = this.#current?.names === names.join() ? this.#current.pair.cert : undefined;
    this.#askAt = Infinity;
    const request = { names, acme, current, isRestart: this.#isRestart };
    const { pair, thumbprint, failure, askAgainMs } = await this.#askPool(request, signal);
    if (signal.aborted) return;
    this.#askAt = Math.min(this.#askAt, Date.now() + askAgainMs);
    [this.#thumbprint, this.#errors, this.#isRestart] = [thumbprint, 0, false];
    this.#answeredAt = performance.now();
    this.#report(failure);
    if (pair !== undefined) await this.#install({ pair, names: names.join() });
    if (this.#isAnnounced || failure !== undefined || (pair ?? current) === undefined) return;
    this.#isAnnounced = true;
    onReady?.(this.poolCa?.fingerprint256);
  }

  async #install(
    { pair, names }: { readonly pair: TlsPair; readonly names: string },
  ): Promise<void> {
    const { acme, cachePath, log } = this.#options;
    const cached = { pair, names, directory: acme?.directory };
    this.#use(cached);
    const until = new Date(validityOf(pair.cert).to).toISOString();
    log.info("certificate_renewed", { names: acme ? domainsOf(pair.cert).join() : names, until });
    await writeDurably(cachePath, JSON.stringify(cached))
      .catch((error) => log.warn("certificate_not_cached", { error }));
  }

  #use({ pair, names }: { readonly pair: TlsPair; readonly names: string }): void {
    const chain = parseChain(pair.cert);
    if (!chain[0].checkPrivateKey(createPrivateKey(pair.key))) {
      throw new Error("Cannot use the certificate: its key does not match");
    }
    this.#current = { pair, names, validity: validityOf(chain[0]), root: chain.at(-1) };
  }

  #report(failure: string | undefined): void {
    if (failure !== undefined && failure !== this.#failure) {
      this.#options.log.warn("certificate_failed", { why: failure });
    }
    this.#failure = failure;
  }
}
