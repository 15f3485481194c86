import assert from "node:assert/strict";
import { PlanFile } from "../../../../../server/backup/scheduled/plan_file.ts";
import { retentionDelayMs } from "../../../../../shared/backup/backup_plan.ts";
import { inFolder } from "../../../../temp_folder.ts";

Deno.test("PlanFile gives up a notification and a replaced address only by the trusted time", () =>
  inFolder(async (dataFolder) => {
    let trusted = retentionDelayMs - 1;
    const plans = new PlanFile({
      dataFolder,
      log: { warn() {} },
      sender: { node: "a", pool: "b", group: "skyring" },
      notifyUrl: () => Promise.resolve(undefined),
      trustedNow: () => trusted,
    });
    const [path, url] = [`${plans.folder}/plans.json`, "an address that fails"];
    const receivers = [{ url, until: retentionDelayMs }];
    const state = { plans: {}, receivers, outbox: [{ url, detail: "", at: 0 }] };
    await Deno.mkdir(plans.folder);
    await Deno.writeTextFile(path, JSON.stringify(state));
    await plans.load();
    const afterDelivery = async () => {
      await plans.deliver(new AbortController().signal);
      return JSON.parse(await Deno.readTextFile(path));
    };
    assert.deepEqual(await afterDelivery(), state);
    trusted++;
    assert.deepEqual(await afterDelivery(), { plans: {}, receivers: [], outbox: [] });
  }));
