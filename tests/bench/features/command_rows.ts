// The rows of `bench features` in which a user runs a command that ends.

import assert from "node:assert/strict";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { assertContent, assertCopies, type Input } from "./inputs.ts";
import { type Row, settle, sidesOn } from "./row.ts";
import { type Group, request, type Scene } from "./scene.ts";

const withMinio = "rclone with MinIO";
const titles = { small: "small files", large: "a large file" } as const;
const kinds = ["small", "large"] as const;

/** Transfers, listings and folder operations. */
export const copy: Group = {
  needs: ["minio", "rclone"],
  async *rows(scene) {
    const [pool, minio] = [await scene.pool(), await scene.store()];
    const both = sidesOn([pool], [minio]);
    for (const kind of kinds) {
      const input = await scene.inputs[kind]();
      const upload = both(
        () => scene.skyring(`upload -r --as ${kind}`, input.path),
        () => scene.rclone("copy", input.path, `minio:bench/${kind}`),
      );
      const peer = withMinio;
      yield { name: `upload-${kind}`, title: `upload ${titles[kind]}`, peer, sides: upload };
      if (kind === "small") {
        yield { name: "unchanged", title: "upload them again, unchanged", peer, sides: upload };
      }
      yield {
        name: `download-${kind}`,
        title: `download ${titles[kind]}`,
        peer,
        sides: both(
          () => scene.skyring(`download -r ${kind} ours-${kind}`),
          () => scene.rclone(`copy minio:bench/${kind} theirs-${kind}`),
        ),
        isRead: true,
        check: () => assertDownloads(scene, input, kind),
      };
    }
    yield* folderRows(scene, both);
    yield { name: "idle", title: "idle after that work", peer: "MinIO", idle: [[pool], [minio]] };
  },
};

async function* folderRows(scene: Scene, both: ReturnType<typeof sidesOn>): AsyncIterable<Row> {
  const { names } = await scene.inputs.small();
  const listing = ([ours, theirs]: string[], pattern: RegExp, count: number) => ({
    peer: withMinio,
    isRead: true,
    times: 5,
    sides: both(
      async () => assert.equal((await scene.skyring(ours)).match(pattern)?.length, count),
      async () => assert.equal((await scene.rclone(theirs)).match(pattern)?.length, count),
    ),
  });
  const top = new Set(names.map((name) => name.split("/")[0]));
  yield {
    name: "one-level",
    title: "list one level of a folder",
    ...listing(["ls --one-level small/", "lsf minio:bench/small"], /\/\s/g, top.size),
  };
  const listAll = ["ls small/", "lsl --use-server-modtime --fast-list minio:bench/small"];
  yield { name: "list", title: "list all its files", ...listing(listAll, /\.dat/g, names.length) };
  const change = ([ours, theirs]: string[], folders: readonly string[]) => ({
    peer: withMinio,
    sides: both(() => scene.skyring(ours), () => scene.rclone(theirs)),
    check: async () => {
      const expected = folders.flatMap((folder) => names.map((name) => `${folder}/${name}`));
      const listBucket = "lsf -R --fast-list minio:bench";
      for (const text of [await scene.skyring("ls"), await scene.rclone(listBucket)]) {
        assert.deepEqual([...text.match(/\S+\.dat/g) ?? []].sort(), expected.sort());
      }
    },
  });
  const rename = ["mv small moved", "move minio:bench/small minio:bench/moved"];
  yield { name: "rename", title: "rename the folder", ...change(rename, ["moved"]) };
  const remove = ["rm -r --force moved", "purge minio:bench/moved"];
  yield { name: "delete", title: "delete it", ...change(remove, []) };
}

/** Client-side encryption. A passphrase costs a fixed time, so the large file uses an age key. */
export const crypt: Group = {
  needs: ["minio", "rclone"],
  async *rows(scene) {
    const both = sidesOn([await scene.pool()], [await scene.store()]);
    const password = (await scene.rclone("obscure", scene.env.SKYRING_PASSPHRASE)).trim();
    scene.addRemote("crypt", { type: "crypt", remote: "minio:bench/crypt", password });
    const identity = await generateX25519Identity();
    Deno.writeTextFileSync(scene.path("age.key"), `${identity}\n`);
    const ways = {
      small: ["--key-pair", "--decrypt", "a passphrase"],
      large: [`--to ${await identityToRecipient(identity)}`, "--identity age.key", "a key"],
    };
    const peer = "rclone crypt with MinIO";
    for (const kind of kinds) {
      const input = await scene.inputs[kind]();
      const [encrypt, decrypt, secret] = ways[kind];
      yield {
        name: `upload-${kind}`,
        title: `encrypt ${titles[kind]} with ${secret}`,
        peer,
        sides: both(
          () => scene.skyring(`upload -r --encrypt ${encrypt} --as ${kind}`, input.path),
          () => scene.rclone("copy", input.path, `crypt:${kind}`),
        ),
      };
      yield {
        name: `download-${kind}`,
        title: `decrypt ${titles[kind]}`,
        peer,
        sides: both(
          () => scene.skyring(`download -r ${decrypt} ${kind} ours-${kind}`),
          () => scene.rclone(`copy crypt:${kind} theirs-${kind}`),
        ),
        isRead: true,
        check: () => assertDownloads(scene, input, kind),
      };
    }
  },
};

/** restic reads and restores a local folder, where Skyring reads and restores a pool. */
export const backup: Group = {
  needs: ["restic"],
  async *rows(scene) {
    for (const kind of kinds) {
      const input = await scene.inputs[kind]();
      const target = `--key-file key-${kind} backup-${kind}`;
      const restic = (...args: string[]) =>
        scene.run(["restic", "--repo", scene.path(`restic-${kind}`), ...args], input.path);
      const pool = await scene.pool();
      await scene.skyring(`upload -r --as ${kind}`, input.path);
      await restic("init");
      await settle([pool]);
      yield {
        name: `first-${kind}`,
        title: `first backup of ${titles[kind]}`,
        peer: "restic",
        sides: sidesOn([pool], [])(
          () => scene.skyring(`backup --new-key ${target}`),
          () => restic("backup", "."),
        ),
      };
      const empty = await scene.pool({ hasBucket: false });
      await settle([empty]);
      yield {
        name: `restore-${kind}`,
        title: `restore ${titles[kind]}`,
        peer: "restic",
        sides: sidesOn([empty], [])(
          () => scene.skyring(`backup --restore ${target}`),
          () => restic("restore", "latest", "--target", scene.path(`theirs-${kind}`)),
        ),
        check: async () => {
          await scene.skyring(`download -r ${kind} ours-${kind}`);
          assertDownloads(scene, input, kind);
        },
      };
    }
  },
};

/** Moving out of MinIO. The source's CPU time counts on both sides. */
export const importing: Group = {
  needs: ["minio", "rclone"],
  async *rows(scene) {
    const [pool, minio] = [await scene.pool(), await scene.store()];
    const source = await scene.store("MinIO alone", "source");
    Deno.writeTextFileSync(scene.path("secret"), source.door.secret);
    for (const kind of kinds) {
      const input = await scene.inputs[kind]();
      await scene.rclone("copy", input.path, `source:${kind}`);
      await settle([source]);
      const from = `${source.url}/${kind}`;
      yield {
        name: kind,
        title: `import ${titles[kind]} from MinIO`,
        peer: withMinio,
        sides: sidesOn([pool, source], [minio, source])(
          () => scene.skyring(`import --id ${source.door.id} --secret-file secret ${from}`),
          () => scene.rclone(`copy source:${kind} minio:${kind}`),
        ),
        check: async () => {
          await scene.rclone("check", input.path, `minio:${kind}`);
          for (const name of input.names) {
            assertContent(input, name, await request(`${pool.url}/api/files/${kind}/${name}`));
          }
        },
      };
    }
  },
};

function assertDownloads(scene: Scene, input: Input, kind: string): void {
  assertCopies(input, [scene.path(`ours-${kind}`), scene.path(`theirs-${kind}`)]);
}
