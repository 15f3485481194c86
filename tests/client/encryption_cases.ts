// Encryption before upload, with passphrases, keys and hidden names.

import { type Bench, type ClientTest, codeOf, madeBytes, same } from "./test_case.ts";

/** Made for these tests. */
export const identity =
  "AGE-SECRET-KEY-1EJ89L76XLWEW5VZKPJJ52FSP8RJQVHTPK8LENH0UVMM4ZFFN7RSQNLRRQ3";
export const recipient = "age124x3cd9thxw956eq42m94gty0jandakh2e3fqcpqn6sgfajeqp0smynuak";

const clientOf = ({ lib, url, token }: Bench, nameSecret?: string) =>
  new lib.SkyringClient(url, { token, nameSecret });

export const encryptionCases: readonly ClientTest[] = [
  {
    name: "client encrypts for keys, and fetches only the chunks that a range needs",
    run: async (bench) => {
      const { files } = clientOf(bench);
      const decrypt = { identities: [identity] };
      const encrypt = { recipients: [recipient] };
      const sizes = [0, 1, 65_536, 65_537, 700_000];
      for (const size of sizes) {
        const bytes = madeBytes(size);
        let sent = 0;
        const onProgress = ({ done }: { done: number }) => sent = done;
        const stored = await files.put(`sealed/${size}`, bytes, { encrypt, onProgress });
        same(sent, stored.size);
        const content = await files.get(`sealed/${size}`, { decrypt });
        same([content.size, content.end], [size, size]);
        same(await content.bytes(), bytes, `${size} bytes`);
      }
      const whole = madeBytes(700_000);
      for (
        const [start, end] of [[0, 1], [65_530, 65_540], [300_000, 500_000], [699_999, 700_000]]
      ) {
        const part = await files.get("sealed/700000", { decrypt, start, end });
        same(await part.bytes(), whole.slice(start, end), `${start} to ${end}`);
      }
      const fetched = await bytesFetched(async () => {
        await (await files.get("sealed/700000", { decrypt, start: 300_000, end: 300_010 })).bytes();
      });
      same(fetched, 65_536 + 65_552, "the beginning and one chunk");
      const opened = await files.get("sealed/700000", { decrypt });
      await files.put("sealed/700000", "replaced");
      same(await opened.bytes(), whole, "the version that was opened");
      same(await codeOf(files.get("sealed/1", { decrypt, start: 1 })), "range_unsatisfiable");
      await files.put("sealed/empty", "");
      same(await (await files.get("sealed/empty", { end: 10 })).text(), "");
      same(await codeOf(files.get("sealed/empty", { start: 1 })), "range_unsatisfiable");
      same(await codeOf(files.get("sealed/empty", { decrypt })), "cannot_decrypt");
      await files.put("sealed/not", "plain");
      same(await codeOf(files.get("sealed/not", { decrypt })), "cannot_decrypt");
      const wrong = { passphrase: "wrong" };
      same(await codeOf(files.get("sealed/1", { decrypt: wrong })), "cannot_decrypt");
    },
  },
  {
    name: "client notices when an encrypted file was cut off or changed",
    run: async (bench) => {
      const { files } = clientOf(bench);
      const decrypt = { identities: [identity] };
      await files.put("cut/all", madeBytes(200_000), { encrypt: { recipients: [recipient] } });
      const sealed = await (await files.get("cut/all")).bytes();
      same(await files.decrypt(sealed, decrypt), madeBytes(200_000));
      const changed = sealed.slice();
      changed[sealed.length - 9] = (changed[sealed.length - 9] ?? 0) ^ 1;
      // Without its last chunk, the file ends with a whole one.
      const lastBytes = 200_000 - 3 * 65_536 + 16;
      for (const bad of [sealed.slice(0, sealed.length - lastBytes), changed]) {
        await files.put("cut/bad", bad);
        const read = files.get("cut/bad", { decrypt }).then((content) => content.bytes());
        same(await codeOf(read), "cannot_decrypt", `${bad.length} bytes`);
        same(await codeOf(files.decrypt(bad, decrypt)), "cannot_decrypt", "fetched whole");
      }
    },
  },
  {
    name: "client hides names, and finds them again",
    run: async (bench) => {
      const { files } = clientOf(bench, "a secret for names");
      const stored = await files.put("private/día/letter.txt", "Dear");
      same(stored.name, "private/día/letter.txt");
      await files.put("private/other", "x");
      const seen: string[] = [];
      for await (const { name } of clientOf(bench).files.list()) seen.push(name);
      same(seen.some((name) => /private|letter|other/.test(name)), false);
      const found: string[] = [];
      for await (const { name } of files.list("private/dí", { words: "LETTER" })) found.push(name);
      same(found, ["private/día/letter.txt"]);
      const level: string[] = [];
      for await (const { name } of files.entries("private/")) level.push(name);
      same(level, ["private/día/", "private/other"]);
      same((await files.put("private/other", new Blob(["x"], { type: "a/b" }))).type, undefined);
      same(await (await files.get("private/día/letter.txt")).text(), "Dear");
      same((await files.move("private/día/", "private/noche/")).files, 1);
      same(await (await files.get("private/noche/letter.txt")).text(), "Dear");
      await files.move("private/noche/letter.txt", "private/día/letter.txt");
      await files.delete("private/día/letter.txt");
      same(await codeOf(files.info("private/día/letter.txt")), "not_found");
      const sealed = await (await files.get("private/other", { decrypt: false })).text();
      same(sealed.startsWith("age-encryption.org/v1\n"), true);

      // Earlier releases stored plain content, which may be a file that is encrypted for others.
      const open = clientOf(bench).files;
      for (const encrypt of [undefined, { recipients: [recipient] }]) {
        const { cid } = await open.put("former", "Dear", { encrypt });
        const linked = files.link("private/former", cid).then(() => "linked", ({ code }) => code);
        same(await linked, encrypt ? "linked" : "cannot_decrypt");
        await files.link("private/former", cid, { formerly: "private/former" });
        await files.link("private/former", cid);
        const bytes = await (await open.get("former")).bytes();
        same(await (await files.get("private/former", { start: 1 })).bytes(), bytes.slice(1));
      }
    },
  },
];

/** How many bytes the answers announce that come while `work` runs. */
async function bytesFetched(work: () => Promise<void>): Promise<number> {
  const { fetch } = globalThis;
  let bytes = 0;
  globalThis.fetch = async (...asked: Parameters<typeof fetch>) => {
    const answer = await fetch(...asked);
    bytes += Number(answer.headers.get("content-length"));
    return answer;
  };
  try {
    await work();
  } finally {
    globalThis.fetch = fetch;
  }
  return bytes;
}
