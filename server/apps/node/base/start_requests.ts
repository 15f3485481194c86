// Lets a node end another's failure drill. The killed node's next process opens no database and
// runs no libp2p, so it speaks this protocol on its peer port, one line at a time:
//
//   caller                          killed node
//   skyring-start NODE_ID   ---->
//                           <----   a random challenge
//   proofs of admin tokens  ---->
//                           <----   "starting" or "refused"
//
// It closes any other connection, and its HTTP port stays closed, so it still looks crashed.

import { connect, createServer, type Socket } from "node:net";
import { SkyringError } from "../../../../shared/base/errors.ts";
import {
  type Challenge,
  isChallenge,
  newChallenge,
  TokenProver,
} from "../../../api/http/token_proof.ts";
import {
  dialableAddress,
  hostOf,
  isLoopbackAddress,
  isPlainTcp,
  relayOf,
} from "../../../platform/net/addresses/address.ts";
import type { Log } from "../../../platform/work/log.ts";

const exchangeMsMax = 20_000;
/** A page waits for the answer of a probe. */
const probeMsMax = 1_000;
const lineCharactersMax = 1_024;
const connectionsMax = 64;

interface Endpoint {
  readonly host: string;
  readonly port: number;
}

interface Listener extends Endpoint {
  readonly id: string;
  readonly token: string;
  readonly log: Pick<Log, "warn">;
  readonly onStart: () => void;
}

interface StartRequest {
  readonly id: string;
  readonly name: string;
  /** The node's last known multiaddrs. */
  readonly addresses: readonly string[];
  readonly tokens: readonly string[];
}

/** Listens for start requests. Returns a function that closes the port. */
export async function listenForStart(
  { host, port, id, token, log, onStart }: Listener,
): Promise<() => Promise<unknown>> {
  const prover = new TokenProver(token);
  const sockets = new Set<Socket>();
  const server = createServer(async (socket) => {
    sockets.add(socket.on("close", () => sockets.delete(socket)));
    const lines = readLines(socket);
    if ((await lines.next()).value !== greetingFor(id)) return void socket.destroy();
    const challenge = challengeFor(id, newChallenge());
    socket.write(`${challenge.text}\n`);
    const proofs = (await lines.next()).value?.split(" ") ?? [];
    if (await prover.isProven(challenge, ...proofs)) socket.write("starting\n", () => onStart());
    else socket.end("refused\n");
  });
  server.maxConnections = connectionsMax;
  await new Promise<void>((resolve) => {
    server.listen({ host, port }, resolve).on("error", (error) => {
      log.warn("start_port_failed", { error, help: "the dashboard cannot start this node" });
      resolve();
    });
  });
  return () => {
    for (const socket of sockets) socket.destroy();
    return new Promise((resolve) => server.close(resolve));
  };
}

/** Whether a killed node is waiting for requestStart(). It stays down. */
export async function awaitsStart(
  { id, addresses }: Pick<StartRequest, "id" | "addresses">,
): Promise<boolean> {
  const sockets = endpointsOf(addresses).map((endpoint) => connect(endpoint));
  const closeAll = () => sockets.forEach((socket) => socket.destroy());
  const timer = setTimeout(closeAll, probeMsMax);
  const replies = await Promise.all(sockets.map(async (socket) => {
    const lines = readLines(socket);
    socket.write(`${greetingFor(id)}\n`);
    // Another node may have taken the port, and answers in its own protocol.
    const isWaiting = isChallenge((await lines.next()).value ?? "");
    if (isWaiting) closeAll();
    return isWaiting;
  }));
  clearTimeout(timer);
  closeAll();
  return replies.includes(true);
}

/** Asks a killed node to start. @throws {SkyringError} conflict */
export async function requestStart(request: StartRequest): Promise<void> {
  const sockets = endpointsOf(request.addresses).map((endpoint) => connect(endpoint));
  const provers = request.tokens.map((token) => new TokenProver(token));
  const replies = await Promise.all(sockets.map(async (socket) => {
    const lines = readLines(socket);
    socket.write(`${greetingFor(request.id)}\n`);
    const challenge = challengeFor(request.id, (await lines.next()).value ?? "");
    const proofs = await Promise.all(provers.map((prover) => prover.prove(challenge)));
    if (proofs[0] === undefined) return void socket.destroy();
    // The node has answered here, so addresses that drop packets need not time out.
    for (const other of sockets) if (other !== socket && !socket.destroyed) other.destroy();
    socket.write(`${proofs.join(" ")}\n`);
    return (await lines.next().finally(() => socket.destroy())).value;
  }));
  if (replies.includes("starting")) return;
  const state = replies.includes("refused")
    ? "it does not know the current admin token. Start it on its machine"
    : "it is not waiting in a failure drill, or its peer port cannot be reached from here. " +
      "If you have just killed it, try again in a few seconds";
  throw new SkyringError("conflict", `Cannot start ${request.name}: ${state}`);
}

function endpointsOf(addresses: readonly string[]): Endpoint[] {
  const direct = addresses.flatMap((text) => dialableAddress(text) ?? [])
    .filter((address) => isPlainTcp(address) && relayOf(address) === undefined);
  // Another machine's loopback address would lead to a node of this one.
  const remote = direct.filter((address) => !isLoopbackAddress(address));
  return (remote.length > 0 ? remote : direct)
    .map((address) => ({ host: hostOf(address), port: Number(address.getComponents()[1]?.value) }));
}

function greetingFor(id: string): string {
  return `skyring-start ${id}`;
}

/** No host name has a space, so such a proof cannot answer a gateway's challenge, or vice versa. */
function challengeFor(id: string, text: string): Challenge {
  return { text, host: greetingFor(id) };
}

/** Ends when the connection fails or times out, or a line is too long. */
async function* readLines(socket: Socket): AsyncGenerator<string, undefined> {
  const timer = setTimeout(() => socket.destroy(), exchangeMsMax);
  socket.on("close", () => clearTimeout(timer)).on("error", () => socket.destroy());
  let text = "";
  try {
    for await (const chunk of socket.setEncoding("latin1")) {
      const lines = (text + chunk).split("\n");
      text = lines.pop() ?? "";
      if (text.length > lineCharactersMax) return;
      yield* lines;
    }
  } catch {
    return; // Both sides treat a missing line as a failure.
  }
}
