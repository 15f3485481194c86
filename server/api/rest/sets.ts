// /api/sets: file sets with Merkle proofs. Uploads are in set_push.ts, downloads in set_pull.ts.

import {
  addedAnswer,
  addedManyAnswer,
  memberAnswer,
  setAnswer,
  setListAnswer,
} from "../../../shared/api/set_answers.ts";
import { isOn, text, whole } from "../../../shared/api/fields.ts";
import { setMembersMax } from "../../../shared/base/limits.ts";
import type { SetInfo, SetState } from "../../engine/files/sets/sets.ts";
import { hexOf } from "../http/hex.ts";
import { callerOf, decodeSegments, encodeCursor, pageOf } from "../http/requests.ts";
import { inOtherForm, jsonResponse } from "../http/responses.ts";
import { asksStale } from "../../../shared/api/stale_reads.ts";
import { staleHeader } from "./file_pull.ts";
import { type App, bytesType, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { pullMember } from "./set_pull.ts";
import { batchBody, memberBody, pushBatch, pushHex, pushMember } from "./set_push.ts";

const memberParams = { index: whole(0, setMembersMax - 1) };

/** Adds the routes. */
export function routeSets(app: App, { sets, config }: Services): void {
  const staleIn = (url: string) => asksStale(new URL(url).searchParams, config.staleReads);
  route(app, "GET /api/sets", {
    summary: "File sets",
    query: { prefix: text, ...pageQuery },
    gives: setListAnswer,
    handle: async ({ req: { url } }) => {
      const { limit, after } = pageOf(url);
      const prefix = (new URL(url).searchParams.get("prefix") ?? "").normalize("NFC");
      const page = await sets.list({ prefix, after, limit, fresh: after === undefined });
      const shown = { items: page.items.map(shownSet), next: encodeCursor(page.next) };
      return jsonResponse(shown, { headers: staleHeader(page) });
    },
  });
  route(app, "GET /api/sets/:id", {
    summary: "A set's Merkle root, or its missing members",
    query: { stale: isOn },
    gives: setAnswer,
    handle: async ({ req: { url } }) => {
      const state = await sets.stat(setIdIn(url), { stale: staleIn(url) });
      return jsonResponse(shownState(state), { headers: staleHeader(state) });
    },
  });
  routeAction(app, "DELETE /api/sets/:id", {
    summary: "Deletes a set",
    handle: ({ req: { url, raw } }) => sets.remove(setIdIn(url), callerOf(raw)),
  });
  route(app, "POST /api/sets/:id", {
    summary: "Adds files to a set, from a JSON array or from form parts named by index",
    query: { count: whole(1, setMembersMax) },
    body: batchBody,
    takes: "multipart/form-data",
    gives: addedManyAnswer,
    handle: ({ req: { url, raw } }) => pushBatch(setIdIn(url), raw, sets),
  });
  // The framework routes HEAD to GET.
  route(app, "GET /api/sets/:id/files/:index", {
    summary: "One file of a complete set, with its Merkle proof",
    params: memberParams,
    query: { stale: isOn },
    gives: memberAnswer,
    statuses: [200, 206, 304],
    head: true,
    handle: async ({ req: { url, raw } }) =>
      inOtherForm(
        await pullMember(setIdIn(url), memberIn(url), { request: raw, sets, stale: staleIn(url) }),
      ),
  });
  route(app, "PUT /api/sets/:id/files/:index", {
    summary: "Adds a file of any size to a set",
    params: memberParams,
    query: { count: whole(1, setMembersMax) },
    takes: bytesType,
    gives: addedAnswer,
    handle: ({ req: { url, raw } }) =>
      pushMember(setIdIn(url), memberIn(url), { request: raw, sets }),
  });
  route(app, "POST /api/sets/:id/files/:index", {
    summary: "Adds a file to a set; the JSON body has the content in hex and the set's file count",
    params: memberParams,
    body: memberBody,
    gives: addedAnswer,
    handle: ({ req: { url, raw } }) => pushHex(setIdIn(url), memberIn(url), { request: raw, sets }),
  });
}

/** The segments after /api/sets. */
function setIdIn(url: string): string {
  return decodeSegments(url, 2)[0] ?? "";
}

function memberIn(url: string): string {
  return decodeSegments(url, 2)[2] ?? "";
}

function shownSet({ id, count, present, root, modifiedAt }: SetInfo) {
  return { id, setCount: count, present, root: root ? hexOf(root) : null, modifiedAt };
}

function shownState({ missing, ...info }: SetState) {
  return { ...shownSet(info), missing };
}
