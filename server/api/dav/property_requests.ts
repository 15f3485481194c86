// PROPFIND and PROPPATCH: the properties of a resource and of what is directly in it. Large folders
// are read page by page, and sent in pieces. Source: RFC 4918, 9.1 and 9.2

import { SkyringError } from "../../../shared/base/errors.ts";
import { KiB } from "../../../shared/base/limits.ts";
import { keepFolder } from "../../engine/files/folder_marks.ts";
import { allInOrder } from "../../platform/work/all_in_order.ts";
import { callerOf } from "../http/requests.ts";
import { textPieces } from "../http/responses.ts";
import { childrenOf, type Element, element, text, type XmlName, xmlOf } from "../http/xml.ts";
import { isDateProperty, parseClientDate } from "./client_dates.ts";
import { DavError, multistatusOf } from "./dav_answers.ts";
import { type DavPorts, type DavRequest, documentIn, hrefOf } from "./dav_request.ts";
import { type Lock, locksIn } from "../../../shared/files/drive_locks.ts";
import { locksOver, lockXml } from "./locks.ts";
import { assertMatches, evaluateIf, requireAccess } from "./preconditions.ts";
import { prefetch } from "./prefetch.ts";
import {
  davSpace,
  emptyElement,
  keptProperties,
  propstat,
  responseOf,
  showsLocks,
  showsRoom,
  type Wanted,
  withProperties,
} from "./properties.ts";
import { existing, type Resource, resourcesIn } from "./resources.ts";

/** PROPFIND. @throws {DavError}, {SkyringError} */
export async function findProperties(request: DavRequest, ports: DavPorts): Promise<Response> {
  const depth = request.raw.headers.get("depth")?.toLowerCase() ?? "infinity";
  const wanted = await wantedIn(request);
  const checks = prefetch(ports, { names: showsLocks(wanted) ? [request.path.name] : [] });
  const resource = await existing(request.path, checks);
  if (resource.kind === "folder" && depth !== "0" && depth !== "1") {
    const detail = "Cannot list all levels at once: expected Depth 0 or 1";
    throw new DavError(403, detail, "<D:propfind-finite-depth/>");
  }
  assertMatches(request, resource);
  await evaluateIf(request, checks);
  const { now } = ports;
  const pages = resourcesIn(resource.name, ports);
  const [over, room, first] = await allInOrder([
    showsLocks(wanted) ? locksOver(resource.name, checks) : [],
    showsRoom(wanted) ? ports.room(resource.name) : undefined,
    // Read the listing's first page before responding, so a failure can still set the HTTP status.
    depth === "1" && resource.kind === "folder" ? pages.next() : undefined,
  ]);
  const asXml = (locks: readonly Lock[]) => locks.map((lock) => lockXml(lock, now()));
  const own = responseOf({ ...resource, locks: asXml(over), room }, wanted);
  if (first === undefined) return multistatusOf([own]);
  const firstPage = first.done ? [] : first.value;
  async function* responses(): AsyncGenerator<string> {
    yield own;
    yield* textPieces(textsOf(firstPage));
    for await (const page of pages) yield* textPieces(textsOf(page));
  }
  const deep = over.filter(({ isDeep }) => isDeep);
  const textsOf = (page: readonly Resource[]) =>
    page.values().map((each) => {
      const locks = each.info === undefined ? deep : [...deep, ...locksIn(each.info, now())];
      return responseOf({ ...each, locks: asXml(locks) }, wanted);
    });
  return multistatusOf(responses());
}

/** How many properties a client may name: the answer repeats them for each file of a folder. */
const namedMax = 100;
/** Their names as XML. Each repeats its namespace, which a request needs to declare only once. */
const namedCharactersMax = 64 * KiB;

/** @throws {SkyringError} too_large */
function assertNamesFit(names: readonly XmlName[]): void {
  let characters = 0;
  for (const name of names) {
    if ((characters += emptyElement(name).length) <= namedCharactersMax) continue;
    const detail = "Cannot use these properties: with their namespaces, their names exceed " +
      `${namedCharactersMax} characters`;
    throw new SkyringError("too_large", detail, { data: { limit: namedCharactersMax } });
  }
}

async function wantedIn(request: DavRequest): Promise<Wanted> {
  const root = await documentIn(request);
  if (root === undefined) return { kind: "all", also: [] };
  const parts = root.children.filter(({ space }) => space === davSpace);
  const [first] = parts.filter(({ name }) => ["prop", "propname", "allprop"].includes(name));
  if (root.space !== davSpace || root.name !== "propfind" || first === undefined) {
    throw new SkyringError("bad_request", "Cannot read body: expected a propfind element");
  }
  if (first.name === "propname") return { kind: "names" };
  const named = first.name === "prop"
    ? first.children
    : parts.filter(({ name }) => name === "include").flatMap(({ children }) => children);
  if (named.length > namedMax) {
    throw new SkyringError("too_large", `Cannot list: over ${namedMax} properties were requested`);
  }
  assertNamesFit(named);
  return first.name === "prop" ? { kind: "some", names: named } : { kind: "all", also: named };
}

/** One change of a property: its new value as XML, or undefined to remove it. */
interface PropertyChange extends XmlName {
  readonly xml: string | undefined;
  readonly text: string;
}

/** PROPPATCH: all changes or none. @throws {DavError}, {SkyringError} */
export async function changeProperties(request: DavRequest, ports: DavPorts): Promise<Response> {
  const changes = await changesIn(request);
  const checks = prefetch(ports, { names: [request.path.name] });
  const resource = await existing(request.path, checks);
  const fixed = changes.filter((change) =>
    (change.space === davSpace && !isDateProperty(change)) || resource.name === ""
  );
  const dates = changes.filter((change) => isDateProperty(change) && change.xml !== undefined);
  const refused = fixed.length > 0
    ? fixed
    : dates.filter(({ text }) => parseClientDate(text) === undefined);
  if (refused.length > 0) {
    const others = changes.filter((change) => !refused.includes(change));
    return outcomeOf(resource, [
      propstat(refused.map(emptyElement), fixed.length > 0 ? 403 : 409),
      ...(others.length === 0 ? [] : [propstat(others.map(emptyElement), 424)]),
    ]);
  }
  const access = await requireAccess(request, [{ name: resource.name, isMember: false }], checks);
  assertMatches(request, resource);
  const condition = resource.kind === "file" ? access.condition : undefined;
  if (resource.kind === "folder") await keepFolder(resource.name, ports.pool);
  const record = resource.kind === "folder" ? `${resource.name}/` : resource.name;
  await ports.pool.setHeaders(record, (headers) => {
    const kept = new Map(keptProperties(headers).map((each) => [keyOf(each), each]));
    for (const { space, name, xml } of changes) {
      if (xml === undefined || isDateProperty({ space, name })) kept.delete(keyOf({ space, name }));
      else kept.set(keyOf({ space, name }), { space, name, xml });
    }
    return withProperties(headers, [...kept.values()]);
  }, { ...callerOf(request.raw), condition, mtime: parseClientDate(dates.at(-1)?.text ?? "") });
  return outcomeOf(resource, [propstat(changes.map(emptyElement), 200)]);
}

const keyOf = ({ space, name }: XmlName) => `${space} ${name}`;

async function changesIn(request: DavRequest): Promise<readonly PropertyChange[]> {
  const root = await documentIn(request);
  // Unknown elements must be ignored. Source: RFC 4918, 17
  const orders = root?.children.filter(({ name }) => name === "set" || name === "remove") ?? [];
  const propertiesOf = (order: Element) =>
    childrenOf(order, "prop").flatMap(({ children }) => children);
  assertNamesFit(orders.flatMap(propertiesOf));
  const changes = orders.flatMap((order) =>
    propertiesOf(order).map((property): PropertyChange => ({
      space: property.space,
      name: property.name,
      text: property.text,
      xml: order.name === "set" ? xmlOf(property) : undefined,
    }))
  );
  if (root?.name === "propertyupdate" && changes.length > 0) return changes;
  throw new SkyringError("bad_request", "Cannot read body: expected a propertyupdate element");
}

function outcomeOf(resource: Resource, parts: readonly string[]): Response {
  return multistatusOf([element("D:response", text("D:href", hrefOf(resource)), ...parts)]);
}
