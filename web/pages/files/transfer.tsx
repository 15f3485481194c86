// Asks where to move or copy the selected files, and under which name if there is only one.

import { Lines } from "./attachments.tsx";
import { copyName } from "./file_sheets.tsx";
import { type FrameView, Page } from "../base/frame.tsx";
import { Notice } from "../base/picture.tsx";
import { baseOf, capital, counted } from "../base/words.ts";

/** The target of a move that needs a confirmation, and why it does. */
interface Asked {
  readonly into: string;
  readonly as: string | null;
  readonly obstacles: readonly string[];
}

const namesShownMax = 12;

/** The whole page. A pick that ends with a slash is a folder. */
export function TransferPage(
  { kind, picks, folder, frame, asked }: {
    readonly kind: "move" | "copy";
    readonly picks: readonly string[];
    /** The folder that the list showed, with its slash, or "". */
    readonly folder: string;
    readonly frame: FrameView;
    readonly asked?: Asked;
  },
) {
  const [only = ""] = picks;
  const isOne = picks.length === 1;
  const back = `/ui/files${folder === "" ? "" : `?${new URLSearchParams({ prefix: folder })}`}`;
  if (asked !== undefined) {
    return (
      <Page view={frame} title="Move" page="files">
        <Confirmation picks={picks} back={back} {...asked} />
      </Page>
    );
  }
  const isCopy = kind === "copy";
  const verb = isCopy ? "Copy" : isOne ? "Move or rename" : "Move";
  const copy = only.endsWith("/") ? `${baseOf(only)} copy` : copyName(baseOf(only));
  return (
    <Page view={frame} title={capital(kind)} page="files">
      <form method="post" action={`/ui/files/${kind}`} class="order stack">
        <h1>{verb} {isOne ? only : counted(picks.length, "item")}.</h1>
        <input type="hidden" name="folder" value={folder} />
        {picks.map((pick) => <input type="hidden" name="pick" value={pick} />)}
        {!isOne && <PickedNames picks={picks} />}
        {isOne && (
          <label class="field">
            <span>Name</span>
            <input
              class="input"
              name="as"
              value={isCopy ? copy : baseOf(only)}
              required
              autofocus
            />
          </label>
        )}
        <label class="field">
          <span>Folder</span>
          <input
            class="input"
            name="into"
            value={folder.replace(/\/$/, "")}
            placeholder="none"
            autofocus={!isOne}
          />
        </label>
        <p class="caption">
          The folder is created if it does not exist. No file is replaced.
          {isCopy
            ? " Permissions, links and earlier versions are not copied."
            : picks.some((pick) => pick.endsWith("/")) &&
              " Permissions, keys, links and settings move with a folder."}
        </p>
        <div class="acts">
          <a class="btn" href={back}>Cancel</a>
          <button type="submit" class="btn btn-main">{isOne && !isCopy ? "Rename" : verb}</button>
        </div>
      </form>
    </Page>
  );
}

function PickedNames({ picks }: { readonly picks: readonly string[] }) {
  const hidden = picks.length - namesShownMax;
  return (
    <ul class="caption">
      {picks.slice(0, namesShownMax).map((pick) => <li>{pick}</li>)}
      {hidden > 0 && <li>and {counted(hidden, "other")}</li>}
    </ul>
  );
}

/** The target cannot be edited here, so the confirmation is for exactly these obstacles. */
function Confirmation(
  { picks, back, into, as, obstacles }: Asked & {
    readonly picks: readonly string[];
    readonly back: string;
  },
) {
  const what = picks.length === 1 ? picks[0] : counted(picks.length, "item");
  const target = [into, as ?? ""].filter((part) => part !== "").join("/");
  return (
    <form method="post" action="/ui/files/move" class="order stack">
      <h1>Move {what} to {target === "" ? "the top" : `${target}/`}?</h1>
      {picks.map((pick) => <input type="hidden" name="pick" value={pick} />)}
      <input type="hidden" name="into" value={into} />
      {as !== null && <input type="hidden" name="as" value={as} />}
      <input type="hidden" name="confirm" value="1" />
      <Notice sign="leaving" tone="wanted">
        <div role="alert">
          <p>
            <b>Nothing has been moved yet.</b> If you continue:
          </p>
          <Lines lines={obstacles} />
        </div>
      </Notice>
      <div class="acts">
        <a class="btn" href={back}>Cancel</a>
        <button type="submit" class="btn btn-risk">Move anyway</button>
      </div>
    </form>
  );
}
