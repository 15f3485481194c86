// One file set. While it fills, the page shows which members are missing. When it is complete, the
// page shows the root, and for any member the way of its proof. A script checks the proof in the
// browser (web/tab/check.ts). Without it, the picture is there all the same.

import { formatSize } from "../../../shared/base/units.ts";
import { places } from "../../charts/places.ts";
import { proofKey, proofPath, type ProofStep } from "../../charts/proof.ts";
import { InputField, TextField } from "../base/fields.tsx";
import { buttonForm } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";
import { Crumbs, Head, Live, Page, type PageProps } from "../base/frame.tsx";
import { Command, Glyph, MaybeOld, Picture, Refusal, Section } from "../base/picture.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { AddMembers } from "./set_forms.tsx";
import { memberHref, type MemberView, setHref, type SetView } from "./set_view.ts";
import { counted, listed, whole } from "../base/words.ts";

/** Ranges of missing indexes that are written out. */
const rangesMax = 24;
const digitsShown = 8;

/** "Delete set". */
export const deleteSetForm = {
  action: "/ui/forms/sets/delete",
  subject: ["id"],
  fields: {},
} as const satisfies FormSpec;

/** The whole page. */
export function SetPage({ view, frame }: PageProps<SetView>) {
  const { set, member, script } = view;
  const scripts = member === null || script === undefined ? [] : [script];
  return (
    <Page view={frame} title={set.id} page="sets" scripts={scripts}>
      <Refusal text={view.refusal} />
      {set.root === null
        ? (
          <Live part={setHref(set.id).replace("/ui/", "/ui/part/")}>
            <SetPart view={view} />
          </Live>
        )
        : <SetPart view={view} />}
      {set.root === null
        ? <AddMembers frame={frame} id={set.id} max={view.missing.length} />
        : <Members view={view} />}
      <div class="acts block">
        <a class="btn btn-risk" href="#delete" data-sheet="delete">Delete…</a>
      </div>
      <FormSheet
        id="delete"
        form={buttonForm(deleteSetForm, { id: set.id })}
        title={`Delete ${set.id}?`}
        says={"The set disappears at once, on every node, and cannot be restored. Its members are " +
          "deleted later, if no file or other set uses them."}
        deed="Delete set"
        risky
      />
    </Page>
  );
}

/** The state of the set: the part that a poll replaces while it fills. */
export function SetPart({ view }: { readonly view: SetView }) {
  const { set, missing } = view;
  const { id, count, present, root } = set;
  const above = <Crumbs href="/ui/sets" group="Sets" here={id} />;
  if (root !== null) {
    return (
      <>
        <Head
          above={above}
          title={`${id} is complete: ${counted(count, "member")}.`}
          says="Its Merkle root covers all members and their order. Anyone who has the root can verify each member."
        />
        {view.stale && <MaybeOld what="version" />}
        <Command text={root} />
      </>
    );
  }
  const lacking = count - present;
  return (
    <>
      <Head
        above={above}
        title={`${id} is waiting for ${whole(lacking)} of ${counted(count, "member")}.`}
        says="The Merkle root and the proofs are computed when the last member arrives."
      />
      {view.stale && <MaybeOld what="version" />}
      <Picture
        svg={places({
          count,
          missing,
          more: lacking > missing.length,
          label: `${whole(present)} of ${counted(count, "member")} uploaded`,
        })}
      />
      <Section id="missing" title="Missing" small={counted(lacking, "member")} look="block-s">
        <p>{lacking === 1 ? "Member" : "Members"} {missingWords(missing, lacking)}</p>
        {lacking > missing.length && (
          <p class="caption block-s">
            Missing members after member {whole(missing.at(-1) ?? 0)}{" "}
            are not listed yet, so the chart shows only a line there.
          </p>
        )}
      </Section>
    </>
  );
}

/** `3 to 7, 12 and 20`. */
function missingWords(missing: readonly number[], lacking: number): string {
  const ranges: { from: number; to: number }[] = [];
  for (const index of missing) {
    const last = ranges.at(-1);
    if (last !== undefined && last.to === index - 1) last.to = index;
    else ranges.push({ from: index, to: index });
  }
  const shown = ranges.slice(0, rangesMax);
  const named = shown.reduce((sum, { from, to }) => sum + to - from + 1, 0);
  const words = shown.map(({ from, to }) =>
    from === to ? whole(from) : `${whole(from)} to ${whole(to)}`
  );
  return `${listed([...words, ...(named < lacking ? [`${whole(lacking - named)} more`] : [])])}.`;
}

function Members({ view }: { readonly view: SetView }) {
  const { set: { id, count }, member } = view;
  return (
    <Section
      id="member"
      title="A member and its proof"
      small={member === null ? undefined : formatSize(member.size)}
    >
      <form class="tools" action="/ui/set#member">
        <input type="hidden" name="id" value={id} />
        <label class="field-line">
          <span>Member</span>
          <input
            class="input"
            type="number"
            name="index"
            min={0}
            max={count - 1}
            required
            value={String(member?.index ?? 0)}
          />
        </label>
        <button class="btn" type="submit">Show</button>
        {member !== null && (
          <a class="btn btn-bare" href={memberHref(id, member.index)} download>
            Download with proof
          </a>
        )}
      </form>
      {member !== null && <Proof view={view} member={member} />}
    </Section>
  );
}

function Proof({ view, member }: { readonly view: SetView; readonly member: MemberView }) {
  const { set: { id, count, root }, script } = view;
  const { nodes, siblings, index } = member;
  const steps = nodes.map((node, level): ProofStep => {
    const sibling = siblings[level];
    const text = level === 0 ? `member ${whole(index)}` : short(node);
    if (sibling === undefined) {
      return { node: nodes.length === 1 ? `root, ${text}` : `root ${text}` };
    }
    return { node: text, sibling: { text: short(sibling.hash), isLeft: sibling.isLeft } };
  });
  const proof = { index, treeSize: count, proof: siblings.map(({ hash }) => hash) };
  const asked = counted(siblings.length, "hash");
  return (
    <div class="cols cols-proof">
      <div>
        <Picture
          svg={proofPath(
            steps,
            `The path from member ${index} to the Merkle root, using ${asked} from the proof`,
          )}
        />
      </div>
      <div>
        <p
          id="checked"
          class="said"
          role="status"
          data-proof={JSON.stringify(proof)}
          data-root={root}
          data-size={String(member.size)}
          data-member={memberHref(id, index)}
        >
          <Glyph sign="looking" tone="off" />{" "}
          <span>
            {script === undefined
              ? "This node cannot send the script that checks the proof."
              : "A script checks the proof in this browser."}
          </span>
        </p>
        <button class="btn block-s" type="button" data-check hidden>
          Download {formatSize(member.size)} and check
        </button>
        <div class="stack block-s needs-script">
          <InputField label="Check your own file as this member" type="file" id="own-file" />
          <TextField label="Check against a root that you trust" id="own-root" placeholder="0x…" />
        </div>
        <p class="caption block-s">
          Each pair of hashes is combined into the one above it. The member and {asked}{" "}
          are enough to compute the root, however many members there are. If it matches the root
          that you trust, the member is unchanged.
        </p>
        <ul class="legend block-s">
          <li>
            <Picture svg={proofKey("own")} />
            computed from the member
          </li>
          <li>
            <Picture svg={proofKey("given")} />
            a hash from the proof
          </li>
        </ul>
      </div>
    </div>
  );
}

function short(hash: string): string {
  return hash.slice(2, 2 + digitsShown);
}
