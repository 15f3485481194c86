// How many nodes vote on each name: a section of the policies' page, and the plan of a change.

import type {
  VotersPlan,
  VotersState,
  Writing,
} from "../../../../shared/upkeep/policies/writing.ts";
import type { VoterCount } from "../../../../shared/cluster/ring/roster.ts";
import { votersRemarks, writingRows } from "../../../../shared/words/policy_words.ts";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Section, TextNotice } from "../../base/picture.tsx";
import { Table } from "../../base/table.tsx";
import { capital } from "../../base/words.ts";
import { withZoneNames, type ZonedNode } from "../../../../shared/cluster/membership/zone_names.ts";
import { buttonForm, Form } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** `count` is 3 or 5. */
export const votersForm = {
  action: "/ui/forms/voters/set",
  subject: ["count"],
  fields: {},
} as const satisfies FormSpec;

/** A change that waits for the operator. */
export interface VotersPlanView {
  readonly count: VoterCount;
  readonly plan: VotersPlan;
  readonly nodes: readonly ZonedNode[];
}

/** The voters as they are, with the changes that the pool can have. */
export function VotersSection(
  { state, nodes }: { readonly state: VotersState; readonly nodes: readonly ZonedNode[] },
) {
  const { count, whyNotFive, writing } = state;
  const hasZones = new Set(nodes.map(({ zone }) => zone)).size > 1;
  const offersThree = count === 5 ||
    (hasZones && writing.voters === 3 && writing.zonesNeeded.length > 0);
  return (
    <Section id="voters" title="Voters" small="the failures that reads and writes tolerate">
      <Table label="Voters" columns={[["Fact", "sr"], ["Now", "sr"]]}>
        {namedRows([writing], nodes).map(([label = "", now]) => (
          <tr>
            <td class="soft">{capital(label)}</td>
            <td>{now}</td>
          </tr>
        ))}
      </Table>
      {votersRemarks(state).map((text) => <p class="caption block-s">{text}.</p>)}
      <div class="acts block-s">
        {count === 3 && whyNotFive === null && (
          <a class="btn" href="/ui/voters/plan?count=5">Use five voters…</a>
        )}
        {offersThree && (
          <a class="btn" href="/ui/voters/plan?count=3">
            {count === 5 ? "Use three voters…" : "Spread the voters over the zones…"}
          </a>
        )}
      </div>
    </Section>
  );
}

function namedRows(states: readonly Writing[], nodes: readonly ZonedNode[]): string[][] {
  return writingRows(states).map((row) => row.map((text) => withZoneNames(text, nodes)));
}

/** The plan of a change, with the button that makes it. */
export function VotersPlanPage({ view: { count, plan, nodes }, frame }: PageProps<VotersPlanView>) {
  const voters = `${count === 5 ? "five" : "three"} voters`;
  return (
    <Page view={frame} title="Voters" page="policies">
      <Head
        above={<Crumbs href="/ui/policies" group="Storage policies" here="voters" />}
        title={`Use ${voters} for each file name?`}
        says="Voters are spread across the pool's zones. No file is moved, and files can be read and written meanwhile."
      />
      {plan.notes.map((text) => <TextNotice sign="fetching" tone="wanted">{text}.</TextNotice>)}
      <div class="block-s">
        <Table label="The plan" columns={[["Fact", "sr"], "Now", "Afterwards"]}>
          {namedRows([plan.before, plan.after], nodes).map(([label = "", now, then]) => (
            <tr>
              <td class="soft">{capital(label)}</td>
              <td>{now}</td>
              <td>{then === now ? then : <b>{then}</b>}</td>
            </tr>
          ))}
        </Table>
      </div>
      <Form {...buttonForm(votersForm, { count: String(count) })} look="acts block-s">
        <button type="submit" class="btn btn-main">Use {voters}</button>
        <a class="btn" href="/ui/policies#voters">Cancel</a>
      </Form>
    </Page>
  );
}
