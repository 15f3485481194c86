// The rows of `bench features` for WebDAV, keys, links and photos.

import assert from "node:assert/strict";
import { basename, join } from "node:path";
import { counted } from "../../../shared/base/words.ts";
import { freePort } from "../../e2e/free_port.ts";
import { inLanes } from "../transfers.ts";
import { assertContent, assertCopies } from "./inputs.ts";
import { settle, sidesOn } from "./row.ts";
import { bodyOf, type Group, type HttpServer, request, type Scene } from "./scene.ts";

/** Writes the file of a link to disk, with the client library that the node serves. */
const linkReader =
  `const { openLink } = await import(new URL("/api/client/skyring.js", Deno.args[0]));
await Deno.writeFile("ours", (await openLink(Deno.args[0])).body);`;

/** Runs a job for each item, by default four at a time, as rclone and file managers do. */
export function forEach<Item>(
  items: readonly Item[],
  job: (item: Item) => Promise<unknown>,
  lanes = 4,
) {
  return inLanes({ count: items.length, lanes }, async (at) => void await job(items[at]));
}

/** A drive. The peer serves a plain folder, without versions or fsync. */
export const dav: Group = {
  needs: ["rclone", "openssl"],
  async *rows(scene) {
    const input = await scene.inputs.small();
    const [pool, rclone] = [await scene.pool(), await serveFolder(scene, scene.path("served"))];
    const bases = [`${pool.url}/dav`, rclone.url];
    const both = (work: (base: string) => Promise<unknown>) => ({
      peer: "rclone serve webdav",
      sides: sidesOn([pool], [rclone])(() => work(bases[0]), () => work(bases[1])),
    });
    const bare = await scene.bareStore();
    const withFloor = (work: (base: string) => Promise<unknown>) => ({
      ...both(work),
      floor: { servers: [bare], work: () => work(bare.url) },
    });
    const list = async (url: string) => {
      const text = `${await request(url, { method: "PROPFIND", headers: { depth: "1" } })}`;
      return text.match(/<\w+:response[ >]/g)?.length;
    };
    yield {
      name: "put",
      title: "WebDAV: upload small files",
      ...withFloor(async (base) => {
        await request(`${base}/flat`, { method: "MKCOL" });
        await forEach(input.names, (name) => {
          const init = { method: "PUT", body: input.read(name) };
          return request(`${base}/flat/${basename(name)}`, init);
        });
      }),
    };
    yield {
      name: "get",
      title: "WebDAV: download them",
      isRead: true,
      ...withFloor((base) =>
        forEach(input.names, async (name) => {
          assertContent(input, name, await request(`${base}/flat/${basename(name)}`));
        })
      ),
    };
    yield {
      name: "move",
      title: "WebDAV: rename their folder",
      ...both((base) =>
        request(`${base}/flat/`, { method: "MOVE", headers: { destination: `${base}/moved/` } })
      ),
      check: async () => {
        for (const base of bases) {
          assert.equal(await list(`${base}/moved/`), input.names.length + 1);
        }
      },
    };
  },
};

/** Small values, through the JSON gateway of a single etcd. */
export const keys: Group = {
  needs: ["etcd", "openssl"],
  async *rows(scene) {
    const [pool, peers] = [await scene.pool(), `http://127.0.0.1:${freePort()}`];
    const etcd = await scene.serve((port) => [
      ...["etcd", "--data-dir", scene.path("etcd"), "--listen-peer-urls", peers],
      ...["--listen-client-urls", `http://127.0.0.1:${port}`],
      ...["--advertise-client-urls", `http://127.0.0.1:${port}`],
    ], "/health");
    const both = sidesOn([pool], [etcd]);
    const noise = scene.inputs.noise("keys");
    const pairs = Array.from({ length: scene.inputs.sizes.files }, (_, at) => ({
      key: `app/${at}`,
      value: noise(10 + noise(1)[0]).toString("hex"),
    }));
    const callEtcd = async (verb: string, { key = "", value = "" }) => {
      const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
      const response = await fetch(`${etcd.url}/v3/kv/${verb}`, { method: "POST", body });
      return JSON.parse(`${await bodyOf(response)}`);
    };
    const inTurn = (job: (pair: typeof pairs[0]) => Promise<unknown>) => async () => {
      for (const pair of pairs) await job(pair);
    };
    const setAt = ({ url }: HttpServer) =>
      inTurn(({ key, value }) => request(`${url}/api/kv/${key}`, { method: "PUT", body: value }));
    const getAt = ({ url }: HttpServer) =>
      inTurn(async ({ key, value }) =>
        assert.equal(`${await request(`${url}/api/kv/${key}`)}`, value)
      );
    const bare = await scene.bareStore();
    yield {
      name: "set",
      title: "set keys, one at a time",
      peer: "etcd",
      floor: { servers: [bare], work: setAt(bare) },
      sides: both(setAt(pool), inTurn((pair) => callEtcd("put", pair))),
    };
    yield {
      name: "get",
      title: "get them",
      peer: "etcd",
      isRead: true,
      floor: { servers: [bare], work: getAt(bare) },
      sides: both(
        getAt(pool),
        inTurn(async ({ key, value }) => {
          assert.equal(atob((await callEtcd("range", { key })).kvs[0].value), value);
        }),
      ),
    };
  },
};

/** A folder's link as a ZIP archive, and a file's link through `openLink()`. */
export const links: Group = {
  needs: ["zip", "unzip", "rclone"],
  async *rows(scene) {
    const pool = await scene.pool();
    const share = async (what: string) =>
      pool.url + /\/s\/\S+/.exec(await scene.skyring(`share ${what}`))?.[0];
    for (const [kind, title] of [["small", "small files"], ["large", "a large file"]] as const) {
      const input = await scene.inputs[kind]();
      await scene.skyring(`upload -r --as ${kind}`, input.path);
      const link = await share(`--follow ${kind}/`);
      await settle([pool]);
      yield {
        name: `zip-${kind}`,
        title: `ZIP of ${title}`,
        peer: "`zip -0`",
        isRead: true,
        times: 2,
        sides: sidesOn([pool], [])(
          async () => Deno.writeFile(scene.path("ours.zip"), await bodyOf(await fetch(link))),
          () =>
            scene.run(["sh", "-c", 'zip -0qr - . > "$0"', scene.path("theirs.zip")], input.path),
        ),
        check: async () => {
          await scene.run(["unzip", "-q", "ours.zip", "-d", `unpacked-${kind}`]);
          assertCopies(input, [scene.path(`unpacked-${kind}`)]);
        },
      };
    }
    const input = await scene.inputs.large();
    const [[name], rclone] = [input.names, await serveFolder(scene, input.path)];
    const link = await share(`large/${name}`);
    const deno = ["env", `DENO_DIR=${scene.path("cache")}`, Deno.execPath(), "run", "-A"];
    Deno.writeTextFileSync(scene.path("reader.js"), linkReader);
    yield {
      name: "open",
      title: "`openLink()` of a large file, in Deno",
      peer: "rclone at both ends",
      times: 2,
      isRead: true,
      sides: sidesOn([pool], [rclone])(
        () => scene.run([...deno, "reader.js", link]),
        () => scene.rclone(`copyurl ${rclone.url}/${name} theirs`),
      ),
      check: () => {
        for (const file of ["ours", "theirs"]) {
          assertContent(input, name, Deno.readFileSync(scene.path(file)));
        }
      },
    };
  },
};

/** The first photo only loads the decoder. Each of the others is scaled once. */
export const photos: Group = {
  needs: ["vips", "vipsthumbnail", "vipsheader"],
  async *rows(scene) {
    const [{ path, names: [first, ...names] }, pool] = [
      await scene.inputs.photos(),
      await scene.pool(),
    ];
    const view = (name: string, query: string) =>
      request(`${pool.url}/api/files/photos/${name}?view=${query}`);
    await scene.skyring("upload -r --as photos", path);
    await view(first, "thumbnail");
    const sizes = [["thumbnail", "thumbnail", 320], ["preview", "preview&screen=1080", 1_280]];
    for (const [kind, query, height] of sizes as [string, string, number][]) {
      const output = ["--size", `x${height}`, "-o", scene.path("theirs-%s.jpg")];
      yield {
        name: kind,
        title: `${kind}s of ${counted(names.length, "photo")}`,
        peer: "libvips",
        isRead: true,
        sides: sidesOn([pool], [])(
          () =>
            forEach(names, async (name) => {
              Deno.writeFileSync(scene.path(`ours-${name}`), await view(name, query));
            }),
          () => scene.run(["vipsthumbnail", ...output, ...names.map((name) => join(path, name))]),
        ),
        check: async () => {
          const files = names.flatMap((name) => [`ours-${name}`, `theirs-${name}`]);
          const heights = await scene.run(["vipsheader", "-f", "height", ...files]);
          const near = heights.split("\n").filter((line) => Math.abs(Number(line) - height) <= 2);
          assert.equal(near.length, files.length, `heights of ${heights}`);
        },
      };
    }
  },
};

function serveFolder(scene: Scene, folder: string): Promise<HttpServer> {
  Deno.mkdirSync(folder, { recursive: true });
  return scene.serve((port) => ["rclone", "serve", "webdav", `--addr=127.0.0.1:${port}`, folder]);
}
