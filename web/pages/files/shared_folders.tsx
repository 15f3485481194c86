// "Shared with me": the folders that a member reaches besides their own.

import { pauseText } from "../../../shared/access/people/pause_reasons.ts";
import { formatSize } from "../../../shared/base/units.ts";
import type { FolderRow } from "../../../shared/names/folder_level.ts";
import type { Access } from "../../../shared/access/people/rights.ts";
import { accessWords } from "../../../shared/words/people_words.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { When } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { authorText, type People } from "../base/words.ts";
import { filesHref, folderTitle } from "./file_list.tsx";
import { Search } from "./files.tsx";
import { Icon } from "./photo_grid.tsx";
import { FormNotice } from "../base/form.tsx";

export interface SharedView {
  readonly now: number;
  /** `owner` is the user in whose folder it lies. */
  readonly folders:
    readonly (FolderRow & { readonly access: Access; readonly owner: string | undefined })[];
  /** The folders whose deletion has paused the visitor's access. */
  readonly paused: readonly string[];
  /** The folders that are listed for the first time. */
  readonly unseen: readonly string[];
  readonly people: People;
}

/** The whole page. */
export function SharedPage({ view, frame }: PageProps<SharedView>) {
  const { folders, paused, people, now } = view;
  return (
    <Page view={frame} title="Shared with me" page="shared" look="files">
      <Head title="Shared with me" />
      <FormNotice frame={frame} />
      {folders.length + paused.length === 0
        ? (
          <div class="empty">
            <h2>Nobody has shared a folder with you yet.</h2>
            <p>Folders that other users or an admin share with you appear here.</p>
          </div>
        )
        : (
          <>
            <div class="file-tools">
              <Search prefix="" query="" />
            </div>
            <Table
              label="Shared folders"
              look="table-stack table-shared"
              columns={["Name", "From", "Permission", ["Size", "num"], ["Changed", "num"], "By"]}
            >
              {folders.map(({ prefix, owner, access, bytes, isPartial, changedAt, by }) => (
                <tr>
                  <td class="name clip">
                    <Icon name={`${prefix}/`} />
                    <a class="folder" href={filesHref({ prefix })} title={prefix}>
                      {folderTitle(prefix, undefined)}
                    </a>
                    {view.unseen.includes(prefix) && <span class="badge">new</span>}
                  </td>
                  <td class="clip by-cell">
                    {owner === undefined ? "the team" : authorText(owner, people)}
                  </td>
                  <td class="nowrap">{accessWords[access]}</td>
                  <td class="num hide-s">{isPartial && "≥ "}{formatSize(bytes)}</td>
                  <td class="num">{changedAt > 0 && <When at={changedAt} now={now} />}</td>
                  <td class="clip by-cell hide-s">{authorText(by, people)}</td>
                </tr>
              ))}
              {paused.map((prefix) => (
                <tr class="quiet">
                  <td class="name clip" title={prefix}>
                    <Icon name={`${prefix}/`} />
                    {folderTitle(prefix, undefined)}
                  </td>
                  <td colspan={5}>{pauseText({ pausedBy: "folder-deleted" })}</td>
                </tr>
              ))}
            </Table>
          </>
        )}
    </Page>
  );
}
