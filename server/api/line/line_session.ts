// One client of the line protocol: reads commands one after another, runs each to its end and
// answers it. The grammar is server/api/line/line_command.ts, the words are line_text.ts.
//
// Invariants: one command at a time, in the order sent; after FILE PUSH exactly the announced
// bytes are taken, whatever becomes of them; what broke off in the middle of a download or list
// ends by a reset, never by a clean end; nothing runs before AUTH where it is demanded.

import { isSame } from "../../engine/access/auth/signing.ts";
import { requesterOf, transferNeedOf } from "../../../shared/access/memory/request_shares.ts";
import { tokenHolder } from "../../../shared/access/people/rights.ts";
import { hasCode, messageOf, SkyringError } from "../../../shared/base/errors.ts";
import { lineAuthMs, lineBytesMax, lineIdleMs } from "../../../shared/base/limits.ts";
import { orAborted } from "../../../shared/peer/wait.ts";
import { type LineCommand, LineReader, parseLine } from "./line_command.ts";
import { adminTokens } from "../http/auth.ts";
import { MemoryShare, type RequestMemory } from "../http/request_memory.ts";
import type { LineService } from "./line_service.ts";
import type { LineSocket } from "./line_socket.ts";
import {
  errorText,
  fileText,
  listHeader,
  netmapText,
  pushedText,
  statText,
  statusText,
  walkText,
} from "./line_text.ts";

export interface SessionOptions {
  readonly service: LineService;
  /** The token that AUTH must show, or one of the others. */
  readonly token: string;
  readonly otherTokens?: readonly string[];
  /** Whether commands need no AUTH before them. */
  readonly open: boolean;
  /** True if this client must not send the token in plain text. */
  readonly isExposed: boolean;
  readonly memory?: RequestMemory | undefined;
  /** Called when the client has shown the token. */
  readonly onAdmitted: () => void;
  /** Called when a command begins or ends. */
  readonly onBusy: (busy: boolean) => void;
  /** Shorter, for tests. */
  readonly idleMs?: number;
  readonly authMs?: number;
}

interface Session extends SessionOptions {
  readonly socket: LineSocket;
  readonly reader: LineReader;
  admitted: boolean;
}

/** What the session does after a command. */
type After = "next" | "end";

const exposed = "with --https, only this machine and those in --trusted-proxy may use this port";
const authNeeded = "AUTH is needed first: send the line `AUTH TOKEN`, with the admin token";

/** Serves one connection until it is over. @throws never */
export async function runSession(socket: LineSocket, options: SessionOptions): Promise<void> {
  const session: Session = {
    ...options,
    socket,
    reader: new LineReader(),
    admitted: options.open,
  };
  const late = setTimeout(() => {
    if (!session.admitted) socket.reset();
  }, options.authMs ?? lineAuthMs);
  let after: After = "next";
  while (after === "next" && !socket.signal.aborted) {
    after = await step(session);
  }
  clearTimeout(late);
  await socket.end();
}

async function step(session: Session): Promise<After> {
  const { socket, reader } = session;
  const read = reader.nextLine();
  if (read.kind === "line") {
    session.onBusy(true);
    const after = await obey(session, parseLine(read.bytes));
    session.onBusy(false);
    return after;
  }
  if (read.kind === "too_long") {
    return await refuse(session, `line is too long: the limit is ${lineBytesMax} bytes`, "end");
  }
  const piece = await socket.read(session.idleMs ?? lineIdleMs);
  if (piece === "idle") return await refuse(session, "connection is idle", "end");
  if (piece !== "end") {
    reader.feed(piece);
    return "next";
  }
  // An incomplete line may be the beginning of another command, so it does not run.
  const rest = parseLine(reader.lastLine());
  if (rest.kind === "blank" || rest.kind === "foreign") return "end";
  return await refuse(session, "last line has no end", "end");
}

async function obey(session: Session, command: LineCommand): Promise<After> {
  if (command.kind === "blank") return "next";
  if (command.kind === "foreign") {
    session.socket.destroy();
    return "end";
  }
  if (session.isExposed) return await refuse(session, exposed, "end");
  if (command.kind === "auth") return await authenticate(session, command.token);
  if (!session.admitted) return await refuse(session, authNeeded, "end");
  if (
    command.kind === "file_push" || command.kind === "file_pull" || command.kind === "file_list"
  ) {
    return await transfer(session, command);
  }
  if (command.kind === "refused") {
    await refuse(session, command.reason, "next");
    return await drain(session, command.body);
  }
  try {
    await session.socket.write(await answerOf(session, command));
  } catch (error) {
    await refuse(session, reasonOf(error), "next");
  }
  return "next";
}

/** Runs a command that moves data, once it has its share of the memory budget. */
async function transfer(
  session: Session,
  command: Extract<LineCommand, { kind: "file_push" | "file_pull" | "file_list" }>,
): Promise<After> {
  const { socket, memory } = session;
  const link = {
    moved: () => socket.moved(),
    isWaiting: () => socket.isWaiting(),
    cut: () => socket.reset(),
  };
  const share = memory && new MemoryShare(memory, link);
  const name = () => command.kind === "file_list" ? undefined : command.name;
  if (share) share.subject = { caller: tokenHolder, name };
  const isPush = command.kind === "file_push";
  const bodyBytes = isPush ? command.size : 0;
  const need = transferNeedOf({ method: isPush ? "PUT" : "GET", bodyBytes, contentType: "" });
  try {
    const waiting = share?.take(requesterOf(tokenHolder), need);
    if (waiting !== undefined) await orAborted(waiting, socket.signal);
  } catch (error) {
    share?.release();
    await refuse(session, messageOf(error), "next");
    // Every download ends its connection.
    return command.kind === "file_pull" ? "end" : await drain(session, bodyBytes);
  }
  try {
    if (isPush) return await push(session, command);
    return await (command.kind === "file_pull" ? pull(session, command.name) : list(session));
  } finally {
    share?.release();
  }
}

async function answerOf(
  { service, socket }: Session,
  command: Exclude<
    LineCommand,
    { kind: "auth" | "blank" | "foreign" | "refused" | "file_push" | "file_pull" | "file_list" }
  >,
): Promise<string> {
  switch (command.kind) {
    case "node_ping":
      return "PONG\n";
    case "node_status":
      return statusText(await service.view());
    case "node_heal":
      await service.heal(socket.signal);
      return "OK network healed\n";
    case "netmap_get":
      return netmapText(await service.view());
    case "netmap_discover":
      await service.discover();
      return "OK\n";
    case "topology_walk":
      return walkText(await service.view(), await service.walk());
    case "file_delete":
      await service.remove(command.name);
      return "OK\n";
    case "file_stat":
      return statText(await service.stat(command.name));
    default:
      return command satisfies never;
  }
}

async function authenticate(session: Session, token: string): Promise<After> {
  if (!adminTokens(session).some((one) => isSame(token, one))) {
    return await refuse(session, "wrong token", "end");
  }
  session.admitted = true;
  session.onAdmitted();
  await session.socket.write("OK\n");
  return "next";
}

async function push(
  session: Session,
  command: { readonly name: string; readonly size: number },
): Promise<After> {
  const { service, socket } = session;
  const body = { left: command.size, cut: false };
  try {
    // A client may close the connection after it has sent all bytes. The push then goes on.
    const { blocks } = await service.push(takeBody(session, body), command);
    await socket.write(pushedText(command.size, blocks));
  } catch (error) {
    await refuse(session, pushReason(error, command.size), body.cut ? "end" : "next");
    if (body.cut) return "end";
  }
  return await drain(session, body.left);
}

/** The announced bytes as they come. @throws {SkyringError} short_body, timeout */
async function* takeBody(
  { socket, reader, idleMs }: Session,
  body: { left: number; cut: boolean },
): AsyncGenerator<Uint8Array> {
  while (body.left > 0) {
    if (reader.length === 0) {
      const piece = await socket.read(idleMs ?? lineIdleMs);
      if (piece === "idle" || piece === "end") {
        body.cut = true;
        throw piece === "idle"
          ? new SkyringError("timeout", "connection is idle")
          : new SkyringError("short_body", `body ended ${body.left} bytes short`);
      }
      reader.feed(piece);
    }
    const bytes = reader.take(body.left);
    body.left -= bytes.length;
    yield bytes;
  }
}

/** Reads and drops the rest of a body that is not needed. */
async function drain(session: Session, bytes: number): Promise<After> {
  const body = { left: bytes, cut: false };
  try {
    for await (const _ of takeBody(session, body)) continue;
    return "next";
  } catch {
    return "end"; // the client left in the middle of its body
  }
}

async function pull(session: Session, name: string): Promise<After> {
  const { service, socket } = session;
  let sent = 0;
  try {
    const file = await service.pull(name, socket.signal);
    for await (const bytes of file.bytes) {
      sent += bytes.length;
      if (!await socket.write(bytes)) return "end";
    }
    if (sent !== file.size) throw new SkyringError("corrupt", "the file has another size");
  } catch (error) {
    if (sent === 0) await refuse(session, reasonOf(error), "end");
    else socket.reset();
  }
  return "end";
}

async function list(session: Session): Promise<After> {
  const { service, socket } = session;
  let begun = false;
  try {
    const view = await service.view();
    let text = listHeader;
    for await (const file of service.list(socket.signal)) {
      text += fileText(file, view);
      if (text.length < 32_768) continue;
      begun = true;
      if (!await socket.write(text)) return "end";
      text = "";
    }
    await socket.write(text);
    return "next";
  } catch (error) {
    if (!begun) return await refuse(session, reasonOf(error), "next");
    socket.reset();
    return "end";
  }
}

async function refuse(session: Session, reason: string, after: After): Promise<After> {
  await session.socket.write(errorText(reason));
  return after;
}

function reasonOf(error: unknown): string {
  if (hasCode(error, "not_found")) return "file not found";
  return messageOf(error);
}

/** When the size is too large, the answer uses the protocol's own words. */
function pushReason(error: unknown, size: number): string {
  if (!(error instanceof SkyringError)) return messageOf(error);
  const limit = error.code === "full" ? error.data["freeBytes"] : error.data["limit"];
  const fits = typeof limit !== "number" || limit >= size;
  if (fits || !["full", "too_large"].includes(error.code)) return error.message;
  return `file size is too large (${size} > ${limit})`;
}
