// "Space": what takes the space of the pool or of one folder, and how to reclaim it.

import { baseOf, folderOf, foldersOf } from "../../../shared/base/paths.ts";
import { formatSize } from "../../../shared/base/units.ts";
import {
  describeFreeSpace,
  type SpaceBytes,
  totalSpace,
} from "../../../shared/files/space_usage.ts";
import { formWords } from "../../../shared/upkeep/policies/form.ts";
import { bar } from "../../charts/bar.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { Legend, Picture, Section, TextNotice } from "../base/picture.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { Table } from "../base/table.tsx";
import { fileHref, indexingWords, sizeOf } from "../base/words.ts";
import { filesHref, folderTitle } from "./file_list.tsx";
import { HeldNotice, releasable, ReleaseChoices } from "./holds.tsx";
import { SpaceByPerson } from "./space_by_person.tsx";
import { UsageTable } from "./space_usage.tsx";
import type { SpaceView } from "./space_view.ts";
import { shortTrail } from "./trail.ts";
import { buttonForm, FormNotice } from "../base/form.tsx";
import { discardUploadsForm, purgeSpaceForm } from "./past_forms.ts";

type Props = { readonly view: SpaceView };

/** The URL of a folder's page. */
function spaceHref(folder: string): string {
  return `/ui/space?${new URLSearchParams({ folder })}`;
}

/** The whole page. */
export function SpacePage({ view, frame }: PageProps<SpaceView>) {
  const { folder, home, disks } = view;
  const title = disks
    ? (
      <>
        The pool uses <span class="nowrap">{sizeOf(disks.used, disks.capacity)}.</span>
      </>
    )
    : `${folderTitle(folder, home)}: ${sizeWords(view.bytes)}`;
  return (
    <Page view={frame} title="Space" page="space">
      <Head above={<Ancestors view={view} />} title={title} says={freeSpaceText(view)}>
        {folder !== "" && (
          <a class="btn" href={filesHref({ prefix: folder, order: "size" })}>Open folder</a>
        )}
      </Head>
      <FormNotice frame={frame} />
      <HeldNotice view={view} />
      {!view.isWhole && (
        <div class="outcome" role="status">
          <TextNotice sign="joining">{indexingWords}</TextNotice>
        </div>
      )}
      <div class="cols cols-2">
        <Section id="usage" title="What takes the space" look="">
          <UsageTable view={view} />
          {!disks && (
            <p class="block-s caption">
              Content that several files or versions share is counted each time.
            </p>
          )}
        </Section>
        <div>
          {view.folders.length > 0 && <LargestFolders view={view} />}
          {view.authors.length > 0 && <SpaceByPerson view={view} />}
        </div>
      </div>
      {view.largestFiles.length > 0 && <LargestFiles view={view} />}
      {folder === home && view.inherited.map((name) => (
        <p class="block-s">
          You also own <a href={spaceHref(name)}>{name}</a>, which is counted separately.
        </p>
      ))}
      <ReclaimSheets view={view} />
    </Page>
  );
}

/** A quota does not count the whole total, so the files have their own figure. */
function sizeWords(bytes: SpaceBytes): string {
  const total = formatSize(totalSpace(bytes));
  return bytes.files === totalSpace(bytes)
    ? total
    : `${formatSize(bytes.files)} of files, ${total} in all`;
}

function freeSpaceText({ disks, free: space }: SpaceView): string | undefined {
  if (disks === undefined) {
    const note = space?.quota ? " Earlier versions and the trash do not count toward a quota." : "";
    return space && describeFreeSpace(space) + note;
  }
  const { free, need, copies } = disks.room;
  return `That includes every copy. Another ${formatSize(free)} of files will fit, with ` +
    `${formWords({ need, replicas: copies })}. A tenth of each node is reserved for repair.`;
}

function Ancestors({ view: { folder, home } }: Props) {
  const names = [...home === undefined ? [""] : [], ...foldersOf(folder)]
    .filter((name) => name !== folder);
  if (names.length === 0) return null;
  return (
    <p class="crumbs">
      {shortTrail(names).map((name) => (
        <>
          {name === null
            ? "…"
            : <a href={spaceHref(name)}>{name === "" ? "Space" : folderTitle(name, home)}</a>}{" "}
          /{" "}
        </>
      ))}
    </p>
  );
}

function LargestFolders({ view: { folders, bytes, home } }: Props) {
  const rest = folders.reduce((left, row) => left - totalSpace(row), totalSpace(bytes));
  const restFiles = folders.reduce((left, row) => left - row.files, bytes.files);
  const largest = Math.max(rest, ...folders.map(totalSpace));
  return (
    <Section id="folders" title="Largest folders" look="">
      <ul class="folder-sizes">
        {folders.map((row) => (
          <li>
            <a href={spaceHref(row.name)}>{folderTitle(row.name, home)}</a>
            <span class="num">{formatSize(totalSpace(row))}</span>
            <Picture svg={folderBar(row.files, totalSpace(row), largest)} />
          </li>
        ))}
        {rest > 0 && (
          <li class="soft">
            Everything else <span class="num">{formatSize(rest)}</span>
            <Picture svg={folderBar(restFiles, rest, largest)} />
          </li>
        )}
      </ul>
      <Legend
        items={[
          [{ key: "held" }, "files"],
          [{ key: "surplus" }, "versions, trash and unfinished uploads"],
        ]}
      />
    </Section>
  );
}

function folderBar(fileBytes: number, totalBytes: number, fullBytes: number): string {
  const other = Math.max(0, totalBytes - fileBytes);
  const label = `${formatSize(fileBytes)} of files, ${formatSize(other)} of other data`;
  const share = (part: number) => Math.ceil(part / fullBytes * 1_000);
  return bar({ held: share(fileBytes), surplus: share(other) }, { label });
}

function LargestFiles({ view: { largestFiles, folder } }: Props) {
  return (
    <Section id="largest" title="Largest files">
      <Table label="Files by size" look="usage" columns={["Name", ["Size", "num"]]}>
        {largestFiles.map(({ name, size }) => (
          <tr>
            <td>
              <span class="soft">{folderOf(name).slice(folder.length)}</span>
              <a href={fileHref(name)}>{baseOf(name)}</a>
            </td>
            <td class="num">{formatSize(size)}</td>
          </tr>
        ))}
      </Table>
    </Section>
  );
}

function ReclaimSheets({ view: { folder, home, bytes, isWhole, until, holds } }: Props) {
  const place = folder === ""
    ? "all users and folders"
    : `“${folder === home ? "My files" : folder.slice(0, -1)}”`;
  const amount = isWhole ? ` up to ${formatSize(bytes.versions + bytes.trash)}` : " them";
  return (
    <>
      <FormSheet
        id="purge"
        form={buttonForm(purgeSpaceForm, { folder, until: String(until) })}
        title={`Purge the earlier versions and the trash of ${place}?`}
        says={`This deletes${amount} permanently, and links to those versions stop working. ` +
          `Current files are kept${holds.length > 0 ? ", and so is everything on hold" : ""}.`}
        deed="Delete permanently"
        risky
      >
        {releasable(holds).length > 0 ? <ReleaseChoices holds={holds} /> : undefined}
      </FormSheet>
      <FormSheet
        id="discard"
        form={buttonForm(discardUploadsForm, { folder })}
        title={`Discard the unfinished uploads of ${place}?`}
        says={"Uploads that have not finished a part in the last hour must start over, " +
          "even if they are still sending."}
        deed="Discard"
        risky
      />
    </>
  );
}
