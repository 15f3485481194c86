// The office in which every story begins. It is already in use, so that the first steps of a story
// meet earlier versions, a trash, a lock, and a share on which a key, a link and an upload depend.

import { logIn, makeAccessKey, makeKey } from "./key_steps.ts";
import { makeLink } from "./link_steps.ts";
import { type Model, token } from "./model.ts";
import { deleteFile, putFile } from "./model_files.ts";
import { addUser, changeGroup, grant, userNames } from "./people_steps.ts";
import { changeShare } from "./share_steps.ts";
import { type Act, type Actor, filePath } from "./step.ts";
import { openUpload } from "./write_steps.ts";

type Plan = (model: Model) => Act;

const admin = { who: token, way: "api", outcome: "done" } as const;
const shared = "anna/work/";
const lockDays = 20;

/** Two members, a reader, a group, and their credentials. */
const people: readonly Plan[] = [
  ...userNames.map((name): Plan => (model) => addUser(model, { ...admin, name })),
  () => changeGroup({ ...admin, user: "ben", verb: "add" }),
  () => grant({ ...admin, holder: "office", folder: "team/open/", access: "write" }),
  ...["team/", "Büro/", "vault/"].map((folder) => () =>
    grant({ ...admin, holder: "anna", folder, access: "write" })
  ),
  () => grant({ ...admin, holder: "rita", folder: "team/open/", access: "read" }),
  ...userNames.map((user): Plan => (model) => makeKey(model, { ...admin, user })),
  (model) => makeKey(model, { ...admin, user: "anna", folder: "team/staff/" }),
  (model) => makeAccessKey(model, admin),
  (model) => makeAccessKey(model, { ...admin, folder: "media/", chosenId: "backup-program" }),
  ...[undefined, "anna", "ben"].map((user): Plan => (model) => logIn(model, user)),
];

const lockVault: Plan = () => ({
  ...admin,
  says: `locks new versions in vault/ for ${lockDays} days`,
  names: ["vault/"],
  perform: (visitor) =>
    visitor.json("PUT", "/api/buckets/vault?formerAccess=keep", {
      lock: { retention: { mode: "COMPLIANCE", days: lockDays } },
    }),
  apply: ({ buckets }) => void buckets.set("vault/", { versioning: "Enabled", lockDays }),
});

/** The acts that set up the office. The pool must accept each of them. */
export const prologue: readonly Plan[] = [
  ...people,
  lockVault,
  ...["a", "b", "c", "a"].map((base) => write("anna", `team/open/${base}.txt`)),
  write("ben", "team/open/a.txt"),
  ...["team/staff/a.txt", "team/staff/b.txt", "anna/a.txt"].map((name) => write("anna", name)),
  ...["a", "b", "c", "old"].map((base) => write("anna", `${shared}${base}.txt`)),
  ...["vault/a.txt", "vault/a.txt"].map((name) => write("anna", name)),
  write("ben", "ben/a.txt"),
  remove("anna", "team/staff/b.txt"),
  remove("anna", `${shared}old.txt`),
  (model) =>
    changeShare(model, { ...as(model, "anna"), holder: "ben", folder: shared, access: "write" }),
  (model) => makeKey(model, { ...as(model, "ben"), user: "ben", folder: shared }),
  (model) => makeLink(model, { ...as(model, "ben"), kind: "folder", name: shared }),
  write("ben", `${shared}b.txt`),
  (model) =>
    openUpload(model, { ...as(model, "ben"), name: `${shared}a.txt`, content: contentOf(model) }),
  (model) => {
    const content = { ...contentOf(model), isLabelled: true };
    return openUpload(model, { ...as(model, "anna"), way: "s3", name: "team/open/c.txt", content });
  },
];

/** A user with their first key. */
function as({ credentials }: Model, user: string): Actor {
  const who = credentials.find((one) => one.kind === "key" && one.user === user);
  return { who: who ?? token, way: "api" };
}

function contentOf({ step }: Model) {
  return { id: `content-${step}`, size: 1_000, isLabelled: false };
}

function write(user: string, name: string): Plan {
  return (model) => {
    const body = contentOf(model);
    return {
      ...as(model, user),
      says: `writes ${body.id} to ${name}`,
      names: [name],
      outcome: "done",
      perform: (visitor) => visitor.api("PUT", filePath(name), { body }),
      apply: (model) => putFile(model, name, body),
    };
  };
}

function remove(user: string, name: string): Plan {
  return (model) => ({
    ...as(model, user),
    says: `deletes ${name}`,
    names: [name],
    outcome: "done",
    perform: (visitor) => visitor.api("DELETE", filePath(name)),
    apply: (model) => deleteFile(model, name),
  });
}
