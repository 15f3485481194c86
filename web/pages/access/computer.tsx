// One syncing computer: its state, questions, errors and conflicts, and its choice of folders.

import type { Child } from "hono/jsx";
import {
  computerState,
  type ReportedQuestion,
  type SyncDetails,
} from "../../../shared/team/computers/sync_report.ts";
import { Head, Live, Page, type PageProps } from "../base/frame.tsx";
import { Ago, Notice, Section, TextNotice } from "../base/picture.tsx";
import { capital, changesHref, counted, fileHref, sizeOf, whole } from "../base/words.ts";
import { type ShownComputer, stateLooks, syncedFolderText } from "./computers.tsx";
import { ComputerSettings, type FolderPage } from "./computer_settings.tsx";
import { revokeUserKeyForm } from "./key_parts.tsx";
import { trimmed } from "../base/field_shapes.ts";
import { ActionButton, buttonForm, Form, FormNotice } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";

interface StatusView {
  readonly computer: ShownComputer;
  readonly now: number;
}

interface ComputerView extends StatusView {
  readonly page: FolderPage;
}

/** Answers a question of `sync`. Each choice is a button. */
export const answerForm = {
  action: "/ui/forms/computers/answer",
  subject: ["name", "question"],
  fields: { choice: trimmed },
} as const satisfies FormSpec;

/** "Remove from the list". */
export const removeComputerForm = {
  action: "/ui/forms/computers/remove",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** The page that shows one syncing computer's status and folders. */
export function ComputerPage({ view, frame }: PageProps<ComputerView>) {
  const { id, report, isOwn, user, keyId, keyLabel } = view.computer;
  const settings = report.details?.settings;
  const others = {
    ...frame,
    waitingComputers: frame.waitingComputers?.filter((one) => one.id !== id),
  };
  return (
    <Page view={others} title={report.computer} page="computers" look="order computer">
      <FormNotice frame={frame} />
      <Live part={`/ui/part/computer?${new URLSearchParams({ name: id })}`}>
        <ComputerStatus {...view} />
      </Live>
      {isOwn && settings && <ComputerSettings {...view} settings={settings} frame={frame} />}
      <Section id="remove" title="Lost, infected or no longer in use?">
        <p class="block-end">
          Removing a computer from the list does not disconnect it. {user === null
            ? (
              <>
                It uses the admin token, so <a href="/ui/settings#token">replace that token</a>.
              </>
            )
            : keyLabel === undefined
            ? "It has no key that could be revoked here."
            : `"Disconnect" revokes its key "${keyLabel}". Its local files stay on it.`}
        </p>
        {user !== null && keyId !== undefined && keyLabel !== undefined && (
          <ActionButton
            spec={revokeUserKeyForm}
            given={{ name: user, id: keyId, label: keyLabel }}
            look="btn btn-risk"
          >
            Disconnect…
          </ActionButton>
        )}
        <Form {...buttonForm(removeComputerForm, { name: id })} look="acts">
          {keyId && <a class="btn" href={changesHref(keyId)}>Review its changes</a>}
          <button type="submit" class="btn">Remove from the list</button>
        </Form>
      </Section>
    </Page>
  );
}

/** Shows a computer's sync status. This part of the computer's page refreshes automatically. */
export function ComputerStatus({ computer, now }: StatusView) {
  const { report, report: { details }, seenAt, requests = [] } = computer;
  const state = computerState(computer, now);
  const isAway = state === "silent" || state === "offline" || state === "unauthorized";
  return (
    <>
      <Head
        title={`${report.computer} ${stateLooks[state].text}.`}
        says={
          <>
            {details?.root && (
              <>
                Local folder: <code>{details.root}</code>.
              </>
            )} In the pool: {syncedFolderText(report)}. Last contact: <Ago at={seenAt} now={now} />.
            {requests.length > 0 && " It has not applied your latest changes yet."}
            {state === "paused" && " Choices of subfolders apply once you resume."}
          </>
        }
      />
      {state === "unauthorized" && (
        <TextNotice {...stateLooks[state]}>
          Its key is revoked, expired or suspended. To resume syncing, create a key under Connect a
          device, and run <code>skyring login</code> on the computer.
        </TextNotice>
      )}
      {["silent", "offline", "stalled"].includes(state) && (
        <TextNotice {...stateLooks[state]}>
          If the computer is on and online, run <code>skyring service status</code> on it.
        </TextNotice>
      )}
      {details?.questions.map((question) => <Question computer={computer} question={question} />)}
      {!isAway && state !== "paused" && details?.progress && <Progress {...details.progress} />}
      {details && <Problems details={details} failed={report.failed} />}
    </>
  );
}

function Question({ computer, question: { id, folder, text, choices, suspicious } }: {
  readonly computer: ShownComputer;
  readonly question: ReportedQuestion;
}) {
  const chosen = computer.answers.find(({ question }) => question === id)?.choice;
  const answer = choices.find(({ value }) => value === chosen);
  return (
    <Notice sign="suspect" tone={suspicious ? "risk" : "wanted"}>
      <Form
        {...buttonForm(answerForm, { name: computer.id, question: id })}
        look=""
        id={`question-${id}`}
      >
        <p>
          <b>Changes in {folder || "this folder"} need a decision.</b> {capital(text)}
        </p>
        {answer && (
          <p>
            <b>Answered: {answer.label}.</b> Waiting for the computer.
          </p>
        )}
        {!computer.isOwn
          ? <p>Only {computer.user ?? "an admin"} can answer.</p>
          : (
            <div class="acts">
              {choices.map(({ value, label }) => (
                <button
                  type="submit"
                  class={["delete", "discard", "upload"].includes(value) ? "btn btn-risk" : "btn"}
                  name="choice"
                  value={value}
                >
                  {label}
                </button>
              ))}
            </div>
          )}
      </Form>
    </Notice>
  );
}

function Progress({ files, filesTotal, bytes, bytesTotal }: NonNullable<SyncDetails["progress"]>) {
  if (filesTotal === 0) return <p>Looking for changes.</p>;
  // A file can grow while it is synced.
  const allBytes = Math.max(bytes, bytesTotal);
  return (
    <label class="field">
      <span>
        {whole(files)} of {counted(filesTotal, "file")}, {sizeOf(bytes, allBytes)}
      </span>
      <progress value={bytes + files} max={allBytes + filesTotal}></progress>
    </label>
  );
}

function Problems({ details, failed }: { readonly details: SyncDetails; readonly failed: number }) {
  const { errors, failedFolders, conflicts, conflictCount, notes, questions } = details;
  return (
    <>
      <List title="Errors" items={errors} total={failed + failedFolders}>
        {questions.length > 0
          ? "Some of these wait for a decision. Sync retries the others automatically."
          : "Sync retries these automatically."}
      </List>
      <List
        title="Conflicts"
        items={conflicts.map((name) =>
          name.includes("…") ? name : <a href={fileHref(name)}>{name}</a>
        )}
        total={conflictCount}
      >
        Compare each copy with the original, then delete the copy.
      </List>
      <List title="Notes" items={notes} total={notes.length} />
    </>
  );
}

function List({ title, items, total, children }: {
  readonly title: string;
  readonly items: readonly Child[];
  readonly total: number;
  readonly children?: Child;
}) {
  if (total === 0) return null;
  return (
    <Section id={title.toLowerCase()} title={title} small={children}>
      <ul class="lines">
        {items.map((item) => <li>{item}</li>)}
        {total > items.length && <li>{whole(total - items.length)} not shown</li>}
      </ul>
    </Section>
  );
}
