// Chooses a node's capacity: a slider over the sizes that are possible, and a field for any size.
// The plan below follows the field. Without script there is the field, and a button for the plan.

import { formatSize } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Hidden } from "../../base/fields.tsx";

interface SizeFormProps {
  readonly node: NodeSnapshot;
  /** As the user typed it; empty at first. */
  readonly size: string;
  /** The same as a number, if it has a plan. */
  readonly bytes: number | null;
  /** In bytes, ascending, with the present size; empty if the node does not tell. */
  readonly steps: readonly number[];
}

/** The form. */
export function SizeForm({ node, size, bytes, steps }: SizeFormProps) {
  const present = formatSize(node.capacity);
  const labels = steps.map(formatSize);
  return (
    <form
      action="/ui/node"
      class="sizes"
      hx-get="/ui/node"
      hx-trigger="input delay:400ms, submit"
      hx-sync="this:replace"
      hx-select="#plan"
      hx-target="#plan"
      hx-swap="outerHTML"
    >
      <Hidden node={node.id} order="resize" />
      <div class="tools">
        <label class="field-line">
          <span>New size</span>
          <input
            class="input size"
            name="size"
            value={size || present}
            required
            autocomplete="off"
          />
        </label>
        <span class="soft">now {present}, of which {formatSize(node.used)} are used</span>
        <noscript>
          <button type="submit" class="btn">Show the plan</button>
        </noscript>
      </div>
      {steps.length > 1 && (
        <>
          <input
            type="range"
            aria-label="Possible sizes"
            aria-valuetext={size || present}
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
    </form>
  );
}
