import assert from "node:assert/strict";
import type { LineMember, LineView } from "../../../../../server/api/line/line_service.ts";
import {
  errorText,
  fileText,
  netmapText,
  statusText,
  walkText,
} from "../../../../../server/api/line/line_text.ts";

const member = (id: string, line: string | null, state: LineMember["state"] = "alive") => {
  return { id, line, state };
};

const view: LineView = {
  self: "b",
  members: [
    member("c", "10.0.0.9:80", "dead"),
    member("b", "127.0.0.1:7102", "suspect"),
    member("a", "127.0.0.1:7110"),
    member("d", "10.0.0.9:1000", "left"),
    member("e", null),
  ],
};
const alone: LineView = { self: "b", members: [member("b", "127.0.0.1:7102")] };

Deno.test("netmapText() sorts by host and port number", () => {
  assert.equal(
    netmapText(view),
    "10.0.0.9:80=Dead\n10.0.0.9:1000=Dead\n7102=Alive\n7110=Alive\n<unset>=Alive\nOK\n",
  );
});

Deno.test("walkText() goes once around from the node that answers, or says where it ends", () => {
  const steps = ["b", "a", "e"].map((node) => ({ node }));
  assert.equal(
    walkText(view, { steps, broken: null }),
    "7102->7110\n7110-><unset>\n<unset>->7102\nOK\n",
  );
  assert.equal(walkText(alone, { steps: steps.slice(0, 1), broken: null }), "OK\n");
  const broken = { at: "a", reason: "its successor does not answer" };
  assert.equal(
    walkText(view, { steps: steps.slice(0, 2), broken }),
    "7102->7110\nERR ring breaks at 7110: its successor does not answer\n",
  );
});

Deno.test("statusText() names the own address and the successor's, or <unset> when alone", () => {
  assert.equal(statusText(view), "PORT 127.0.0.1:7102\nNEXT 127.0.0.1:7110\nOK\n");
  assert.equal(statusText(alone), "PORT 127.0.0.1:7102\nNEXT <unset>\nOK\n");
});

Deno.test("fileText() quotes as RFC 4180 where needed", () => {
  const row = (name: string, firstOwner: string | null) =>
    fileText({ name, size: 5, firstOwner }, view);
  assert.equal(row("a b.txt", "a"), "a b.txt,7110,5\n");
  assert.equal(row('a,"b"', "d"), '"a,""b""",10.0.0.9:1000,5\n');
  assert.equal(row("x", null), "x,<unset>,5\n");
});

Deno.test("errorText() is one line whatever the reason", () => {
  assert.equal(errorText("a\r\nOK\n"), "ERR a OK\n");
});

Deno.test("fileText() hands no formula to a spreadsheet, and leaves plain names as they are", () => {
  const fieldOf = (name: string) =>
    fileText({ name, size: 1, firstOwner: null }, { self: "a", members: [] }).replace(
      ",<unset>,1\n",
      "",
    );
  for (const name of ["=1+1", "+1", "-1", "@SUM(A1)", " =1"]) {
    assert.equal(fieldOf(name), `'${name}`);
  }
  assert.equal(fieldOf('=A("b",1)'), `"'=A(""b"",1)"`);
  assert.equal(fieldOf("a;=1"), '"a;=1"');
  for (const name of ["a=b", "a-1.txt", "me@home", "a;b", "'a"]) assert.equal(fieldOf(name), name);
});
