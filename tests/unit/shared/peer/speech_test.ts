// Which programs work together, and which of two that do not must be upgraded.

import assert from "node:assert/strict";
import { featuresMax } from "../../../../shared/base/feature_name.ts";
import { decodeAdmission, encodeAdmission } from "../../../../shared/peer/admission.ts";
import {
  clashOf,
  needing,
  otherVersion,
  ownSpeech,
  type Speaks,
} from "../../../../shared/peer/speech.ts";

const first: Speaks = { protocol: 8, version: "0.1.0" };
const knowing: Speaks = { protocol: 8, newest: 9, version: "0.4.3", knows: ["accounts"] };
const using = needing(knowing, ["accounts"]);

Deno.test("clashOf() lets programs meet until a pool needs what one of them lacks", () => {
  const later = { protocol: 9, newest: 10, version: "1.0.0" };
  const cases: [Speaks, Speaks, string[] | undefined][] = [
    [ownSpeech, first, []],
    [ownSpeech, knowing, []],
    [ownSpeech, { ...knowing, version: "0.5.9" }, []],
    [ownSpeech, { ...knowing, version: "0.12.0" }, undefined],
    [ownSpeech, { ...knowing, version: "0.11.0" }, undefined],
    [knowing, first, undefined],
    [using, knowing, undefined],
    [later, knowing, undefined],
    [later, first, []],
    [using, first, ["accounts"]],
    [using, { ...knowing, knows: ["other"] }, ["accounts"]],
  ];
  for (const [newer, older, lacks] of cases) {
    assert.deepEqual(
      [clashOf(newer, older), clashOf(older, newer)],
      lacks === undefined ? [undefined, undefined] : [
        { version: older.version, mustUpgrade: "it", lacks },
        { version: newer.version, mustUpgrade: "this node", lacks },
      ],
    );
  }
});

Deno.test("otherVersion() explains the refusal of an outdated release", () => {
  assert.match(otherVersion(ownSpeech, knowing), /more than one release behind/);
  assert.match(otherVersion(ownSpeech, { ...ownSpeech, protocol: 7, newest: 7 }), /upgrade it$/);
});

Deno.test("a node names no more features than 0.11.0 accepts in a handshake", () => {
  assert.ok(ownSpeech.knows.length <= 24, `${ownSpeech.knows.length} features`);
});

Deno.test("the longest lists of features fit an admission message", () => {
  const names = Array.from({ length: featuresMax }, (_, index) => `${index}`.padEnd(20, "x"));
  const speaks = needing({ ...ownSpeech, knows: names }, names);
  const start = { starts: 2 ** 32 - 1, signature: new Uint8Array(64) };
  const nonce = new Uint8Array(32);
  const hello = { t: "hello", nonce, boot: "0".repeat(16), role: "member", speaks, start } as const;
  assert.deepEqual(decodeAdmission(encodeAdmission(hello)), hello);
});
