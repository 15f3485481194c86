// "Add a disk": the command that adds a disk to a machine.

import { formatSize } from "../../../../shared/base/units.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { StartCommand } from "../../../../shared/upkeep/admin/node_calls.ts";
import { refusalAttributes, SelectField, TextField } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Section } from "../../base/picture.tsx";
import { RestartCommand, restartSteps } from "./restart_command.tsx";

/** How to add a disk of `bytes` to the machine of the node `name`. */
export interface DiskPlan extends StartCommand {
  readonly name: string;
  readonly bytes: number;
}

interface AddDiskView {
  readonly form: Readonly<Record<"node" | "folder" | "size", string>>;
  readonly nodes: readonly NodeSnapshot[];
  readonly plan: DiskPlan | null;
  readonly refusal: { readonly field: string; readonly text: string } | null;
}

/** Asks for the machine, folder and size, and then shows the steps. */
export function AddDiskPage({ view, frame }: PageProps<AddDiskView>) {
  const { form, nodes, plan, refusal } = view;
  const field = (name: keyof typeof form) => ({
    name,
    value: form[name],
    ...refusal?.field === name && refusalAttributes(refusal.text),
  });
  return (
    <Page view={frame} title="Add a disk" page="nodes" look="narrow">
      <Head
        above={<Crumbs href="/ui/nodes" group="Nodes" here="Add a disk" />}
        title="Add a disk to a machine."
        says="Each disk runs as a separate node, so that it can fail without affecting the others."
      />
      <form action="/ui/node/disk" class="stack">
        <div class="fields">
          <SelectField
            label="On the same machine as"
            {...field("node")}
            options={nodes.map(({ id, name }) => [id, name] as const)}
          />
          <TextField
            label="Space to use"
            {...field("size")}
            placeholder="4TB"
            required
          />
        </div>
        <TextField
          label="New, empty folder on the disk"
          {...field("folder")}
          placeholder="/mnt/disk2/skyring"
          required
        />
        <div class="acts">
          <button type="submit" class="btn btn-main">Show the steps</button>
        </div>
      </form>
      {plan && <Steps plan={plan} />}
    </Page>
  );
}

function Steps({ plan }: { readonly plan: DiskPlan }) {
  const { name, kind, bytes } = plan;
  return (
    <Section id="steps" title={`On ${name}'s machine`} look="block-s stack">
      <p>
        <b>1. Mount the disk</b>{" "}
        so that it is available after every boot, and let the node's user write to the folder.
      </p>
      <p>
        <b>2. Restart with all folders.</b>{" "}
        {kind === "container" && "Add a volume for the new folder. "}
        {restartSteps[kind]}
      </p>
      <RestartCommand {...plan} />
      <p>
        <b>3. {kind === "container" ? "Publish" : "Open"} the next ports.</b>{" "}
        Each further disk adds 1 to every port number. With the default ports, the second uses 8081
        and 10091.
      </p>
      <p>
        The new node then appears under <a href="/ui/nodes">Nodes</a>, with {formatSize(bytes)}.
      </p>
    </Section>
  );
}
