// Files of two pools that join: both stay, whatever happened to their names before.

import assert from "node:assert/strict";
import { sha256 } from "../../../../shared/base/hash.ts";
import { asNodeId, type Cid } from "../../../../shared/base/ids.ts";
import { nameBytesMax } from "../../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../../shared/blocks/cid.ts";
import type { Value } from "../../../../shared/cluster/consensus/value.ts";
import {
  decodeCurrent,
  decodeEntry,
  encodeEntry,
  historyOf,
} from "../../../../shared/files/file_entry.ts";
import type { HistoryItem } from "../../../../shared/files/kept_list.ts";
import { assertLocksKept } from "../../../../shared/files/object_lock.ts";
import { nameOutsideFrozen, offerOfFile, secondName } from "../../../../shared/files/file_offer.ts";
import type { ExpiringVersion } from "../../../../shared/files/file_record.ts";
import { recordBody, recordOfHistory } from "../../../record_bytes.ts";
import { headersOfLabel } from "../../../../shared/files/frozen.ts";

const cidOf = (text: string) => cidOfDigest(sha256(new TextEncoder().encode(text)), "raw");
const version = [1, 1, asNodeId("a"), 1] as const;

function versionOf(cid: Cid, replacedAt: number): ExpiringVersion {
  return { cid, size: 1, blocks: 1, chunkBytes: 9, replicas: 3, writtenAt: 0, replacedAt };
}

function valueOf(
  text: string,
  { at, deleted = false, earlier = [] }: {
    readonly at: number;
    readonly deleted?: boolean;
    readonly earlier?: readonly string[];
  },
): Value {
  const cid = cidOf(text);
  const file = { cid, size: 1, blocks: 1, chunkBytes: 9, replicas: 3, writer: "kitchen-pc" };
  const versions = [...deleted ? [text] : [], ...earlier].map((one) => versionOf(cidOf(one), at));
  const body = recordBody(file, versions);
  return { version, n: 1, stamp: [at, 0], deleted, recent: [version], body };
}

/** What the register holds after the offer: a text with its versions, or "-" for a tombstone. */
function offer(offered: Value, present: Value | undefined, texts: readonly string[]) {
  const { change, isOther } = offerOfFile(offered);
  assert.ok(change.kind === "edit");
  const { deleted, body } = change.edit(present) ?? present ?? { deleted: true, body: version };
  const name = (cid: Cid | undefined) => texts.find((text) => cidOf(text) === cid) ?? "?";
  const bytes = body as Uint8Array;
  const file = deleted ? "-" : name(decodeCurrent(bytes)?.cid);
  return [
    file,
    decodeEntry({ body: bytes }).expiring.map(({ cid }) => name(cid)).join(""),
    isOther(),
  ];
}

Deno.test("offerOfFile() replaces and deletes no file of another origin", () => {
  const texts = ["a", "b", "c"];
  for (const at of [1, 9]) {
    assert.deepEqual(offer(valueOf("a", { at }), undefined, texts), ["a", "", false]);
    assert.deepEqual(offer(valueOf("a", { at }), valueOf("b", { at: 5 }), texts), ["b", "", true]);
    const gone = valueOf("a", { at, deleted: true });
    assert.deepEqual(offer(gone, valueOf("b", { at: 5 }), texts), ["b", "", true]);
    const free = valueOf("b", { at: 5, deleted: true });
    assert.deepEqual(offer(valueOf("a", { at }), free, texts), ["a", "b", false]);
  }
});

Deno.test("offerOfFile() lets the later one of two versions win", () => {
  const texts = ["a", "b"];
  const [old, changed] = [valueOf("a", { at: 1 }), valueOf("b", { at: 5, earlier: ["a"] })];
  assert.deepEqual(offer(changed, old, texts), ["b", "a", false]);
  assert.deepEqual(offer(old, changed, texts), ["b", "a", false]);
  const gone = valueOf("a", { at: 5, deleted: true });
  assert.deepEqual(offer(gone, old, texts), ["-", "a", false]);
  assert.deepEqual(offer(old, gone, texts), ["-", "a", false]);
});

Deno.test("secondName() keeps the ending and the limit of names", () => {
  const value = valueOf("a", { at: 1 });
  assert.equal(secondName("trip/IMG_1.jpg", value, 1), "trip/IMG_1 (from kitchen-pc).jpg");
  assert.equal(secondName("v1.2/.profile", value, 2), "v1.2/.profile (from kitchen-pc 2)");
  const long = secondName(`${"é".repeat(nameBytesMax / 2 - 2)}.jpg`, value, 1);
  assert.match(long, /é \(from kitchen-pc\)\.jpg$/);
  assert.ok(new TextEncoder().encode(long).length <= nameBytesMax);
});

/** A record of versions whose ids are their texts. `-x` is a marker, and `x!` is locked. */
function historyValue(texts: string, at: number): Value {
  const history = texts.split(" ").map((text): HistoryItem => {
    const versionId = text.replace("!", "");
    if (text.startsWith("-")) return { kind: "marker", versionId, writtenAt: at };
    const retention = text.endsWith("!") ? { mode: "COMPLIANCE", until: 99 } as const : undefined;
    return { ...versionOf(cidOf(versionId), at), kind: "file", writer: "a", versionId, retention };
  });
  const written = recordOfHistory(history);
  return { version, n: 1, stamp: [at, 0], recent: [version], ...written };
}

Deno.test("when pools meet, no kept version and no lock of either is lost", () => {
  const idsOf = (value: Value) =>
    historyOf(decodeEntry(value)).flatMap((item) =>
      item.kind === "page" ? [] : item.versionId ?? []
    ).sort();
  const sides = ["b a!", "-x a", "-y c! a", "b", "-z"].map((texts, at) =>
    historyValue(texts, at + 1)
  );
  for (const present of [...sides, valueOf("plain", { at: 9, deleted: true })]) {
    for (const offered of sides) {
      const { change, isOther } = offerOfFile(offered);
      assert.ok(change.kind === "edit");
      const after = { ...present, ...change.edit(present) };
      assert.ok(!isOther() || offered.deleted, "none of these needs a second name");
      assert.deepEqual(idsOf(after), [...new Set([...idsOf(present), ...idsOf(offered)])].sort());
      for (const before of [present, offered]) {
        assertLocksKept({ name: "a", before, after, now: 0 });
      }
      assert.equal(change.edit(after), undefined, "a second member's offer changes nothing");
    }
  }
});

Deno.test("a joined history keeps the order of both, and compliance beats governance", () => {
  const locked = (texts: string, at: number, mode: "GOVERNANCE" | "COMPLIANCE", until: number) => {
    const value = historyValue(texts, at);
    const history = historyOf(decodeEntry(value)).map((item) => ({
      ...item,
      retention: { mode, until },
    }));
    return { ...value, ...recordOfHistory(history) };
  };
  const { change } = offerOfFile(locked("d c b a", 1, "COMPLIANCE", 50));
  assert.ok(change.kind === "edit");
  const after = historyOf(decodeEntry(change.edit(locked("e d b", 2, "GOVERNANCE", 90))));
  const files = after.filter((item) => item.kind === "file");
  assert.equal(files.map(({ versionId }) => versionId).join(""), "edcba");
  assert.deepEqual(files[1]?.retention, { mode: "COMPLIANCE", until: 90 });
});

Deno.test("a change cannot drop an unread page that has locked versions", () => {
  const content = { cid: cidOf("page"), size: 1 };
  const page = { kind: "page", ...content, list: content, replicas: 3, empty: [], hasNull: false };
  const after = valueOf("a", { at: 1 });
  const drop = (locks: { lockedUntil: number; holds: number }) => {
    const objectVersions = [{ ...page, count: 1, bytes: 1, ...locks }];
    const before = { ...after, ...encodeEntry({ ...decodeEntry(after), objectVersions }) };
    assertLocksKept({ name: "a", before, after, now: 5 });
  };
  assert.throws(() => drop({ lockedUntil: 6, holds: 0 }), /has locked versions/);
  assert.throws(() => drop({ lockedUntil: 0, holds: 1 }), /has locked versions/);
  drop({ lockedUntil: 5, holds: 0 });
});

Deno.test("a joining pool's files neither change nor enter a data set", () => {
  const labelled = (value: Value, id: string, depth: number): Value => {
    const entry = decodeEntry(value);
    const current = { ...entry.current ?? assert.fail(), headers: headersOfLabel({ id, depth }) };
    return { ...value, ...encodeEntry({ ...entry, current }) };
  };
  const frozen = labelled(valueOf("a", { at: 1 }), "here", 1);
  const stays = (offered: Value) => {
    const { change, isOther } = offerOfFile(offered);
    assert.ok(change.kind === "edit" && change.edit(frozen) === undefined);
    return isOther();
  };
  assert.equal(stays(valueOf("b", { at: 2, earlier: ["a"] })), true);
  assert.equal(stays(valueOf("a", { at: 2, deleted: true })), false);
  assert.equal(stays(valueOf("a", { at: 2 })), false);

  const marker = decodeEntry(labelled(valueOf("", { at: 1 }), "here", 0)).current;
  const fileAt = (name: string) => name === "lab/paper/" ? marker : undefined;
  const nameOf = (offered: Value) => nameOutsideFrozen("lab/paper/x", { offered, fileAt });
  assert.equal(nameOf(frozen), "lab/paper/x");
  assert.equal(nameOf(valueOf("b", { at: 2 })), "lab/paper (from another pool)/x");
  assert.equal(nameOf(labelled(frozen, "there", 1)), "lab/paper (from another pool)/x");
});
