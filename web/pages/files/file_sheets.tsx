// The actions for a file, as sheets. Each one explains what will happen, and ends with a button
// that names the action.

import { formatSize } from "../../../shared/base/units.ts";
import { formText } from "../../../shared/upkeep/policies/form.ts";
import { InputField } from "../base/fields.tsx";
import { Sheet } from "../base/sheet.tsx";
import { baseOf, counted } from "../base/words.ts";
import type { FileView } from "../base/file_view.ts";

/** All sheets of a file. */
export function FileSheets({ file, nodes, home }: FileView) {
  const isMember = home !== undefined;
  const given = { name: file.name, cid: file.cid };
  const form = formText({ need: file.need, replicas: file.replicas.wanted });
  return (
    <>
      <Sheet
        id="rename"
        action="/ui/file/rename"
        title={`Rename ${file.name}?`}
        says="Only the name changes; no data moves. The new name must not be in use."
        given={given}
        deed="Rename"
      >
        <NameField label="New name" value={file.name} />
      </Sheet>
      <Sheet
        id="copy"
        action="/ui/file/copy"
        title={`Copy ${file.name}?`}
        says="The new file uses no extra space until you change one of the two files."
        given={given}
        deed="Copy"
      >
        <NameField label="Name of the copy" value={copyName(file.name)} />
      </Sheet>
      {!isMember && (
        <Sheet
          id="copies"
          action="/ui/file/copies"
          title={`How many copies of ${baseOf(file.name)}?`}
          says={"Each copy or shard is on a different node, in a different zone if possible. The " +
            `pool has ${counted(nodes.size, "node")}.`}
          given={given}
          deed="Change"
        >
          <InputField
            label="Copies or erasure code, such as 3 or 4+2"
            name="replicas"
            pattern="[1-9]|[2-8]\+[1-4]"
            title="1 to 9 copies, or a code from 2+1 to 8+4"
            required
            value={form}
          />
        </Sheet>
      )}
      <Sheet
        id="delete"
        action="/ui/file/delete"
        title={`Delete ${file.name}?`}
        says={`The file (${formatSize(file.size)}) moves to the trash. ` +
          "You can restore it from there until it expires."}
        given={given}
        deed="Delete"
        risky
      />
    </>
  );
}

function NameField({ label, value }: { readonly label: string; readonly value: string }) {
  return (
    <InputField
      label={label}
      name="as"
      required
      maxlength={1024}
      value={baseOf(value)}
      autocomplete="off"
    />
  );
}

/** The name that a copy of a file gets by default: `a/b.txt` becomes `a/b copy.txt`. */
export function copyName(name: string): string {
  const slash = name.lastIndexOf("/") + 1;
  const dot = name.lastIndexOf(".");
  return dot > slash ? `${name.slice(0, dot)} copy${name.slice(dot)}` : `${name} copy`;
}
