// The properties of files and folders. Most follow from the record. Those that clients invent are
// kept in the record's headers as XML, and live and move with the file.
// Source: RFC 4918, 15

import { SkyringError } from "../../../shared/base/errors.ts";
import { typeOfFile } from "../../../shared/files/media_types.ts";
import { httpDate, isoTime } from "../../../shared/base/times.ts";
import { lastSegment } from "../../../shared/base/paths.ts";
import { element, repairedXml, text, type XmlName, xmlOf } from "../http/xml.ts";
import { isDateProperty } from "./client_dates.ts";
import { statusText } from "./dav_answers.ts";
import { hrefOf } from "./dav_request.ts";
import type { Resource } from "./resources.ts";
import type { DriveRoom } from "./drive_room.ts";

/** The namespace of all that RFC 4918 defines. */
export const davSpace = "DAV:";
/** The header of a record that has the properties of clients. */
export const propertiesHeader = "skyring-properties";
const propertiesBytesMax = 4_096;

/** A property of a client; `xml` is the whole element. */
export interface KeptProperty extends XmlName {
  readonly xml: string;
}

/** Which properties a client asks for. */
export type Wanted =
  | { readonly kind: "names" }
  | { readonly kind: "all"; readonly also: readonly XmlName[] }
  | { readonly kind: "some"; readonly names: readonly XmlName[] };

/** A resource with its locks as XML. */
export interface Shown extends Resource {
  readonly locks: readonly string[];
  /** Only of the resource that a request names. */
  readonly room?: DriveRoom | undefined;
}

const lockable = ["exclusive", "shared"].map((scope) =>
  element(
    "D:lockentry",
    element("D:lockscope", `<D:${scope}/>`),
    "<D:locktype><D:write/></D:locktype>",
  )
);

/** Properties that follow from the record; undefined where a resource has none. */
const live: Readonly<Record<string, (resource: Shown) => string | undefined>> = {
  resourcetype: ({ kind }) => element("D:resourcetype", kind === "folder" ? "<D:collection/>" : ""),
  displayname: ({ name }) => text("D:displayname", lastSegment(name)),
  getlastmodified: ({ changedAt }) => dateText("D:getlastmodified", changedAt, httpDate),
  creationdate: ({ changedAt }) => dateText("D:creationdate", changedAt, isoTime),
  getcontentlength: ({ kind, info }) =>
    kind === "file" ? text("D:getcontentlength", info?.size) : undefined,
  getetag: ({ kind, info }) =>
    kind === "file" && info !== undefined ? text("D:getetag", `"${info.cid}"`) : undefined,
  getcontenttype: ({ kind, name, info }) =>
    kind === "file" ? text("D:getcontenttype", typeOfFile(info ?? { name })) : undefined,
  supportedlock: ({ name }) => element("D:supportedlock", ...(name === "" ? [] : lockable)),
  lockdiscovery: ({ locks }) => element("D:lockdiscovery", ...locks),
  // Source: RFC 4331
  "quota-available-bytes": ({ room }) => text("D:quota-available-bytes", room?.free) || undefined,
  "quota-used-bytes": ({ room }) => text("D:quota-used-bytes", room?.used) || undefined,
};
/** Properties that are sent without being asked for. */
const usual = Object.keys(live).filter((name) => !name.startsWith("quota-"));

/** Whether a client asks for used or free bytes. A folder may have to be counted for those. */
export function showsRoom(wanted: Wanted): boolean {
  if (wanted.kind === "names") return true;
  const named = wanted.kind === "some" ? wanted.names : wanted.also;
  return named.some(({ name }) => name.startsWith("quota-"));
}

function dateText(
  name: string,
  at: number | undefined,
  format: (at: number) => string,
): string | undefined {
  return at === undefined ? undefined : text(name, format(at));
}

/** What clients have set on a resource. @throws never */
export function keptProperties(
  headers: Readonly<Record<string, string>> | undefined,
): readonly KeptProperty[] {
  const stored = headers?.[propertiesHeader];
  if (stored === undefined) return [];
  const rows: readonly (readonly [string, string, string])[] = JSON.parse(stored);
  return rows.map(([space, name, xml]) => ({ space, name, xml: repairedXml(xml) }));
}

/** Headers with other properties. @throws {SkyringError} full: there are too many */
export function withProperties(
  headers: Readonly<Record<string, string>>,
  properties: readonly KeptProperty[],
): Record<string, string> {
  const { [propertiesHeader]: _old, ...others } = headers;
  if (properties.length === 0) return others;
  const stored = JSON.stringify(properties.map(({ space, name, xml }) => [space, name, xml]));
  if (new TextEncoder().encode(stored).length <= propertiesBytesMax) {
    return { ...others, [propertiesHeader]: stored };
  }
  const detail = `Cannot store these properties: together they exceed ${propertiesBytesMax} bytes`;
  throw new SkyringError("full", detail, { data: { limit: propertiesBytesMax } });
}

/** Whether an answer shows locks. @throws never */
export function showsLocks(wanted: Wanted): boolean {
  return wanted.kind === "all" ||
    (wanted.kind === "some" && wanted.names.some(({ name }) => name === "lockdiscovery"));
}

/** The response for one resource in a list of properties. @throws never */
export function responseOf(resource: Shown, wanted: Wanted): string {
  const kept = [
    ...keptProperties(resource.info?.headers).filter((one) => !isDateProperty(one)),
    ...(wanted.kind === "some" ? wanted.names : []).flatMap((one) => dateProperty(one, resource)),
  ];
  const href = text("D:href", hrefOf(resource));
  if (wanted.kind === "names") {
    const names = usual.filter((name) => live[name]?.(resource) !== undefined)
      .map((name) => emptyElement({ space: davSpace, name }));
    return element("D:response", href, propstat([...names, ...kept.map(emptyElement)], 200));
  }
  const found: string[] = [];
  const missing: string[] = [];
  if (wanted.kind === "all") {
    found.push(...usual.flatMap((name) => live[name]?.(resource) ?? []));
    found.push(...kept.map(({ xml }) => xml));
  }
  for (const asked of wanted.kind === "all" ? wanted.also : wanted.names) {
    const { space, name } = asked;
    const value = space === davSpace && Object.hasOwn(live, name)
      ? live[name]?.(resource)
      : kept.find((each) => each.space === space && each.name === name)?.xml;
    if (value === undefined) missing.push(emptyElement(asked));
    else found.push(value);
  }
  const parts = [
    found.length > 0 || missing.length === 0 ? propstat(found, 200) : "",
    missing.length > 0 ? propstat(missing, 404) : "",
  ];
  return element("D:response", href, ...parts);
}

/** A program that asks for the property by which it sets dates gets the date of the file. */
function dateProperty({ space, name }: XmlName, { changedAt }: Resource): readonly KeptProperty[] {
  if (!isDateProperty({ space, name }) || changedAt === undefined) return [];
  const nodes = [httpDate(changedAt)];
  return [{ space, name, xml: xmlOf({ space, name, attributes: [], nodes }) }];
}

/** Properties with the status that they share. @throws never */
export function propstat(properties: readonly string[], status: number): string {
  return element("D:propstat", element("D:prop", ...properties), statusText(status));
}

/** A property without its value. @throws never */
export function emptyElement({ space, name }: XmlName): string {
  return xmlOf({ space, name, attributes: [], nodes: [] });
}
