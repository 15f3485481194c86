// Steps with append-only keys. To all other steps, such a key is one that only reads.

import { mayManage } from "./key_steps.ts";
import { endWithin, isLive, may, token } from "./model.ts";
import { filesBelow, putFile } from "./model_files.ts";
import {
  allOf,
  byQuota,
  filePath,
  makeParents,
  newContent,
  pickActor,
  pickFolder,
} from "./step.ts";
import { reachesByS3, type Step } from "./step.ts";

const make: Step = {
  name: "make an append-only key",
  weight: 1.5,
  plan(model, dice) {
    const user = dice.pick("user", model.users.keys());
    if (user === undefined) return;
    const mayWrite = (folder: string) => may(model, { ...token, user }, "write", folder);
    const folder = pickFolder(model, dice, mayWrite);
    const isAllowed = (who: typeof token) => mayManage(model, { who, user });
    const actor = pickActor(model, dice, { ways: ["api", "cli"], isAllowed });
    if (actor === undefined || !mayWrite(folder)) return;
    const id = `${user.toUpperCase()}_KEY${model.step}`;
    const title = `${user}'s append-only key for ${folder}`;
    return {
      ...actor,
      says: `makes ${title}`,
      names: [folder],
      outcome: allOf(isAllowed(actor.who)),
      situations: { "an append-only key is made": true },
      async perform(visitor) {
        const grants = [{ prefix: folder, actions: ["list", "read", "create"] }];
        const flags = [`--user=${user}`, "--append-only", `--folder=${folder}`];
        const answer = actor.way === "cli"
          ? await visitor.cli("key", "create", "backup", ...flags)
          : await visitor.json("POST", `/api/users/${user}/keys`, { label: "backup", grants });
        if (!answer.ok) return answer;
        const tail = /(?<=sky_)\w{14}/.exec(answer.text)?.[0];
        visitor.keep({ [id]: /sky_\w{36}/ });
        visitor.stage.remember(`${id}_ID`, {
          value: `SKY${tail}`,
          source: `echo SKY\${${id}:4:14}`,
        });
        return answer;
      },
      apply({ credentials }) {
        const made = { maker: actor.who.id, endsAt: endWithin(actor.who, Infinity) };
        credentials.push({
          id,
          title,
          kind: "key",
          user,
          folder,
          access: "read",
          appends: true,
          ...made,
        });
      },
    };
  },
};

const use: Step = {
  name: "use an append-only key",
  weight: 25,
  plan(model, dice) {
    const keys = model.credentials.filter(({ appends }) => appends);
    const who = dice.pick("key", keys, {
      key: ({ title }) => title,
      weight: (one) => isLive(model, one) ? 5 : 1,
    });
    if (who === undefined) return;
    const present = dice.pick("file", filesBelow(model, who.folder).keys());
    const verb = present === undefined
      ? "creates"
      : dice.oneOf("verb", ["creates", "replaces", "deletes"]);
    const name = verb === "creates" ? `${who.folder}appended-${model.step}.txt` : present ?? "";
    const way = dice.oneOf("way", reachesByS3(model, name) ? ["api", "dav", "s3"] : ["api", "dav"]);
    const body = newContent(model, dice);
    const apply = (next: typeof model) => putFile(next, name, body);
    const mayCreate = may(model, { ...who, access: "write" }, "write", name);
    return {
      who,
      way,
      says: `${verb} ${name}`,
      names: [name],
      outcome: allOf(verb === "creates" && mayCreate, byQuota(model, apply)),
      async perform(visitor) {
        const [method, sent] = verb === "deletes" ? ["DELETE", {}] : ["PUT", { body }];
        if (way === "api") return await visitor.api(method, filePath(name), sent);
        if (way === "s3") return await visitor.s3(method, name, sent);
        await makeParents(visitor, name);
        return await visitor.dav(method, name, sent);
      },
      apply,
    };
  },
};

export const appendSteps = [make, use];
