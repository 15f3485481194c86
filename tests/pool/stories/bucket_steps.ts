// Steps with the settings of a top folder, and with storage policies.

import { until } from "../../e2e/until.ts";
import type { Dice } from "./dice.ts";
import { type Bucket, type Credential, isInBucket, may, type Model, topOf } from "./model.ts";
import { filesBelow, usage } from "./model_files.ts";
import { endSharing } from "./model_folders.ts";
import { settlePaused } from "./model_pauses.ts";
import {
  type Act,
  allOf,
  type Outcome,
  pickActor,
  pickAdmin,
  pickFolder,
  pickName,
  reachesByS3,
  type Step,
  Violation,
} from "./step.ts";

/** Less than a long jump of time, and more than all the short ones of a story. */
const days = 20;

/** One change of settings, in the words of each way. */
interface Change {
  readonly says: string;
  readonly model: Bucket;
  readonly api: object;
  readonly cli?: string;
  readonly form?: Readonly<Record<string, string | number>>;
  readonly s3?: { readonly query: string; readonly body: string };
  readonly outcome?: Outcome;
  readonly situations?: Act["situations"];
  readonly widensAccess?: boolean;
}

function setting(
  { name, weight, isFit = isInBucket }: Omit<Step, "plan"> & { isFit?: (top: string) => boolean },
  choose: (bucket: Bucket, dice: Dice, folder: { model: Model; top: string }) => Change,
): Step {
  const plan: Step["plan"] = (model, dice) => {
    const top = topOf(pickFolder(model, dice, isFit));
    const [bucket, creates] = [top.slice(0, -1), isInBucket(top)];
    const change = choose(model.buckets.get(top) ?? {}, dice, { model, top });
    const { form, s3 } = change;
    const hasS3 = s3 !== undefined && reachesByS3(model, top);
    const admin = pickAdmin(model, dice, [
      "api",
      !!change.cli && "cli",
      !!form && "dashboard",
      hasS3 && "s3",
    ]);
    if (admin === undefined || !creates && filesBelow(model, top).size === 0) return;
    return {
      ...admin,
      says: `${change.says} for ${top}`,
      names: [top],
      outcome: allOf(admin.outcome, change.outcome ?? true),
      situations: change.situations ?? {},
      async perform(visitor) {
        if (admin.way === "s3") return visitor.s3("PUT", `${bucket}?${s3?.query}=`, s3);
        if (admin.way === "cli") {
          return visitor.cli(
            "bucket",
            bucket,
            ...creates ? ["--create", "--former-access=keep"] : [],
            "--force",
            change.cli,
          );
        }
        if (admin.way === "dashboard") {
          const fields = { name: bucket, _page: "/ui/buckets", _consent: "yes" };
          // It is refused if the bucket exists.
          if (creates) {
            await visitor.form("/ui/forms/buckets/create", { ...fields, formerAccess: "keep" });
          }
          return visitor.form("/ui/forms/buckets/save", { ...fields, ...form });
        }
        return visitor.json(
          creates ? "PUT" : "PATCH",
          `/api/buckets/${encodeURI(bucket)}?formerAccess=keep&force=1`,
          change.api,
        );
      },
      apply(model) {
        model.buckets.set(top, { ...model.buckets.get(top), ...change.model });
        if (change.widensAccess) model.lastExposure = model.step;
      },
    };
  };
  return { name, weight, plan };
}

const versioning = setting({ name: "set versioning", weight: 2.5 }, (bucket) => {
  const versioning = bucket.versioning === "Enabled" ? "Suspended" : "Enabled";
  const body = `<VersioningConfiguration><Status>${versioning}</Status></VersioningConfiguration>`;
  return {
    says: `sets versioning to ${versioning}`,
    model: { versioning },
    api: { versioning },
    cli: `--versioning=${versioning === "Enabled" ? "on" : "off"}`,
    form: { versioning },
    s3: { query: "versioning", body },
    outcome: allOf(bucket.lockDays === undefined),
  };
});

const lock = setting({ name: "lock versions", weight: 0.7 }, () => ({
  says: `locks new versions for ${days} days`,
  model: { versioning: "Enabled", lockDays: days },
  api: { lock: { retention: { mode: "COMPLIANCE", days } } },
  cli: `--lock=compliance:${days}d`,
}));

const quota = setting(
  { name: "set a quota", weight: 3, isFit: () => true },
  (bucket, dice, { model, top }) => {
    const full = Math.max(1_000, Math.ceil(usage(model, top).least / 1_000) * 1_000);
    const isRemoved = bucket.quota !== undefined && dice.chance("none", 0.3);
    const quota = isRemoved
      ? undefined
      : dice.oneOf("quota", [2_000, 3_000, 5_000, full, full + 2_000]);
    return {
      says: `sets the quota to ${quota ?? "none"}`,
      model: { quota },
      api: { quota: quota ?? null },
      cli: `--quota=${quota ? `${quota / 1_000}kB` : "none"}`,
      form: { quota: quota ? `${quota / 1_000}kB` : "" },
    };
  },
);

const expiry = setting({ name: "set expiry", weight: 1 }, (bucket) => {
  const expireDays = bucket.expireDays === undefined ? days : undefined;
  return {
    says: `sets expiry to ${expireDays ? `${days} days` : "none"}`,
    model: { expireDays },
    api: { expireDays: expireDays ?? null },
    cli: `--expire=${expireDays ? `${days}d` : "none"}`,
    form: { expireDays: expireDays ?? "" },
  };
});

const openness = setting({ name: "open a bucket", weight: 1.5 }, ({ isPublic }) => {
  const level = isPublic ? "none" : "download";
  return {
    says: `sets public access to ${level}`,
    model: { isPublic: !isPublic, publicPrefix: undefined },
    widensAccess: !isPublic,
    api: { public: level },
    cli: `--public=${level}`,
    form: { public: level },
  };
});

const publicPolicy = setting(
  { name: "limit public access to a prefix", weight: 0.5 },
  (bucket, dice, { model, top }) => {
    const names = model.files.keys().filter((one) => one.startsWith(top));
    const name = pickName(model, dice, { question: "public name", names }) ?? top;
    const publicPrefix = name.slice(top.length).slice(0, dice.oneOf("length", [1, 2, 5]));
    const widensAccess = !bucket.isPublic || !publicPrefix.startsWith(bucket.publicPrefix ?? "");
    const { deleted, deletion } = model.files.get(name) ?? {};
    const Resource = `arn:aws:s3:::${top}${publicPrefix}*`;
    const body = JSON.stringify({
      Statement: [{ Effect: "Allow", Principal: "*", Action: "s3:GetObject", Resource }],
    });
    return {
      says: `sets a policy that makes ${publicPrefix}* public`,
      model: { isPublic: true, publicPrefix },
      widensAccess,
      situations: {
        "public access is narrowed after a deletion": !widensAccess &&
          publicPrefix !== bucket.publicPrefix && !!deleted &&
          (deletion?.step ?? 0) > model.lastExposure,
      },
      api: { policy: body },
      s3: { query: "policy", body },
    };
  },
);

const deleteBucket: Step = {
  name: "delete a bucket",
  weight: 1.2,
  plan(model, dice) {
    const names = [...model.buckets.keys()].filter(isInBucket);
    const weight = (top: string) => filesBelow(model, top).size === 0 ? 20 : 1;
    const top = pickName(model, dice, { question: "bucket", names, weight });
    const admin = pickAdmin(model, dice, ["api", "cli"]);
    if (top === undefined || admin === undefined) return;
    const bucket = top.slice(0, -1);
    const entries = [...model.files].filter(([name]) => name.startsWith(top));
    const isEmpty = entries.every(([, { present, kept }]) => !present && kept.length === 0);
    return {
      ...admin,
      says: `deletes the bucket ${top}`,
      names: [top],
      // An empty folder or a delete marker keeps it, too.
      outcome: allOf(admin.outcome, isEmpty && "either"),
      async perform(visitor) {
        const answer = admin.way === "cli"
          ? await visitor.cli("bucket", bucket, "--delete")
          : await visitor.api("DELETE", `/api/buckets/${bucket}`);
        if (answer.ok) await settlePaused(visitor, { folder: top, choice: "revoke" });
        return answer;
      },
      apply(model) {
        model.buckets.delete(top);
        if (!model.users.has(bucket)) endSharing(model, top);
        model.uploads = model.uploads.filter(({ name }) => !name.startsWith(top));
      },
    };
  },
};

const policy: Step = {
  name: "set a storage policy",
  weight: 1.2,
  plan(model, dice) {
    const folder = pickFolder(model, dice);
    const admin = pickAdmin(model, dice, ["api", "cli"]);
    if (admin === undefined || model.nodes < 3 || model.stoppedNode !== undefined) return;
    const form = model.policies.has(folder) ? undefined : dice.oneOf("form", ["2+1", "2+1", "2"]);
    return {
      ...admin,
      says: `sets the storage policy of ${folder} to ${form ?? "none"}`,
      names: [folder],
      async perform(visitor) {
        const path = `/api/policies/${encodeURI(folder)}?force=1`;
        const answer = admin.way === "cli"
          ? await visitor.cli("policy", folder, form ?? "--unset", "--force")
          : form === undefined
          ? await visitor.api("DELETE", path)
          : await visitor.json("PUT", path, { replicas: 2, need: form === "2" ? 1 : 2 });
        await until("the end of the conversion", async () => {
          const { items } = await visitor.admin.get("/api/policies");
          return items.every(({ state }: { state: string }) => state === "done");
        });
        return answer;
      },
      apply: ({ policies }) => void (form ? policies.set(folder, form) : policies.delete(folder)),
    };
  },
};

const askForRoom: Step = {
  name: "ask the drive for room",
  weight: 1,
  plan(model: Model, dice) {
    const limited = [...model.buckets].filter(([top, { quota }]) =>
      quota && filesBelow(model, top).size
    );
    const [top, { quota = 0 } = {}] = dice.pick("bucket", limited, { key: ([top]) => top }) ?? [];
    if (top === undefined) return;
    const isAllowed = (who: Credential) => who.user !== undefined && may(model, who, "write", top);
    const actor = pickActor(model, dice, { ways: ["dav"], isAllowed, isFit: isAllowed });
    return actor && {
      ...actor,
      says: `asks for the room in ${top}`,
      names: [],
      outcome: "done",
      async perform(visitor) {
        const body = '<propfind xmlns="DAV:"><prop><quota-available-bytes/></prop></propfind>';
        const answer = await visitor.dav("PROPFIND", top, { headers: { depth: "0" }, body });
        const room = Number(/quota-available-bytes>(\d+)/.exec(answer.text)?.[1]);
        if (room <= quota) return answer;
        throw new Violation("quota", `the drive shows ${room} free bytes in a quota of ${quota}`);
      },
      apply() {},
    };
  },
};

export const bucketSteps = [
  versioning,
  lock,
  quota,
  expiry,
  openness,
  publicPolicy,
  deleteBucket,
  policy,
  askForRoom,
];
