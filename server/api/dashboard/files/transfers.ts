// Moves, copies or renames a selection of the list.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { baseOf, folderOf, isFolder, parentOf } from "../../../../shared/base/paths.ts";
import { copyName } from "../../../../web/pages/files/file_sheets.tsx";
import { copyForm, moveForm, renameForm } from "../../../../web/pages/files/list_forms.ts";
import type { Pool } from "../../../engine/files/pool.ts";
import { assertNoTwin } from "../../../engine/files/twin_names.ts";
import { hasFolder, type Pair } from "../../../engine/jobs/bulk/work.ts";
import type { Outcome } from "../../../engine/jobs/folders/operations.ts";
import { requireNoSlash } from "../../app/form_fields.ts";
import type { App } from "../../app/routes.ts";
import { atField } from "../base/form_values.ts";
import { type Ui, unlessRefused } from "../base/page_routes.ts";
import { type FormContext, type FormInput, serveForm } from "../base/serve_form.ts";
import { askingConsent, runOrShowJob } from "./jobs.ts";
import { keepParents } from "./kept_parents.ts";
import { changeWords, sentence } from "./outcome_words.ts";
import { listAfter, type OrderDone, picksOf } from "./selections.ts";
import { moveUndo } from "./undo_offers.ts";

/** How many names one lookup asks for. */
const lookupNames = 500;

/** Adds the forms. */
export function routeTransfers(app: App, ui: Ui): void {
  for (const [spec, kind] of [[moveForm, "move"], [copyForm, "copy"]] as const) {
    serveForm(app, { ui, spec, access: "member", run: (input) => transfer(ui, input, kind) });
  }
  serveForm(app, {
    ui,
    spec: renameForm,
    access: "member",
    run: (input) => atField("as", rename(ui, input)),
  });
}

async function transfer(
  ui: Ui,
  { subject: { folder }, values, force, confirm, page }: FormInput<typeof moveForm>,
  kind: "move" | "copy",
): Promise<OrderDone> {
  const { pool } = ui.services;
  if (values.into === undefined) throw new SkyringError("bad_request", "No folder is selected");
  const target = folderOf(`${values.into.normalize("NFC").replace(/^\/+|\/+$/g, "")}/`)
    .replace(/^\/$/, "");
  const picks = await picksOf(values, pool);
  const as = picks.length === 1 && values.as !== undefined ? requireNoSlash(values.as) : undefined;
  const wanted = picks.map((from) => ({ from, to: target + (as ?? baseOf(from)) }));
  const next = listAfter(page, target);
  if (wanted.every((pair) => kind === "move" && isInPlace(pair))) {
    return { next, result: { told: "Nothing was changed: the selection is already there." } };
  }
  await assertNoTwin(ui.services, target);
  const pairs = kind === "copy" ? await withFreeNames(wanted, pool) : wanted;
  if (kind === "move") {
    for (const pair of pairs) await assertNoTwin(ui.services, targetOf(pair), pair);
    await confirmMerges(ui, { pairs, confirm });
    await keepParents(ui.services, picks);
  }
  const newNames = pairs.filter(({ to }, at) => to !== wanted[at]?.to).map(({ to }) => baseOf(to));
  const answer = (change: Outcome): OrderDone => {
    const told = changeWords(change, kind === "copy" ? "copied" : "moved", picks) +
      sentence(newNames.length === 1 ? "New name" : "New names", newNames);
    const isElsewhere = target !== (new URL(next, page).searchParams.get("prefix") ?? "");
    const result = resultOf(change, { told, folder, pair: pairs[0] });
    return { next, result: { ...result, target: isElsewhere ? target : undefined } };
  };
  const operation = { kind, pairs, onTaken: "keep", isConfirmed: force } as const;
  return await askingConsent("moved", runOrShowJob(ui, operation, { folder: target, answer }));
}

async function rename(
  ui: Ui,
  { subject: { pick: from, folder }, values: { as }, force, page }: FormInput<typeof renameForm>,
): Promise<OrderDone> {
  await picksOf({ pick: [from] }, ui.services.pool);
  const pair = { from, to: parentOf(from) + requireNoSlash(as) };
  const next = listAfter(page, folder);
  if (isInPlace(pair)) return { next };
  await assertNoTwin(ui.services, targetOf(pair));
  const answer = (change: Outcome): OrderDone => {
    const [failure] = change.stayed;
    if (change.files === 0 && failure) throw new SkyringError("conflict", failure.detail);
    const told = failure
      ? changeWords(change, "renamed", [from])
      : `${baseOf(from)} was renamed to ${as}.`;
    return { next, result: resultOf(change, { told, folder, pair }) };
  };
  // A rename refuses a taken folder name, because the user would not expect a merge.
  const onTaken = isFolder(from) ? "refuse" : "keep";
  const operation = { kind: "move", pairs: [pair], onTaken, isConfirmed: force } as const;
  return await askingConsent("moved", runOrShowJob(ui, operation, { folder, answer }));
}

/** Asks before a folder is moved into one of the same name. */
async function confirmMerges(
  { services: { pool, own } }: Ui,
  { pairs, confirm }: Pick<FormContext, "confirm"> & { readonly pairs: readonly Pair[] },
): Promise<void> {
  const taken: string[] = [];
  for (const pair of pairs.filter((pair) => isFolder(pair.from) && !isInPlace(pair))) {
    const to = targetOf(pair);
    if (!await unlessRefused(hasFolder(pool, to))) continue;
    // The target of an interrupted move is the folder itself.
    if (!await own.facts.haveSameMove({ from: pair.from, to })) taken.push(to);
  }
  if (taken.length === 0) return;
  confirm(
    `Merge the folders?${sentence("Already there", taken)} Files whose names are in use there ` +
      "stay where they are. Undo moves the files back, but does not separate the folders' history.",
  );
}

function isInPlace({ from, to }: Pair): boolean {
  return from.replace(/\/$/, "") === to;
}

/** The target of a pair, with a slash if it is a folder. */
function targetOf({ from, to }: Pair): string {
  return to + (isFolder(from) ? "/" : "");
}

function resultOf(change: Outcome, { told, folder, pair }: {
  readonly told: string;
  readonly folder: string;
  readonly pair: Pair | undefined;
}) {
  return {
    told: told + sentence("Also moved", change.carried) + sentence("Removed", change.ended),
    row: pair && targetOf(pair),
    isIncomplete: change.failed > 0,
    undo: moveUndo(change, folder),
  };
}

/** Gives each copy a name that is not in use, so that it is neither skipped nor merged. */
async function withFreeNames(wanted: readonly Pair[], pool: Pool): Promise<Pair[]> {
  const [names, used] = [new Map<Pair, string>(), new Set<string>()];
  for (let number = 0; names.size < wanted.length; number++) {
    const tries = wanted.filter((pair) => !names.has(pair)).map((pair) => {
      const name = targetOf(pair);
      return { pair, to: number === 0 ? pair.to : copyName(name, number).replace(/\/$/, "") };
    });
    // If a lookup is refused, the copy itself explains why. It never replaces a file.
    for (let at = 0; at < tries.length; at += lookupNames) {
      const found = pool.find(tries.slice(at, at + lookupNames).map(({ to }) => to));
      for (const { name } of (await unlessRefused(found))?.items ?? []) used.add(name);
    }
    for (const { pair, to } of tries) {
      if (used.has(to)) continue;
      used.add(to);
      const below = await unlessRefused(pool.entries({ prefix: `${to}/`, limit: 1 }));
      const isTaken = below?.items.length ||
        isFolder(pair.from) && await unlessRefused(hasFolder(pool, `${to}/`));
      if (!isTaken) names.set(pair, to);
    }
  }
  return wanted.map((pair) => ({ ...pair, to: names.get(pair) ?? pair.to }));
}
