// Files through the client library, with good nodes and bad ones.

import { identity, recipient } from "./encryption_cases.ts";
import { type Bench, type ClientTest, codeOf, madeBytes, same } from "./test_case.ts";

const clientOf = ({ lib, url, token }: Bench, ...faults: readonly string[]) =>
  new lib.SkyringClient(faults.map((fault) => url + fault), { token, patienceMs: 5_000 });

export const fileCases: readonly ClientTest[] = [
  {
    name: "client stores, describes, lists, reads and deletes a file",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      const bytes = madeBytes(700_000);
      const stored = await files.put("one/día?.bin", bytes, { replicas: 2 });
      same([stored.name, stored.size, stored.blocks], ["one/día?.bin", 700_000, 1]);
      same((await files.info("one/día?.bin")).cid, stored.cid);
      await files.put("one/text", "Grüezi");
      const names: string[] = [];
      for await (const { name } of files.list("one/")) names.push(name);
      same(names, ["one/día?.bin", "one/text"]);
      same(await (await files.get("one/día?.bin")).bytes(), bytes);
      same(await (await files.get("one/text")).text(), "Grüezi");
      same((await files.link("one/copy", stored.cid)).cid, stored.cid);
      for (const name of ["one/día?.bin", "one/text", "one/copy"]) await files.delete(name);
      same(await codeOf(files.get("one/text")), "not_found");
    },
  },
  {
    name: "client takes every kind of body, stores its type, and lists one level",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      const bytes = new TextEncoder().encode("-body-");
      const [type, blob] = ["image/png", new Blob(["body"], { type: "image/png" })];
      async function* pieces() {
        yield* ["bo", bytes.slice(3, 5).buffer];
      }
      const plain = [bytes.slice(1, 5).buffer, new DataView(bytes.buffer, 1, 4), blob.stream()];
      const typed = [blob, new Response("body", { headers: { "content-type": type } })];
      for (const content of [...plain, pieces(), ...typed]) {
        const stored = await files.put("kinds/a", content);
        const file = await files.get("kinds/a");
        const isTyped = typed.some((one) => one === content);
        same([await file.text(), stored.type === type], ["body", isTyped]);
        same(file.type, isTyped ? type : "application/octet-stream");
      }
      for (const wrong of [{}, 5, null, new Response("gone", { status: 404 })]) {
        same(await codeOf(files.put("kinds/a", wrong as string)), "bad_request");
      }
      const large = madeBytes(2 ** 20 + 1);
      same((await files.put("kinds/b/c", large, { type, partBytes: 2 ** 20 })).type, type);
      const entries: string[] = [];
      for await (const { kind, name } of files.entries("kinds/")) entries.push(`${kind} ${name}`);
      same(entries, ["folder kinds/b/", "file kinds/a"]);
      for (const name of ["kinds/a", "kinds/b/c"]) await files.delete(name);
    },
  },
  {
    name: "client sends a large file in parts",
    run: async (bench) => {
      const [bytes, partBytes] = [madeBytes(2_500_000), 2 ** 20];
      const { files } = clientOf(bench, "");
      const { cid } = await files.put("large", bytes);
      async function* stream() {
        yield* [bytes.subarray(0, 7), bytes.subarray(7)];
      }
      for (const content of [new Blob([bytes]), stream()]) {
        let last = 0;
        const onProgress = ({ done }: { done: number }) => last = done;
        const options = { partBytes, onProgress, mtime: 5 };
        const stored = await clientOf(bench, "/narrow").files.put("large", content, options);
        same([stored.cid, stored.mtime, last], [cid, 5, bytes.length]);
      }
      same(await codeOf(files.put("large", stream(), { partBytes, size: 3e6 })), "short_body");
      const absent = { partBytes, onlyIf: "absent" } as const;
      same(await codeOf(files.put("large", bytes, absent)), "precondition_failed");
      await files.delete("large");
    },
  },
  {
    name: "client transfers only the changed blocks of a large file",
    run: async (bench) => {
      const [old, partBytes] = [madeBytes(2_500_000), 2 ** 20];
      const bytes = old.slice().fill(0, 0, 9);
      const { files } = clientOf(bench, "");
      await files.put("edited", old);
      let kept: number | undefined;
      const onProgress = (state: { kept?: number | undefined }) => kept = state.kept;
      await files.put("edited", bytes, { partBytes, onProgress });
      same(kept, bytes.length - partBytes);
      kept = undefined;
      same(await (await files.get("edited", { old: new Blob([old]), onProgress })).bytes(), bytes);
      same(kept, bytes.length - partBytes);
      await files.delete("edited");
    },
  },
  {
    name: "client stores small files together, each with its own result",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      await files.put("batch/0", "taken");
      const options = { batch: true, onlyIf: "absent" } as const;
      const put = (size: number) => files.put(`batch/${size}`, madeBytes(size), options);
      const [code, ...stored] = await Promise.all([codeOf(put(0)), put(1), put(70_000)]);
      same([code, ...stored.map(({ size }) => size)], ["precondition_failed", 1, 70_000]);
      same(await (await files.get("batch/70000")).bytes(), madeBytes(70_000));
      for (const size of [0, 1, 70_000]) await files.delete(`batch/${size}`);
    },
  },
  {
    name: "client moves a file and a folder, and replaces nothing unasked",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      for (const name of ["old/a", "old/in/b", "c"]) await files.put(name, name, { mtime: 5 });
      same(await codeOf(files.move("c", "old/a")), "precondition_failed");
      same(await files.move("c", "old/a", { replace: true }), { files: 1, stayed: [] });
      same(await files.move("old/", "new/"), { files: 2, stayed: [] });
      same(await (await files.get("new/a")).text(), "c");
      same((await files.info("new/in/b")).mtime, 5);
      same(await codeOf(files.move("old/", "other/")), "not_found");
    },
  },
  {
    name: "client sends a stream and a Blob, and tells how far it is",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      const bytes = madeBytes(600_000);
      async function* pieces() {
        for (let at = 0; at < bytes.length; at += 100_000) {
          yield await Promise.resolve(bytes.subarray(at, at + 100_000));
        }
      }
      let last = { done: 0, total: 0 as number | undefined };
      const options = { size: bytes.length, onProgress: (state: typeof last) => last = state };
      await files.put("two/stream", pieces(), options);
      same(last, { done: 600_000, total: 600_000 });
      await files.put("two/blob", new Blob([bytes]));
      for (const name of ["two/stream", "two/blob"]) {
        const content = await files.get(name, { onProgress: (state) => last = state });
        same(await content.bytes(), bytes, name);
        same(last, { done: 600_000, total: 600_000 });
      }
      same(await codeOf(files.put("two/bad", pieces(), { size: 600_001 })), "short_body");
      same(await codeOf(files.info("two/bad")), "not_found");
    },
  },
  {
    name: "client reads a range, and the whole file if its version is another",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      const bytes = madeBytes(500_000);
      const { cid } = await files.put("three", bytes);
      const part = await files.get("three", { start: 300_000, end: 300_010, cid });
      same([part.start, part.end, part.size], [300_000, 300_010, 500_000]);
      same(await part.bytes(), bytes.slice(300_000, 300_010));
      const whole = await files.get("three", { start: 300_000, cid: "bafkother" });
      same([whole.start, (await whole.bytes()).length], [0, 500_000]);
      same(await codeOf(files.get("three", { start: 500_000 })), "range_unsatisfiable");
    },
  },
  {
    name: "client never returns the whole file for an empty or invalid range",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      const size = 8 * 65_536;
      const content = "01234567".repeat(size / 8);
      await files.put("ranges/plain", content);
      await files.put("ranges/sealed", content, { encrypt: { recipients: [recipient] } });
      await files.put("ranges/small", "0123456789");
      same(await (await files.get("ranges/small", { start: 3, end: 3 })).text(), "");
      const ways = [
        ["ranges/plain", {}],
        ["ranges/plain", { verify: false }],
        ["ranges/plain", { old: new Blob(["01234"]) }],
        ["ranges/sealed", { decrypt: { identities: [identity] } }],
      ];
      for (const [name, options] of ways) {
        const read = async (start, end) =>
          (await files.get(name, { ...options, start, end })).text();
        for (const at of [0, 3, 65_536, size]) same(await read(at, at), "", `${name} at ${at}`);
        for (const end of [size + 1, Infinity]) same(await read(size - 2, end), "67", name);
        same(await codeOf(read(size + 1, size + 1)), "range_unsatisfiable");
        for (const [start, end] of [[-3], [1.5], [NaN], [5, 2], [0, -1], [0, 2.5], [0, NaN]]) {
          same(await codeOf(read(start, end)), "bad_request", `${name}: ${start} to ${end}`);
        }
      }
    },
  },
  {
    name: "client refuses to overwrite on request, and tells the node's code",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      const { cid } = await files.put("four", "1");
      same(await codeOf(files.put("four", "2", { onlyIf: "absent" })), "precondition_failed");
      await files.put("four", "2", { onlyIf: { cid } });
      same(await codeOf(files.put("four", "3", { onlyIf: { cid } })), "precondition_failed");
      same(await codeOf(files.put("a/../b", "3")), "bad_name");
      const stranger = new bench.lib.SkyringClient(bench.url, { token: "wrong" });
      same(await codeOf(stranger.files.info("four")), "unauthorized");
    },
  },
  {
    name: "client goes on with the next node, and waits for nodes that start",
    run: async (bench) => {
      // More than the system buffers, so that connections break in the middle of the body.
      const bytes = madeBytes(7_000_000);
      const { files } = clientOf(bench, "/dead", "/starting", "/full", "");
      // The node that is full answers for the pool: no other one is asked.
      same(await codeOf(files.put("five", bytes)), "full");
      const others = clientOf(bench, "/dead", "/starting", "");
      await others.files.put("five", bytes);
      same(others.url, bench.url);
      same(await (await clientOf(bench, "/dead", "").files.get("five")).bytes(), bytes);
      const waits: string[] = [];
      const patient = clientOf(bench, "/starts");
      await patient.files.put("five", "x", { onWait: ({ code }) => waits.push(code) });
      same(waits, ["not_ready"]);
      same(await codeOf(clientOf(bench, "/dead").files.info("five")), "unreachable");
    },
  },
  {
    name: "client finishes a download at other nodes, also after the file has changed",
    run: async (bench) => {
      const bytes = madeBytes(1_500_000);
      // A browser may drop what came before the break, so two bad nodes may send nothing at all.
      const { files } = clientOf(bench, "/breaks", "/breaks/again", "");
      await clientOf(bench, "").files.put("six", bytes);
      const content = await files.get("six", { start: 10 });
      await clientOf(bench, "").files.put("six", "new");
      same(await content.bytes(), bytes.slice(10));
    },
  },
  {
    name: "client takes only bytes that match the CID, from a node that has them",
    run: async (bench) => {
      const bytes = madeBytes(700_000);
      const { cid } = await clientOf(bench, "").files.put("checked", bytes, {
        chunkSize: "256KiB",
      });
      for (const lie of ["/wrong", "/wrong/block"]) {
        const { files } = clientOf(bench, lie, "");
        const whole = await files.get("checked");
        same([whole.cid, await whole.bytes()], [cid, bytes], lie);
        const part = await files.get("checked", { start: 250_000, end: 300_000 });
        same(await part.bytes(), bytes.slice(250_000, 300_000), lie);
        const alone = clientOf(bench, lie).files;
        same(await codeOf(alone.get("checked").then((file) => file.bytes())), "bad_block", lie);
      }
      const unchecked = await clientOf(bench, "/wrong").files.get("checked", { verify: false });
      same((await unchecked.bytes()).length, bytes.length);
      const empty = await clientOf(bench, "").files.put("checked", "");
      const none = await clientOf(bench, "").files.get("checked");
      same([none.cid, await none.text()], [empty.cid, ""]);
    },
  },
  {
    name: "client stops at an abort, and says why",
    run: async (bench) => {
      const { files } = clientOf(bench, "");
      await files.put("seven", madeBytes(1_000_000));
      const leaving = new AbortController();
      const content = await files.get("seven", { signal: leaving.signal });
      leaving.abort(new Error("enough"));
      same(await codeOf(content.bytes()), "Error: enough");
      const { signal } = leaving;
      same(await codeOf(files.put("eight", "x", { signal })), "Error: enough");
    },
  },
];
