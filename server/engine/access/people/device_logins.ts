// Gives a computer a key once its user approves it in a browser. Modelled on RFC 8628.
//
//   device code   EXPIRY "." RANDOM               the computer's secret, with which it polls
//   ID            EXPIRY "." hash(device code)    in the approval link, with the computer's name
//   user code     MAC of the link's fields        typed in, so a link alone approves nothing
//
// Nothing is stored until a user decides. So each step can reach a different node, and requests
// without a login use no storage. A node remembers its latest requests only so that a user can find
// one by its code, instead of typing the link.

import { Buffer } from "node:buffer";
import * as v from "valibot";
import type { DeviceLoginState, DeviceRequest } from "../../../../shared/api/login_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { deviceLoginFolder } from "../../../../shared/names/own_names.ts";
import { checkedLabel, derivedKeySecret, hashOf, randomId } from "../auth/credentials.ts";
import { isSame, sign } from "../auth/signing.ts";
import { type StoredKey, withKeyChanged } from "./account_records.ts";
import { accountNameOf, editUser, type PeoplePorts } from "./user_changes.ts";
import { makeUserKey, revokeUserKey, storedSecretOf } from "./user_keys.ts";
import { hasElapsed } from "../../../../shared/base/trusted_time.ts";

const lifetimeMs = 10 * 60_000;
/** The extra time in which a computer can fetch a key that was approved at the last moment. */
const graceMs = 60_000;
/** Without vowels, a code spells no words. Source: RFC 8628, 6.1 */
const codeLetters = "BCDFGHJKLMNPQRSTVWXZ";

/** The decisions, by request ID. A denial has no `keyId`. */
export const decisionRecords = {
  folder: deviceLoginFolder,
  shape: v.object({ user: v.string(), keyId: v.optional(v.string()) }),
  isUrgent: true,
} as const;

/** Asks the online nodes for the request that has this user code. */
export type FindDevice = (code: string) => Promise<DeviceRequest | undefined>;

type Decision = v.InferOutput<typeof decisionRecords.shape>;
type DevicePorts = PeoplePorts & { readonly shareKey: () => Uint8Array };

/** Creates the codes for a computer. @throws {SkyringError} bad_setting, not_ready */
export function startDeviceLogin(
  ports: DevicePorts,
  { computer, from }: Omit<DeviceRequest, "id">,
): { request: DeviceRequest; deviceCode: string; userCode: string; expiresInMs: number } {
  const deviceCode = `${(ports.now() + lifetimeMs).toString(36)}.${randomId()}`;
  const request = { computer: checkedLabel(computer), from, id: idOf(deviceCode) };
  const code = userCodeOf(request, ports);
  ports.accounts.deviceRequests.set(code, request);
  const userCode = code.replace(/^..../, "$&-");
  return { request, deviceCode, userCode, expiresInMs: lifetimeMs };
}

/** Finds the request with the code that the caller typed. @throws {SkyringError} not_found, busy */
export async function findDeviceLogin(
  ports: DevicePorts & { readonly findRemoteDevice: FindDevice },
  typed: string,
): Promise<DeviceRequest> {
  const { deviceAttempts, deviceRequests } = ports.accounts;
  const code = normalizeCode(typed);
  const attempt = { client: accountNameOf(ports.caller), target: "" };
  deviceAttempts.begin(attempt, ports.now());
  const request = deviceRequests.get(code) ?? await ports.findRemoteDevice(code);
  if (request === undefined) {
    const text = "Cannot find this code: check it, or open the full link from the terminal";
    throw new SkyringError("not_found", text);
  }
  deviceAttempts.succeeded(attempt);
  return request;
}

/** Reports the decision. A response can be lost, so it repeats the key until that has been used. */
export async function pollDeviceLogin(
  ports: DevicePorts,
  deviceCode: string,
): Promise<DeviceLoginState> {
  const { own, accounts, now } = ports;
  const id = idOf(deviceCode);
  if (!isCurrentId(id, now() - graceMs)) return { state: "expired" };
  const decision = (await own.peek(decisionRecords, id))?.value;
  if (decision === undefined) return { state: "pending" };
  if (decision.keyId === undefined) return { state: "denied" };
  if (await accounts.usedAt(decision.keyId) !== undefined) return { state: "expired" };
  // The decision can reach this node before the key does.
  const found = await accounts.findKey(decision.keyId);
  const secret = found &&
    await secretFor(ports, { key: found.key, name: decision.user, deviceCode });
  return secret === undefined ? { state: "pending" } : { state: "approved", secret };
}

/**
 * Returns the secret derived from the device code, which no node stores. The approving node does
 * not know that code, so the first poll replaces the key's initial secret, which is on every disk.
 */
async function secretFor(
  ports: DevicePorts,
  { key, name, deviceCode }: { key: StoredKey; name: string; deviceCode: string },
): Promise<string> {
  const { id } = key;
  const secret = derivedKeySecret(id, deviceCode);
  if (key.isHashed) return secret;
  const fields = storedSecretOf(ports, { id, secret, isHashed: true });
  await editUser(ports.own, { name, edit: (user) => withKeyChanged(user, id, () => fields) });
  return secret;
}

/**
 * Approves a request with the code that the caller typed, or denies it if `code` is undefined.
 * Repeating a decision changes nothing.
 * @throws {SkyringError} bad_request, busy, conflict; as makeUserKey()
 */
export async function decideDeviceLogin(
  ports: DevicePorts,
  { code, ...request }: DeviceRequest & { readonly code: string | undefined },
): Promise<void> {
  const { own, accounts: { deviceAttempts }, now } = ports;
  const user = accountNameOf(ports.caller);
  const typed = code === undefined ? undefined : normalizeCode(code);
  const approves = typed !== undefined;
  if (!isCurrentId(request.id, now())) {
    throw new SkyringError("bad_request", "Cannot use this request: it has expired");
  }
  // Denials count as attempts too, because each one stores a record.
  const attempt = { client: user, target: "" };
  deviceAttempts.begin(attempt, now());
  if (approves && !isSame(typed, userCodeOf(request, ports))) {
    const text = "Cannot connect this computer: the code differs from the one in its terminal";
    throw new SkyringError("bad_request", text);
  }
  if (approves) deviceAttempts.succeeded(attempt);
  const decision = (await own.get(decisionRecords, request.id))?.value ??
    await storeDecision(ports, { ...request, user, approves });
  if (decision.user === user && approves === (decision.keyId !== undefined)) return;
  const state = decision.keyId === undefined ? "denied" : "approved";
  throw new SkyringError("conflict", `Cannot use this request: it has already been ${state}`);
}

/** The state of a request as this node knows it, for the approval page. */
export async function readRequestState(
  { own, now }: DevicePorts,
  id: string,
): Promise<DeviceLoginState["state"]> {
  if (!isCurrentId(id, now())) return "expired";
  const decision = (await own.peek(decisionRecords, id))?.value;
  if (decision === undefined) return "pending";
  return decision.keyId === undefined ? "denied" : "approved";
}

/** Whether a request ID is well-formed and unexpired. It allows for a node with a faster clock. */
function isCurrentId(id: string, now: number): boolean {
  const leftMs = parseInt(id, 36) - now;
  return /^\w{1,10}\.[\w-]{16}$/.test(id) && leftMs > 0 && leftMs < 2 * lifetimeMs;
}

/** @returns the first decision, which may be that of a concurrent request */
async function storeDecision(
  ports: DevicePorts,
  { id, computer, user, approves }: DeviceRequest & { user: string; approves: boolean },
): Promise<Decision> {
  const { own } = ports;
  for await (const old of own.all(decisionRecords, { tolerate: true })) {
    const isOld = hasElapsed(own.clock.trusted(), { since: parseInt(old.id, 36), ms: lifetimeMs });
    if (isOld) await own.remove(decisionRecords, old.id);
  }
  // The key comes first. A crash then leaves a key that nobody has, and the code still works.
  const key = approves ? await makeUserKey(ports, { name: user, label: computer }) : undefined;
  const proposed: Decision = { user, keyId: key?.id };
  let first = proposed;
  await own.change(decisionRecords, { id, edit: (stored) => first = stored ?? proposed });
  if (key && first.keyId !== key.id) await revokeUserKey(ports, { name: user, id: key.id });
  return first;
}

function normalizeCode(typed: string): string {
  return typed.toUpperCase().replace(/[\s.-]/g, "");
}

function idOf(deviceCode: string): string {
  return `${deviceCode.split(".")[0]}.${hashOf(deviceCode).slice(0, 16)}`;
}

function userCodeOf({ id, computer, from }: DeviceRequest, { shareKey }: DevicePorts): string {
  const mac = sign(`device login\n${JSON.stringify([id, computer, from])}`, shareKey());
  const bytes = Buffer.from(mac, "base64url").subarray(0, 8);
  return Array.from(bytes, (byte) => codeLetters[byte % codeLetters.length]).join("");
}
