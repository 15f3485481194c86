// The list of file sets, with the state of each: its root, or how many members are missing.

import { bar } from "../../charts/bar.ts";
import { Head, Live, Page, type PageProps } from "../base/frame.tsx";
import { Ago, Picture } from "../base/picture.tsx";
import { NewSet } from "./set_forms.tsx";
import { setHref, type SetRow, type SetsView } from "./set_view.ts";
import { Table } from "../base/table.tsx";
import { agreeing, counted, whole } from "../base/words.ts";

/** The whole page. */
export function SetsPage({ view, frame }: PageProps<SetsView>) {
  return (
    <Page view={frame} title="Sets" page="sets">
      <Live part={hrefOf(view, view.cursor, "/ui/part/sets")} seconds={5}>
        <SetsPart view={view} />
      </Live>
      <NewSet frame={frame} />
    </Page>
  );
}

/** The part that a poll replaces. */
export function SetsPart({ view }: { readonly view: SetsView }) {
  const { items, cursor, next, prefix } = view;
  if (items.length === 0) return <NoSets prefix={prefix} />;
  const filling = items.filter(({ root }) => root === null).length;
  const some = next === null && cursor === null ? "" : " shown here";
  return (
    <>
      <Head
        title={`${counted(items.length, "file set")}${some}.`}
        says={filling === 0
          ? "All sets are complete, so every member has a Merkle proof."
          : `${whole(filling)} ${agreeing(filling, "is")} waiting for more members.`}
      />
      <Table
        label="File sets"
        look="table-stack"
        columns={[
          "Set",
          ["Uploaded", "hide-s"],
          ["Members", "num"],
          "Root",
          ["Changed", "num"],
        ]}
      >
        {items.map((set) => <Row set={set} now={view.now} />)}
      </Table>
      <div class="tools block-s">
        {cursor !== null && <a class="btn" href={hrefOf(view, null)}>First page</a>}
        {next !== null && <a class="btn" href={hrefOf(view, next)}>Next page</a>}
      </div>
    </>
  );
}

function hrefOf({ prefix }: SetsView, cursor: string | null, path = "/ui/sets"): string {
  const fields = Object.entries({ prefix, cursor: cursor ?? "" });
  const given = new URLSearchParams(fields.filter(([, value]) => value !== ""));
  return given.size === 0 ? path : `${path}?${given}`;
}

function Row({ set, now }: { readonly set: SetRow; readonly now: number }) {
  const { id, count, present, root } = set;
  const share = present / count * 1_000;
  return (
    <tr>
      <td class="name clip">
        <a href={setHref(id)} title={id}>{id}</a>
      </td>
      <td class="hide-s bars">
        <Picture
          svg={bar(root === null ? { wanted: share } : { held: 1_000 }, {
            thin: true,
            label: `${whole(present)} of ${counted(count, "member")}`,
          })}
        />
      </td>
      <td class="num">
        {root === null ? `${whole(present)} of ${whole(count)}` : whole(count)}
      </td>
      <td>
        {root === null
          ? <span class="is-wanted tone">filling</span>
          : <code title={root}>{root.slice(0, 14)}…</code>}
      </td>
      <td class="num">
        <Ago at={set.modifiedAt} now={now} />
      </td>
    </tr>
  );
}

function NoSets({ prefix }: { readonly prefix: string }) {
  if (prefix !== "") {
    return (
      <div class="empty">
        <h1>No set begins with “{prefix}”.</h1>
        <a class="btn" href="/ui/sets">All sets</a>
      </div>
    );
  }
  return (
    <Head
      title="No file sets yet."
      says="A set has a fixed number of members. Once all are uploaded, each one is served with a proof that nobody has changed, added or swapped a member."
    />
  );
}
