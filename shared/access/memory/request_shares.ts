// How large a server's memory budget is, and how much of it a request needs.
//
// A request is judged by its head, before its handler runs. If it turns out to need more, it grows
// its share without waiting, or is refused. So a wrong guess here costs a retry, and no memory.

import { assert } from "../../base/assert.ts";
import { httpConnectionsMax, httpJsonBytesMax, KiB, MiB } from "../../base/limits.ts";
import { networkOf } from "../../base/places.ts";
import type { Caller } from "../people/rights.ts";
import type { BudgetLimits, Requester } from "./memory_budget.ts";
import { type OpenKind, openRequestsMax } from "./open_requests.ts";

/** A block on its way to the client, or one page of a listing. */
export const responseShareBytes = 1_536 * KiB;
/** Blocks that are being filled, hashed and sent to their owners. */
export const uploadShareBytes = 4 * MiB;
/** A body that is read whole exists as pieces, as one array, as text, and parsed. */
export const bodyCopies = 4;
/** Headers, socket buffers and the handler's state. */
export const baseShareBytes = 64 * KiB;
/** The list of an archive's files while it is read. */
const archiveShareBytes = 32 * MiB;
const pageShareBytes = 256 * KiB;
const wholeBodyBytesMax = 8 * MiB;

/** What a node needs for itself: its code, caches, threads and the traffic of other nodes. */
const ownBytes = 320 * MiB;
/** A larger budget would serve no faster, since one thread moves all bytes. */
const budgetBytes = { least: 64 * MiB, most: 512 * MiB } as const;
/** The HTTP parser reads ahead of a waiting request. This allows for thrice what it buffers. */
const budgetBytesPerWaiting = 384 * KiB;
const requestsMax = { clients: 800, pages: 160 } as const;

/** Pages have a part of the budget to themselves, so they never wait behind transfers. */
export type Lane = "clients" | "pages";

/** The share of a request. With 0 bytes, it starts at once and holds none. */
export interface Need {
  readonly lane: Lane;
  readonly bytes: number;
  /** Whether it has a body. */
  readonly isUpload?: boolean;
  /** Set if it stays open. A poll takes a share only if its response turns out to be large. */
  readonly open?: OpenKind;
}

/** What the head of a request says about its size. */
export interface RequestHead {
  readonly method: string;
  /** 0 without a body, and undefined for one of unknown length. */
  readonly bodyBytes: number | undefined;
  readonly contentType: string;
}

/** Checks, and what gateways ask their nodes. The responses are small or cached. */
const freePath = /^\/((health|ready|api\/(status|me|nodes|certificates))$|static\/)/;
const eventsPath = /^\/(api|ui)\/events$/;
const longPollPath = /^\/api\/(changes|(syncs|jobs|copy|undo)\/[^/]+)$/;
const pagePath =
  /^\/((login|logout|metrics|api\/(health|transfers|timings))?$|ui\/(?!preview\/)|invitation\/)/;
const archivePath = /^\/(ui\/.*\/archive|s\/.*\/)$/;

/** The limits of both lanes on a machine with this much memory. */
export function budgetLimitsOf(machineBytes: number): Readonly<Record<Lane, BudgetLimits>> {
  // The other half is for garbage that has not been collected yet.
  const half = Math.floor((machineBytes - ownBytes) / 2);
  const bytes = Math.max(budgetBytes.least, Math.min(budgetBytes.most, half));
  const waitingMax = Math.floor(bytes / budgetBytesPerWaiting);
  return {
    clients: {
      bytes,
      sharesMax: 640,
      waitingMax,
      requestsMax: requestsMax.clients,
      openMax: openRequestsMax,
    },
    pages: {
      bytes: Math.floor(bytes / 8),
      sharesMax: 64,
      waitingMax,
      requestsMax: requestsMax.pages,
      openMax: 0,
    },
  };
}

/** The share of a request to anything but S3. `isUser`: it has shown a user's credential. */
export function needOf(
  head: RequestHead & { readonly isUser?: boolean },
  url: { readonly pathname: string; readonly search: string },
): Need {
  const { method, bodyBytes = Infinity } = head;
  const { pathname } = url;
  const isRead = method === "GET" || method === "HEAD";
  if (isRead ? freePath.test(pathname) : pathname === "/api/callers") {
    // A user's connection is never closed for a newcomer while it is busy, so it must count.
    return head.isUser ? { lane: "pages", bytes: baseShareBytes } : { lane: "clients", bytes: 0 };
  }
  if (isRead && eventsPath.test(pathname)) return { lane: "clients", bytes: 0, open: "stream" };
  const isLongPoll = method === "GET"
    ? longPollPath.test(pathname) && /[?&]wait=0*[1-9]/.test(url.search)
    : method === "POST" && pathname.startsWith("/s/") && url.search === "?view=crowd";
  if (isLongPoll) return { lane: "clients", bytes: 0, open: "poll" };
  if (archivePath.test(pathname) && method === (pathname.startsWith("/s/") ? "GET" : "POST")) {
    return { lane: "clients", bytes: archiveShareBytes };
  }
  return pagePath.test(pathname) && bodyBytes <= httpJsonBytesMax
    ? { lane: "pages", bytes: pageShareBytes + bodyCopies * bodyBytes }
    : transferNeedOf(head);
}

/** The share of a request whose path does not matter. */
export function transferNeedOf({ method, bodyBytes, contentType }: RequestHead): Need {
  const isWhole = method === "POST" && bodyBytes !== undefined &&
    !/^multipart\//i.test(contentType);
  const body = isWhole
    ? bodyCopies * Math.min(bodyBytes, wholeBodyBytesMax)
    : Math.min(bodyCopies * (bodyBytes ?? Infinity), uploadShareBytes);
  const hasSmallResponse = ["PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"].includes(method);
  const rest = hasSmallResponse ? baseShareBytes : responseShareBytes;
  return { lane: "clients", bytes: body + rest, isUpload: bodyBytes !== 0 };
}

/** The kind and the ID of the link in a path, without its secret. */
export function linkIdIn(path: string): string | undefined {
  return /^\/s\/(?:parts\/)?(\w+\.[\w-]+)/.exec(path)?.[1];
}

/** The requester for a verified credential. */
export function requesterOf({ kind, id, keyId, sessionId, mayWrite }: Caller): Requester {
  const client = `${kind} ${id ?? ""} ${keyId ?? sessionId ?? mayWrite}`;
  return { owner: id ?? client, group: client, client };
}

/**
 * The requester for a request without a verified credential. `claimed` is the link or key that it
 * names. Anybody can invent those, so all strangers have one owner, and a network one group.
 */
export function strangerAt(address: string, claimed: string = ""): Requester {
  const group = `stranger ${networkOf(address)}`;
  return { owner: "strangers", group, client: `${group} ${claimed}` };
}

assert(
  requestsMax.clients + requestsMax.pages < httpConnectionsMax,
  "waiting requests leave connections for health checks and other nodes",
);
