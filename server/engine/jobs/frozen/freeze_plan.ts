// Checks everything that could stop a freeze, before its first write.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { checkMark, checkName } from "../../../../shared/base/name.ts";
import { bare } from "../../../../shared/base/paths.ts";
import { counted } from "../../../../shared/base/words.ts";
import { kindOf } from "../../../../shared/files/file_attributes.ts";
import { FrozenNames } from "../../../../shared/jobs/folders/frozen_names.ts";
import { timelineOf } from "../../../../shared/files/timeline_changes.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import { assertMay } from "../../access/people/guarded_pool.ts";
import type { FileInfo } from "../../files/read_results.ts";
import { hasFolder, isCounted, newNameOf } from "../bulk/work.ts";
import { type CheckPorts, type Plan, shownNames } from "../folders/operation_kind.ts";
import type { MomentRequest } from "../folders/transfers.ts";
import type { PastPorts } from "../undo/past_folder.ts";
import { Findings } from "./findings.ts";
import { chooseMoment, type Moment, surveyMoment } from "./moments.ts";

/** A checked freeze. */
export interface FreezePlan extends Plan, Moment {
  /** The ID in the labels. */
  readonly id: string;
  readonly warnings: readonly string[];
}

const idBytes = 8;
/** A change this close to the moment may be part of a program's unfinished work. */
const nearMs = 60_000;
/** About what a directory block needs for an entry, besides its name. */
const linkBytes = 56;

/** Changes nothing, except that it enables the feature. @throws {SkyringError} */
export async function planFreeze(
  engine: PastPorts,
  { check, request }: { readonly check: CheckPorts; readonly request: MomentRequest },
): Promise<FreezePlan> {
  const { ports: { pool, caller }, names } = check;
  const moment = await chooseMoment(check, request);
  const { from, to, at } = moment;
  for (const action of ["read", "write"] as const) assertMay(caller, action, to);
  if (await hasFolder(pool, to) || await pool.peek(bare(to)) !== undefined) {
    const text = `Cannot freeze ${from} as ${to}: that name is in use. Choose a new one`;
    throw new SkyringError("exists", text, { data: { name: to } });
  }
  const [paths, warnings] = [new FrozenNames(), new Findings()];
  let [recent, directoryBytes] = [0, 0];
  const { files: total, bytes } = await surveyMoment(engine, {
    check,
    moment,
    verb: "freeze",
    visit({ file, entry, faults }) {
      const path = file.name.slice(from.length);
      const fault = faultOf(file, moment);
      if (fault !== undefined) faults.add(file.name, fault);
      // Earlier releases stored an empty folder without a slash.
      const listed = path === "" || isCounted(file) ? path : `${bare(path)}/`;
      for (const { path: inner, why, isWarning } of paths.check(listed)) {
        (isWarning ? warnings : faults).add(from + inner, why);
      }
      directoryBytes += linkBytes + bare(path).length - bare(path).lastIndexOf("/");
      const isRecent = timelineOf(entry).some((state) => Math.abs(state.from - at) < nearMs);
      if (isRecent && isCounted(file)) recent++;
    },
  });
  await pool.checkWrite(to, { bytes: bytes + directoryBytes });
  await engine.frozen?.enable();
  const unsettled = `${counted(recent, "file")} changed within a minute of that moment. If a ` +
    "program was still writing, the data set may have only a part of its output";
  return {
    ...moment,
    what: `freeze ${shownNames([from])} as ${shownNames([to])}`,
    total,
    begunAt: names.catalog.clock.cutoff(),
    id: randomBytes(idBytes).toString("hex"),
    warnings: [...warnings.lines(), ...recent > 0 ? [unsettled] : []],
  };
}

/** Why a file cannot be in a data set, whatever else the folder has. */
function faultOf(file: FileInfo, moment: Moment): string | undefined {
  // S3 clients would read the name of its target, and compute another CID.
  if (kindOf(file) === "link") return "it is a symbolic link";
  if (!isCounted(file) && file.size > 0) return "it is a folder marker with content";
  const name = (isCounted(file) ? checkName : checkMark)(newNameOf(file.name, moment));
  return !name.ok && name.fault === "too_long" ? "its new name would be too long" : undefined;
}
