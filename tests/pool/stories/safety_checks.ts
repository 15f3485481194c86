// The checks "Access" and "Reports", which hold whatever the manual says.
//
// Access: a person, key, link or the public reads only the current files of what was shared with
// them, and a writer also what ended since. reads.ts applies that to every read. A folder that is
// created again is another folder, so model_pauses.ts ends access on every kind of deletion. A
// restore shows a file only to those who have known it, or whom its question names.
//
// Reports: a step that reports success did all that was asked, or says what it left out. Most steps
// have one exact result, which checks.ts compares. This file has the others.
//
// These limits are accepted, and the model allows them:
// - Replaced file: a link serves a file that is renamed over its own, or takes its name in `sync`.
// - Swapped folder: `sync` takes a folder that is replaced between two passes for an edit.
// - Writers' past: they see what ended since their permission, and a group's new member its past.
// - Kept versions: a reader sees the versions that a bucket keeps.
// - Emptied folder: it stays shared, whether S3 or a recipient has emptied it.
// - Named file: restoring one named file ignores newer permissions.
// - Backup: restoring one ignores newer permissions.
// - Guessed deletion: for S3, drives and `sync`, the start of a folder's deletion is a guess.

import type { Scene } from "./checks.ts";
import type { Dice } from "./dice.ts";
import { type Content, isLive, may, type Model, token } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { hasKnown, maySee } from "./model_sight.ts";
import { readPastAs } from "./reads.ts";
import { type Act, queryOf, Violation } from "./step.ts";
import { Visitor } from "./visitor.ts";

/** How the API, the dashboard and the command line say that files stay in the trash. */
const leftInTrash = /"older":[1-9]|"unconfirmed"|earlier deletions|would be exposed/;

/** One user who can only read looks for a content that this step has deleted, moved or replaced. */
export async function checkWithdrawn(
  { model, admin: { stage, url } }: Scene,
  { before, dice }: { readonly before: Model; readonly dice: Dice },
): Promise<void> {
  const ended = [...filesBelow(before)]
    .filter(([name, { id }]) => model.files.get(name)?.present?.content.id !== id);
  const tries = model.credentials
    .filter((who) => who.user !== undefined && who.kind !== "link" && isLive(model, who))
    .flatMap((who) =>
      ended.filter(([name, { id }]) => may(model, who, "read", name) && !maySee(model, who, id))
        .map(([name]) => ({ who, name }))
    );
  const picked = dice.pick("former reader", tries, { key: ({ who, name }) => who.title + name });
  if (picked === undefined) return;
  const { who, name } = picked;
  stage.judgments.count("access: a reader loses what a step withdraws");
  const at = stage.timeOf(before.step - 1);
  await readPastAs(new Visitor(stage, { who, url }), { model, name, at });
}

/** A restore to an earlier time must mention each file that it does not bring back. */
export function checkReported(
  { heard, stage }: Visitor,
  { act, found }: { readonly act: Act; readonly found: ReadonlyMap<string, Content | undefined> },
): void {
  const said = heard.join("\n");
  for (const [name, [wanted]] of act.restores ? act.allows?.() ?? [] : []) {
    if (wanted === undefined) continue;
    stage.judgments.count("reports: a restore says what it leaves out");
    if (found.get(name)?.id === wanted.id || said.includes(name)) continue;
    if (/"unknown":\{"files":[1-9]|Cannot restore all of/.test(said)) continue;
    throw new Violation("reports", `${name} was not restored, and nothing says so`);
  }
}

/**
 * Restores the whole trash of a folder: first without a confirmation, and then with one until
 * nothing is left. It checks both rules in between.
 */
export async function restoreInStages(
  visitor: Visitor,
  { model, folder, files, send }: {
    readonly model: Model;
    readonly folder: string;
    readonly files: readonly (readonly [string, Content])[];
    readonly send: (visitor: Visitor, confirms: boolean) => Promise<{ readonly ok: boolean }>;
  },
): Promise<{ readonly ok: boolean }> {
  for (const confirms of [false, true, true]) {
    const heardBefore = visitor.heard.length;
    const { ok } = await send(visitor, confirms);
    const { items } = await visitor.admin.get(
      `/api/files${queryOf({ prefix: folder, limit: "1000" })}`,
    );
    const back = files.filter(([name]) => items.some((row) => row.name === name));
    if (!confirms) checkUnconfirmed(visitor, { model, folder, files, back });
    if (back.length === files.length) return { ok };
    visitor.stage.judgments.count("reports: a restore says what it leaves out");
    const said = visitor.heard.slice(heardBefore).join("\n");
    if (ok && !leftInTrash.test(said)) {
      throw new Violation("reports", `files stay in the trash, but the answer is ${said}`);
    }
  }
  return { ok: false };
}

function checkUnconfirmed({ stage, who }: Visitor, { model, folder, files, back }): void {
  const deletionOf = ([name]) => model.files.get(name)?.deletion;
  const lastStep = Math.max(...files.map((file) => deletionOf(file)?.step ?? Infinity));
  const returnsAsItWas = filesBelow(model, folder).size === 0 &&
    files.some((file) => deletionOf(file)?.step === lastStep && deletionOf(file).isExact);
  for (const file of model.wasRestored ? [] : back) {
    const [name, { id }] = file;
    stage.judgments.count("access: an unconfirmed restore shows a file to nobody new");
    if (returnsAsItWas && deletionOf(file).step < lastStep) {
      throw new Violation("access", `${name} returns, but was deleted before its folder`);
    }
    const reader = model.users.keys().find((user) =>
      user !== who.user && may(model, { ...token, user }, "read", name) &&
      !hasKnown(model, user, id)
    );
    if (reader) throw new Violation("access", `${reader} can now read ${id} as ${name}`);
  }
}
