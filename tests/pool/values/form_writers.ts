// The writers of the dashboard: the forms on its pages. Every field that a user can type in is
// varied, and so is every choice between numbers.

import type { App } from "../../../server/api/app/routes.ts";
import { password, type Role, type Variables } from "./office.ts";
import type { Read } from "./readers.ts";
import {
  type Exemptions,
  isExempt,
  templateWriter,
  uploadForm,
  type Writer,
  type Writers,
} from "./writer.ts";

/** For forms that no page of the office shows, or whose ordinary values cannot succeed there. */
const exemptions: Exemptions = {
  "it has no field to type in":
    /\/(cancel|dismiss|forget|remove|revoke|logout|detach|paused|\w+-kept|accept)$/,
  "it has only buttons and checkboxes":
    /\/(health|undo|voters|users\/reinstate|computers\/(pause|folder|rate))\b/,
  "it repairs a record, and the office has no unreadable one": /\/records\/reset$/,
  "it stops the node, or replaces its credentials":
    /\/nodes\/(kill|leave|start|stop)$|\/(token|revocation)\//,
  "it needs a provider, a CA, a device or a one-time code":
    /\/(sso|network|connect|second-factor)\b/,
  "it needs a backup target": /\/backup\/(test|create|edit|restore|task)$/,
  "it confirms a plan, with the same fields as its REST route":
    /\/(policies\/set|nodes\/(plan-)?resize)$/,
  "it is a button beside another form":
    /\/(reset|reset-setting|\w+-notify|cancel-job|revoke-key|logins\/end(-all)?)$/,
  "uploadWriters() covers it": /\/sets\/create$/,
  "dav_writers.ts covers it": /^\/dav\//,
  "it does the same as /ui/forms/file/share": /\/files\/share \(days\)$/,
  "it checks its name as /ui/forms/files/folder does": /\/trash\/restore-as$/,
  "it is a button of a selection, or follows one":
    /\/files\/(pick-target|move|copy|archive|delete)$|\/trash\/delete$/,
  "it only refers to something that exists": /\/links\/(revoke-address|publish)$/,
};

/** What to type in, by path and field, or by field or setting. The default is "a". */
const examples: Readonly<Record<string, string>> = {
  "/ui/forms/users/create name": "dora",
  "/ui/forms/buckets/create name": "fresh",
  "/ui/forms/buckets/lock mode": "GOVERNANCE",
  "/ui/forms/buckets/lock days": "1",
  "/ui/forms/buckets/lock sure": "1",
  "/ui/forms/file/rename as": "b.txt",
  "/ui/forms/files/rename as": "b.txt",
  "/ui/forms/file/copies replicas": "1",
  "/ui/forms/links/create name": "anna/docs/",
  "/ui/forms/links/create kind": "upload",
  "keep-versions": "9",
  "versions-share": "9",
  "repair-rate": "1MB",
  "stale-reads": "true",
  "log-level": "info",
  replicas: "3",
  group: "others",
  size: "1GB",
  folder: "anna/docs/",
  bucket: "kept",
  allow: "read:anna/docs/",
  quota: "1GB",
  capacity: "10GB",
  rate: "1MB",
  idleMinutes: "60",
  url: "https://hook.test/a",
  address: "https://files.test",
  old: password,
  password: `${password} again`,
  again: `${password} again`,
};

/** These stay empty while another field is varied. */
const optional = /^(allow|data|quota|\w+Days)$/;

interface Control {
  readonly name: string;
  readonly value: string;
  readonly isVaried: boolean;
  readonly isNumber: boolean;
}

/** The writers for the forms on these pages. */
export function formWriters(app: App, pages: Iterable<readonly [Read, string]>): Writers {
  const routes = app.routes.filter(({ method, path }) =>
    !/GET|OPTIONS/.test(method) && !app.operations.some(({ at }) => at === `${method} ${path}`)
  );
  const uncovered = new Set(routes.map(({ path }) => path));
  const writers = new Map<string, Writer>();
  for (const [[role, { target }], html] of pages) {
    for (const [form] of html.matchAll(/<form [^>]*method="post".*?<\/form>/gs)) {
      const action = (attributeOf(form, "action") ?? target).replace(/#.*/, "");
      const matches = app.router.match("POST", action.replace(/\?.*/, ""))[0];
      for (const [[, route]] of matches) uncovered.delete(route.path);
      if (!/^\/(ui|invitation)\//.test(action) || isExempt(action, exemptions)) continue;
      const writer = formWriter({ action, role, controls: controlsOf(form) });
      if (writer.fields.size === 0 || isExempt(writer.name, exemptions)) continue;
      if (!writers.has(writer.name)) writers.set(writer.name, writer);
    }
  }
  return {
    writers: [...writers.values()],
    uncovered: [...uncovered].filter((path) => !isExempt(path, exemptions)),
  };
}

/** The forms that upload a file: on the Files page, through an upload link, and for a set. */
export function uploadWriters({ grant }: Variables): Writer[] {
  const inFolder = { _page: "/ui/files", _once: "upload", folder: "anna/docs/" };
  const newSet = { _page: "/ui/sets", _once: "set", id: "{id=fresh}", count: "{count=2}" };
  const forms = [
    ["/ui/forms/files/upload", "", "member", uploadForm(inFolder)],
    ["/s/", `${grant}/`, "member", uploadForm()],
    ["/ui/forms/sets/create", "", "admin", uploadForm(newSet, "member")],
  ] as const;
  return forms.map(([path, rest, role, form]) =>
    templateWriter(`POST ${path} (file)`, role, { method: "POST", target: path + rest, ...form })
  );
}

function formWriter(
  { action, role, controls }: { action: string; role: Role; controls: readonly Control[] },
): Writer {
  // The forms of settings share a route, and name their setting in a hidden field.
  const flag = controls.find(({ name }) => name === "flag")?.value;
  const exampleOf = ({ name, value, isVaried, isNumber }: Control) =>
    examples[`${action} ${name}`] ??
      (value || (isVaried ? examples[flag ?? name] ?? (isNumber ? "9" : "a") : ""));
  const varied = controls.filter(({ isVaried }) => isVaried);
  return {
    name: `POST ${action.replace(/(?<=^\/invitation\/).*/, "")} (${
      flag ?? varied.map(({ name }) => name)
    })`,
    role,
    fields: new Map(varied.map((control) => [control.name, exampleOf(control)])),
    call(change) {
      if (change?.value.isWellFormed() === false) return undefined;
      const fields = controls.map((control) => {
        const { name, value } = control;
        if (name === change?.field) return [name, change.value];
        if (name === "_once") return [name, crypto.randomUUID()];
        // Every field counts as edited, so that no earlier call conflicts with this one.
        if (name === "_shown") return [name, "{}"];
        return [name, optional.test(name) ? value : exampleOf(control)];
      });
      return { method: "POST", target: action, body: new URLSearchParams(fields) };
    },
  };
}

/** What a browser would submit, if the user confirmed every question. */
function controlsOf(form: string): Control[] {
  const tags = form.matchAll(/<input [^>]*>|<(select|textarea) .*?<\/\1>/gs);
  return [...tags].flatMap(([tag, kind]): Control[] => {
    const [name, type] = [attributeOf(tag, "name"), kind ?? attributeOf(tag, "type")];
    if (name === undefined || name === "review" || type === "file") return [];
    const isOff = /checkbox|radio/.test(type ?? "") && !/ (checked|required)\b/.test(tag) &&
      name !== "sure";
    if (isOff) return [];
    const chosen = /<option [^>]*\bselected\b[^>]*>/.exec(tag)?.[0] ?? tag;
    const value = attributeOf(chosen, "value") ?? (type === "checkbox" ? "on" : "");
    const isChoice = /hidden|checkbox|radio/.test(type ?? "") ||
      (type === "select" && !/^\d+$/.test(value));
    return [{ name, value, isVaried: !isChoice, isNumber: type === "number" }];
  });
}

function attributeOf(tag: string, name: string): string | undefined {
  return RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1]?.replaceAll("&amp;", "&");
}
