// The list of syncing computers, and the page on which a user controls one of them.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { sharesOf } from "../../../../shared/team/computers/shares.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import {
  answerForm,
  ComputerPage,
  ComputerStatus,
  removeComputerForm,
} from "../../../../web/pages/access/computer.tsx";
import { ComputersPart } from "../../../../web/pages/access/computers.tsx";
import {
  answerQuestion,
  type Computer,
  findComputer,
  listComputers,
  removeComputer,
  requestChange,
} from "../../../engine/team/computers/computer_list.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { page, part, routeLivePart, type Ui } from "../base/page_routes.ts";
import { checkOldName } from "../../../../shared/base/name.ts";
import { foldersAbove, isInAny, parentOf } from "../../../../shared/base/paths.ts";
import {
  parseSyncRate,
  type SyncRequest,
} from "../../../../shared/team/computers/sync_settings.ts";
import {
  type FolderPage,
  pauseSyncForm,
  syncFolderForm,
  syncRateForm,
  syncRateValues,
} from "../../../../web/pages/access/computer_settings.tsx";
import { queryInteger } from "../../http/requests.ts";
import { atField } from "../base/form_values.ts";
import { type FormContext, type FormDone, serveForm } from "../base/serve_form.ts";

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
  openTo(app, "member").get("/ui/computer", async ({ req }) => {
    const status = await read(req.query("name"));
    const fields = new URL(req.url).searchParams;
    const view = { ...status, page: await readFolderPage(services, { ...status, fields }) };
    return await page(ui, req.raw, (frame) => ComputerPage({ frame, view }));
  });
  serveComputerForms(app, ui);
}

function serveComputerForms(app: App, ui: Ui): void {
  const { services } = ui;
  const common = { ui, access: "member" } as const;
  const request = async (
    input: FormContext & { readonly subject: { readonly name: string } },
    change: Omit<SyncRequest, "id">,
  ): Promise<FormDone> => {
    assertBrowserLogin(services, input);
    await requestChange(services, { id: input.subject.name, change });
    return { told: "Your choice was saved." };
  };
  serveForm(app, {
    ...common,
    spec: answerForm,
    async run({ subject: { name: id, question }, values: { choice }, ...input }) {
      assertBrowserLogin(services, input);
      await answerQuestion(services, { id, question, choice });
      return { told: "Your answer was saved." };
    },
  });
  serveForm(app, {
    ...common,
    spec: pauseSyncForm,
    run: (input) => request(input, { isPaused: input.subject.action === "pause" }),
  });
  serveForm(app, {
    ...common,
    spec: syncRateForm,
    stored: async ({ name }) => syncRateValues(await findComputer(services, name)),
    async run(input) {
      const rate = await atField("rate", Promise.try(parseSyncRate, input.values.rate ?? ""));
      return await request(input, { rate });
    },
  });
  serveForm(app, {
    ...common,
    spec: syncFolderForm,
    run(input) {
      const { subject: { folder }, values: { action } } = input;
      if (!folder.endsWith("/") || !checkOldName(folder).ok) {
        throw new SkyringError("bad_request", "Cannot change this: the folder is invalid");
      }
      return request(input, { choice: { action, folder } });
    },
  });
  serveForm(app, {
    ...common,
    spec: removeComputerForm,
    async run({ subject: { name } }) {
      await removeComputer(services, name);
      return { told: "The computer was removed from the list.", next: "/ui/computers" };
    },
  });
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
    parentOf(name) === open && !folders.some(({ prefix }) => prefix === name)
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
 * Malware on a syncing computer can read that computer's key, so a key must not be able to confirm
 * deletions. @throws {SkyringError} forbidden
 */
function assertBrowserLogin({ caller }: Services, { request }: FormContext): void {
  const usesKey = caller.kind === "user"
    ? caller.keyId !== undefined
    : request.headers.has("authorization");
  if (!usesKey) return;
  throw new SkyringError(
    "forbidden",
    "Cannot control a computer with a key: log in with a browser",
  );
}
