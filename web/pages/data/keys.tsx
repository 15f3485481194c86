// The list of keys, which people find by how they begin, and the form for a new entry.

import * as v from "valibot";
import { formatSize } from "../../../shared/base/units.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { keyHref, type KeysView } from "./key_view.ts";
import { Ago, Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { counted } from "../base/words.ts";
import { FieldRefusal, SearchField, TextField } from "../base/fields.tsx";
import { bindForm, Form, FormNotice } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";

/** Creates an entry with a text value. It never replaces one. */
export const newKeyForm = {
  action: "/ui/forms/entries/create",
  subject: [],
  fields: { key: v.pipe(v.string(), v.nonEmpty("Enter a key")), value: v.string() },
  bytesMax: 1_000_000,
} as const satisfies FormSpec;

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
      >
        {items.length > 0 && <a class="btn" href="#new">New entry</a>}
      </Head>
      <FormNotice frame={frame} />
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
      <NewKey view={view} frame={frame} />
    </Page>
  );
}

function NewKey({ view, frame }: PageProps<KeysView>) {
  const form = bindForm(frame, newKeyForm, { shown: { key: view.prefix } });
  const { value, ...area } = form.text("value");
  return (
    <Section id="new" title="New entry">
      <Form {...form.props} look="stack">
        <TextField label="Key" {...form.text("key")} required />
        <label class="field">
          <span>Value</span>
          {/* Browsers drop a line break at the very beginning. */}
          <textarea class="input" {...area} rows={3} spellcheck={false}>{`\n${value}`}</textarea>
        </label>
        <FieldRefusal {...area} />
        <div class="acts">
          <button type="submit" class="btn btn-main">Create entry</button>
        </div>
      </Form>
    </Section>
  );
}

function hrefOf(prefix: string, cursor: string | null): string {
  return `/ui/keys?${new URLSearchParams({ prefix, ...(cursor === null ? {} : { cursor }) })}`;
}
