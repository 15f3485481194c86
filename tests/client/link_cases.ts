// openLink() without a crowd, on every platform. tests/browser/web_page_test.ts covers seeding.

import { type ClientTest, codeOf, madeBytes, same } from "./test_case.ts";

/** The clock of the node stands still. */
const expires = new Date("2023-11-15");

export const linkCases: readonly ClientTest[] = [
  {
    name: "openLink() streams a link's file with progress, also after broken connections",
    run: async ({ lib, url, token }) => {
      const { files, links } = new lib.SkyringClient(url, { token });
      const content = madeBytes(700_000);
      const { cid } = await files.put("opened/a #1.png", content);
      await files.put("opened/empty", "");
      const { address } = await links.toFiles("opened/a #1.png", { expires });
      let last;
      const onProgress = (progress: unknown) => last = progress;
      const file = await lib.openLink(address.replace(url, `${url}/breaks`), { onProgress });
      same([file.name, file.size, file.type, file.cid], ["a #1.png", 700_000, "image/png", cid]);
      same(new Uint8Array(await new Response(file.body).arrayBuffer()), content);
      const counts = { done: 700_000, total: 700_000, fromNode: 700_000, fromNeighbours: 0 };
      same(last, { ...counts, served: 0, isSeeding: false });
      const folder = await links.toFolder("opened", { expires, password: "sésame" });
      const empty = await lib.openLink(`${folder.address}empty?x`, { password: "sésame" });
      same((await empty.blob()).size, 0);
      same(await codeOf(lib.openLink(folder.address)), "bad_setting");
      for (const link of [address, folder.address]) await links.end(link);
      same(await codeOf(lib.openLink(address)), "forbidden");
    },
  },
  {
    name: "openLink() refuses wrong bytes, another version, other files, and seeding a plain link",
    run: async ({ lib, url, token }) => {
      const { files, links } = new lib.SkyringClient(url, { token });
      await files.put("refused/a", madeBytes(700_000), { chunkSize: "256KiB" });
      await files.put("refused/b", "secret");
      const { address } = await links.followFile("refused/a", { expires });
      const damaged = await lib.openLink(address.replace(url, `${url}/wrong`));
      same(await codeOf(damaged.blob()), "bad_block");
      same(damaged.progress.done, 2 * 256 * 1024);
      same(await codeOf(lib.openLink(address, { seed: true })), "bad_setting");
      same(await codeOf(lib.openLink(address.replace(/a$/, "b"))), "forbidden");
      const fixed = (await links.toFiles("refused/a", { expires })).address;
      same(await codeOf(lib.openLink(fixed.replace(url, `${url}/forges/info`))), "bad_block");
      const forged = await lib.openLink(fixed.replace(url, `${url}/forges/inner`));
      same([await codeOf(forged.blob()), forged.progress.done], ["bad_block", 0]);
      const { cid: secret } = await files.put("refused/c", madeBytes(600_000), {
        chunkSize: "256KiB",
      });
      const stolen = await fetch(`${fixed}?view=inner-block&block=${secret}`);
      same((await stolen.json()).code, "precondition_failed");
      await links.end(fixed);
      const outdated = await lib.openLink(address);
      await files.put("refused/a", "new");
      same(await codeOf(outdated.blob()), "precondition_failed");
      await links.end(address);
    },
  },
  {
    name: "openLink() stops on request, and downloads a crowd link that it cannot seed",
    run: async ({ lib, url, token }) => {
      const { files, links } = new lib.SkyringClient(url, { token });
      await files.put("stopped/a", madeBytes(2_700_000));
      const { address } = await links.toFiles("stopped/a", { expires, crowd: true });
      const whole = await lib.openLink(address, { seed: true });
      same([(await whole.blob()).size, whole.progress.isSeeding], [2_700_000, false]);
      const file = await lib.openLink(address);
      const reader = file.body.getReader();
      await reader.read();
      await file.stop();
      same(await codeOf(reader.read()), "stopped");
      const aborting = new AbortController();
      const aborted = await lib.openLink(address, { signal: aborting.signal });
      aborting.abort({ code: "mine" });
      same(await codeOf(aborted.blob()), "mine");
      same(await codeOf(lib.openLink(address, { signal: aborting.signal })), "mine");
      await links.end(address);
    },
  },
];
