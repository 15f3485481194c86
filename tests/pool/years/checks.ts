// What the campaign of years requires of a pool. Each failure begins with the name of its check.

import assert from "node:assert/strict";
import { join, relative } from "node:path";
import { waitFor } from "../../../shared/peer/wait.ts";
import { Judgments } from "../../judgments.ts";
import { filesIn } from "../backup_fixture.ts";
import type { LocalNode } from "../local_pool.ts";
import { corrupt, inspect, storedOn } from "./data_folder.ts";
import { copies, dayMs, fileBytes, type Office } from "./office.ts";
import type { Usage } from "./usage.ts";
import { until } from "../../e2e/until.ts";

const checkNames = [
  "files",
  "trash",
  "laptop",
  "backup",
  "scrub",
  "last copies",
  "blocks",
  "tombstones",
  "clean health",
  "warning",
  "level",
  "empty",
] as const;
type CheckName = typeof checkNames[number];

const retentionMs = 30 * dayMs;
/** Expiry can be a day late, and unused blocks are kept for another day. */
const cleanupMs = 3 * dayMs;
/** The running time in which upkeep must catch up: a safety wait, and two turns of its loops. */
const catchUpMs = 180_000;

export class Checks {
  readonly judged = new Judgments(checkNames);

  constructor(readonly office: Office) {}

  /** Every node lists exactly the current files, and has the recently deleted ones in the trash. */
  async names(nodes: readonly LocalNode[]): Promise<void> {
    const { files, replaced } = this.office;
    for (const node of nodes) {
      const list = async (path: string) => {
        const { items } = await until("a listing that claims to be complete", async () => {
          const response = await node.fetch(`/api/${path}?limit=1000`);
          const page = await response.json();
          return response.ok && !response.headers.has("skyring-stale") && page;
        });
        return items.map(({ name }) => name).filter((name) => !name.endsWith("/"));
      };
      this.#equal("files", (await list("files")).sort(), [...files.keys()].sort());
      const trash = await list("trash");
      for (const { name, at, isDeleted } of replaced) {
        const ageMs = Date.now() - at;
        const listed = trash.find((one) => one === name);
        if (isDeleted && ageMs < retentionMs) this.#equal("trash", listed, name);
        if (ageMs > retentionMs + cleanupMs && isDeleted) this.#equal("trash", listed, undefined);
      }
    }
  }

  /** A local folder has exactly the current files below `prefix`. */
  mirror(check: "laptop" | "backup", prefix: string): void {
    const folder = join(this.office.pool.folder, check);
    const found = filesIn(folder).filter((path) => !relative(folder, path).startsWith("."))
      .map((path) => [prefix + relative(folder, path), Deno.readTextFileSync(path)]);
    const expected = [...this.office.files].filter(([name]) => name.startsWith(prefix));
    this.#equal(check, found.sort(), expected.sort());
  }

  /** Damages all archived files on a node. @returns a function that counts the unrepaired ones */
  plantCorruption(node: LocalNode): () => number {
    const { archive } = this.office;
    const countDamaged = () => archive.length - storedOn(node, archive).length;
    assert.equal(countDamaged(), 0);
    corrupt(node, archive);
    assert.equal(countDamaged(), archive.length);
    return countDamaged;
  }

  async repaired(node: LocalNode, countDamaged: () => number): Promise<void> {
    await this.#eventually("scrub", countDamaged, 0);
    await this.warns("bad_blocks", new RegExp(`^${node.name} has found`));
  }

  /** The pool returns this content. */
  async readable(name: string, content: string): Promise<void> {
    const response = await this.office.server.fetch(`/api/files/${name}`);
    this.#equal("last copies", await response.text(), content);
  }

  /** Positive if the nodes store blocks that have expired, and negative if they lack some. */
  excessBlocks(): number {
    const { nodes, files, replaced } = this.office;
    const held = nodes.map(countBlocks)
      .reduce((sum, count) => sum + count);
    const archived = [...files.keys()].filter((name) => name.startsWith("archive/")).length;
    const neededFor = (ms: number) =>
      (nodes.length - copies) * archived +
      copies * (files.size + replaced.filter(({ at }) => Date.now() - at < ms).length);
    return Math.min(0, held - neededFor(retentionMs)) +
      Math.max(0, held - neededFor(retentionMs + cleanupMs));
  }

  /** The node deletes some blocks soon. */
  async collects(node: LocalNode): Promise<void> {
    const before = countBlocks(node);
    await this.#eventually("blocks", () => countBlocks(node) < before ? "fewer" : before, "fewer");
  }

  /** Expired blocks and names are gone from every disk, and health has nothing to report. */
  async tidy(): Promise<void> {
    await this.#eventually("blocks", () => this.excessBlocks(), 0);
    await this.#eventually("tombstones", () => this.#expiredRows(), []);
    const problems = () => this.office.nodes.flatMap((node) => node.look().health.problems);
    await this.#eventually("clean health", () => problems().map(({ message }) => message), []);
  }

  async warns(code: string, message: RegExp): Promise<void> {
    const find = () => {
      const { problems } = this.office.server.look().health;
      return problems.some((one) => one.code === code && message.test(one.message))
        ? code
        : problems;
    };
    await this.#eventually("warning", find, code);
  }

  /** No figure exceeds its limit. */
  within(check: "level" | "empty", usage: Usage, limitOf: (figure: string) => number): void {
    const excess = Object.entries(usage).filter(([figure, value]) => value > limitOf(figure))
      .map(([figure, value]) => `${figure}: ${value} > ${limitOf(figure)}`);
    this.#equal(check, excess, []);
  }

  #expiredRows(): string[] {
    const expired = this.office.replaced
      .filter(({ at, isDeleted }) => isDeleted && Date.now() - at > retentionMs + cleanupMs);
    const sql = "SELECT name FROM catalog UNION ALL SELECT CAST(key AS TEXT) FROM register_row";
    return this.office.nodes.flatMap((node) =>
      inspect(node, "skyring.db", (all) => all(sql)).map(({ name }) => `${node.name} ${name}`)
    ).filter((row) => expired.some(({ name }) => row.endsWith(name)));
  }

  async #eventually(check: CheckName, read: () => unknown, expected: unknown): Promise<void> {
    const deadline = performance.now() + catchUpMs;
    let found = read();
    let pauseMs = 0;
    while (JSON.stringify(found) !== JSON.stringify(expected) && performance.now() < deadline) {
      await waitFor(pauseMs += 2_000);
      found = read();
    }
    this.#equal(check, found, expected);
  }

  #equal(check: CheckName, found: unknown, expected: unknown): void {
    this.judged.count(check);
    const show = (value: unknown) => JSON.stringify(value)?.replaceAll("text ", "");
    const day = Math.floor(this.office.today);
    assert.ok(
      JSON.stringify(found) === JSON.stringify(expected),
      `${check}: on day ${day}, expected ${show(expected)}, but found ${show(found)}`,
    );
  }
}

function countBlocks(node: LocalNode): number {
  const sql = `SELECT count(*) AS count FROM blocks WHERE bytes = ${fileBytes}`;
  return inspect(node, "skyring.db", (all) => all(sql)[0].count);
}
