// /api/sets: file sets with Merkle proofs. Uploads are in set_push.ts, downloads in set_pull.ts.

import { setApi } from "../../../../shared/api/endpoints/set_endpoints.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { SetInfo, SetState } from "../../../engine/files/sets/sets.ts";
import { serve } from "../../app/serve.ts";
import { hexOf } from "../../http/hex.ts";
import { callerOf, encodeCursor, pageIn } from "../../http/requests.ts";
import { inOtherForm, jsonResponse, staleHeader } from "../../http/responses.ts";
import type { App } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { pullMember } from "./set_pull.ts";
import { pushBatch, pushHex, pushMember } from "./set_push.ts";

/** Adds the routes. */
export function routeSets(app: App, { sets, config }: Services): void {
  const { staleReads = false } = config;
  serve(app, setApi.listSets, async ({ query }) => {
    const { limit, after } = pageIn(query);
    const prefix = query.prefix.normalize("NFC");
    const page = await sets.list({ prefix, after, limit, fresh: after === undefined });
    const shown = { items: page.items.map(shownSet), next: encodeCursor(page.next) };
    return jsonResponse(shown, { headers: staleHeader(page) });
  });
  serve(app, setApi.getSet, async ({ params, query }) => {
    const state = await sets.stat(setIdOf(params), { stale: query.stale ?? staleReads });
    return jsonResponse(shownState(state), { headers: staleHeader(state) });
  });
  serve(
    app,
    setApi.deleteSet,
    ({ params, request }) => sets.remove(setIdOf(params), callerOf(request)),
  );
  serve(
    app,
    setApi.addMembers,
    ({ params, query, request }) => pushBatch(setIdOf(params), query.count, { request, sets }),
  );
  // The framework routes HEAD to GET.
  serve(app, setApi.getMember, async ({ params, query, request }) =>
    inOtherForm(
      await pullMember(setIdOf(params), indexOf(params), {
        request,
        sets,
        stale: query.stale ?? staleReads,
      }),
    ));
  serve(
    app,
    setApi.putMember,
    ({ params, query, request }) =>
      pushMember(
        setIdOf(params),
        { index: indexOf(params), count: query.count },
        { request, sets },
      ),
  );
  serve(
    app,
    setApi.addHexMember,
    ({ params, body, request }) =>
      pushHex(setIdOf(params), { ...body, index: indexOf(params) }, { request, sets }),
  );
}

/** @throws {SkyringError} bad_name */
function setIdOf({ id }: { readonly id: string }): string {
  if (!id.includes("/")) return id;
  throw new SkyringError("bad_name", "Cannot use name: a segment contains an encoded slash");
}

function shownSet({ id, count, present, root, modifiedAt }: SetInfo) {
  return { id, setCount: count, present, root: root ? hexOf(root) : null, modifiedAt };
}

function shownState({ missing, ...info }: SetState) {
  return { ...shownSet(info), missing };
}

/** An index from a path. The set judges whether it has it. @throws {SkyringError} bad_request */
function indexOf({ index }: { readonly index: string | number }): number {
  if (/^-?\d{1,15}$/.test(String(index))) return Number(index);
  throw new SkyringError("bad_request", "Cannot read index: expected a whole number");
}
