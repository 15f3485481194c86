// The certificate of an HTTPS server, and its renewal. The files are read again by their paths, and
// not watched: certbot and Kubernetes replace symbolic links, of which a watcher hears nothing.

import { createPrivateKey, type X509Certificate } from "node:crypto";
import { messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { every } from "../../platform/work/clock.ts";
import type { Log } from "../../platform/work/log.ts";
import { parseChain, pemBlocks, type TlsPair, validityOf } from "../../engine/access/https/pem.ts";
import { nearExpiry } from "../../../shared/access/https/renewal.ts";

const lookMs = 5_000;
const hasNoCertificate = "(?![^]*BEGIN CERTIFICATE-)";
/** What people pass by mistake, for each flag. The first match explains a refusal. */
const mistakes = {
  "--tls-cert": [
    [/^\s*$/, "is empty"],
    [/BEGIN PKCS7-/, "is a PKCS #7 bundle; convert it: openssl pkcs7 -print_certs -in FILE"],
    [/BEGIN TRUSTED CERT/, "has OpenSSL's trust settings; remove them: openssl x509 -in FILE"],
    [
      new RegExp(`^${hasNoCertificate}[^]*CERTIFICATE REQUEST-`),
      "is a signing request; use the certificate that the CA issued for it",
    ],
    [new RegExp(`^${hasNoCertificate}[^]*KEY-----`), "has a key, but no certificate"],
  ],
  "--tls-key": [
    [
      /BEGIN ENCRYPTED PRIVATE KEY-|^Proc-Type: *4,ENCRYPTED/m,
      "is encrypted with a passphrase; decrypt it: openssl pkey -in FILE -out key.pem",
    ],
    [/^\s*$/, "is empty"],
    [/BEGIN OPENSSH PRIVATE KEY-/, "is an SSH key, not the certificate's key"],
    [/^(?![^]*PRIVATE KEY-)[^]*-----BEGIN /, "has no private key"],
  ],
} as const;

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
  /** The texts of the files from which the pair was read. */
  #given: TlsPair;
  #pair: TlsPair;
  #leaf: X509Certificate;
  #fault = { text: "", looks: 0 };
  #hasWarned = false;

  /** @throws {SkyringError} bad_setting, if the key is not that of the certificate */
  constructor(source: TlsSource, log: Log) {
    this.#source = source;
    this.#log = log;
    this.#given = source;
    ({ pair: this.#pair, leaf: this.#leaf } = checkPair(source));
    // Deno reads the same file by itself, to trust the issuer on outgoing connections.
    if (!/-----END CERTIFICATE-+ *-----BEGIN/.test(source.cert)) return;
    const why = "two certificates in --tls-cert share a line. Both are served, but this process " +
      "trusts only the first in its own requests; add a line break, and restart it";
    log.warn("certificate_file_malformed", { why });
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
    const given = this.#source.read?.() ?? this.#given;
    if (given.cert === this.#given.cert && given.key === this.#given.key) return;
    const { pair, leaf } = checkPair(given);
    for (const listener of this.#listeners) listener(pair);
    [this.#given, this.#pair, this.#leaf, this.#hasWarned] = [given, pair, leaf, false];
    this.#log.info("certificate_renewed", { until: leaf.validTo });
  }
}

/**
 * Validates the texts of --tls-cert and --tls-key. TLS silently skips a block that it cannot
 * delimit, so it must get the returned pair, which has exactly the blocks that were validated.
 * @throws {SkyringError} bad_setting
 */
export function checkPair(
  given: TlsPair,
): { readonly pair: TlsPair; readonly leaf: X509Certificate } {
  const [key = ""] = pemBlocks(given.key, /PRIVATE KEY$/);
  const [leaf, ...issuers] = parse("--tls-cert", given.cert, () => parseChain(given.cert));
  const privateKey = parse("--tls-key", given.key, () => createPrivateKey(key));
  if (leaf.checkPrivateKey(privateKey)) {
    return { pair: { cert: pemBlocks(given.cert, /^CERTIFICATE$/).join(""), key }, leaf };
  }
  const advice = issuers.some((issuer) => issuer.checkPrivateKey(privateKey))
    ? ", but a later one; put the server's certificate before its issuers"
    : "";
  const text = `--tls-key does not match the first certificate in --tls-cert${advice}`;
  throw new SkyringError("bad_setting", `Cannot serve HTTPS: ${text}`);
}

function parse<T>(flag: keyof typeof mistakes, text: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    const state = mistakes[flag].find(([pattern]) => pattern.test(text))?.[1] ??
      "is not PEM, or is incomplete";
    const message = `Cannot serve HTTPS: the file given by ${flag} ${state}`;
    throw new SkyringError("bad_setting", message, { cause });
  }
}
