// The list of syncing computers, and the page on which a user controls one of them.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { sharesOf } from "../../../../shared/team/computers/shares.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { ComputerPage, ComputerStatus } from "../../../../web/pages/access/computer.tsx";
import { ComputersPart } from "../../../../web/pages/access/computers.tsx";
import { computerHref } from "../../../../web/pages/base/frame.tsx";
import {
  answerQuestion,
  type Computer,
  findComputer,
  listComputers,
  requestChange,
} from "../../../engine/team/computers/computer_list.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import { failure, part, routeLivePart, type Ui } from "../base/page_routes.ts";
import { checkOldName } from "../../../../shared/base/name.ts";
import { isInAny } from "../../../../shared/sync/folder_selection.ts";
import {
  folderActions,
  parseSyncRate,
  type SyncRequest,
} from "../../../../shared/team/computers/sync_settings.ts";
import type { FolderPage } from "../../../../web/pages/access/computer_settings.tsx";
import { queryInteger } from "../../http/requests.ts";
import { foldersAbove, parentFolder } from "../../../../shared/sync/sides.ts";

const pageFolders = 100;

/** Adds the routes that show and control the computers that run `sync`. */
export function routeComputerPages(app: App, ui: Ui): void {
  const { services } = ui;
  const { caller, now } = services;
  const showsUsers = caller.role === "admin";
  routeLivePart(app, ui, {
    path: "computers",
    title: "Computers",
    seconds: 5,
    access: "member",
    read: async () => ({ computers: await listComputers(services), now: now(), showsUsers }),
    Part: ComputersPart,
  });
  const read = async (id = "") => ({ computer: await findComputer(services, id), now: now() });
  openTo(app, "member").get(
    "/ui/part/computer",
    async ({ req }) => part(req.raw, ComputerStatus(await read(req.query("name")))),
  );
  const { form } = formPage(app, {
    ui,
    path: "/ui/computer",
    access: "member",
    done: { answered: "Your answer was saved.", selected: "Your choice was saved." },
    async render({ frame, outcome, fields }) {
      const status = await read(fieldOf({ fields }, "name"));
      const page = await readFolderPage(services, { ...status, fields });
      const view = { ...outcome, ...status, page };
      return ComputerPage({ frame, view });
    },
  });
  const browserForm: typeof form = (path, run) =>
    form(path, async (asked) => {
      if (isBrowserLogin(services, asked)) return await run(asked);
      const text = "Cannot control a computer with a key: log in with a browser";
      return failure(ui, asked.request, new SkyringError("forbidden", text));
    });
  browserForm("/ui/computer/answer", async (asked) => {
    const [id, question] = [fieldOf(asked, "name"), fieldOf(asked, "question")];
    await answerQuestion(services, { id, question, choice: fieldOf(asked, "choice") });
    return `${computerHref(id)}&done=answered`;
  });
  browserForm("/ui/computer/settings", async (asked) => {
    const [id, open] = [fieldOf(asked, "name"), asked.fields.get("open") ?? ""];
    await requestChange(services, { id, change: parseChange(asked) });
    return `${computerHref(id)}&${new URLSearchParams({ open, done: "selected" })}`;
  });
}

function parseChange(asked: Asked): Omit<SyncRequest, "id"> {
  const [word, folder] = [fieldOf(asked, "action"), asked.fields.get("folder") ?? ""];
  if (word === "pause" || word === "resume") return { isPaused: word === "pause" };
  if (word === "limit") return { rate: parseSyncRate(fieldOf(asked, "rate")) };
  const action = folderActions.find((one) => one === word);
  if (action && folder.endsWith("/") && checkOldName(folder).ok) {
    return { choice: { action, folder } };
  }
  throw new SkyringError("bad_request", "Cannot change this: the action or folder is invalid");
}

/** Lists the subfolders of the folder in the field `open`, or else the computer's top folders. */
async function readFolderPage(
  { caller, pool }: Services,
  { computer: { isOwn, report }, fields }: { computer: Computer; fields: URLSearchParams },
): Promise<FolderPage> {
  const own = `${report.folder}/`;
  const canChoose = isOwn && report.details?.settings && own !== "/" && may(caller, "list", own);
  const roots = canChoose ? [own, ...report.details?.shares ? sharesOf(caller) : []] : [];
  const asked = fields.get("open") ?? "";
  const open = asked.endsWith("/") && isInAny(asked, roots) ? asked : "";
  const from = queryInteger(fields.get("from") ?? "0", { name: "from", min: 0, max: 2 ** 31 });
  const end = from + pageFolders;
  const measure = (prefix: string) => pool.totals(prefix);
  const { folders, folderCount } = open === ""
    ? { folders: await Promise.all(roots.slice(from, end).map(measure)), folderCount: roots.length }
    : await pool.level(open, { from, limit: pageFolders });
  // The pool cannot list a deselected folder that exists only on the computer.
  const reported = open !== "" && from === 0 ? report.details?.settings?.localOnly ?? [] : [];
  const children = reported.flatMap((name) => foldersAbove(`${name}.`)).filter((name) =>
    parentFolder(name) === open && !folders.some(({ prefix }) => prefix === name)
  );
  const localOnly = (await Promise.all([...new Set(children)].map(measure)))
    .filter(({ files }) => files === 0);
  const rows = [...localOnly, ...folders].map(({ prefix, bytes }) => ({
    prefix,
    bytes,
    isReadOnly: !may(caller, "write", prefix),
    isLocalOnly: children.includes(prefix),
  }));
  return { roots, open, rows, next: end < folderCount ? end : undefined };
}

/**
 * Whether the request uses a browser session rather than a key. Malware on a syncing computer can
 * read that computer's key, so a key must not be able to confirm deletions.
 */
function isBrowserLogin({ caller }: Services, { request }: Asked): boolean {
  return caller.kind === "user"
    ? caller.keyId === undefined
    : !request.headers.has("authorization");
}
