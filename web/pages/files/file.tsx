// One file: a preview, a link to share, and its orders. Admins also see its blocks and their
// holders. All forms work without script; with it, they open as sheets.

import { raw } from "hono/html";
import { baseOf, folderOf, lastSegment } from "../../../shared/base/paths.ts";
import { formatBinarySize, formatSize } from "../../../shared/base/units.ts";
import { agreeing } from "../../../shared/base/plurals.ts";
import { urlComponent } from "../../../shared/base/well_formed.ts";
import { dag, dagLevels } from "../../charts/dag.ts";
import { type FrameView, Head, Live, Page, pageOfName, type PageProps } from "../base/frame.tsx";
import { editHref } from "./edit.tsx";
import { holdersFor } from "./file_holders.ts";
import { FileSheets } from "./file_sheets.tsx";
import { bytesHref, downloadHref, Folders } from "./file_list.tsx";
import {
  Ago,
  Command,
  Details,
  Fact,
  MaybeOld,
  MediaPreview,
  Picture,
  Section,
  Term,
  TextNotice,
  When,
} from "../base/picture.tsx";
import { BlockList, Blocks } from "./file_blocks.tsx";
import type { FileView } from "../base/file_view.ts";
import { KeptVersions } from "./kept_versions.tsx";
import { ShareBox } from "./share_box.tsx";
import { Versions } from "./versions.tsx";
import {
  authorText,
  cliCommand,
  counted,
  exactTime,
  fileHref,
  listed,
  whole,
} from "../base/words.ts";
import { EncodingChoice } from "./encoding_choice.tsx";
import { pickerPath } from "./transfer.tsx";

const fewBlocks = 200;

interface PreviewProps extends Pick<FileView, "preview" | "markdown" | "assumedEncoding"> {
  readonly name: string;
  /** The address of the page that shows it. */
  readonly href: string;
  /** The parameters that choose one of its versions. */
  readonly version: Readonly<Record<string, string>>;
}

/** The whole page. */
export function FilePage({ view, frame }: PageProps<FileView>) {
  const { file, preview } = view;
  const isMember = view.home !== undefined;
  const blocks = !isMember && (
    <div id="blocks">
      <Blocks view={view} />
    </div>
  );
  return (
    <Page
      view={frame}
      title={baseOf(file.name)}
      page={pageOfName(file.name, frame)}
      look={isShownFirst(view) ? "shown-first" : ""}
    >
      <Live part={partOf(view)} seconds={5}>
        <FileHead view={view} />
      </Live>
      {view.isEncrypted && <Encrypted view={view} />}
      {!isShownFirst(view) && blocks}
      <div class={`cols block ${preview === "none" ? "" : "cols-21"}`}>
        {(preview !== "none" || view.isEditable) && (
          <div class="content">
            <ContentLinks view={view} />
            <Preview
              name={view.file.name}
              preview={view.preview}
              markdown={view.markdown}
              assumedEncoding={view.assumedEncoding}
              href={fileHref(file.name)}
              version={file.stale ? { stale: "1" } : {}}
            />
          </div>
        )}
        <div class={`facts ${preview === "none" ? "facts-wide" : ""}`}>
          <ShareBox {...view} frame={frame} nodes={view.nodes.size} isMember={isMember} />
          {isMember
            ? (
              <Details>
                <About view={view} />
                <Identity view={view} />
              </Details>
            )
            : <About view={view} />}
          {frame.assets.offline && <KeepInTab name={file.name} frame={frame} />}
        </div>
      </div>
      {isShownFirst(view) && blocks}
      <KeptVersions {...view} />
      <Versions {...view} />
      {!isMember && (
        <div class="block">
          <Details summary="Structure, CIDs and download command">
            <Identity view={view} />
            {file.blocks > 1 && <DagPart view={view} />}
            <BlockList view={view} />
          </Details>
        </div>
      )}
      <FileSheets view={view} frame={frame} />
    </Page>
  );
}

/** Whether people want to see the content before its blocks: they are few, and it can be read. */
function isShownFirst({ file, preview, copiesKnown }: FileView): boolean {
  const isRead = !copiesKnown || file.replicas.least > 0;
  return preview !== "none" && isRead && file.blocks <= fewBlocks;
}

function KeepInTab({ name, frame }: { readonly name: string; readonly frame: FrameView }) {
  const { canSeed, isInsecure } = frame;
  return (
    <Fact title="In this browser">
      <p>
        {isInsecure
          ? "Without HTTPS, you can use a copy in this browser offline only while a tab of this pool stays open."
          : "A copy in this browser stays available when the pool is unreachable."}
      </p>
      <p class="acts">
        <button class="btn needs-script" type="button" data-offline={name}>
          Keep in this browser
        </button>
        {canSeed && (
          <a class="btn" href={`/ui/tab?keep=${urlComponent(name)}`}>Seed it from this tab</a>
        )}
      </p>
    </Fact>
  );
}

function Encrypted({ view: { file, decryptScript } }: { readonly view: FileView }) {
  return (
    <div class="block-s stack">
      <p>This file was encrypted before its upload, so it has no preview.</p>
      {decryptScript !== null && (
        <DecryptBox name={file.name} script={decryptScript} stale={file.stale} />
      )}
    </div>
  );
}

/** It loads its own script, and the key does not leave the browser. */
function DecryptBox(
  { name, script, stale }: {
    readonly name: string;
    readonly script: string;
    readonly stale: boolean;
  },
) {
  return (
    <details
      class="fact"
      open
      data-decrypt={name}
      data-script={script}
      data-stale={stale ? "1" : undefined}
      hidden
    >
      <summary>Decrypt it in this browser</summary>
      <p>The key never leaves this browser.</p>
      <form class="acts">
        <input
          class="input"
          type="password"
          name="secret"
          required
          autocomplete="off"
          aria-label="Passphrase or secret key"
          placeholder="Passphrase or AGE-SECRET-KEY-…"
        />
        <button type="submit" class="btn" disabled>Decrypt and save</button>
        <button type="button" class="btn" hidden>Cancel</button>
      </form>
      <p role="status"></p>
    </details>
  );
}

function partOf({ file, from }: FileView): string {
  return `/ui/part/file?${new URLSearchParams({
    name: file.name,
    from: String(from),
    shown: file.cid,
  })}`;
}

/** The response to a poll. The preview between its two parts must keep playing. */
export function FilePart({ view, shown }: {
  readonly view: FileView;
  /** The CID of the version whose content the page shows. */
  readonly shown?: string | undefined;
}) {
  return (
    <>
      <FileHead view={view} />
      {shown !== undefined && shown !== view.file.cid && (
        <div class="outcome" role="status">
          <TextNotice sign="looking" tone="wanted">
            <b>This file has changed.</b> The page below still shows the earlier version.{" "}
            <a href={fileHref(view.file.name)}>Show the current version</a>
          </TextNotice>
        </div>
      )}
      {view.home === undefined && (
        <div id="blocks" hx-swap-oob="innerMorph">
          <Blocks view={view} />
        </div>
      )}
    </>
  );
}

function FileHead({ view }: { readonly view: FileView }) {
  const { file, home, people } = view;
  const move = new URLSearchParams({ kind: "move", folder: folderOf(file.name), pick: file.name });
  const facts = (
    <>
      {formatSize(file.size)}, changed <When at={file.mtime ?? file.modifiedAt} now={view.now} />
      {file.by && ` by ${authorText(file.by, people)}`}
    </>
  );
  return (
    <>
      <Head
        above={<Folders prefix={file.name} home={home} />}
        title={baseOf(file.name)}
        says={home === undefined ? fileSentence(view) : facts}
      >
        <div class="acts">
          <a class="btn btn-main" href={downloadHref(file.name, file.stale)}>Download</a>
          {view.mayWrite && <a class="btn" href="#rename" data-sheet="rename">Rename…</a>}
          {view.mayWrite && <a class="btn" href={`${pickerPath}?${move}`}>Move…</a>}
          <a class="btn" href="#copy" data-sheet="copy">Copy…</a>
          {view.mayWrite && <a class="btn btn-risk" href="#delete" data-sheet="delete">Delete…</a>}
        </div>
      </Head>
      {file.stale && <MaybeOld what="version" />}
      {home !== undefined && view.copiesKnown && file.replicas.least === 0 && (
        <TextNotice sign="dead" tone="risk">
          <b>{fileSentence(view)}</b> Try again later, or tell an admin.
        </TextNotice>
      )}
    </>
  );
}

/** The same part after the file was renamed or deleted. */
export function FileGone(
  { name, isMember }: { readonly name: string; readonly isMember: boolean },
) {
  return (
    <>
      <div class="empty">
        <h1>{name} no longer exists.</h1>
        <p>Somebody renamed or deleted it while this page was open.</p>
        <a class="btn" href="/ui/files">All files</a>
      </div>
      {!isMember && (
        <div id="blocks" hx-swap-oob="innerMorph">
          <p hidden></p>
        </div>
      )}
    </>
  );
}

function fileSentence({ file, pieces, nodes, copiesKnown, whole: along }: FileView): string {
  const name = lastSegment(file.name);
  const holding = holdersFor(file, nodes.size);
  const { due, need, wanted, noun, nouns, code } = holding;
  const copies = pieces.map(({ holders }) => holders.length);
  const none = copies.filter((count) => count < need).length;
  const short = copies.filter((count) => count < due).length;
  const shown = whole(pieces.length);
  const scope = pieces.length === file.blocks
    ? `its ${shown}`
    : along?.some((count) => holding.of(count) < due) === false && along.length > 0
    ? `its ${whole(file.blocks)}`
    : `the ${shown} shown`;
  const isOnly = file.blocks === 1;
  if (!copiesKnown && (none > 0 || short > 0)) {
    return `${name}: the number of ${nouns} is not known yet.`;
  }
  if (none > 0 && code !== undefined) {
    const where = isOnly ? "" : ` for ${whole(none)} of ${scope} blocks`;
    return `${name} cannot be read${isOnly ? "" : " completely"}: fewer than ${need} ` +
      `shards are available${where}.`;
  }
  if (none > 0) {
    return isOnly
      ? `${name} cannot be read: no copy is available.`
      : `${name} cannot be read completely: no copy is available for ${whole(none)} of ` +
        `${scope} blocks.`;
  }
  if (file.replicas.uncertain && pieces.length < file.blocks) {
    return `${name} may be missing ${nouns}. The blocks shown can be read; ` +
      "the others were not checked.";
  }
  if (short > 0) {
    return isOnly
      ? `${name} is readable from every node. It has ${copies[0]} of ${counted(due, noun)}.`
      : `${name} is readable from every node. ${whole(short)} of ${scope} blocks ` +
        `${agreeing(short, "has")} too few ${nouns}.`;
  }
  const each = isOnly ? "It has" : `All of ${scope} blocks have`;
  const few = due < wanted
    ? ` Add ${counted(wanted - due, "node")} to reach ${wanted} ${nouns}.`
    : "";
  const isOneMachine = due > 1 && file.replicas.zones <= 1;
  return `${name} ${due === need || isOneMachine ? "can be read" : "is safe"}. ${each} ${
    due === 1 ? "a copy" : `${due} ${nouns}`
  }${isOneMachine ? `, ${code ? "too many of them" : "all"} on one computer` : ""}.${few}`;
}

function ContentLinks({ view }: { readonly view: FileView }) {
  const { file, previous, next, isEditable } = view;
  if (!isEditable && previous === undefined && next === undefined) return null;
  return (
    <div class="acts">
      {isEditable && view.mayWrite && (
        <a class="btn" href={editHref(file.name, view.assumedEncoding)}>Edit</a>
      )}
      {previous !== undefined && <a class="btn" rel="prev" href={fileHref(previous)}>Previous</a>}
      {next !== undefined && <a class="btn" rel="next" href={fileHref(next)}>Next</a>}
    </div>
  );
}

/** The preview of a file. */
export function Preview(props: PreviewProps) {
  const { assumedEncoding: encoding, href } = props;
  return (
    <>
      {encoding !== undefined && <EncodingChoice href={href} encoding={encoding} />}
      <Content {...props} />
    </>
  );
}

function Content({ name, preview, markdown, assumedEncoding, version }: PreviewProps) {
  if (markdown) return <article class="preview prose">{raw(markdown)}</article>;
  const isText = preview === "text";
  const isFramed = isText || preview === "pdf";
  const query = new URLSearchParams(version);
  if (assumedEncoding !== undefined) query.set("encoding", assumedEncoding);
  const path = bytesHref(name).replace("/api/files/", isFramed ? "/ui/preview/" : "$&");
  const source = query.size === 0 ? path : `${path}?${query}`;
  const inTab = <a href={source} target="_blank">Open in a new tab</a>;
  if (!isFramed) {
    // An SVG file can hold scripts, so it opens only inside a page.
    const caption = /\.svg$/i.test(name) ? undefined : inTab;
    return <MediaPreview kind={preview} name={name} source={source} caption={caption} />;
  }
  return (
    <figure class={isText ? "preview" : "preview preview-page"}>
      <iframe
        src={source}
        title={`Preview of ${name}`}
        loading="lazy"
        {...(isText ? { sandbox: "" } : {})}
      ></iframe>
      {!isText && (
        <p class="caption no-viewer">
          This browser cannot show PDF files. Download the file to read it.
        </p>
      )}
      <figcaption>
        {inTab}
        {isText && <span>Shows up to the first 256 KiB</span>}
      </figcaption>
    </figure>
  );
}

function About({ view }: { readonly view: FileView }) {
  const { file, nodes } = view;
  const { need, wanted, code } = holdersFor(file, nodes.size);
  return (
    <Section id="about" title="About" look="">
      <dl class="kv">
        <Term name="Size">
          {formatSize(file.size)} ({counted(file.size, "byte")})
        </Term>
        {code !== undefined && (
          <Term name="Code">{code}: any {need} shards can rebuild a block</Term>
        )}
        <Term name={code === undefined ? "Copies" : "Shards"}>
          {wanted} required; {view.copiesKnown ? existWords(file) : "the number is not known yet"}
          {view.copiesKnown && file.replicas.estimated && " (estimated)"}
          {view.home === undefined && (
            <>
              . <a href="#copies" data-sheet="copies" aria-label="Change the copies…">Change…</a>
            </>
          )}
        </Term>
        {file.mtime !== undefined && <Term name="Changed">{exactTime(file.mtime)}</Term>}
        <Term name="Stored">
          <Ago at={file.writtenAt ?? file.modifiedAt} now={view.now} />
          {file.by && ` by ${authorText(file.by, view.people)}`}
          {file.writer && ` through ${file.writer}`}
        </Term>
      </dl>
    </Section>
  );
}

function Identity({ view: { file, links } }: { readonly view: FileView }) {
  return (
    <>
      <dl class="kv kv-after">
        <Term name="Root">
          <code>
            <a href={`/ipfs/${file.cid}`}>{file.cid}</a>
          </code>
        </Term>
        <Term name="Tree">{treeWords(file.blocks, links)}</Term>
      </dl>
      <Command text={cliCommand("download", [file.name])} />
    </>
  );
}

function existWords({ need, replicas: { least, zones } }: FileView["file"]): string {
  if (need === undefined) {
    const where = zones > 1 ? `, in ${counted(zones, "zone")}` : "";
    return `at least ${least} ${agreeing(least, "exists")}${where}`;
  }
  return least === 0 ? `some blocks have fewer than ${need}` : `at least ${least + need - 1} exist`;
}

/** The levels of a balanced DAG over `leaves`, such as `1 root, 10 intermediate blocks, ...`. */
export function treeWords(leaves: number, links: number): string {
  if (leaves <= 1) return "a single block, which is also the root";
  const levels = dagLevels({ leaves, links }).slice(1, -1);
  const inner = levels.reduce((sum, count) => sum + count, 0);
  const between = inner === 0
    ? ""
    : ` ${counted(inner, "intermediate block")} in ${counted(levels.length, "level")},`;
  return `1 root,${between} ${counted(leaves, "leaf").replace("leafs", "leaves")}`;
}

/** The DAG of a file with several blocks, as a picture and in words. */
function DagPart({ view }: { readonly view: FileView }) {
  const { file, from, links, pieces, nodes } = view;
  const { due, need } = holdersFor(file, nodes.size);
  const shape = { leaves: file.blocks, links };
  const words = levelWords(dagLevels(shape));
  return (
    <Section id="dag" title="Its structure" small={words} look="block-s">
      <Picture
        svg={dag({
          ...shape,
          replicas: due - need + 1,
          from,
          copies: pieces.map(({ holders }) => Math.max(0, holders.length - need + 1)),
          label: `The file's tree: ${words}`,
        })}
      />
      <p class="caption">
        Each block is identified by its hash. An inner block lists the hashes of up to{" "}
        {whole(links)} other blocks, so the root hash protects every byte. A leaf contains up to
        {" "}
        {formatBinarySize(file.chunkBytes)}{" "}
        and is stored on its owners. Inner blocks are small, and every node stores them.
      </p>
    </Section>
  );
}

function levelWords(levels: readonly number[]): string {
  const inner = levels.slice(1, -1).map((count) => counted(count, "inner block"));
  return listed([
    "a root",
    ...inner,
    counted(levels.at(-1) ?? 1, "leaf").replace("leafs", "leaves"),
  ]);
}
