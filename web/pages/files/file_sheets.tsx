// The actions for a file, as sheets. Each one explains what will happen, and ends with a button
// that names the action.

import { formatSize } from "../../../shared/base/units.ts";
import { formText } from "../../../shared/upkeep/policies/form.ts";
import { InputField } from "../base/fields.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { bare, baseOf, splitExtension } from "../../../shared/base/paths.ts";
import { counted } from "../base/words.ts";
import type { FileView } from "../base/file_view.ts";
import { bindForm, type BoundField, buttonForm } from "../base/form.tsx";
import { type Shown } from "../base/form_spec.ts";
import { type PageProps } from "../base/frame.tsx";
import { copiesForm, copyFileForm, deleteFileForm, renameFileForm } from "./file_forms.ts";

/** All sheets of a file. */
export function FileSheets({ view: { file, nodes, home }, frame }: PageProps<FileView>) {
  const isMember = home !== undefined;
  const [subject, given] = [{ name: file.name }, { cid: file.cid }];
  const named = (as: string) => ({ subject, given, shown: { as: baseOf(as) } });
  const rename = bindForm(frame, renameFileForm, named(file.name));
  const copy = bindForm(frame, copyFileForm, named(copyName(file.name)));
  const copies = bindForm(frame, copiesForm, { subject, shown: copiesShown(file) });
  return (
    <>
      <FormSheet
        id="rename"
        form={rename.props}
        title={`Rename ${file.name}?`}
        says="Only the name changes; no data moves. The new name must not be in use."
        deed="Rename"
      >
        <NameField label="New name" {...rename.text("as")} />
      </FormSheet>
      <FormSheet
        id="copy"
        form={copy.props}
        title={`Copy ${file.name}?`}
        says="The new file uses no extra space until you change one of the two files."
        deed="Copy"
      >
        <NameField label="Name of the copy" {...copy.text("as")} />
      </FormSheet>
      {!isMember && (
        <FormSheet
          id="copies"
          form={copies.props}
          title={`How many copies of ${baseOf(file.name)}?`}
          says={"Each copy or shard is on a different node, in a different zone if possible. The " +
            `pool has ${counted(nodes.size, "node")}.`}
          deed="Change"
        >
          <InputField
            label="Copies or erasure code, such as 3 or 4+2"
            {...copies.text("replicas")}
            pattern="[1-9]|[2-8]\+[1-4]"
            title="1 to 9 copies, or a code from 2+1 to 8+4"
            required
          />
        </FormSheet>
      )}
      <FormSheet
        id="delete"
        form={buttonForm(deleteFileForm, { ...subject, ...given })}
        title={`Delete ${file.name}?`}
        says={`The file (${formatSize(file.size)}) moves to the trash. ` +
          "You can restore it from there until it expires."}
        deed="Delete"
        risky
      />
    </>
  );
}

/** What the form for the copies shows. */
export function copiesShown({ need, replicas }: FileView["file"]): Shown<typeof copiesForm> {
  return { replicas: formText({ need, replicas: replicas.wanted }) };
}

function NameField(field: BoundField & { readonly label: string }) {
  return <InputField {...field} required maxlength={1024} autocomplete="off" />;
}

/** The name of a copy: `a/b.txt` becomes `a/b copy.txt`, then `a/b copy 2.txt`. */
export function copyName(name: string, number = 1): string {
  const end = bare(splitExtension(name)[0]).length;
  return `${name.slice(0, end)} copy${number === 1 ? "" : ` ${number}`}${name.slice(end)}`;
}
