// The list of keys. People find keys by how they begin.

import { formatSize } from "../../../shared/base/units.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { keyHref, type KeysView } from "./key_view.ts";
import { Ago, Command } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { counted } from "../base/words.ts";
import { SearchField } from "../base/fields.tsx";

/** The whole page. */
export function KeysPage({ view, frame }: PageProps<KeysView>) {
  const { items, cursor, next, prefix, now } = view;
  const some = next === null && cursor === null ? "" : " shown here";
  return (
    <Page view={frame} title="Key-value store" page="keys">
      <Head
        title={`${items.length === 0 ? "No keys" : counted(items.length, "key")}${some}.`}
        says={view.stale
          ? "Some nodes did not respond, so keys may be missing."
          : "The key-value store keeps small values for programs. Changes are visible on " +
            "every node immediately."}
      />
      <search>
        <form class="tools block-s" action="/ui/keys">
          <SearchField
            label="Key prefix"
            name="prefix"
            value={prefix}
            placeholder="Key prefix …"
            maxlength={1024}
          />
          <button type="submit" class="btn">Search</button>
          {prefix !== "" && <a class="btn btn-bare" href="/ui/keys">All keys</a>}
        </form>
      </search>
      {items.length === 0 && prefix === "" && <Command text="deno task cli kv set lamp on" />}
      {items.length > 0 && (
        <Table
          label="Key-value store"
          look="table-stack table-keys"
          columns={["Key", ["Type", "hide-s"], ["Size", "num"], ["Changed", "num"]]}
        >
          {items.map(({ key, type, size, modifiedAt }) => (
            <tr>
              <td class="name clip">
                <a href={keyHref(key)} title={key}>{key}</a>
              </td>
              <td class="hide-s">{type}</td>
              <td class="num">{formatSize(size)}</td>
              <td class="num">
                <Ago at={modifiedAt} now={now} />
              </td>
            </tr>
          ))}
        </Table>
      )}
      <div class="tools block-s">
        {cursor !== null && <a class="btn" href={hrefOf(prefix, null)}>First page</a>}
        {next !== null && <a class="btn" href={hrefOf(prefix, next)}>Next page</a>}
      </div>
    </Page>
  );
}

function hrefOf(prefix: string, cursor: string | null): string {
  return `/ui/keys?${new URLSearchParams({ prefix, ...(cursor === null ? {} : { cursor }) })}`;
}
