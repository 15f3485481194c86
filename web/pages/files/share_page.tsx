// The page behind a share link, for people without a token: what the file is, a preview, and the
// download. It contains the style sheet, because no other address answers without a token.

import { raw } from "hono/html";
import { formatSize } from "../../../shared/base/units.ts";
import type { PreviewKind } from "../base/file_view.ts";
import { Head } from "../base/frame.tsx";
import { LonePage } from "../base/lone_page.tsx";
import { CrowdBox, CrowdButtons } from "./crowd_box.tsx";
import { isPictureOrVideo } from "../../../shared/files/file_kind.ts";
import { Icon, PhotoGrid, Tile } from "./photo_grid.tsx";
import { Details, MediaPreview } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { counted, exactTime, plainDownloadAdvice } from "../base/words.ts";
import { shortTrail } from "./trail.ts";
import { isPermanent } from "../../../shared/api/data_set_urls.ts";
import { DataSetCommands, DataSetIdentity, type DataSetView, Readme } from "./data_set_parts.tsx";

/** A file in a list, or a folder, which has no size. */
export interface SharedRow {
  readonly name: string;
  readonly size: number | null;
  readonly href: string;
}

/** The folders between a link's own one and the page. */
type Above = readonly Omit<SharedRow, "size">[];

export interface SharePageView {
  readonly above: Above;
  readonly name: string;
  readonly size: number;
  readonly cid: string;
  readonly expiresAt: number;
  readonly preview: PreviewKind;
  /** Address of the bytes, to show and to download. */
  readonly bytes: string;
  readonly download: string;
  /** The file's full name, if this visitor may keep a copy in the browser. */
  readonly seeds: string | null;
}

/** The whole document. */
export function SharePage(
  { view, crowdScript, isPlainHttp }: {
    readonly isPlainHttp: boolean;
    readonly view: SharePageView;
    /** With it, visitors can download the file from each other. */
    readonly crowdScript?: string | undefined;
  },
) {
  const { name, size, cid, expiresAt } = view;
  // Otherwise each visitor of a crowd would fetch the start of a video over the slow connection.
  const preload = crowdScript ? "none" : "metadata";
  return (
    <LonePage title={name} isHidden>
      <main class="main on-page shared">
        <Head
          above={<Way above={view.above} />}
          title={name}
          says={
            <>
              {formatSize(size)}.{" "}
              <span id={crowdScript && "crowd-expiry"}>
                {lifetimeText(expiresAt)}
              </span>
            </>
          }
        >
          <div class="acts">
            {crowdScript && <CrowdButtons />}
            <a class="btn btn-main" href={view.download} id={crowdScript && "crowd-direct"}>
              Download
            </a>
            {view.seeds !== null && (
              <a class="btn" href={`/ui/tab?${new URLSearchParams({ keep: view.seeds })}`}>
                Seed it from this tab
              </a>
            )}
          </div>
        </Head>
        {isPlainHttp && <p class="caption">{plainDownloadAdvice}</p>}
        {crowdScript && <CrowdBox name={name} cid={cid} size={size} />}
        <MediaPreview kind={view.preview} name={name} source={view.bytes} preload={preload} />
        <Details>
          <p class="caption">
            Each block is verified against its hash before it is sent. The file's CID is{" "}
            <code class="hash">{cid}</code>
          </p>
        </Details>
      </main>
      {crowdScript && <script>{raw(crowdScript)}</script>}
    </LonePage>
  );
}

/** The same for a link to several files, or to a folder. */
export function SharedListPage({ title, links, expiresAt, download, ...place }: {
  readonly isPlainHttp: boolean;
  readonly title: string;
  readonly links: readonly SharedRow[];
  readonly expiresAt: number;
  readonly download: string;
  readonly above: Above;
  /** The address of the next page. */
  readonly next: string | null;
  /** Whether there is no other page. */
  readonly isWhole: boolean;
  readonly isGrid: boolean;
  readonly dataSet?: DataSetView | undefined;
}) {
  const { isGrid, dataSet } = place;
  const hasPictures = links.some(({ name }) => isPictureOrVideo(name));
  const whole = dataSet?.isRoot ? dataSet : undefined;
  const ownSum = place.isWhole ? `${sumOf(links, title)}. ` : "";
  const sum = whole
    ? `A data set of ${counted(whole.files, "file")}, ${formatSize(whole.bytes)}. `
    : ownSum;
  return (
    <LonePage title={title} isHidden>
      <main class={`main on-page ${isGrid ? "" : "shared"}`}>
        <Head
          above={<Way above={place.above} />}
          title={title}
          says={sum + lifetimeText(expiresAt)}
        >
          {links.length > 0 && <a class="btn btn-main" href={download}>Download all</a>}
        </Head>
        {place.isPlainHttp && <p class="caption">{plainDownloadAdvice}</p>}
        {whole && <DataSetIdentity {...whole} />}
        {hasPictures && (
          <nav class="list-tools" aria-label="View">
            <span class="choice">
              <a href="?look=list" aria-current={isGrid ? undefined : "true"}>List</a>
              <a href="?look=grid" aria-current={isGrid ? "true" : undefined}>Grid</a>
            </span>
          </nav>
        )}
        {links.length > 0 && (isGrid ? <Tiles links={links} /> : <Rows links={links} />)}
        {place.next !== null && (
          <div class="tools block-s" data-pages>
            <a class="btn" rel="next" href={place.next}>Next page</a>
          </div>
        )}
        {dataSet && <Readme {...dataSet} />}
        {whole && <DataSetCommands {...whole} />}
      </main>
    </LonePage>
  );
}

function lifetimeText(expiresAt: number): string {
  return isPermanent(expiresAt)
    ? "The link never expires."
    : `The link works until ${exactTime(expiresAt)}.`;
}

function Rows({ links }: { readonly links: readonly SharedRow[] }) {
  return (
    <Table label="Files" columns={["Name", ["Size", "num"]]}>
      {links.map(({ name, size, href }) => (
        <tr>
          <td class="name">
            <Icon name={name} />
            <a href={href} title={name}>{name}</a>
          </td>
          <td class="num">{size === null ? "folder" : formatSize(size)}</td>
        </tr>
      ))}
    </Table>
  );
}

function Tiles({ links }: { readonly links: readonly SharedRow[] }) {
  return (
    <PhotoGrid>
      {links.map(({ name, size, href }) => (
        <Tile
          id={`tile-${name}`}
          name={name}
          href={href}
          file={size === null ? undefined : {
            size,
            bytes: `${href}?raw=1`,
            thumbnail: `${href}?view=thumbnail`,
            preview: `${href}?view=preview`,
          }}
        />
      ))}
    </PhotoGrid>
  );
}

function sumOf(links: readonly SharedRow[], title: string): string {
  const sizes = links.flatMap(({ size }) => size ?? []);
  const [files, folders] = [counted(sizes.length, "file"), links.length - sizes.length];
  return [
    folders > 0 && counted(folders, "folder"),
    sizes.length > 0 && files !== title && files,
    sizes.length > 0 && formatSize(sizes.reduce((sum, size) => sum + size, 0)),
  ].filter(Boolean).join(", ") || "This folder is empty";
}

function Way({ above }: { readonly above: Above }) {
  if (above.length === 0) return null;
  return (
    <p class="crumbs">
      {shortTrail(above).map((step) => (
        <>
          {step === null ? "…" : <a href={step.href}>{step.name}</a>} /{" "}
        </>
      ))}
    </p>
  );
}
