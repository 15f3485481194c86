// All background loops of this node: their work, their progress, their last error, and a button to
// pause them.

import type { WorkerSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { Sign, Tone } from "../../../charts/glyph.ts";
import { Ago, Glyph, Section } from "../../base/picture.tsx";
import { Table } from "../../base/table.tsx";
import { capital, counted, withTimes } from "../../base/words.ts";
import { buttonForm, Form } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

export interface WorkersView {
  readonly now: number;
  readonly workers: readonly WorkerSnapshot[];
}

/** `verb` is "pause" or "resume". */
export const workerForm = {
  action: "/ui/forms/workers/pause",
  subject: ["worker", "verb"],
  fields: {},
} as const satisfies FormSpec;

const marks: Readonly<Record<WorkerSnapshot["state"], readonly [Sign, Tone]>> = {
  running: ["fetching", "held"],
  idle: ["looking", "off"],
  paused: ["readonly", "wanted"],
  failed: ["dead", "risk"],
};

/** The section with the workers. */
export function Workers({ view }: { readonly view: WorkersView }) {
  const failed = view.workers.filter(({ state }) => state === "failed");
  const paused = view.workers.filter(({ state }) => state === "paused");
  const state = failed.length > 0
    ? `${failed.length} failed`
    : paused.length > 0
    ? `${paused.length} paused`
    : "none failed";
  return (
    <Section
      id="workers"
      title="Workers"
      small={`${counted(view.workers.length, "background worker")}, ${state}`}
    >
      <p class="soft block-end">
        A paused worker stays paused until you resume it or restart the node.
      </p>
      <Table
        label="List of workers"
        look="table-stack table-act table-workers"
        columns={["Worker", "State", "Progress", "Last error", ["Action", "sr"]]}
      >
        {view.workers.map((worker) => <WorkerRow worker={worker} now={view.now} />)}
      </Table>
    </Section>
  );
}

function WorkerRow({ worker, now }: { readonly worker: WorkerSnapshot; readonly now: number }) {
  const verb = worker.state === "paused" ? "resume" : "pause";
  const [sign, tone] = marks[worker.state];
  return (
    <tr>
      <td>{worker.name}</td>
      <td>
        <span class="copies">
          <Glyph sign={sign} tone={tone} />
          {worker.state}
        </span>
      </td>
      <td class="soft">{worker.progress === "" ? "nothing to do" : withTimes(worker.progress)}</td>
      <td class={worker.lastError === null ? "soft hide-s" : "soft"}>
        {worker.lastError === null ? <span class="quiet">none</span> : (
          <>
            <span class="only-s">last error:</span> {worker.lastError}{" "}
            {worker.lastErrorAt !== null && (
              <span class="quiet">
                <Ago at={worker.lastErrorAt} now={now} />
              </span>
            )}
          </>
        )}
      </td>
      <td class="num">
        <Form {...buttonForm(workerForm, { worker: worker.name, verb })} look="">
          <button type="submit" class="btn btn-bare" aria-label={`${verb} ${worker.name}`}>
            {capital(verb)}
          </button>
        </Form>
      </td>
    </tr>
  );
}
