// The files of one backup run, and the confirmation that restores a file or folder from it.

import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { Checkbox, Hidden, SelectField } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { Refusal } from "../../base/picture.tsx";
import { Table } from "../../base/table.tsx";
import { counted, exactTime } from "../../base/words.ts";
import { restoreBackupForm } from "./backup_specs.ts";
import { bindForm, Form, FormNotice } from "../../base/form.tsx";

type Listing = NonNullable<CallOutput<"backup.browse">>;
/** A page of a folder in a backup. It begins after the name `after`. */
type Place = Readonly<Record<"id" | "prefix" | "after", string>>;

/**
 * The page that lists a backup run's files. It polls until the listing or an error is available.
 */
export function BrowsePage(
  { view, frame }: PageProps<
    Place & { target: string; listing: Listing | null; error: string | null }
  >,
) {
  const { listing, error, target } = view;
  const reload = {
    "hx-get": frame.here,
    "hx-trigger": "every 3s",
    "hx-select": "#run",
    "hx-swap": "outerHTML",
  };
  const waiting = error ? "This run cannot be opened." : "Reading the backup's list of files…";
  return (
    <Page view={frame} title="Browse a backup" page="backup" look="narrow">
      <div id="run" {...!listing && !error && reload}>
        <Head
          above={<Crumbs href="/ui/backup" group="Backup" here={target} />}
          title={listing ? `Files as of ${exactTime(listing.at)}.` : waiting}
        />
        <Refusal
          text={listing?.isDamaged
            ? "Part of this run's file list is damaged, so some files are missing."
            : error}
        />
        {listing?.isCheckpoint && (
          <Refusal text="The first run has not finished. These are the files saved so far." />
        )}
        {listing && <Folder {...view} {...listing} />}
      </div>
    </Page>
  );
}

function Folder({ id, prefix, after, at, runs, entries, hasMore }: Place & Listing) {
  const href = (page: string, query: Record<string, string>): string =>
    `/ui/backup/${page}?${new URLSearchParams({ id, at: String(at), ...query })}`;
  return (
    <div class="stack">
      <form action="/ui/backup/browse" class="tools">
        <Hidden id={id} prefix={prefix} />
        <SelectField
          label="Run"
          name="at"
          value={String(at)}
          options={runs.map((one) => [one, exactTime(one)] as const)}
        />
        <button type="submit" class="btn">Show</button>
      </form>
      <p class="crumbs">
        <a href={href("browse", {})}>All files</a>
        {[...prefix.matchAll(/([^/]*)\//g)].map(({ 0: part, 1: name, index }) => (
          <>
            {" / "}
            <a href={href("browse", { prefix: prefix.slice(0, index) + part })}>{name}</a>
          </>
        ))}
      </p>
      {entries.length === 0 ? <p class="soft">This run has no files here.</p> : (
        <Table
          label="Files in this run"
          columns={["Name", ["Contents", "num hide-s"], ["Size", "num"], ["Action", "sr"]]}
        >
          {entries.map(({ name, files, bytes }) => (
            <tr>
              <td class="said wraps">
                {name.endsWith("/")
                  ? (
                    <a href={href("browse", { prefix: prefix + name })}>
                      <b>{name}</b>
                    </a>
                  )
                  : name}
              </td>
              <td class="num hide-s">{name.endsWith("/") && counted(files, "file")}</td>
              <td class="num">{formatSize(bytes)}</td>
              <td class="num">
                <a
                  class="btn btn-bare"
                  href={href("restore", { name: prefix + name, prefix, after })}
                  aria-label={`Restore… ${name}`}
                >
                  Restore…
                </a>
              </td>
            </tr>
          ))}
        </Table>
      )}
      <div class="acts">
        {hasMore && (
          <a class="btn" href={href("browse", { prefix, after: entries.at(-1)?.name ?? "" })}>
            Next page
          </a>
        )}
        {(entries.length > 0 || prefix === "") && (
          <a class="btn" href={href("restore", { name: prefix, prefix, after })}>
            Restore {prefix ? "this folder" : "the whole pool"}…
          </a>
        )}
      </div>
    </div>
  );
}

/** The page that confirms restoring `name` from a backup, or the whole pool if it is empty. */
export function RestorePage(
  { view, frame }: PageProps<Place & { at: number; name: string }>,
) {
  const { id, at, name, prefix, after } = view;
  const subject = { id, at: String(at), name };
  const shown = { replaces: /[^/]$/.test(name) };
  const form = bindForm(frame, restoreBackupForm, { subject, shown });
  return (
    <Page view={frame} title="Restore from a backup" page="backup" look="narrow">
      <Head
        above={<Crumbs href="/ui/backup" group="Backup" here="Restore" />}
        title={`Restore ${name || "the whole pool"}?`}
        says={`Deleted files return to their original place, as they were on ${
          exactTime(at)
        }. Files created since then are kept.`}
      />
      <FormNotice frame={frame} />
      <Form {...form.props} look="stack">
        {name === "" && (
          <p>
            Users, groups, access keys, links, bucket settings with their object locks, storage
            policies, pool settings, sets and the key-value store return too. Users, keys, links and
            settings that this pool has changed or removed stay as they are.
          </p>
        )}
        <Checkbox {...form.box("replaces")}>
          <span>
            Also replace files that have changed since. Their current content is kept as an earlier
            version.
            {name === "" && " Changed key-value entries are replaced too, and are not kept."}
          </span>
        </Checkbox>
        <div class="acts">
          <button type="submit" class="btn btn-main">Restore</button>
          <a
            class="btn"
            href={`/ui/backup/browse?${new URLSearchParams({ id, at: String(at), prefix, after })}`}
          >
            Cancel
          </a>
        </div>
      </Form>
    </Page>
  );
}
