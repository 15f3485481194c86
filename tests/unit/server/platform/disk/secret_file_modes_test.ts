import assert from "node:assert/strict";
import { join } from "node:path";
import {
  exposesSecrets,
  requirePrivateFolder,
  writeSecret,
} from "../../../../../server/platform/disk/secret_file.ts";
import { tempFolder } from "../../../../temp_folder.ts";

Deno.test("exposesSecrets() needs both a folder and a file that others may read", async () => {
  await using temp = await tempFolder();
  await writeSecret(temp.path, "token", "hush");
  const cases = [[0o755, 0o600, false], [0o700, 0o777, false], [0o750, 0o640, true]] as const;
  for (const [folderMode, fileMode, isExposed] of [...cases, [0o777, 0o777, true] as const]) {
    await Deno.chmod(temp.path, folderMode);
    await Deno.chmod(join(temp.path, "token"), fileMode);
    assert.equal(await exposesSecrets(temp.path), isExposed);
  }
  await requirePrivateFolder(temp.path);
  assert.equal(await exposesSecrets(temp.path), false, "a start corrects the modes");
});
