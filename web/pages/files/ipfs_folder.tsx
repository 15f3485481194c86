// The list of a folder under /ipfs. Strangers may see it (--public), so it needs no other file and
// shows nothing of the pool.

import { formatSize } from "../../../shared/base/units.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { LonePage } from "../base/lone_page.tsx";

const style = "body{font:16px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:60rem;" +
  "padding:0 1rem;color-scheme:light dark}h1{font-size:1.2rem;overflow-wrap:anywhere}" +
  "td{padding:.2rem 1rem .2rem 0;overflow-wrap:anywhere}td:last-child{white-space:nowrap}";

export interface FolderView {
  readonly title: string;
  readonly items: readonly { readonly name: string; readonly totalBytes: number }[];
  /** Whether the folder has more names than the list. */
  readonly cut: boolean;
  readonly hasParent: boolean;
}

/** The whole page. Links are relative, so its address must end with a slash. */
export function FolderPage({ title, items, cut, hasParent }: FolderView) {
  return (
    <LonePage title={title} style={style}>
      <h1>{title}</h1>
      <table>
        {hasParent && (
          <tr>
            <td>
              <a href="../">parent folder</a>
            </td>
            <td></td>
          </tr>
        )}
        {items.map(({ name, totalBytes }) => (
          <tr>
            <td>
              <a href={`./${urlComponent(name)}`}>{name}</a>
            </td>
            <td>{formatSize(totalBytes)}</td>
          </tr>
        ))}
      </table>
      {items.length === 0 && <p>This folder is empty.</p>}
      {cut && (
        <p>
          This list is truncated. To download everything as a CAR file, add ?format=car to this
          address.
        </p>
      )}
    </LonePage>
  );
}
