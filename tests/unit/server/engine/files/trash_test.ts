// The trash of a full pool, and of one whose nodes are being upgraded.

import assert from "node:assert/strict";
import { SkyringError } from "../../../../../shared/base/errors.ts";
import { createPool } from "../../../../../server/engine/files/pool_service.ts";
import { pieces } from "../blocks/test_pool.ts";
import { withPoolPorts } from "./real_pool.ts";
import { fileKey } from "../../../../../shared/files/file_record.ts";
import { featuresOfRecord } from "../../../../../shared/files/record_features.ts";

Deno.test("push() names the size of the trash when a file finds no space", () =>
  withPoolPorts(Date.now, async (ports) => {
    const data = { freeBytes: 5 };
    const refused = (code: "full" | "busy") => {
      const assertRoom = () => {
        throw new SkyringError(code, "No space", { data });
      };
      return createPool({ ...ports, assertRoom }).push(pieces(new Uint8Array(1)), { name: "b" });
    };
    await assert.rejects(refused("full"), { message: "No space", code: "full", data });
    const pool = createPool(ports);
    await pool.push(pieces(new Uint8Array(3_000_000)), { name: "a" });
    await pool.remove("a");
    await assert.rejects(refused("full"), {
      message: "No space; the trash holds 3.00 MB, which emptying it frees",
      code: "full",
      data: { ...data, trashBytes: 3_000_000, versionBytes: 0 },
    });
    for (const size of [2_000, 1]) await pool.push(pieces(new Uint8Array(size)), { name: "c" });
    await assert.rejects(refused("full"), /frees; earlier versions use 2.00 kB, which you can/);
    await assert.rejects(refused("busy"), { message: "No space", code: "busy", data });
  }));

Deno.test("a full pool blames a hold only while it has trash or versions, and names their size", () =>
  withPoolPorts(Date.now, async (ports) => {
    const pool = createPool(ports);
    const holds = Object.assign(Object.create(ports.holds), { isAny: () => true });
    const assertRoom = () => {
      throw new SkyringError("full", "No space");
    };
    const refused = (bytes: number) =>
      createPool({ ...ports, holds, assertRoom, measureUnused: () => Promise.resolve({ bytes }) })
        .push(pieces(new Uint8Array(1)), { name: "b" });
    await assert.rejects(refused(25e6), /No space; 25.0 MB of unused blocks await [^;]*$/);
    await pool.push(pieces(new Uint8Array(3_000)), { name: "a" });
    await pool.remove("a");
    await assert.rejects(refused(0), /No space; the trash holds 3.00 kB.*held after a mass change/);
  }));

Deno.test("the first displaced file enables its feature, and is not written without it", () =>
  withPoolPorts(Date.now, async (ports) => {
    let [isOn, hasQuorum] = [false, false];
    const enable = () =>
      hasQuorum ? Promise.resolve(void (isOn = true)) : Promise.reject(new Error("no quorum"));
    const privatePast = { isOn: () => isOn, enable };
    const pool = createPool({ ...ports, privatePast });
    const reuse = async (name: string) => {
      await pool.push(pieces(new Uint8Array(1)), { name });
      await pool.remove(name);
      await pool.push(pieces(new Uint8Array(2)), { name });
      const { key, value } = ports.catalog.get(fileKey(name));
      return [featuresOfRecord(key, value), (await pool.versions(name)).items.length];
    };
    await assert.rejects(reuse("before"), /no quorum/);
    assert.equal(await pool.peek("before"), undefined);
    hasQuorum = true;
    assert.deepEqual(await reuse("afterwards"), [["private-past"], 0]);
    assert.deepEqual((await pool.deleted({ limit: 9 })).items.map(({ name }) => name), [
      "afterwards",
      "before",
    ]);
  }));
