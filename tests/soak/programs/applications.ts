// Applications that keep their own data in S3, by the name of their package. They rely on more than
// clients do: conditional writes as locks, and lists that show each write at once.

import assert from "node:assert/strict";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import {
  CreateBucketCommand,
  DeleteObjectCommand,
  PutObjectCommand,
} from "../../packages/aws_s3.ts";
import type { Round } from "../../e2e/s3_programs.ts";
import { sdkClient } from "../../e2e/s3_sdk.ts";
import { commandOf, runPython } from "./clients.ts";

/** Without the `skip_` settings, it would ask Amazon about the key. */
const infrastructure = (endpoint: string) => `
terraform {
  backend "s3" {
    bucket                      = "states"
    key                         = "main.tfstate"
    endpoints                   = { s3 = "${endpoint}" }
    use_path_style              = true
    use_lockfile                = true
    skip_credentials_validation = true
    skip_requesting_account_id  = true
    skip_metadata_api_check     = true
  }
}
variable "word" {}
resource "terraform_data" "kept" { input = var.word }
output "word" { value = terraform_data.kept.output }
`;

/** The rounds of programs that are one file. */
export const applications: Readonly<Record<string, Round>> = {
  async litestream(place) {
    const s3 = sdkClient(place);
    await s3.send(new CreateBucketCommand({ Bucket: "streams" })).finally(() => s3.destroy());
    const replica = {
      type: "s3",
      bucket: "streams",
      path: "app",
      region: "us-east-1",
      endpoint: place.endpoint,
    };
    const path = join(place.folder, "app.db");
    await Deno.writeTextFile(
      join(place.folder, "config"),
      JSON.stringify({ dbs: [{ path, replica }] }),
    );
    const litestream = commandOf(place, "litestream");
    using database = new DatabaseSync(path);
    database.exec("pragma journal_mode = wal; create table notes (text blob)");
    for (const flags of [[], [], ["-force-snapshot", "-enforce-retention"]]) {
      database.exec("insert into notes values (randomblob(6000000))");
      await litestream("replicate -config config -once", ...flags);
    }
    await litestream("restore -config config -o back.db", path);
    using back = new DatabaseSync(join(place.folder, "back.db"));
    const query = "select hex(substr(text, -16)) as tail from notes";
    assert.deepEqual(back.prepare(query).all(), database.prepare(query).all());
  },

  async opentofu(place) {
    const s3 = sdkClient(place);
    try {
      await s3.send(new CreateBucketCommand({ Bucket: "states" }));
      await Deno.writeTextFile(join(place.folder, "main.tf"), infrastructure(place.endpoint));
      const tofu = commandOf(place, "tofu");
      await tofu("init");
      await tofu("apply -auto-approve -var word=first");
      const lock = { Bucket: "states", Key: "main.tfstate.tflock" };
      await s3.send(new PutObjectCommand({ ...lock, Body: '{"ID":"other"}', IfNoneMatch: "*" }));
      await assert.rejects(
        tofu("apply -auto-approve -var word=second"),
        /acquiring the state lock/,
      );
      await s3.send(new DeleteObjectCommand(lock));
      await tofu("apply -auto-approve -var word=third");
      await tofu("workspace new other");
      await tofu("workspace select default");
      assert.match(await tofu("workspace list"), /other/);
      await tofu("workspace delete other");
      assert.equal(await tofu("output -raw word"), "third");
    } finally {
      s3.destroy();
    }
  },
};

/** The rounds of Python's libraries for tables. */
export const tables: Readonly<Record<string, Round>> = {
  "python-duckdb": (place) => runPython(place, "use_duckdb.py"),
  deltalake: (place) => runPython(place, "use_deltalake.py"),
};
