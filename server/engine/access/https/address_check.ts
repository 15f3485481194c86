// Checks from inside the pool whether a public name leads back to it over HTTPS. The name may
// belong to a stranger, so the request carries no credentials, and follows no redirect.

import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { reachOf } from "../../../../shared/access/address/reach.ts";
import { type AddressFinding, echoAnswer } from "../../../../shared/api/address_answers.ts";
import { messageOf } from "../../../../shared/base/errors.ts";
import { localUrl } from "../../../platform/net/addresses/http_address.ts";
import { isLoopback } from "../../../platform/net/addresses/loopback.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import { randomId } from "../auth/credentials.ts";
import { isSame, sign } from "../auth/signing.ts";

const timeoutMs = 10_000;
const echoCharactersMax = 2_000;

interface CheckPorts {
  readonly addressKeys: () => readonly string[];
  readonly resolve?: (name: string) => Promise<readonly { readonly address: string }[]>;
  readonly request?: typeof fetch;
}

/** The proof that a node of this pool has received `nonce`; "" before the node has joined. */
export function echoProof(nonce: string, { addressKeys }: CheckPorts): string {
  const [key] = addressKeys();
  return key === undefined ? "" : sign(`echo ${nonce}`, key);
}

/** Whether the address that a node sees is the visitor's, and not a proxy's. Null if unknown. */
export function isVisitorAddress(seen: string, forwardedFor: string | undefined): boolean | null {
  if (isIP(seen) === 0 || isLoopback(seen)) return false;
  if (forwardedFor === undefined) return isPublicIp(seen) || null;
  const entries = forwardedFor.split(/[\s,[\]]+/);
  return entries.some((entry) => entry.replace(/^::ffff:|(?<=\.\d+):\d+$/g, "") === seen);
}

/** Checks DNS, the certificate, the pool's identity and a proxy's headers. @throws never */
export async function checkPublicName(name: string, ports: CheckPorts): Promise<AddressFinding[]> {
  const { resolve = (host) => lookup(host, { all: true }) } = ports;
  const addresses = (await resolve(name).catch(() => [])).map(({ address }) => address);
  if (addresses.length === 0) {
    return [failed(`${name} does not resolve. A new DNS record can take an hour to appear.`)];
  }
  const found = `${name} resolves to ${addresses.join(", ")}`;
  const dns = addresses.some(isPublicIp)
    ? passed(`${found}.`)
    : unknown(`${found}, which is private. Visitors elsewhere must get a public address.`);
  return [dns, ...await checkOrigin(`https://${name}`, ports).catch((error) => [explain(error)])];
}

async function checkOrigin(origin: string, ports: CheckPorts): Promise<AddressFinding[]> {
  const { request = fetch } = ports;
  const nonce = randomId();
  const response = await request(`${origin}/api/address/echo?nonce=${nonce}`, {
    redirect: "manual",
    signal: AbortSignal.timeout(timeoutMs),
  });
  const certificate = passed("Port 443 responds with a trusted certificate.");
  const echo = parseJsonAs(echoAnswer, await readStart(response));
  if (echo === undefined) return [certificate, explainResponse(response)];
  if (echo.proof === "" || !isSame(echo.proof, echoProof(nonce, ports))) {
    return [certificate, failed("The name leads to a different pool.")];
  }
  return [
    certificate,
    echo.origin === origin ? passed("The name leads to this pool.") : failed(
      `The node sees the address ${echo.origin}. The proxy must forward Host unchanged, and set ` +
        "X-Forwarded-Proto.",
    ),
    explainVisitor(echo.seesVisitor),
  ];
}

function isPublicIp(ip: string): boolean {
  return reachOf(localUrl({ host: ip.replace(/%.*/, ""), port: 443 })) === "anyone";
}

function explainVisitor(seesVisitor: boolean | null): AddressFinding {
  if (seesVisitor) return passed("The node sees the visitor's IP address.");
  const remedy =
    "A proxy must set X-Forwarded-For, and be listed in --trusted-proxy if it runs on " +
    "another machine. A tunnel needs --proxy-protocol.";
  return seesVisitor === null
    ? unknown(
      `The check arrived from a private address. With forwarded ports, that is normal. ${remedy}`,
    )
    : failed(
      "All visitors seem to have one IP address, so one visitor's wrong passwords lock out the " +
        `others. ${remedy}`,
    );
}

async function readStart({ body }: Response): Promise<string> {
  let text = "";
  for await (const part of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += part;
    if (text.length > echoCharactersMax) break;
  }
  return text;
}

function explainResponse({ status, headers }: Response): AddressFinding {
  if (!headers.has("skyring-version")) {
    return failed(`Another server responded with ${status}. Check where it forwards requests.`);
  }
  return status === 403
    ? failed("A node responded, but does not accept this name yet. Make it the pool's address.")
    : unknown(`Skyring responded with ${status}. It may be starting, or need an upgrade.`);
}

function explain(error: unknown): AddressFinding {
  if (error instanceof Error && error.cause instanceof Error) return explain(error.cause);
  const reason = messageOf(error);
  if (/certificate/i.test(reason)) return failed(`The certificate was rejected (${reason}).`);
  const advice = /refused/i.test(reason)
    ? "Port 443 refused the connection. Check that the proxy, tunnel or node is running there."
    : `This node cannot connect (${reason.split(": ").at(-1)}). With --https, ` +
      "the overview shows any error in obtaining the certificate.";
  return unknown(`${advice} Some routers forward ports only for visitors from outside.`);
}

function passed(text: string): AddressFinding {
  return { state: "passed", text };
}

function failed(text: string): AddressFinding {
  return { state: "failed", text };
}

function unknown(text: string): AddressFinding {
  return { state: "unknown", text };
}
