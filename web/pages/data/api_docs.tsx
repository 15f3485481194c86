// The HTTP API as a page to read: every operation with its parameters, its body and its answer.

import { type FrameView, Head, Page } from "../base/frame.tsx";
import { Table } from "../base/table.tsx";
import { shellWord } from "../../../shared/base/shell.ts";
import { withCode } from "../base/picture.tsx";

/** One operation in words. */
export interface DocsOperation {
  readonly method: string;
  readonly path: string;
  readonly summary: string;
  readonly paragraphs: readonly string[];
  readonly rows: readonly DocsRow[];
}

/** A parameter, or a field of a body or an answer. */
export interface DocsRow {
  /** "path", "query", "header", "body", or the statuses of an answer. */
  readonly place: string;
  readonly name: string;
  readonly type: string;
}

/** All operations, in groups with a heading. */
export type DocsView = readonly {
  readonly name: string;
  readonly operations: readonly DocsOperation[];
}[];

/** The whole page. */
export function ApiDocsPage(
  { groups, base, frame }: {
    readonly groups: DocsView;
    /** The address of this node or gateway. */
    readonly base: string;
    readonly frame: FrameView;
  },
) {
  const address = `${base}/api/files/notes/a.txt`;
  const example = `curl -H "Authorization: Bearer TOKEN" -T a.txt ${shellWord(address)}`;
  return (
    <Page view={frame} title="HTTP API" page={null}>
      <Head
        title="The HTTP API."
        says={
          <>
            This reference is also available as{" "}
            <a href="/api/openapi.json">OpenAPI 3.1</a>. Errors are problem documents with a{" "}
            <code>code</code>. The admin token is in the file <code>token</code>{" "}
            of a node's data folder.
          </>
        }
      />
      <pre class="mono"><code>{example}</code></pre>
      {groups.map(({ name, operations }) => (
        <section class="block" aria-label={name}>
          <h2 class="rule">{name}</h2>
          {operations.map((operation) => <Operation operation={operation} />)}
        </section>
      ))}
    </Page>
  );
}

function Operation({ operation }: { readonly operation: DocsOperation }) {
  const { method, path, summary, paragraphs, rows } = operation;
  return (
    <details class="block-s">
      <summary>
        <code>{method} {path}</code> {withCode(summary)}
      </summary>
      {paragraphs.map((text) => <p>{withCode(text)}</p>)}
      {rows.length > 0 && (
        <Table
          label={`${method} ${path}`}
          columns={["Where", "Name", "Type"]}
        >
          {rows.map(({ place, name, type }) => (
            <tr>
              <td>{place}</td>
              <td>
                <code>{name}</code>
              </td>
              <td>{type}</td>
            </tr>
          ))}
        </Table>
      )}
    </details>
  );
}
