// The XML parser with documents that it wrote, damaged ones, and ones that are made to be costly.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import {
  xmlAttributesMax,
  xmlDepthMax,
  xmlElementsMax,
} from "../../../../../shared/base/request_limits.ts";
import {
  type Element,
  parseXml,
  readXml,
  repairedXml,
  xmlOf,
} from "../../../../../server/api/http/xml.ts";
import { damaged, seeded } from "../../../../hostile_input.ts";

type Tree = Parameters<typeof xmlOf>[0];

const name = fc.constantFrom("a", "prop", "ü", "x-1.y");
const space = fc.constantFrom("", "DAV:", "urn:a&b");
const words = fc.string({ minLength: 1, unit: "grapheme" });
const tree = fc.letrec<{ tree: Element }>((tie) => ({
  tree: fc.record({
    space,
    name,
    attributes: fc.uniqueArray(fc.record({ space, name, value: words }), {
      maxLength: 3,
      selector: (attribute) => attribute.name,
    }),
    nodes: fc.array(fc.oneof({ maxDepth: 3 }, words, tie("tree")), { maxLength: 3 }),
    children: fc.constant([]),
    text: fc.constant(""),
  }),
})).tree;

const repeated = (count: number, text: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => text(at)).join("");

Deno.test("parseXml() reads what xmlOf() wrote", () => {
  fc.assert(
    fc.property(tree, (root: Tree) => {
      assert.equal(xmlOf(parseXml(xmlOf(root)) ?? assert.fail()), xmlOf(root));
    }),
    seeded(300),
  );
});

Deno.test("parseXml() refuses a damaged document, or gives one that can be read again", () => {
  const good = tree.map((root) => new TextEncoder().encode(`<?xml?><!-- -->${xmlOf(root)}`));
  fc.assert(
    fc.property(damaged(good), (bytes) => {
      const root = parseXml(new TextDecoder().decode(bytes));
      if (root === undefined) return;
      // The writer replaces what XML cannot carry, such as NUL.
      const writable = root.text.replace(/[^\t\n\r\x20-\ufffd]/g, "\ufffd");
      assert.equal(parseXml(xmlOf(root))?.text, writable);
    }),
    seeded(1_000),
  );
});

Deno.test("parseXml() reads documents up to its limits, and none beyond", () => {
  const documents = [
    [xmlDepthMax, (count: number) => "<a>".repeat(count) + "</a>".repeat(count)],
    [xmlElementsMax, (count: number) => `<a>${"<b/>".repeat(count - 1)}</a>`],
    [xmlAttributesMax, (count: number) => `<a${repeated(count, (at) => ` b${at}=""`)}/>`],
  ] as const;
  for (const [limit, make] of documents) {
    assert.ok(parseXml(make(limit)));
    assert.equal(parseXml(make(limit + 1)), undefined);
  }
});

Deno.test("parseXml() refuses megabytes of one unfinished thing without an error", () => {
  const count = 1_000_000;
  const starts = ["<", "<a ", "<!--", "<?", "<![CDATA[", '<a b="', "<a>&", "<a:"];
  for (const start of starts) {
    for (const unit of ["a", " ", ' b=""', "<?"]) {
      assert.equal(parseXml(start + unit.repeat(count / unit.length)), undefined, start + unit);
    }
  }
});

Deno.test("parseXml() does not copy the namespaces of a root into each element", () => {
  const spaces = repeated(90, (at) => ` xmlns:p${at}="urn:${at}"`);
  const before = Deno.memoryUsage().heapUsed;
  const root = parseXml(`<a${spaces}>${'<p7:b xmlns=""/>'.repeat(xmlElementsMax - 1)}</a>`);
  const grown = Deno.memoryUsage().heapUsed - before;
  assert.equal(root?.children.at(-1)?.space, "urn:7");
  assert.ok(grown < 200_000_000, `${grown} bytes`);
});

Deno.test("parseXml() decodes entities, including control characters in the keys of other stores", () => {
  const root = parseXml('<a b="&quot;&apos;">x&amp;lt;&#065;&#x1F600;&#X41;&#1;&gt;y</a>');
  assert.equal(root?.text, "x&lt;A\u{1f600}A\x01>y");
  assert.equal(root?.attributes[0]?.value, `"'`);
  for (const bad of ["&", "&;", "&lt", "&LT;", "&#;", "&#1e3;", "&#x110000;", "&constructor;"]) {
    assert.equal(parseXml(`<a>${bad}</a>`), undefined, bad);
  }
});

Deno.test("parseXml() refuses megabytes of entities in little memory", () => {
  for (const unit of ["&", "&a;", "&lt;"]) {
    const before = Deno.memoryUsage().heapUsed;
    assert.equal(parseXml(`<a>${unit.repeat(4_000_000 / unit.length)}&</a>`), undefined);
    const grown = Deno.memoryUsage().heapUsed - before;
    assert.ok(grown < 100_000_000, `${unit}: ${grown} bytes`);
  }
});

Deno.test("repairedXml() changes only what 0.9.0 stored ill-formed", () => {
  fc.assert(fc.property(tree, (root) => assert.equal(repairedXml(xmlOf(root)), xmlOf(root))));
  const attributes = Array.from({ length: xmlAttributesMax }, (_, index) => ({
    space: "urn:a",
    name: `a${index}`,
    value: "",
  }));
  const widest = xmlOf({ space: "urn:b", name: "a", attributes, nodes: [] });
  assert.equal(repairedXml(widest), widest);
  const stored = '<\xaab xmlns="urn:a" c="1" c="2">d</\xaab>';
  assert.equal(repairedXml(stored), '<_b xmlns="urn:a" c="2">d</_b>');
  assert.equal(repairedXml(""), "");
});

Deno.test("readXml() names the limit that a document exceeds", () => {
  const attributes = (prefix: string, length: number) =>
    Array.from({ length }, (_, at) => ` ${prefix}${at}="x"`).join("");
  const reasons = {
    "it has over 100000 elements": `<a>${"<b/>".repeat(100_000)}</a>`,
    "it has over 100 levels": "<a>".repeat(101) + "</a>".repeat(101),
    "an element has over 100 attributes": `<a${attributes("b", 101)}/>`,
    "over 100 namespaces apply to an element": `<a${attributes("xmlns:b", 99)}/>`,
    "a namespace has over 256 characters": `<a xmlns="${"x".repeat(257)}"/>`,
    "it is malformed, or has a DTD": "<a b></a>",
  };
  assert.deepEqual(Object.values(reasons).map((source) => readXml(source)), Object.keys(reasons));
});
