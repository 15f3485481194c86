// The operator backs the pool up, and restores all of it or one file.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { LocalPool } from "../local_pool.ts";
import { checkSettings } from "./checks.ts";
import { copyOf, type Model, token, topOf } from "./model.ts";
import { filesBelow, putFile } from "./model_files.ts";
import { forgetLinks } from "./model_links.ts";
import { mayBeHeld } from "./model_past.ts";
import { type Act, byQuota, lacksQuotaForVersion, pickName, type Step, Violation } from "./step.ts";
import { contentsIn, surveyFiles } from "./survey.ts";
import { textOf, Visitor } from "./visitor.ts";
import { until } from "../../e2e/until.ts";
import { filesIn, flipByte } from "../backup_fixture.ts";

const byOperator = { who: token, way: "cli", names: [], outcome: "done" } as const;

/** A prune keeps this many runs. */
const runsKept = 2;

function targetOf({ backupRuns }: Model): string[] {
  return backupRuns?.target ?? [];
}

const cacheHarms = { deleting: (path: string) => Deno.removeSync(path), damaging: flipByte };

/** Often harms the command line's cache before a step, which must not change its result. */
function withHarmedCache(step: Step): Step {
  return {
    ...step,
    plan(model, dice) {
      const act = step.plan(model, dice);
      const hasCache = targetOf(model).includes("--key-file");
      if (act === undefined || !hasCache || dice.chance("intact cache", 0.5)) return act;
      const harm = dice.oneOf("cache harm", ["deleting", "damaging"]);
      return {
        ...act,
        says: `${act.says}, after ${harm} its cache`,
        perform(visitor) {
          for (const path of filesIn(join(visitor.stage.folder, "backup-cache"))) {
            if (path.endsWith("/index")) cacheHarms[harm](path);
          }
          return act.perform(visitor);
        },
      };
    },
  };
}

const backUp: Step = {
  name: "back up",
  weight: 2,
  plan(model, dice) {
    const { step, backupRuns: runs } = model;
    if (model.stoppedNode !== undefined) return;
    const key = dice.chance("encrypted", 0.7) ? ["--key-file", `key-${step}`] : [];
    const target = runs?.target ?? [`backup-${step}`, ...key];
    const isEncrypted = target.length > 1;
    const all = [...runs?.files ?? [], filesBelow(model)];
    const isHeld = [...model.files.keys()].some((name) => mayBeHeld(model, topOf(name)));
    const prunes = isEncrypted && all.length > runsKept && !isHeld;
    const files = prunes ? all.slice(-runsKept) : all;
    const ids = all.slice(-2).map((run) => new Set(run.values().map(({ id }) => id)));
    const hasOlderFile = ids[0]?.difference(ids[1] ?? ids[0]).size !== 0;
    return {
      ...byOperator,
      says: `makes run ${all.length} of a backup${prunes ? ", and prunes it" : ""}`,
      situations: {
        "an encrypted backup is started": isEncrypted && all.length === 1,
        "an encrypted backup gets a second run": isEncrypted && all.length === 2,
        "a prune keeps an older run that has other files": prunes && hasOlderFile,
      },
      async perform(visitor) {
        const flags = [
          isEncrypted ? !runs && "--new-key" : "--files-only",
          prunes && `--keep=${runsKept}`,
        ];
        const answer = await visitor.cli("backup", ...target, ...flags);
        if (answer.ok && prunes) await checkRuns(visitor, { target, files });
        return answer;
      },
      apply(model) {
        model.backup = copyOf(model);
        model.backupRuns = { target, files };
      },
    };
  },
};

/** Runs one backup from the dashboard, then disables it so that it cannot run in later steps. */
const backUpInDashboard: Step = {
  name: "back up in the dashboard",
  weight: 0.3,
  plan(model) {
    const [target, files] = [`dashboard-${model.step}`, filesBelow(model)];
    if (model.stoppedNode !== undefined || files.size === 0) return;
    return {
      ...byOperator,
      says: "sets up a backup in the dashboard, and turns it off after one run",
      async perform(visitor) {
        const node = visitor.stage.pool.node(0).running.id;
        const post = (form: string, fields: Record<string, string>, done?: RegExp) =>
          visitor.form(`/ui/forms/backup/${form}`, { _page: "/ui/backup/new", ...fields }, done);
        const plan = { node, kind: "disk", target, everyMs: "86400000", keep: "all" };
        const { text } = await post("test", plan, /recovery key/);
        const [, draft = "", key = ""] =
          /name="draft" value="(.*?)".*?recovery-key">(\S+)/s.exec(text) ?? [];
        if ((await post("create", { node, draft, key })).status !== 303) return { ok: false };
        const { id } = await until(
          "the first run",
          async () =>
            (await visitor.get("/api/backups")).items.find((one: Record<string, string>) =>
              one["node"] === node && /ok|failed/.test(one["condition"] ?? "")
            ),
        );
        const { status } = await post("remove", { id });
        Deno.writeTextFileSync(join(visitor.stage.folder, `${target}.key`), key);
        await checkRuns(visitor, {
          target: [target, "--key-file", `${target}.key`],
          files: [files],
        });
        return { ok: status === 303 };
      },
      apply() {},
    };
  },
};

/** The backup has exactly these runs, and each gives its files back without the pool. */
async function checkRuns(visitor: Visitor, { target, files }: NonNullable<Model["backupRuns"]>) {
  const listed = await visitor.cli("backup", "--list", "--json", ...target);
  const times: number[] = listed.ok
    ? JSON.parse(listed.text).items.map(({ at }: { at: number }) => at).sort()
    : [];
  if (times.length !== files.length) {
    throw new Violation("kept", `the backup must have ${files.length} whole runs: ${listed.text}`);
  }
  for (const [index, at] of times.entries()) {
    const [time, saved] = [new Date(at).toISOString(), `saved-${visitor.lines.length}`];
    const { text } = await visitor.cli("rescue", ...target, "--at", time, "--to", saved);
    for (const [name, content] of files[index] ?? []) {
      const path = join(visitor.stage.folder, saved, name);
      if (existsSync(path) && Deno.readTextFileSync(path) === textOf(content)) continue;
      throw new Violation("kept", `run ${index + 1} lacks ${name} with ${content.id}: ${text}`);
    }
  }
}

/** All that the backup has is in the pool, or has changed since. Only --replace changes a file. */
const restore: Step = {
  name: "restore the backup",
  weight: 1,
  plan(model, dice) {
    const { backup, stoppedNode, files } = model;
    if (backup === undefined || stoppedNode !== undefined) return;
    const differing = [...filesBelow(backup)]
      .filter(([name, { id }]) => files.get(name)?.present?.content.id !== id)
      .map(([name]) => name);
    const name = dice.chance("replace", 0.6)
      ? pickName(model, dice, { question: "file", names: differing })
      : undefined;
    if (name !== undefined) return replacing(model, { backup, name });
    return {
      ...byOperator,
      says: "restores the backup into the pool",
      async perform(visitor) {
        const { ok, text } = await visitor.cli("backup", "--restore", ...targetOf(model));
        // The command also says so of folders, which the model does not have.
        const isLeft = /changed or deleted names? not restored/.test(text) &&
          !/not restored whole/.test(text);
        // A restore keeps the settings that were changed since, and says so.
        const keepsSettings = /skipped .*: this pool .*settings were not restored/s.test(text);
        return { ok: differing.length > 0 ? !ok && isLeft : ok || isLeft || keepsSettings };
      },
      apply: (model) => [...backup.files.keys()].forEach((name) => bringKept(model, backup, name)),
    };
  },
};

function replacing(model: Model, { backup, name }: { backup: Model; name: string }): Act {
  const replace = (model: Model) => {
    const content = filesBelow(backup).get(name);
    if (content !== undefined) putFile(model, name, content);
  };
  const next = copyOf(model);
  bringKept(next, backup, name);
  return {
    ...byOperator,
    says: `restores ${name} from the backup, over what came later`,
    names: [name],
    // The kept versions that come back need no quota.
    outcome: lacksQuotaForVersion(model, { name, size: filesBelow(backup).get(name)?.size ?? 0 })
      ? "refused"
      : byQuota(model, replace, { isInParts: true }),
    refusals: {
      "a quota refuses a file whose kept versions only the backup has":
        next.restoredBytes > model.restoredBytes,
    },
    perform: (visitor) => visitor.cli("backup", "--restore", "--replace", ...targetOf(model), name),
    apply(model) {
      bringKept(model, backup, name);
      forgetLinks(model, name);
      replace(model);
    },
  };
}

function bringKept(model: Model, backup: Model, name: string): void {
  model.wasRestored = true;
  const { present, kept = [] } = backup.files.get(name) ?? {};
  const entry = model.files.get(name);
  const now = [entry?.present, ...entry?.kept ?? []].map((one) => one?.content.id);
  for (const { content, hasId } of present ? [present, ...kept] : kept) {
    if ((hasId || kept.length > 0) && !now.includes(content.id)) {
      model.restoredBytes += content.size;
    }
  }
}

/** The living pool has most of a backup anyway. Only an empty one shows that all comes back. */
const restoreElsewhere: Step = {
  name: "restore the backup elsewhere",
  weight: 0.5,
  plan(model) {
    const { backup } = model;
    return backup && {
      ...byOperator,
      says: "restores the backup into a new pool",
      async perform({ stage, admin: original }) {
        await using pool = await LocalPool.start({ nodes: backup.nodes });
        const admin = new Visitor(stage, { who: token, url: pool.node(0).url });
        const { ok, text } = await admin.cli("backup", "--restore", ...targetOf(model));
        if (!ok) throw new Violation("kept", `a new pool does not take the backup: ${text}`);
        const survey = await surveyFiles(admin);
        const ids = await contentsIn(admin, survey.files);
        const found = survey.files.map(({ name }, at) => `${name} is ${ids[at]}`);
        for (const [name, { id }] of filesBelow(backup)) {
          // The new pool may have let it expire already.
          if (found.includes(`${name} is ${id}`) || backup.buckets.get(topOf(name))?.expireDays) {
            continue;
          }
          throw new Violation("kept", `the new pool lacks ${name} with ${id}`, admin.lines);
        }
        for (const { name, id } of (await surveyFiles(original)).files) {
          const isUnchanged =
            model.files.get(name)?.present?.step === backup.files.get(name)?.present?.step;
          const restored = survey.files.find((file) => file.name === name);
          if (isUnchanged && restored && restored.id !== id) {
            throw new Violation("kept", `${name} has another ID in the new pool`);
          }
        }
        await checkSettings({ admin, model: backup, survey, names: [] });
        return { ok };
      },
      apply() {},
    };
  },
};

export const backupSteps = [
  withHarmedCache(backUp),
  backUpInDashboard,
  withHarmedCache(restore),
  withHarmedCache(restoreElsewhere),
];
