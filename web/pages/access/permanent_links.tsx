// The permanent links that a suspension, a removal or a revocation leaves working.

import { Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { RevokeListed } from "./link_forms.tsx";

/** A link, and its data set. */
export interface PermanentLink {
  readonly id: string;
  readonly folder: string;
}

/** A section that lists them; nothing if there are none. `survives` names what leaves them. */
export function PermanentLinks(
  { links, survives }: { readonly links: readonly PermanentLink[]; readonly survives: string },
) {
  if (links.length === 0) return null;
  return (
    <Section id="permanent" title="Permanent links" small={`They keep working after ${survives}.`}>
      <Table label="Permanent links" columns={["Data set", ["Revoke", "sr"]]}>
        {links.map(({ id, folder }) => (
          <tr>
            <td class="wraps said">
              <a href={`/ui/links?id=${id}`}>{folder}</a>
            </td>
            <td class="num">
              <RevokeListed link={id} title={folder} />
            </td>
          </tr>
        ))}
      </Table>
    </Section>
  );
}

/** A sentence to append to a dialog's description; "" if there are no such links. */
export function remainingText(links: readonly PermanentLink[]): string {
  if (links.length === 0) return "";
  const folders = [...new Set(links.map(({ folder }) => folder))].join(", ");
  return ` This does not revoke the permanent links to ${folders}; see “Permanent links”.`;
}
