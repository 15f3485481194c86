// Chooses a node's capacity: a slider over the sizes that are possible, and a field for any size.
// The plan below follows the field. Without script there is the field, and a button for the plan.

import { formatSize } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { FieldRefusal } from "../../base/fields.tsx";
import { type OrderForm, resizePlanForm } from "./order_forms.tsx";

interface SizeChoiceProps {
  readonly form: OrderForm;
  readonly node: NodeSnapshot;
  /** The size that has a plan. */
  readonly bytes: number | null;
  /** In bytes, ascending, with the present size; empty if the node does not tell. */
  readonly steps: readonly number[];
}

/** The field is part of the order's form, so that "Resize" applies the size that it shows. */
export function SizeChoice({ form, node, bytes, steps }: SizeChoiceProps) {
  const [present, size] = [formatSize(node.capacity), form.text("size")];
  const labels = steps.map(formatSize);
  return (
    <div
      class="sizes"
      hx-get={`/ui/node?${new URLSearchParams({ node: node.id, order: "resize" })}`}
      hx-include=".sizes [name=size]"
      hx-trigger="input delay:400ms"
      hx-sync="this:replace"
      hx-select="#plan"
      hx-target="#plan"
      hx-swap="outerHTML"
    >
      <div class="tools">
        <label class="field-line">
          <span>New size</span>
          <input class="input size" {...size} required />
        </label>
        {/* Enter presses a form's first button, and must not skip the plan. */}
        <button type="submit" class="sr" formaction={resizePlanForm.action} tabindex={-1}>
          Show the plan
        </button>
        <span class="soft">now {present}, of which {formatSize(node.used)} are used</span>
        <noscript>
          <button type="submit" class="btn" formaction={resizePlanForm.action}>
            Show the plan
          </button>
        </noscript>
        <FieldRefusal {...size} />
      </div>
      {steps.length > 1 && (
        <>
          <input
            type="range"
            aria-label="Possible sizes"
            aria-valuetext={size.value}
            max={steps.length - 1}
            value={Math.max(0, steps.findLastIndex((step) => step <= (bytes ?? node.capacity)))}
            data-sizes={labels.join()}
            data-script
            hidden
          />
          <div class="split soft">
            <span>{labels[0]}</span>
            <span>{labels.at(-1)}</span>
          </div>
        </>
      )}
    </div>
  );
}
