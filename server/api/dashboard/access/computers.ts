// The list of syncing computers, and the page on which a user controls one of them.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { shareKey, sharesOf } from "../../../../shared/team/computers/shares.ts";
import { may } from "../../../../shared/access/people/rights.ts";
import { ComputerPage, ComputerStatus } from "../../../../web/pages/access/computer.tsx";
import { ComputersPart } from "../../../../web/pages/access/computers.tsx";
import { computerHref } from "../../../../web/pages/base/frame.tsx";
import {
  answerQuestion,
  findComputer,
  listComputers,
  selectFolders,
} from "../../../engine/team/computers/computer_list.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { type Asked, fieldOf, formPage } from "../base/form_page.ts";
import { failure, part, routeLivePart, type Ui } from "../base/page_routes.ts";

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
    done: { answered: "Your answer was saved.", selected: "Your choice of folders was saved." },
    async render({ frame, outcome, fields }) {
      const shares = sharesOf(caller)
        .map((folder) => ({ folder, isReadOnly: !may(caller, "write", folder) }));
      const view = { ...outcome, ...await read(fieldOf({ fields }, "name")), shares };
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
  browserForm("/ui/computer/folders", async (asked) => {
    const id = fieldOf(asked, "name");
    // Apply only the checkboxes that the user changed. A folder that was shared after the page
    // loaded has no checkbox, and must not be deselected for that reason.
    const [before, after] = [asked.fields.getAll("was"), asked.fields.getAll("sync")];
    const keys = sharesOf(caller).map(shareKey);
    await selectFolders(services, {
      id,
      select: keys.filter((key) => after.includes(key) && !before.includes(key)),
      deselect: keys.filter((key) => before.includes(key) && !after.includes(key)),
    });
    return `${computerHref(id)}&done=selected`;
  });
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
