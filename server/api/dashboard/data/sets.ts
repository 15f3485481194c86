// The pages of file sets: the list, one set with a member and its proof, and the forms that create,
// fill and delete a set.

import { assert } from "../../../../shared/base/assert.ts";
import { isRefusal, SkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { counted } from "../../../../shared/base/words.ts";
import { isLeft, nodesOfProof, proofPlaces } from "../../../../shared/files/merkle/proof.ts";
import { deleteSetForm, SetPage, SetPart } from "../../../../web/pages/data/set.tsx";
import { addMembersForm, newSetForm } from "../../../../web/pages/data/set_forms.tsx";
import {
  type MemberView,
  setHref,
  type SetRow,
  type SetView,
} from "../../../../web/pages/data/set_view.ts";
import { SetsPage, SetsPart } from "../../../../web/pages/data/sets.tsx";
import type { Sets } from "../../../engine/files/sets/set_service.ts";
import type { SetInfo } from "../../../engine/files/sets/sets.ts";
import { hashBlock } from "../../../engine/blocks/block_hash.ts";
import { hexOf } from "../../http/hex.ts";
import { encodeCursor, pageOf } from "../../http/requests.ts";
import type { App } from "../../app/routes.ts";
import { Batch } from "../../rest/data/set_push.ts";
import { atField, fieldError } from "../base/form_values.ts";
import { page, part, routeLive, type Ui } from "../base/page_routes.ts";
import { type FormContext, type FormDone, type FormInput, serveForm } from "../base/serve_form.ts";
import { sentence } from "../files/outcome_words.ts";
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
  app.get("/ui/set", async ({ req }) => {
    const view = await one(req.raw);
    return page(ui, req.raw, (frame) => SetPage({ view, frame }));
  });
  app.get("/ui/part/set", async ({ req }) => {
    const view = await one(req.raw);
    if (view.set.root === null) return part(req.raw, SetPart({ view }));
    // The proof and its script are not in the part, so the whole page is loaded again.
    return new Response(null, { status: 204, headers: { "hx-redirect": setHref(view.set.id) } });
  });
  serveForm(app, { ui, spec: newSetForm, run: (input) => createSet(sets, input) });
  serveForm(app, {
    ui,
    spec: addMembersForm,
    async run({ subject: { id }, ...input }) {
      const { count, missing } = await sets.stat(id);
      const { added, isSurplus } = await addFiles(sets, { ...input, id, count, indexes: missing });
      const told = `${counted(added.length, "member", "was")} added.${sentence("Numbers", added)}`;
      if (!isSurplus) return { told };
      const text = `Cannot add more than ${counted(missing.length, "file")}, so the set is not ` +
        `complete yet. ${told}`;
      throw new SkyringError("conflict", text);
    },
  });
  serveForm(app, {
    ui,
    spec: deleteSetForm,
    async run({ subject: { id }, request: { signal } }) {
      await sets.remove(id, { signal });
      return { told: "The set was deleted.", next: "/ui/sets" };
    },
  });
}

async function createSet(
  sets: Sets,
  { values: { id, count }, ...input }: FormInput<typeof newSetForm>,
): Promise<FormDone<typeof newSetForm>> {
  if (await atField("id", undefinedIf("set_unknown", sets.stat(id))) !== undefined) {
    throw fieldError("id", `Cannot create set ${id}: it already exists`, "conflict");
  }
  const indexes = Array(count).keys();
  const { added, isSurplus } = await addFiles(sets, { ...input, id, count, indexes });
  if (!isSurplus) {
    return { told: `The set was created.${sentence("Numbers", added)}`, next: setHref(id) };
  }
  // The number of files is known only after the upload. A set cannot grow, so it must not remain.
  if (added.length > 0) await sets.remove(id, { signal: input.request.signal });
  const text = `Cannot create set ${id}: you chose more than ${counted(count, "file")}`;
  throw fieldError("count", text);
}

/**
 * Stores a form's files at `indexes`. A complete set cannot change, so the last index stays open if
 * there are too many files. @returns for each added file, its name and its index
 */
async function addFiles(
  sets: Sets,
  { id, count, indexes, files, request }: Pick<FormContext, "files" | "request"> & {
    readonly id: string;
    readonly count: number;
    readonly indexes: Iterable<number>;
  },
): Promise<{ added: string[]; isSurplus: boolean }> {
  const [batch, free] = [new Batch(id, { request, sets }), Iterator.from(indexes)];
  const chosen = (async function* () {
    yield* files;
  })();
  const added: string[] = [];
  let isSurplus = false;
  async function* unlessMoreFollow(bytes: AsyncIterable<Uint8Array>) {
    yield* bytes;
    isSurplus = Boolean((await chosen.next()).value?.filename);
    if (isSurplus) throw new SkyringError("conflict", "Cannot add the member: more files follow");
  }
  for (let index = free.next().value; index !== undefined;) {
    const { value: file } = await chosen.next();
    if (!file?.filename) break;
    const next = free.next().value;
    try {
      await batch.addStream(
        { index, count },
        next === undefined ? unlessMoreFollow(file.bytes) : file.bytes,
      );
      added.push(`${file.filename} is member ${index}`);
    } catch (error) {
      if (!isSurplus) throw error;
    }
    index = next;
  }
  await batch.flush();
  if (added.length > 0 || isSurplus) return { added, isSurplus };
  throw new SkyringError("bad_request", "Choose at least one file");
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
