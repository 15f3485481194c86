// The writers of WebDAV. Each method that stores something needs a template here.

import { file } from "./office.ts";
import { type Template, templateWriter, type Writer, type Writers } from "./writer.ts";

const storesNothing = /^(OPTIONS|GET|HEAD|PROPFIND|DELETE|UNLOCK)$/;

const newFile = "/dav/{name=anna/docs/b.txt}";
const transfers = [
  { headers: { destination: newFile } },
  { target: "/dav/anna/docs/", headers: { destination: "/dav/{name=anna/new/}" } },
];

function setProperty(xml: string): Partial<Template> {
  return { body: `<propertyupdate xmlns="DAV:"><set><prop>${xml}</prop></set></propertyupdate>` };
}

function lockFor(owner: string): Partial<Template> {
  return {
    body: '<lockinfo xmlns="DAV:"><lockscope><shared/></lockscope><locktype><write/></locktype>' +
      `<owner>${owner}</owner></lockinfo>`,
  };
}

/** By default, the target is anna's file. */
const templates: Readonly<Record<string, readonly Partial<Template>[]>> = {
  PUT: [{ target: newFile, headers: { "x-oc-mtime": "{mtime=1000}" }, body: "x" }],
  MKCOL: [{ target: "/dav/{name=anna/new/}" }],
  COPY: transfers,
  MOVE: transfers,
  PROPPATCH: [
    setProperty('<a xmlns="{space=urn:a}" b="{attribute=a}">{text=a}</a>'),
    setProperty("<lastmodified>{date=1000}</lastmodified>"),
  ],
  LOCK: [{ ...lockFor("{owner=a}"), target: newFile, headers: { timeout: "Second-{seconds=60}" } }],
};

/** Markup that a lenient parser accepts, but that is ill-formed if it is sent back as it is. */
const oddElements = {
  "an invalid name": '<\xaa\xb2 xmlns="urn:a" \xb5="a"/>',
  "a repeated attribute": '<a xmlns="urn:a" xmlns:b="u" xmlns:c="u" b:d="1" c:d="2" e="" e=""/>',
  "a reserved namespace": '<xml:a xmlns:b="http://www.w3.org/2000/xmlns/" b:c="d"><b:e/></xml:a>',
} as const;

/** @param allow the Allow header of the drive */
export function davWriters(allow: string): Writers {
  const methods = allow.split(", ").filter((method) => !storesNothing.test(method));
  const writerOf = (method: string, label: string, given: Partial<Template>): Writer =>
    templateWriter(`WebDAV ${method}${label}`, "member", {
      method,
      target: `/dav/${file}`,
      ...given,
    });
  const writers = methods.flatMap((method) =>
    (templates[method] ?? []).map((given, index) =>
      writerOf(method, index > 0 ? ` (${index + 1})` : "", given)
    )
  );
  const odd = Object.entries(oddElements).flatMap(([label, xml]) => [
    writerOf("PROPPATCH", ` with ${label}`, setProperty(xml)),
    writerOf("LOCK", ` with ${label}`, lockFor(xml)),
  ]);
  return { writers: [...writers, ...odd], uncovered: methods.filter((one) => !templates[one]) };
}
