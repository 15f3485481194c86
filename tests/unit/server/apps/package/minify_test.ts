import assert from "node:assert/strict";
import { minify } from "../../../../../server/apps/package/minify.ts";

Deno.test("minify() keeps names, line breaks and licence notices", () => {
  const script = "/*! MIT */\n// a.ts\nfunction add(a, b) {\n  /** it's */\n  return a + b;\n}";
  assert.equal(minify(script), "/*! MIT */\nfunction add(a,b){\nreturn a+b;\n}");
});

Deno.test("minify() preserves the meaning of literals and operators, in ASCII", () => {
  const bodies = [
    String.raw`return ["a \" // b", 'c \' /* d */', "\\", " é → "];`,
    "return `a\n  // b ${{ c: ` } ${a} ` }.c} \\` \\${ $ { } $${a} `;",
    String.raw`return [/ +[/"' ]\/ {/g, /= →/.test("= →"), / a/ instanceof RegExp];`,
    "return / a /;",
    "if (a) /' a/.test(b);\na /= 2;\nreturn [a / b, ' / ', (a) / 2, ' / ', a++ / 2, ' / '];",
    "return [a + +b, a - -b, a + ++b, a-- > b, a < !--b, 1 .toFixed(1), typeof /* c */ a];",
    "class A {\n  static #c = 1;\n  static d = #c in A;\n}\nreturn A.d;",
  ];
  for (const body of bodies) {
    const script = `{\n${body}\n}`;
    const run = (text: string) => new Function("a", "b", text)(6, 3);
    assert.deepEqual(run(minify(script)), run(script), body);
    assert.doesNotMatch(minify(script), /[\u0080-\uffff]/);
  }
});

Deno.test("minify() rejects a literal that does not end", () => {
  assert.throws(() => minify('a = "b;\n'), /Cannot minify "b/);
});
