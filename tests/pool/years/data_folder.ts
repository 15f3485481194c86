// Reads and damages a simulated node's data folder from outside, without asking the node.

import { AsyncLocalStorage } from "node:async_hooks";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { ifExists } from "../../../server/platform/disk/disk_errors.ts";
import type { LocalNode } from "../local_pool.ts";

/** Runs a function with the real file system, so that the simulation does not count its work. */
const outside = AsyncLocalStorage.snapshot();

function segmentsOf({ folder }: LocalNode): string[] {
  const path = `${folder}/blocks/segments`;
  return [...Deno.readDirSync(path)].map(({ name }) => `${path}/${name}`);
}

/** Those of the texts that are intact in the node's segment files. */
export function storedOn(node: LocalNode, texts: readonly string[]): string[] {
  return outside(() => {
    const segments = segmentsOf(node).map((path) => Buffer.from(Deno.readFileSync(path).buffer));
    return texts.filter((text) => segments.some((bytes) => bytes.includes(text)));
  });
}

/** Changes one byte in every stored copy of the texts. */
export function corrupt(node: LocalNode, texts: readonly string[]): void {
  outside(() => {
    for (const path of segmentsOf(node)) {
      const bytes = Buffer.from(Deno.readFileSync(path).buffer);
      using file = Deno.openSync(path, { write: true });
      for (const text of texts) {
        for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) {
          file.seekSync(at, Deno.SeekMode.Start);
          file.writeSync(Uint8Array.of(bytes[at] ^ 1));
        }
      }
    }
  });
}

/** Gives `read` a function that queries a copy of one of the node's databases. */
export function inspect(node: LocalNode, file: string, read) {
  return outside(() => {
    const copy = Deno.makeTempDirSync();
    for (const suffix of ["", "-wal"]) {
      ifExists(() => Deno.copyFileSync(`${node.folder}/${file}${suffix}`, `${copy}/db${suffix}`));
    }
    const database = new DatabaseSync(`${copy}/db`);
    try {
      return read((sql: string) => database.prepare(sql).all());
    } finally {
      database.close();
      Deno.removeSync(copy, { recursive: true });
    }
  });
}
