// The forms that run an order to a node, below its plan.

import * as v from "valibot";
import { wholeNumber } from "../../base/field_shapes.ts";
import { Checkbox, SelectField } from "../../base/fields.tsx";
import type { BoundForm } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

export const orderKinds = ["leave", "stop", "kill", "resize", "forget"] as const;
export type OrderKind = typeof orderKinds[number];

const fields = {
  force: v.boolean(),
  erase: v.boolean(),
  downtime: wholeNumber({ min: 1_000, max: 86_400_000, empty: undefined }),
  size: v.string(),
  /** The size whose plan the page showed. It lags behind `size` while the user types. */
  planned: v.string(),
} as const;

/** The form of an order. Its page shows only the fields that apply to that order. */
export function orderForm(kind: OrderKind) {
  return { action: `/ui/forms/nodes/${kind}`, subject: ["node"], fields } as const;
}

export type OrderForm = BoundForm<ReturnType<typeof orderForm>>;

/** "Show the plan" in the form of a resize. */
export const resizePlanForm = {
  action: "/ui/forms/nodes/plan-resize",
  subject: ["node"],
  onlyReads: true,
  ignores: ["force", "planned"],
  fields: { size: v.string() },
} as const satisfies FormSpec;

interface DeedProps {
  readonly form: OrderForm;
  readonly kind: OrderKind;
  readonly label: string;
  /** Whether the node would obey, at least with force. */
  readonly isPossible: boolean;
  readonly needsForce: boolean;
  readonly isInCluster: boolean;
  readonly canRestart: boolean;
}

/** The options and the button of an order. */
export function Deed(
  { form, kind, label, isPossible, needsForce, isInCluster, canRestart }: DeedProps,
) {
  return (
    <div class="deed">
      {kind === "kill" && (isInCluster
        ? <p>To end the drill, press Start on the node's card.</p>
        : <Downtime form={form} canRestart={canRestart} />)}
      {isPossible && kind === "leave" && (
        <Checkbox {...form.box("erase")}>
          <span>
            <b>Erase its data afterwards.</b>{" "}
            Otherwise its disk keeps a copy of some files. Either way, the node cannot rejoin.
          </span>
        </Checkbox>
      )}
      {isPossible && needsForce && (
        <Checkbox {...form.box("force")}>
          <span>
            Continue anyway:{" "}
            {kind === "forget" ? "I accept the loss of files" : "I understand the risk"}
          </span>
        </Checkbox>
      )}
      <div class="sheet-foot">
        <a class="btn" href="/ui/nodes">Cancel</a>
        <button
          type="submit"
          class={`btn ${kind === "resize" ? "btn-main" : "btn-risk"}`}
          disabled={!isPossible}
        >
          {label}
        </button>
      </div>
    </div>
  );
}

function Downtime({ form, canRestart }: Pick<DeedProps, "form" | "canRestart">) {
  const times = [
    [60_000, "By itself, after 1 minute"],
    [900_000, "By itself, after 15 minutes"],
    [3_600_000, "By itself, after 1 hour"],
    [86_400_000, "By itself, after 1 day"],
  ] as const;
  const options = [...canRestart ? times : [], ["", "Manually, on its machine"]] as const;
  return (
    <>
      <SelectField label="Start it again" {...form.text("downtime")} options={options} />
      <p class="caption block-end">
        {canRestart
          ? "If you choose a time, you can also start it earlier from the Nodes page."
          : "This node cannot restart by itself."}
      </p>
    </>
  );
}
