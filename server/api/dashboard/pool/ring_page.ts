// The page of the ring, with the place of a name or block that the visitor looks up.

import { asCid } from "../../../../shared/base/ids.ts";
import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import { checkOldName } from "../../../../shared/base/name.ts";
import {
  RingPage,
  type RingPageView,
  RingPart,
} from "../../../../web/pages/pool/ring/ring_page.tsx";
import type { App } from "../../app/routes.ts";
import { routeLive, type Ui, unlessRefused } from "../base/page_routes.ts";

/** Adds the page and its live part. */
export function routeRingPage(app: App, ui: Ui): void {
  const read = (request: Request) => ringView(ui, request);
  routeLive(app, ui, { path: "ring", read, Page: RingPage, Part: RingPart });
}

async function ringView(ui: Ui, request: Request): Promise<RingPageView> {
  const { services, views } = ui;
  const pool = views.pool(request);
  if (pool.ring === null) {
    throw new SkyringError("not_ready", "Cannot show the ring: the node has not joined a pool yet");
  }
  const query = new URL(request.url).searchParams;
  const key = (query.get("key") ?? "").trim().normalize("NFC");
  const answer = key === "" ? undefined : views.ring.lookup(key);
  const node = pool.nodes.find(({ id }) => id === query.get("node"))?.id;
  const fingers = node === undefined ? null : await services.fingers(node);
  const cid = answer?.what === "block" ? asCid(key) : undefined;
  const found = answer === undefined ? undefined : await services.lookup(key, cid);
  const base = {
    pool,
    ring: pool.ring,
    rows: views.ring.rows(),
    key,
    refusal: key === "" || answer !== undefined ? null : whyInvalid(key),
    path: found?.path ?? [],
    selected: node === undefined ? null : { node, fingers },
  };
  if (answer === undefined) return { ...base, lookup: null };
  if (answer.what === "block") {
    const holders = found?.content?.holders ?? [];
    return { ...base, lookup: { key, answer, first: null, holders, missing: false } };
  }
  try {
    const { items: [block] } = await services.pool.blocks(key, {
      after: -1,
      limit: 1,
      stale: true,
    });
    const lies = block === undefined ? undefined : views.ring.lookup(block.cid);
    const first = block === undefined || lies === undefined
      ? null
      : { ...lies, owners: block.owners };
    const holders = block?.holders ?? null;
    return { ...base, lookup: { key, answer, first, holders, missing: false } };
  } catch (error) {
    if (!hasCode(error, "not_found")) throw error;
    const isEntry = await unlessRefused(services.keys.get(key, { stale: true })) !== undefined;
    return { ...base, lookup: { key, answer, first: null, holders: null, missing: true, isEntry } };
  }
}

function whyInvalid(key: string): string | null {
  const check = checkOldName(key);
  return check.ok ? null : `${check.message}.`;
}
