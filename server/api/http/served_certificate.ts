// The certificate of an HTTPS server, and its renewal. The files are read again by their paths, and
// not watched: certbot and Kubernetes replace symbolic links, of which a watcher hears nothing.

import { createPrivateKey, type X509Certificate } from "node:crypto";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { every } from "../../platform/work/clock.ts";
import type { Log } from "../../platform/work/log.ts";
import { parseChain, pemBlocks, type TlsPair, validityOf } from "../../engine/access/https/pem.ts";
import { nearExpiry } from "../../../shared/access/https/renewal.ts";

const lookMs = 5_000;

/** A pair, and where a newer one may come from. */
export interface TlsSource extends TlsPair {
  /** What the files hold now. @throws when one cannot be read */
  readonly read?: () => TlsPair;
}

/** The pair that a server uses now. */
export class ServedCertificate {
  readonly #source: TlsSource;
  readonly #log: Log;
  readonly #listeners: ((pair: TlsPair) => void)[] = [];
  #pair: TlsPair;
  #leaf: X509Certificate;
  #fault = { text: "", looks: 0 };
  #hasWarned = false;

  /** @throws {SkyringError} bad_setting, if the key is not that of the certificate */
  constructor(source: TlsSource, log: Log) {
    this.#source = source;
    this.#log = log;
    this.#pair = { cert: source.cert, key: source.key };
    this.#leaf = leafOf(source);
  }

  get pair(): TlsPair {
    return this.#pair;
  }

  /** Whether the files hold no usable pair now, so that the next start would fail. */
  get isUnusable(): boolean {
    // The first look may fall between the writes of the two files.
    return this.#fault.looks >= 2;
  }

  /** When it ends, in milliseconds since the epoch, if that is near or past. */
  nearEnd(now: number): number | undefined {
    return nearExpiry(validityOf(this.#leaf), now);
  }

  /** Calls `listener` with each new pair. If it throws, the old pair stays. */
  onRenewed(listener: (pair: TlsPair) => void): void {
    this.#listeners.push(listener);
  }

  /** Looks for a new pair from now on. @returns what ends that */
  follow(): () => void {
    return every(lookMs, () => {
      try {
        this.#renew();
        this.#fault = { text: "", looks: 0 };
      } catch (error) {
        const text = messageOf(error);
        this.#fault = { text, looks: text === this.#fault.text ? this.#fault.looks + 1 : 1 };
        if (this.#fault.looks === 2) this.#log.warn("certificate_not_renewed", { why: text });
      }
      if (this.#hasWarned || this.nearEnd(Date.now()) === undefined) return;
      this.#hasWarned = true;
      this.#log.warn("certificate_ends", { on: this.#leaf.validTo });
    });
  }

  #renew(): void {
    const { cert, key } = this.#source.read?.() ?? this.#pair;
    if (cert === this.#pair.cert && key === this.#pair.key) return;
    const leaf = leafOf({ cert, key });
    for (const listener of this.#listeners) listener({ cert, key });
    [this.#pair, this.#leaf, this.#hasWarned] = [{ cert, key }, leaf, false];
    this.#log.info("certificate_renewed", { until: leaf.validTo });
  }
}

function leafOf({ cert, key }: TlsPair): X509Certificate {
  const refusal = (state: string, cause?: unknown) =>
    new SkyringError("bad_setting", `Cannot serve HTTPS: ${state}`, { cause });
  const parse = <T>(flag: string, read: () => T): T => {
    try {
      return read();
    } catch (cause) {
      throw refusal(`the file given by ${flag} is not PEM, or is incomplete`, cause);
    }
  };
  const [leaf] = parse("--tls-cert", () => parseChain(cert));
  const [secret = ""] = pemBlocks(key, /PRIVATE KEY$/);
  if (parse("--tls-key", () => leaf.checkPrivateKey(createPrivateKey(secret)))) return leaf;
  throw refusal("--tls-key does not match the first certificate in --tls-cert");
}
