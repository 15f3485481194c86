// Earlier versions of a file: what it was, until when, and a button that brings a version back.

import { formatSize } from "../../../shared/base/units.ts";
import { bytesHref } from "./file_list.tsx";
import { Ago } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { authorText, counted, exactTime, sinceText } from "../base/words.ts";
import type { FileView } from "../base/file_view.ts";
import { buttonForm, Form } from "../base/form.tsx";
import { restoreVersionForm } from "./file_forms.ts";

/** The section of the file's page; nothing when the file has no earlier version. */
export function Versions({ file: { name, cid }, versions, now, people, mayWrite }: FileView) {
  if (versions.length === 0) return null;
  return (
    <section class="block" id="versions" aria-labelledby="versions-h">
      <h2 class="rule" id="versions-h">{counted(versions.length, "earlier version")}</h2>
      <Table
        label="Earlier versions"
        look="table-act"
        columns={[
          "Stored",
          ["Replaced", "num"],
          ["Size", "num"],
          ["Expires in", "num hide-s"],
          ["Action", "sr"],
        ]}
      >
        {versions.map((version) => (
          <tr>
            <td>
              <a href={`${bytesHref(name)}?version=${version.cid}`}>
                {exactTime(version.writtenAt)}
              </a>
              {version.by && ` by ${authorText(version.by, people)}`}
            </td>
            <td class="num">
              <Ago at={version.replacedAt} now={now} />
            </td>
            <td class="num">{formatSize(version.size)}</td>
            <td class="num hide-s">{sinceText(version.keptUntil - now)}</td>
            <td class="num">
              {mayWrite && (
                <Form
                  {...buttonForm(restoreVersionForm, {
                    name,
                    cid: version.cid,
                    current: cid,
                    replicas: String(version.replicas),
                  })}
                  look=""
                >
                  <button
                    type="submit"
                    class="btn"
                    aria-label={`Restore the version of ${exactTime(version.writtenAt)}`}
                  >
                    Restore
                  </button>
                </Form>
              )}
            </td>
          </tr>
        ))}
      </Table>
    </section>
  );
}
