// The pages of file sets: the list, one set with a member and its proof, and the form that deletes
// a set.

import { assert } from "../../../../shared/base/assert.ts";
import { isRefusal } from "../../../../shared/base/errors.ts";
import { isLeft, nodesOfProof, proofPlaces } from "../../../../shared/files/merkle/proof.ts";
import { deleteSetForm, SetPage, SetPart } from "../../../../web/pages/data/set.tsx";
import type { MemberView, SetRow, SetView } from "../../../../web/pages/data/set_view.ts";
import { SetsPage, SetsPart } from "../../../../web/pages/data/sets.tsx";
import type { Sets } from "../../../engine/files/sets/set_service.ts";
import type { SetInfo } from "../../../engine/files/sets/sets.ts";
import { hashBlock } from "../../../engine/blocks/block_hash.ts";
import { hexOf } from "../../http/hex.ts";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import { routeLive, type Ui } from "../base/page_routes.ts";
import { serveForm } from "../base/serve_form.ts";
import { checkAddress } from "../pool/tab_page.ts";

/** Adds the pages. @throws never */
export function routeSetPages(app: App, ui: Ui): void {
  const { sets, now } = ui.services;
  const list = async ({ url }: Request) => {
    const asked = new URL(url).searchParams;
    const prefix = (asked.get("prefix") ?? "").normalize("NFC");
    const { items, next } = await sets.list({ prefix, ...pageOf(url) });
    const cursor = asked.get("cursor");
    return { now: now(), prefix, cursor, items: items.map(rowOf), next: encodeCursor(next) };
  };
  routeLive(app, ui, { path: "sets", read: list, Page: SetsPage, Part: SetsPart });
  const one = (request: Request) => setView(sets, { request, now: now(), script: checkAddress() });
  routeLive(app, ui, { path: "set", read: one, Page: SetPage, Part: SetPart });
  serveForm(app, {
    ui,
    spec: deleteSetForm,
    async run({ subject: { id }, request: { signal } }) {
      await sets.remove(id, { signal });
      return { told: "The set was deleted.", next: "/ui/sets" };
    },
  });
}

async function setView(
  sets: Sets,
  { request, now, script }: {
    readonly request: Request;
    readonly now: number;
    readonly script: string | undefined;
  },
): Promise<SetView> {
  const asked = new URL(request.url).searchParams;
  const { missing, ...info } = await sets.stat(asked.get("id") ?? "", { stale: true });
  const base = { now, set: rowOf(info), stale: info.stale, missing, script: script };
  const index = asked.get("index") ?? "0";
  if (info.root === undefined) return { ...base, member: null, refusal: null };
  try {
    const member = await memberView(sets, { id: info.id, index: Number(index) });
    return { ...base, member, refusal: null };
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return { ...base, member: null, refusal: `${error.message}.` };
  }
}

async function memberView(
  sets: Sets,
  { id, index }: { readonly id: string; readonly index: number },
): Promise<MemberView> {
  const { size, leaf, proof } = await sets.open(id, index, undefined, { stale: true });
  const nodes = nodesOfProof(leaf, proof, hashBlock);
  assert(nodes !== undefined, "a node's own proof has the right form");
  const places = proofPlaces(index, proof.treeSize);
  const siblings = proof.path.map((hash, level) => {
    return { hash: hexOf(hash), isLeft: isLeft(places[level]) };
  });
  return { index, size, nodes: nodes.map(hexOf), siblings };
}

function rowOf({ id, count, present, root, modifiedAt }: SetInfo): SetRow {
  return { id, count, present, root: root === undefined ? null : hexOf(root), modifiedAt };
}
