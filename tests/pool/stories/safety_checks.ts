// The checks "Access", "Retention" and "Reports", which hold after every step, whatever the manual
// says.
//
// Access (access_checks.ts): a person, key, link or the public reads only the current files of what
// was shared with them, and a writer also what ended since. A folder that is created again is
// another folder, so model_pauses.ts ends access on every kind of deletion. A restore shows a file
// only to those who have known it, or whom its question names.
//
// Retention (retention_checks.ts): the last version of a deleted file exists until its retention
// ends, unless someone purged it, 20 later files have used its name, or the trash alone exceeds its
// limit.
//
// Reports: a step that reports success did all that was asked, or says what it left out. Most steps
// have one exact result, to which checks.ts compares the files, keys and settings. This file and
// report_steps.ts judge the others.
//
// These limits are accepted, and the model allows them:
// - Replaced file: a link serves a file that is renamed over its own, or takes its name in `sync`.
// - Swapped folder: `sync` takes a folder that is replaced between two passes for an edit.
// - Writers' past: they see what ended since their permission, and a group's new member its past.
// - Kept versions: a reader sees the versions that a bucket keeps.
// - Emptied folder: it stays shared, whether S3 or a recipient has emptied it.
// - Saved file: a drive or `sync` that deletes a file and soon writes its name has edited it.
// - Named file: restoring one named file ignores newer permissions.
// - Backup: restoring one ignores newer permissions.
// - Guessed deletion: for S3, drives and `sync`, the start of a folder's deletion is a guess.

import { type Content, may, type Model, token } from "./model.ts";
import { filesBelow } from "./model_files.ts";
import { hasKnown } from "./model_sight.ts";
import { type Act, queryOf, Violation } from "./step.ts";
import { Visitor } from "./visitor.ts";

/** How the API, the dashboard and the command line say that files stay in the trash. */
const leftInTrash = /"older":[1-9]|"unconfirmed"|earlier deletions|would be exposed/;

/** How a restore to an earlier time says that it could not tell the state of some files. */
const unknownFiles = /"unknown":\{"files":[1-9]|Cannot restore all of/;

/** A step that has reported success must have named each of the files that it left out. */
export function assertMentioned({ heard, stage }: Visitor, leftOut: readonly string[]): void {
  stage.judgments.count("reports: a step that succeeds says what it leaves out");
  const said = heard.join("\n");
  const name = leftOut.find((one) => !said.includes(one));
  if (name !== undefined) throw new Violation("reports", `${name} was left out silently: ${said}`);
}

/** A restore to an earlier time must mention each file that it does not bring back. */
export function checkReported(
  visitor: Visitor,
  { act, found }: { readonly act: Act; readonly found: ReadonlyMap<string, Content | undefined> },
): void {
  if (!act.restores || unknownFiles.test(visitor.heard.join("\n"))) return;
  const differing = [...act.allows?.() ?? []]
    .filter(([name, [wanted]]) => wanted !== undefined && found.get(name)?.id !== wanted.id);
  assertMentioned(visitor, differing.map(([name]) => name));
}

/** A purge that reports success leaves nothing in the trash that its user can see, or says so. */
export async function checkPurged(visitor: Visitor, prefix: string): Promise<void> {
  if (/"(held|foreign)":[1-9]|\bstays?\b|\bkept\b/.test(visitor.heard.join("\n"))) return;
  const { stage, who, url } = visitor;
  const { items } = await new Visitor(stage, { who, url }).get(`/api/trash${queryOf({ prefix })}`);
  assertMentioned(visitor, items.map(({ name }) => name).filter((name) => !name.endsWith("/")));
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
