// An instrument uploads its measurements and clears its disk, a mirror follows, and `watch` runs a
// program for each file. All three, and the three nodes, have their own hosts. Each of the three,
// and one node, is killed on the way.

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { waitFor } from "../../shared/peer/wait.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost, Running } from "../lab/lab_host.ts";
import { formPool, labSecret } from "../lab/lab_pool.ts";
import { change, textsOf } from "../unit/server/sync/synced_folders.ts";

const fileCount = 1_000;

/** A command that keeps running on its own host. */
class Daemon {
  readonly #runs: Running[] = [];

  constructor(readonly host: LabHost, readonly line: string) {
    this.#runs.push(host.start(line));
  }

  get log(): string {
    return this.#runs.map((run) => run.output()).join("(killed)\n");
  }

  async crash(nextLine = this.line): Promise<void> {
    await this.#runs.at(-1)?.stop("SIGKILL");
    this.#runs.push(this.host.start(nextLine));
  }
}

async function setUp(lab: Lab) {
  const servers = [await lab.host("n1"), await lab.host("n2"), await lab.host("n3")];
  const nodes = servers.map((host) => host.node([labSecret, "--no-mdns"]));
  const urls = servers.map(({ address }) => `http://${address}:8080`);
  await formPool(nodes, urls[0]);
  const must = async (host: LabHost, line: string) => {
    const { code, text } = await host.run(line);
    assert.equal(code, 0, text);
    return text;
  };
  const admin = (line: string) =>
    must(servers[0], `skyring ${line} --node ${urls[0]} --token ${testToken}`);
  await admin("user add lab");
  // All three prefer the node that is killed.
  const join = async (name: string, keyFlag: string) => {
    const [host, text] = [
      await lab.host(name),
      await admin(`key create ${name} --user lab ${keyFlag}`),
    ];
    await must(host, `skyring login ${urls[2]} --token='${/sky_\S+/.exec(text)?.[0]}'`);
    return host;
  };
  const scope = await join("scope", "--allow list,read,create:lab/");
  const [compute, pipeline] = [await join("compute", "--read"), await join("pipeline", "--read")];
  Deno.writeTextFileSync(`${pipeline.home}/analyze`, '#!/bin/sh\necho "$1" >> handled\n', {
    mode: 0o755,
  });
  return {
    nodes,
    instrument: new Daemon(scope, "skyring sync --upload-only --remove-after 15s out lab/runs"),
    mirror: new Daemon(compute, "skyring sync --download-only runs lab/runs"),
    watch: new Daemon(pipeline, "skyring watch lab/runs --settle 3s --exec ./analyze"),
  };
}

Deno.test({
  ...needing(["ip"], "an instrument, a mirror and a watch lose no file when each is killed"),
  async fn() {
    await using lab = new Lab();
    const { nodes, instrument, mirror, watch } = await setUp(lab);
    const [out, copy] = [join(instrument.host.home, "out"), join(mirror.host.home, "runs")];
    const log = join(watch.host.home, "handled");
    const handled = () => existsSync(log) ? Deno.readTextFileSync(log).trim().split("\n") : [];
    const detail = () =>
      [instrument, mirror, watch].map((one) => one.log.slice(-1_500)).join("\n\n");
    const wait = (what: string, isDone: () => boolean) =>
      until(what, isDone, { detail, everyMs: 100, withinMs: 240_000 });
    const expected: Record<string, string> = {};
    const measure = (name: string, stored = name) =>
      change(out, name, expected[stored] = `${crypto.randomUUID()}\n`.repeat(100));
    const count = (daemon: Daemon, word: string) => daemon.log.split(`${word} day-`).length - 1;

    const measuring = async () => {
      for (let at = 0; at < fileCount - 1; at++) {
        measure(`day-${Math.floor(at / 100)}/${at}.csv`);
        await waitFor(50);
      }
    };
    await Promise.all([
      measuring(),
      wait("uploads", () => count(instrument, "removed") > 100)
        .then(() => instrument.crash("skyring sync out")),
      wait("downloads", () => count(mirror, "downloaded") > 300)
        .then(() => mirror.crash("skyring sync runs")),
      wait("handled files", () => handled().length > 400).then(() => watch.crash()),
      wait("uploads", () => count(instrument, "uploaded") > 500).then(async () => {
        await nodes[2].kill();
        const before = handled().length;
        await wait("the failover", () => handled().length > before + 200);
        await nodes[2].start();
      }),
    ]);
    await wait("a free name", () => !existsSync(join(out, "day-0/0.csv")));
    measure("day-0/0.csv", "day-0/0 (2).csv");

    const isEmpty = (folder: Deno.DirEntry) =>
      !folder.isDirectory || [...Deno.readDirSync(join(out, folder.name))].length === 0;
    await wait("an empty disk", () => Deno.readDirSync(out).every(isEmpty));
    await wait("every file", () => new Set(handled()).size >= fileCount);
    await wait("the mirror", () => existsSync(join(copy, "day-0/0 (2).csv")));
    const names = Object.keys(expected).map((name) => `lab/runs/${name}`).sort();
    const { files } = new SkyringClient(nodes[0].url, { token: testToken });
    const stored = (await Array.fromAsync(files.list("lab/runs/"))).map(({ name }) => name);
    assert.deepEqual(stored.filter((name) => !name.endsWith("/")).sort(), names);
    assert.deepEqual(await Array.fromAsync(files.trash.list()), []);
    const mirrored = Object.entries(textsOf(copy)).filter(([name]) => !name.includes(".skyring-"));
    assert.deepEqual(Object.fromEntries(mirrored), expected);
    assert.deepEqual([...new Set(handled())].sort(), names);
    assert.ok(handled().length <= fileCount + 1, `${handled().length} runs of the program`);
    const { text } = await instrument.host.run("skyring status");
    assert.match(text, /lab\/runs\/ \(upload only, removing local files after 15 s\)/);
    const remarks = [instrument, mirror, watch].flatMap(({ log }) => log.match(/^skyring: .*/gm));
    console.log([`${handled().length} runs for ${fileCount} files`, ...remarks, text].join("\n"));
  },
});
