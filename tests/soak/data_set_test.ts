// An outsider on another host verifies a large data set from one URL, after its source has changed,
// its author was removed, and a node was killed. The same outsider runs the manual's examples for
// other programs. tests/e2e/data_set_step.ts is the short test on real nodes.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { kuboSetup, kuboVariables } from "../lab/kubo.ts";
import { Lab } from "../lab/lab.ts";
import type { LabHost } from "../lab/lab_host.ts";
import { formPool, labSecret } from "../lab/lab_pool.ts";
import { root } from "../manual/pages.ts";

const fileCount = Number(Deno.env.get("SKYRING_DATA_SET_FILES") ?? 20_000);
const commandMsMax = 1_800_000;
const page = Deno.readTextFileSync(join(root, "docs/data-sets.md"));
/** DuckDB and PyArrow, from .ci/newest-programs. */
const programs = `${Deno.env.get("SKYRING_PROGRAMS")}/data-sets/bin`;

async function must(host: LabHost, line: string): Promise<string> {
  const { code, text } = await host.run(`set -eo pipefail; ${line}`, commandMsMax);
  assert.equal(code, 0, `${line}\n${text.slice(-2_000)}`);
  return text.trim();
}

/** Half of the files share one folder, which is therefore sharded. */
async function writeSurvey(author: LabHost): Promise<void> {
  const write = (name: string, content: Uint8Array) => {
    const path = join(author.home, "survey", name);
    Deno.mkdirSync(join(path, ".."), { recursive: true });
    Deno.writeFileSync(path, content);
  };
  for (let index = 4; index < fileCount; index++) {
    const folder = index % 2 === 0 ? "flat" : `nested/${index % 97}`;
    write(`${folder}/reading-${index}.dat`, randomBytes(index % 3_000));
  }
  write("README.md", Buffer.from("# Survey\n"));
  write("video.bin", randomBytes(40 * MiB));
  const copies = [1, 2].map((year) =>
    `COPY (SELECT 'site ${year}' AS site, range AS depth FROM range(${year}000)) ` +
    `TO 'survey/tables/${year}.parquet';`
  );
  await must(author, `mkdir survey/tables; ${programs}/duckdb -c "${copies.join(" ")}"`);
}

/** Saves the page's example in a language as a file, with the link in place of its placeholder. */
function saveExample(host: LabHost, language: string, link: string): string {
  const [, code] = new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, "s").exec(page) ?? [];
  assert.ok(code, `the page has no example in ${language}`);
  const name = `example.${language}`;
  Deno.writeTextFileSync(join(host.home, name), code.replaceAll("https://…/ipfs/CID/", link));
  return name;
}

Deno.test({
  ...needing(["ip", "ipfs", "curl", "newest-programs"], "an outsider verifies a data set"),
  async fn(test) {
    await using lab = new Lab();
    const lan = await lab.lan(5);
    const [first, author, outsider] = [lan.host(0), lan.host(3), lan.host(4)];
    const nodes = [0, 1, 2].map((index) => lan.host(index).node([labSecret]));
    await formPool(nodes, `${first.address}:8080`);
    const origin = `http://${first.address}:8080`;
    const skyring = (token: string) => (line: string) =>
      must(
        author,
        `SKYRING_NODE=${origin} SKYRING_TOKEN=${token} skyring ${line} 2> log || cat log`,
      );
    const admin = skyring(testToken);
    await admin("user add anna");
    const anna = skyring(JSON.parse(await admin("key create --json --user anna laptop")).secret);
    await writeSurvey(author);
    await anna("upload -r --quiet --as anna/survey survey");
    const { cid, files } = JSON.parse(await anna("freeze --json anna/survey anna/survey-2026"));
    assert.equal(files, fileCount);
    const link = origin + JSON.parse(await anna("share --json --for ever anna/survey-2026/")).url;

    await must(author, "echo changed > changed");
    await anna("upload --force --as anna/survey/README.md changed");
    await anna("rm --force anna/survey/video.bin");
    assert.match(await admin("user remove anna --keep-folder"), /removed anna/);
    await nodes[2].kill();

    await test.step("with Skyring, after a download that was killed", async () => {
      const running = outsider.start(`skyring download ${link} copy`);
      const hasFiles = async () =>
        (await outsider.run("ls .skyring-part-*/files/flat | grep -q dat")).code === 0;
      await until("the first files to arrive", hasFiles);
      await running.stop("SIGKILL");
      const done = JSON.parse(await must(outsider, `skyring download --json ${link} copy`));
      assert.deepEqual([done.cid, done.files, done.resumedBytes > 0], [cid, fileCount, true]);
      await must(outsider, `skyring verify copy ${cid} && diff -r copy ${author.home}/survey`);
    });
    await test.step("with Kubo", async () => {
      const variables = Object.entries(kuboVariables(join(outsider.home, "kubo")))
        .map((pair) => pair.join("="));
      const example = saveExample(outsider, "bash", link);
      const start = `export ${variables.join(" ")}; ${kuboSetup}; link=${link}; cid=${cid}`;
      const said = await must(outsider, `${start}; . ./${example}`);
      assert.ok(said.endsWith(cid), said);
      await must(outsider, "diff -r copy from-kubo");
    });
    await test.step("DuckDB and PyArrow read its tables", async () => {
      const sql = saveExample(outsider, "sql", link);
      await must(outsider, `skyring download ${link}tables/ tables`);
      const settings = "SET autoinstall_known_extensions = false";
      const rows = await must(outsider, `${programs}/duckdb -csv -cmd '${settings}' < ${sql}`);
      assert.match(rows, /site 1,499.5\nsite 2,999.5$/);
      const script = saveExample(outsider, "python", link);
      assert.equal(await must(outsider, `${programs}/python ${script}`), "3000\n1999");
    });
  },
});
