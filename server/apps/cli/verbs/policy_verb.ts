// `policy`: shows and changes whether files are stored as copies or in an erasure code. A change
// shows its plan first, and then the job that converts. Ctrl-C stops only the command.

import { policyApi } from "../../../../shared/api/endpoints/policy_endpoints.ts";
import { replicasMax } from "../../../../shared/base/limits.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { formText, formWords } from "../../../../shared/upkeep/policies/form.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import type { PolicyInfo, PolicyOptions } from "../../../../web/client/policies.ts";
import {
  gainWords,
  missingNodesWords,
  placeWords,
  planRows,
  storedWords,
} from "../../../../shared/words/policy_words.ts";
import { exitCodes, misuse } from "../../../command/cli_failure.ts";
import type { Command } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { formIn } from "../../../command/file_form.ts";
import { requireConsent } from "../../../command/question.ts";
import { endOf, showJob } from "./job_verbs.ts";
import { tableLines } from "../../../command/terminal.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";

/** How often the command asks whether another node has taken the job over. */
const takeOverMs = 3_000;

const policyFlags = {
  "--unset": "removes the policy, so that files inherit the parent folder's policy",
  "--dry-run": "shows the plan and changes nothing",
  "--force": "proceeds even if this reduces capacity or fault tolerance",
  "--detach": "prints the conversion job's ID without waiting for it",
};
type PolicyFlags = Omit<FlagsOf<typeof policyFlags>, "unset">;

const changeFlags = ["--dry-run", "--force", "--detach"] as const;

/** The verb `policy`. */
export const policyVerb: Verb = defineVerb({
  name: "policy",
  group: "Pool",
  help: "shows or sets the storage policy: copies or an erasure code",
  details: "3 means three copies. K+M stores each block as K+M shards on separate nodes and " +
    "tolerates M failures. Without FOLDER, the policy applies to the whole pool. Existing files " +
    "are converted. For S3 access policies, use `bucket --policy`.",
  examples: ["policy", "policy 4+2 --dry-run", "policy backups 4+2", "policy backups --unset"],
  flags: policyFlags,
  modes: (mode) => [
    mode({
      operands: "[FOLDER]",
      run: (command, [folder = "/"]) => show(command, checkedFolder(folder)),
    }),
    mode({
      operands: "COPIES|K+M",
      when: ([form = "", ...more]) => more.length === 0 && /^(\d+|[\d\s]*\+[\d\s+]*)$/.test(form),
      flags: changeFlags,
      run: setForPool,
    }),
    mode({
      operands: "FOLDER COPIES|K+M",
      flags: changeFlags,
      run: (command, [folder, form]) => change(command, { folder: checkedFolder(folder), form }),
    }),
    mode({
      selector: "--unset",
      operands: "[FOLDER]",
      flags: changeFlags,
      run: (command, [folder]) =>
        change(command, {
          folder: folder === undefined ? "" : checkedFolder(folder),
          form: undefined,
        }),
    }),
  ],
});

/** An empty variable in a script must not convert the whole pool. */
function checkedFolder(folder: string): string {
  if (folder !== "") return folder;
  throw misuse("Cannot use an empty folder name: write / for the whole pool");
}

function setForPool(command: Command<PolicyFlags>, [form]: [string]): Promise<void> {
  if (!/^\d\d+$/.test(form)) return change(command, { folder: "", form });
  const advice = `If ${form} is a folder, write ${form}/`;
  throw misuse(`Cannot keep ${form} copies: the limit is ${replicasMax}. ${advice}`);
}

/** Lists all policies, or those above and below a folder. */
async function show({ client, terminal }: Command, text: string): Promise<void> {
  const answer = await callApi(client, policyApi.listPolicies);
  const { items: all, usual, suggestion } = answer;
  const folder = text === "/" ? "" : text.normalize("NFC").replace(/\/?$/, "/");
  const holding = all.findLast((one) => folder.startsWith(one.folder) && !one.isUnset);
  const items = all.filter((one) => one === holding || one.folder.startsWith(folder));
  const rows = items.map((one) => [
    placeWords(one.folder),
    one.isUnset ? "unset" : formWords(one),
    stateWords(one),
  ]);
  if (holding === undefined && items[0]?.folder !== folder) {
    rows.unshift([placeWords(folder), formWords(usual), "no policy"]);
  }
  terminal.table([["for", "stored as", "state"], ...rows], { ...answer, items });
  if (suggestion === null) return;
  terminal.say("");
  terminal.say(gainWords(suggestion));
  terminal.say(`See the plan: skyring policy ${formText(suggestion.after)} --dry-run`);
}

function stateWords({ state, job, nodesMissing }: PolicyInfo): string {
  if (nodesMissing !== undefined) return missingNodesWords(nodesMissing);
  if (state === "stopped") return "the conversion was cancelled; run the command again to resume";
  return state === "done" ? "converted" : `converting${job === null ? "" : `, job ${job}`}`;
}

async function change(
  command: Command<PolicyFlags>,
  { folder, form }: { readonly folder: string; readonly form: string | undefined },
): Promise<void> {
  const { client: { policies }, terminal, args: { flags } } = command;
  if (form !== undefined) formIn(form);
  const order = (options: PolicyOptions) =>
    form === undefined ? policies.unset(folder, options) : policies.set(folder, form, options);
  const { plan } = await order({ dryRun: true });
  const isDry = flags.has("dry-run");
  if (isDry || !terminal.quiet && !flags.has("detach")) {
    const rows = [[placeWords(plan.folder), "now", "afterwards"], ...planRows(plan)];
    // If there is nothing to convert, the job says so itself.
    const stored = isDry || plan.stored.files > 0 ? [storedWords(plan)] : [];
    for (const line of [...tableLines(rows), "", ...stored]) terminal.say(line);
  }
  for (const note of plan.notes) terminal.remark(`${note}.`);
  for (const warning of plan.warnings) terminal.warn(`${warning}.`);
  if (isDry) return terminal.give({ plan });
  const force = flags.has("force") || plan.warnings.length > 0;
  if (force) {
    await requireConsent(command, {
      text: "Change it anyway?",
      flag: "force",
      refusal: "Cannot change the policy: see above",
      exitCode: exitCodes.notEnough,
    });
  }
  const changed = await order({ force });
  const id = changed.job ?? "";
  if (!flags.has("detach")) return await follow(command, { folder: plan.folder, id });
  terminal.say(id);
  terminal.give(changed);
}

/** Shows the job until its end, and its successor if its node is lost. */
async function follow(
  command: Command,
  { folder, id }: { readonly folder: string; readonly id: string },
): Promise<void> {
  const over = new AbortController();
  const waiting = { ...command, signal: AbortSignal.any([command.signal, over.signal]) };
  const works = [showJob(waiting, id), successorOf(waiting, { folder, id })] as const;
  const end = await Promise.race(works).finally(async () => {
    over.abort();
    await Promise.allSettled(works);
  });
  if (typeof end === "string") return await follow(command, { folder, id: end });
  if (end === null) return command.terminal.report("the conversion is complete", { state: "done" });
  command.terminal.give(end);
  endOf(command, end);
}

/** @returns the job that has taken the place of this one; null if another has done the work */
async function successorOf(
  { client, signal }: Command,
  { folder, id }: { readonly folder: string; readonly id: string },
): Promise<string | null> {
  let form: string | undefined;
  for (let wasDone = false;;) {
    await waitFor(takeOverMs, signal);
    signal.throwIfAborted();
    // showJob() says so when the pool stays silent.
    const items = await client.policies.list({ signal }).catch(() => undefined);
    if (items === undefined) continue;
    const now = items.find((one) => one.folder === folder);
    // The job of another order is no successor. This one's job then ends as cancelled.
    if (now !== undefined && (form ??= formText(now)) !== formText(now)) continue;
    if (now?.job && now.job !== id) return now.job;
    const isDone = (now?.state ?? "done") === "done";
    // A job that is alive reports its own end in the meantime.
    if (isDone && wasDone) return null;
    wasDone = isDone;
  }
}
