// The part of the "Space" page that divides the files by who stored them.

import { formatSize } from "../../../shared/base/units.ts";
import { authorName, tokenAuthor } from "../../../shared/jobs/undo/authors.ts";
import { bar } from "../../charts/bar.ts";
import { Picture, Section } from "../base/picture.tsx";
import { authorText, counted } from "../base/words.ts";
import type { SpaceView } from "./space_view.ts";

const peopleMax = 12;

/** The list, whose rows add up to the category "Files". */
export function SpaceByPerson(
  { view: { authors, people, folders } }: { readonly view: SpaceView },
) {
  const sum = (some: readonly { readonly bytes: number }[]) =>
    some.reduce((all, { bytes }) => all + bytes, 0);
  // The keys of all programs share one name, and so one row.
  const all = [...Map.groupBy(authors, ({ author }) => authorName(author || tokenAuthor))]
    .map(([author, some]) => ({ name: authorText(author, people), bytes: sum(some) }))
    .sort((one, other) => other.bytes - one.bytes);
  const rest = all.slice(peopleMax);
  const rows = all.slice(0, peopleMax)
    .concat(rest.length > 0 ? [{ name: counted(rest.length, "other"), bytes: sum(rest) }] : []);
  const largest = Math.max(...rows.map(({ bytes }) => bytes));
  return (
    <Section
      id="by-person"
      title="By person"
      small="Current files, by who stored them"
      {...folders.length === 0 && { look: "" }}
    >
      <ul class="folder-sizes">
        {rows.map(({ name, bytes }) => (
          <li>
            <span class="clip">{name}</span>
            <span class="num">{formatSize(bytes)}</span>
            <Picture
              svg={bar(
                { held: Math.ceil(bytes / largest * 1_000) },
                { label: `${name}: ${formatSize(bytes)}` },
              )}
            />
          </li>
        ))}
      </ul>
    </Section>
  );
}
