// /dav/: the pool as a network drive for file managers and programs that mount it. The access rules
// are those of the API, and the token is also taken as the password of a login.
// Source: RFC 4918

import { type App, openTo } from "../app/routes.ts";
import { withStale } from "../../engine/files/pool_reads.ts";
import type { Services } from "../app/services.ts";
import { wrongMethod } from "../http/problems.ts";
import { urlOf } from "../http/plain_request.ts";
import { getFile, makeFolder, putFile } from "./contents.ts";
import { answerInTime, DavError, errorAnswer, type Outcome } from "./dav_answers.ts";
import { type DavPorts, type DavRequest, pathOf } from "./dav_request.ts";
import { lockResource, unlockResource } from "./lock_requests.ts";
import { changeProperties, findProperties } from "./property_requests.ts";
import { deleteResource } from "./removals.ts";
import { copyResource, moveResource } from "./transfers.ts";
import { driveRoom } from "./drive_room.ts";

type Operation = (request: DavRequest, ports: DavPorts) => Promise<Response>;

/** An operation on any number of files. */
function ofMany(change: (request: DavRequest, ports: DavPorts) => Promise<Outcome>): Operation {
  return (request, ports) =>
    answerInTime(change(request, ports), { href: urlOf(request.raw).pathname, log: ports.log });
}

const operations: Readonly<Record<string, Operation>> = {
  OPTIONS: () => Promise.resolve(new Response(null, { status: 200, headers: abilities })),
  GET: getFile,
  HEAD: getFile,
  PUT: putFile,
  DELETE: ofMany(deleteResource),
  MKCOL: makeFolder,
  COPY: ofMany(copyResource),
  MOVE: ofMany(moveResource),
  PROPFIND: findProperties,
  PROPPATCH: changeProperties,
  LOCK: lockResource,
  UNLOCK: unlockResource,
};
const methods = Object.keys(operations);
const abilities = {
  "dav": "1, 2",
  "allow": methods.join(", "),
  "ms-author-via": "DAV",
  "content-length": "0",
};

/** Adds the routes. @throws never */
export function routeDav(app: App, services: Services): void {
  const { pool, now, log } = services;
  const ports: DavPorts = {
    folders: services,
    pool,
    now,
    log,
    room: (name) => driveRoom(services, name),
  };
  const readPorts = { ...ports, pool: withStale(pool, services.config.staleReads === true) };
  // Windows asks here first, without a password, and connects to no drive without these headers.
  app.options("/", () => new Response(null, { status: 200, headers: abilities }));
  openTo(app, "member").all("/dav/*", async ({ req: { raw } }) => {
    const operation = Object.hasOwn(operations, raw.method) ? operations[raw.method] : undefined;
    if (operation === undefined) throw wrongMethod(raw.method, methods);
    try {
      const isRead = ["GET", "HEAD", "PROPFIND"].includes(raw.method);
      return await operation({ raw, path: pathOf(raw.url) }, isRead ? readPorts : ports);
    } catch (error) {
      if (error instanceof DavError) return errorAnswer(error);
      throw error;
    }
  });
}
