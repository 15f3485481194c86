// `share` and `links`: create, list and end links for people without a login. `share` also gives
// a folder to a user or a group.

import { type PauseReason, pauseText } from "../../../../shared/access/people/pause_reasons.ts";
import { folderApi } from "../../../../shared/api/endpoints/folder_endpoints.ts";
import { linkApi } from "../../../../shared/api/endpoints/link_endpoints.ts";
import { sharingApi } from "../../../../shared/api/endpoints/sharing_endpoints.ts";
import { encodeName } from "../../../../shared/base/name.ts";
import { counted } from "../../../../shared/base/words.ts";
import {
  durationAdvice,
  formatSize,
  parseDuration,
  parseSize,
  sizeAdvice,
} from "../../../../shared/base/units.ts";
import { crowdFileBytesMin } from "../../../../shared/base/crowd_limits.ts";
import { callApi, requestFor } from "../../../../web/client/api_call.ts";
import type { LinkInfo } from "../../../../web/client/links.ts";
import { CliFailure, exitCodes, misuse } from "../../../command/cli_failure.ts";
import { remarkOnExpiry } from "./key_reports.ts";
import { type Command, sharedLinkIn } from "../../../command/command.ts";
import { defineVerb, type Verb } from "../../../command/verb.ts";
import { newPassword } from "../base/new_password.ts";
import { checkedName, orFolder } from "../../../command/remote_file.ts";
import { timeText } from "../../../command/terminal.ts";
import { ifKnown } from "../../../command/folder_reports.ts";
import { attachmentLine } from "../../../../shared/jobs/folders/attachment.ts";
import type { FlagsOf } from "../../../command/verb_flags.ts";
import { tryEach } from "../../../command/each_operand.ts";
import { endCommand } from "./permanent_links.ts";

const tableHead = ["id", "expires", "by", "link"];
const anyLinkFlags = ["--for | --expires", "--password | --password-file"] as const;

const shareFlags = {
  "--for TIME": "lifetime of the link (default 1d); `ever` publishes a data set permanently",
  "--expires TIME": "alias for --for",
  "--follow": "serves the current content of one file, or of a folder of any size",
  "--upload SIZE": "accepts uploads to a folder, up to this total size",
  "--crowd": "lets browsers in the same network pass files to each other",
  "--password": "prompts for a password to protect the link",
  "--password-file FILE": "reads the link's password from a file",
  "--with USER": "grants a user read access, without a link",
  "--with-group GROUP": "grants a group read access",
  "--write": "also allows writing",
  "--end": "revokes access to the folder",
  "--resume": "applies the paused access of a deleted folder to a new one of that name",
};
type ShareFlags = FlagsOf<typeof shareFlags>;
type LinkFlags = Pick<ShareFlags, "for" | "expires" | "password" | "password-file">;

/** What a new link serves. */
interface LinkContent {
  readonly names: string[];
  readonly kind?: LinkInfo["kind"];
  readonly follow?: true;
  readonly bytesMax?: number;
}

/** The verb `share`. */
export const shareVerb: Verb = defineVerb({
  name: "share",
  group: "Sharing and access",
  help: "creates a link to files or folders (FOLDER/), or shares a folder with users",
  details: "Without --follow, a link serves up to 1,000 files as they are now.",
  examples: [
    "share --for 7d photo.jpg",
    "share a.txt b.txt photos/",
    "share --follow prices.pdf",
    "share --follow --password photos/",
    "share --crowd lecture.mp4",
    "share --for ever survey-2026/",
    "share --upload 2GB inbox/",
    "share --with ben --write anna/trip",
  ],
  flags: shareFlags,
  modes: (mode) => [
    mode({ operands: "NAME...", flags: [...anyLinkFlags, "--crowd"], run: shareFiles }),
    mode({
      selector: "--follow",
      operands: "NAME",
      flags: [...anyLinkFlags, "--crowd"],
      run: shareLive,
    }),
    mode({ selector: "--upload", operands: "FOLDER", flags: anyLinkFlags, run: shareUpload }),
    mode({
      selector: "--with | --with-group",
      operands: "FOLDER",
      flags: ["--write | --end"],
      run: giveRight,
    }),
    mode({ selector: "--resume", operands: "FOLDER", flags: ["--hide-names"], run: resume }),
  ],
});

const linksFlags = { "--for TIME": "new lifetime of the link, counted from now" };
type LinksFlags = FlagsOf<typeof linksFlags>;

/** The verb `links`. */
export const linksVerb: Verb = defineVerb({
  name: "links",
  group: "Sharing and access",
  help: "lists links, or revokes or renews them by ID or URL",
  examples: ["links", "links end t5x2k0-9f41c07be2d3", "links renew --for 30d t5x2k0-9f41c07be2d3"],
  flags: linksFlags,
  modes: (mode) => [
    mode({ run: listLinks }),
    mode({ selector: "end", operands: "LINK...", run: endLinks }),
    mode({ selector: "renew --for", operands: "LINK...", run: renewLinks }),
  ],
});

function shareFiles(
  command: Command<LinkFlags & { crowd: true }>,
  operands: string[],
): Promise<void> {
  const names = operands.map((one) => one.endsWith("/") ? one : checkedName(one));
  return share(command, { names, crowd: command.args.flags.get("crowd") });
}

/** If a folder has the same name as a file, the folder takes precedence. */
async function shareLive(
  command: Command<LinkFlags & { crowd: true }>,
  [name]: [string],
): Promise<void> {
  const { client, args: { flags } } = command;
  const [file] = name.endsWith("/") ? [] : await client.files.find([name]);
  const isFile = file !== undefined && (await client.files.list(`${name}/`).next()).done;
  const content: LinkContent = isFile
    ? { names: [file.name], follow: true }
    : { kind: "folder", names: [name.replace(/\/?$/, "/")] };
  await share(command, { ...content, crowd: flags.get("crowd") });
}

function shareUpload(
  command: Command<LinkFlags & { upload: string }>,
  [folder]: [string],
): Promise<void> {
  const size = command.args.flags.required("upload");
  const bytesMax = parseSize(size);
  if (!bytesMax) throw misuse(`Cannot use --upload ${size}: ${sizeAdvice(size)}`);
  return share(command, { kind: "upload", names: [folder.replace(/\/?$/, "/")], bytesMax });
}

async function share(
  command: Command<LinkFlags>,
  { crowd, ...content }: LinkContent & { readonly crowd?: true | undefined },
): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const lifetime = flags.get("for") ?? flags.get("expires") ?? "1d";
  const ms = lifetime === "ever" ? undefined : parseLifetime(lifetime);
  // Only a folder can be permanent, so its slash is optional.
  const names = content.names.map((one) => ms === undefined ? one.replace(/\/?$/, "/") : one);
  const isLive = (content.kind ?? content.follow) !== undefined;
  const [name = ""] = names;
  const what = names.length === 1 && !name.endsWith("/") ? { name } : { names };
  const password = newPassword(command, "Password for the link");
  const asked = ms === undefined ? undefined : await client.now() + ms;
  const json = { ...content, names, password, crowd, expires: asked ?? "never" };
  const answer = await callApi(client, linkApi.createLink, { json }).catch(async (error) => {
    throw await orFolder(client, { name, error, advice: `share ${name}/` });
  });
  const link = sharedLinkIn(answer, command);
  if (asked !== undefined) remarkOnExpiry(terminal, { asked, got: answer.expires });
  else {
    terminal.remark(
      `this link outlives your key and account; revoke it with ${endCommand(answer)}`,
    );
  }
  if (crowd && !isLive && Number(answer.bytes) < crowdFileBytesMin) {
    terminal.remark("--crowd has no effect here: files below 4 MiB are always downloaded directly");
  }
  terminal.say(link);
  terminal.give({ ...answer, link, ...("name" in what ? { name: encodeName(name) } : what) });
}

async function giveRight(
  { client, terminal, args: { flags } }: Command<
    Pick<ShareFlags, "with" | "with-group" | "write" | "end">
  >,
  [name]: [string],
): Promise<void> {
  const [user, group] = [flags.get("with"), flags.get("with-group")];
  const access = flags.has("end") ? "none" : flags.has("write") ? "write" : "read";
  const json = { folder: name.replace(/\/?$/, "/"), user, group, access } as const;
  await client.request(...requestFor(sharingApi.changePermission, { json }));
  const holder = user ?? `the group ${group}`;
  if (access !== "none") {
    const line = `${holder} may ${access === "write" ? "read and write" : "read"} ${json.folder}`;
    return terminal.report(line, json);
  }
  const query = { name: json.folder, ...user ? { user } : { group: group ?? "" } };
  const view = await ifKnown(callApi(client, folderApi.getFolder, { query }));
  const { accessOf = [] } = view ?? {};
  const what = accessOf.length === 0 ? "access to" : "the permission on";
  terminal.report(`revoked ${what} ${json.folder} for ${holder}`, {
    ...json,
    ...accessOf.length > 0 && { remaining: accessOf },
  });
  for (const line of accessOf) terminal.warn(`${holder} still has access: ${line}`);
}

async function resume({ client, terminal }: Command, [folder]: [string]): Promise<void> {
  const resumed = await client.folders.resumeAccess(folder);
  for (const item of resumed) terminal.say(`resumed: ${attachmentLine(item)}`);
  terminal.give({ resumed });
  const { name, paused = [] } = await client.folders.info(folder);
  const left = paused.filter((item) => item.folder === name).map(({ text }) => text);
  if (left.length === 0) return;
  throw new CliFailure(exitCodes.failed, `Cannot resume without an admin: ${left.join(", ")}`);
}

function parseLifetime(text: string): number {
  const ms = parseDuration(text);
  if (ms !== undefined && ms > 0) return ms;
  throw misuse(`Cannot use --for ${text}: ${durationAdvice(text)}`);
}

async function listLinks({ client, terminal }: Command): Promise<void> {
  const items = await Array.fromAsync(client.links.list());
  if (items.length === 0) return terminal.report("no links", { items });
  terminal.table([tableHead, ...items.map(rowOf)], { items });
}

async function endLinks(command: Command, links: string[]): Promise<void> {
  const failure = await tryEach(command, {
    operands: links,
    words: ["revoke", "revoked", "links"],
    attempt: (link) => command.client.links.end(link),
  });
  if (failure) throw failure;
  command.terminal.report(`revoked ${counted(links.length, "link")}`, { ended: links });
}

async function renewLinks(command: Command<LinksFlags>, links: string[]): Promise<void> {
  const { client, terminal, args: { flags } } = command;
  const expires = parseLifetime(flags.required("for")) + await client.now();
  const items: LinkInfo[] = [];
  const failure = await tryEach(command, {
    operands: links,
    words: ["renew", "renewed", "links"],
    attempt: async (link) => items.push(await client.links.setExpiry(link, expires)),
  });
  remarkOnExpiry(terminal, { asked: expires, got: items[0]?.expires });
  if (failure) throw failure;
  terminal.table([tableHead, ...items.map(rowOf)], { items });
}

/** Nodes of 0.11.0 send only these flags. */
function reasonFromFlags(link: LinkInfo): PauseReason | undefined {
  if (link.isFolderDeleted) return "folder-deleted";
  return link.isFileDeleted ? "file-deleted" : link.lacksAccess ? "no-access" : undefined;
}

function rowOf(link: LinkInfo): string[] {
  const { kind, files, bytes, bytesMax } = link;
  const notes = [
    pauseText({ pausedBy: link.pausedBy ?? reasonFromFlags(link) }),
    link.isDataSet ? "data set" : (kind === "folder" || link.follow) && "live view",
    kind === "upload" && `uploads, ${formatSize(bytes)} of ${formatSize(bytesMax ?? 0)}`,
    kind === "files" && files > 1 && counted(files, "file"),
    link.hasPassword && "password",
    link.crowd && "crowd",
  ].filter(Boolean).join(", ");
  const what = link.names.join(" ") + (notes && ` (${notes})`);
  const expires = link.isPermanent ? "never" : timeText(link.expires);
  return [link.id, expires, link.createdBy ?? "admin token", what];
}
