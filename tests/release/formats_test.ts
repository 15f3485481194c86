// Messages and stored records keep their bytes. samples/ has what each release made of the values
// in format_samples.ts. This program must read all of it, and write what the last release wrote.

import assert from "node:assert/strict";
import { oldestPeerVersion, protocolOldest, version } from "../../shared/base/version.ts";
import { checkout } from "../e2e/node_child.ts";
import { needing } from "../gate/needs.ts";
import { type Sample, samplesByName } from "./format_codecs.ts";
import { lastRelease, releases, succeed } from "./releases.ts";

/** Messages that neither this program nor the last release sends. Stored data is never listed. */
const retired = new Set(
  ["collect", "time", "trustedTime", "uptime", "estimate"].map((kind) =>
    `control request: ${kind}`
  ),
);

/** The samples that a release has written, each with its bytes. */
function writtenBy(release: string): (Sample & { name: string; hex: string })[] {
  const text = Deno.readTextFileSync(new URL(`samples/${release}.json`, import.meta.url));
  const written = Object.entries<string>(JSON.parse(text));
  return written.filter(([name]) => !retired.has(name)).map(([name, hex]) => {
    const sample = samplesByName.get(name) ?? assert.fail(`the sample "${name}" is gone`);
    return { ...sample, name, hex };
  });
}

for (const release of releases) {
  Deno.test(`every message and record of ${release.version} is read`, () => {
    for (const { name, hex, read, value } of writtenBy(release.version)) {
      assert.deepEqual({ [name]: read(hex) }, { [name]: value });
    }
  });
}

Deno.test("messages and records are written as the last release wrote them", () => {
  for (const { name, hex, write } of writtenBy(lastRelease.version)) {
    assert.deepEqual({ [name]: write() }, { [name]: hex });
  }
});

Deno.test("every sample is read back, also one that no release has yet", () => {
  for (const [name, { read, write, value }] of samplesByName) {
    assert.deepEqual({ [name]: read(write()) }, { [name]: value });
  }
});

Deno.test("the version rises with each release, and the package has it", () => {
  const versions = [...releases.map((release) => release.version), version];
  const rising = [...new Set(versions)].sort(new Intl.Collator("en", { numeric: true }).compare);
  assert.deepEqual(versions, rising);
  assert.equal(oldestPeerVersion, lastRelease.version);
  assert.equal(JSON.parse(Deno.readTextFileSync(`${checkout}/package.json`)).version, version);
});

Deno.test({
  ...needing(["git"], "this program still speaks the protocol of the last release"),
  async fn() {
    const path = `${lastRelease.commit}:shared/base/version.ts`;
    const text = await succeed("git", ["show", path], { cwd: checkout });
    assert.ok(protocolOldest <= Number(/protocolVersion = (\d+)/.exec(text)?.[1]));
    assert.ok(text.includes(`version = "${lastRelease.version}"`));
  },
});
