// `share` and `links`: create, list and end links for people without a login. `share` also gives
// a folder to a user or a group.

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
import { type Command, operandsMax, sharedLinkIn, type Verb } from "../../../command/command.ts";
import { newPassword } from "../base/new_password.ts";
import { checkedName, orFolder } from "../../../command/remote_file.ts";
import { timeText } from "../../../command/terminal.ts";
import { ifKnown } from "../../../command/folder_reports.ts";
import { attachmentLine } from "../../../../shared/jobs/folders/attachment.ts";
import { flagNames, type FlagsOf } from "../../../command/verb_flags.ts";

const tableHead = ["id", "expires", "by", "link"];
const rightFlags = ["with", "with-group", "write", "end"] as const;

const shareFlags = {
  "--for TIME": "lifetime of the link (default 1d)",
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

/** The verb `share`. */
export const shareVerb: Verb<typeof shareFlags> = {
  group: "Sharing and access",
  usage: "share [--for TIME] [--password | --password-file FILE] [--crowd] " +
    "[--follow | --upload SIZE] NAME... | " +
    "share --with USER | --with-group GROUP [--write | --end] FOLDER | share --resume FOLDER",
  help: "creates a link to files or folders (FOLDER/), or shares a folder with users",
  details: "Without --follow, a link serves up to 1,000 files as they are now.",
  examples: [
    "share --for 7d photo.jpg",
    "share a.txt b.txt photos/",
    "share --follow prices.pdf",
    "share --follow --password photos/",
    "share --crowd lecture.mp4",
    "share --upload 2GB inbox/",
    "share --with ben --write anna/trip",
  ],
  operands: [1, operandsMax],
  flags: shareFlags,
  run(command) {
    const { flags } = command.args;
    if (flags.has("resume")) return resume(command);
    return flags.among(rightFlags).length > 0 ? giveRight(command) : share(command);
  },
};

const linksFlags = { "--for TIME": "new lifetime of the link, counted from now" };
type LinksFlags = FlagsOf<typeof linksFlags>;

/** The verb `links`. */
export const linksVerb: Verb<typeof linksFlags> = {
  group: "Sharing and access",
  usage: "links | links end LINK... | links renew --for TIME LINK...",
  help: "lists links, or revokes or renews them by ID or URL",
  examples: ["links", "links end t5x2k0-9f41c07be2d3", "links renew --for 30d t5x2k0-9f41c07be2d3"],
  operands: [0, operandsMax],
  flags: linksFlags,
  run: links,
};

async function share(command: Command<ShareFlags>): Promise<void> {
  const { client, terminal, args: { flags, operands } } = command;
  const ms = parseLifetime(flags.get("for") ?? flags.get("expires") ?? "1d");
  const live = await followedFile(command) ?? liveFolder(command);
  const names = live?.names ?? operands.map((one) => one.endsWith("/") ? one : checkedName(one));
  const [name = ""] = names;
  const what = names.length === 1 && !name.endsWith("/") ? { name } : { names };
  const crowd = flags.has("crowd") || undefined;
  if (crowd && flags.has("upload")) throw misuse("Cannot use --crowd together with --upload");
  const password = newPassword(command, "Password for the link");
  const json = { names, ...live, password, crowd, expires: await client.now() + ms };
  const answer = await callApi(client, linkApi.createLink, { json }).catch(async (error) => {
    throw await orFolder(client, { name, error, advice: `share ${name}/` });
  });
  const link = sharedLinkIn(answer, command);
  remarkOnExpiry(terminal, { asked: json.expires, got: answer.expires });
  if (crowd && live === undefined && Number(answer.bytes) < crowdFileBytesMin) {
    terminal.remark("--crowd has no effect here: files below 4 MiB are always downloaded directly");
  }
  terminal.say(link);
  terminal.give({ ...answer, link, ...("name" in what ? { name: encodeName(name) } : what) });
}

async function giveRight(
  { client, terminal, args: { flags, operands } }: Command<ShareFlags>,
): Promise<void> {
  const [user, group] = [flags.get("with"), flags.get("with-group")];
  if ((user === undefined) === (group === undefined)) {
    throw misuse("Expected either --with USER or --with-group GROUP");
  }
  const ofLinks = flags.among(flagNames(shareFlags)).find((flag) =>
    !rightFlags.some((one) => one === flag)
  );
  if (ofLinks !== undefined) throw misuse(`Cannot use --${ofLinks} here: it applies only to links`);
  if (flags.has("write") && flags.has("end")) throw misuse("Cannot use --write with --end");
  const [name = "", ...others] = operands;
  if (others.length > 0) throw misuse("Cannot share several folders at once with a user or group");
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

async function resume(
  { client, terminal, args: { flags, operands } }: Command<ShareFlags>,
): Promise<void> {
  const other = flags.among(flagNames(shareFlags)).find((flag) => flag !== "resume");
  if (other !== undefined) throw misuse(`Cannot use --resume together with --${other}`);
  const [folder = "", ...others] = operands;
  if (others.length > 0) throw misuse("Cannot use --resume with more than one folder");
  const resumed = await client.folders.resumeAccess(folder);
  for (const item of resumed) terminal.say(`resumed: ${attachmentLine(item)}`);
  if (resumed.some(({ kind }) => kind !== "link" && kind !== "setting")) {
    terminal.warn("these users can also read the folder's trash");
  }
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

/**
 * Returns the link options if `--follow` names a single file, and otherwise undefined. If a folder
 * has the same name as the file, the folder takes precedence.
 */
async function followedFile(
  { client, args: { flags, operands: [name = "", ...others] } }: Command<ShareFlags>,
): Promise<{ names: string[]; follow: true } | undefined> {
  if (!flags.has("follow") || flags.has("upload") || others.length > 0 || name.endsWith("/")) {
    return undefined;
  }
  const [file] = await client.files.find([name]);
  const isFile = file !== undefined && (await client.files.list(`${name}/`).next()).done;
  return isFile ? { names: [file.name], follow: true } : undefined;
}

function liveFolder(
  { args: { flags, operands: [folder = "", ...others] } }: Command<ShareFlags>,
): { kind: LinkInfo["kind"]; names: string[]; bytesMax?: number } | undefined {
  const [flag, second] = flags.among(["follow", "upload"]);
  if (flag === undefined) return undefined;
  if (second !== undefined) throw misuse("Cannot use --follow together with --upload");
  if (others.length > 0) throw misuse(`Cannot use --${flag} with more than one name`);
  const names = [folder.replace(/\/?$/, "/")];
  const size = flags.get("upload");
  if (size === undefined) return { kind: "folder", names };
  const bytesMax = parseSize(size);
  if (!bytesMax) throw misuse(`Cannot use --upload ${size}: ${sizeAdvice(size)}`);
  return { kind: "upload", names, bytesMax };
}

async function links(
  { client, terminal, args: { operands, flags } }: Command<LinksFlags>,
): Promise<void> {
  const [subcommand, ...given] = operands;
  if (subcommand === "renew" || flags.has("for")) {
    const lifetime = flags.get("for");
    if (subcommand !== "renew" || lifetime === undefined || given.length === 0) {
      throw misuse("Expected: links renew --for TIME LINK");
    }
    const [expires, items] = [parseLifetime(lifetime) + await client.now(), new Array<LinkInfo>()];
    for (const link of given) items.push(await client.links.setExpiry(link, expires));
    remarkOnExpiry(terminal, { asked: expires, got: items[0]?.expires });
    return terminal.table([tableHead, ...items.map(rowOf)], { items });
  }
  if (subcommand === undefined) {
    const items = await Array.fromAsync(client.links.list());
    if (items.length === 0) return terminal.report("no links", { items });
    return terminal.table([tableHead, ...items.map(rowOf)], { items });
  }
  if (subcommand !== "end" || given.length === 0) throw misuse("Expected: links end LINK");
  for (const link of given) await client.links.end(link);
  terminal.report(`revoked ${counted(given.length, "link")}`, { ended: given });
}

function rowOf(link: LinkInfo): string[] {
  const { kind, files, bytes, bytesMax } = link;
  const notes = [
    link.isFolderDeleted && "paused: folder deleted",
    link.isFileDeleted && "paused: file deleted",
    link.lacksAccess && "paused: creator has no access",
    (kind === "folder" || link.follow) && "live view",
    kind === "upload" && `uploads, ${formatSize(bytes)} of ${formatSize(bytesMax ?? 0)}`,
    kind === "files" && files > 1 && counted(files, "file"),
    link.hasPassword && "password",
    link.crowd && "crowd",
  ].filter(Boolean).join(", ");
  const what = link.names.join(" ") + (notes && ` (${notes})`);
  return [link.id, timeText(link.expires), link.createdBy ?? "admin token", what];
}
