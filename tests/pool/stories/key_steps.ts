// Steps that make and end credentials: keys of users, access keys for S3, and logins.

import {
  type Access,
  type Credential,
  dayMs,
  endCredentials,
  endWithin,
  isAdmin,
  isInBucket,
  isLive,
  may,
  type Model,
  token,
  topOf,
} from "./model.ts";
import {
  type Act,
  type Actor,
  allOf,
  pickActor,
  pickAdmin,
  pickFolder,
  type Step,
} from "./step.ts";
import type { Answer, Visitor } from "./visitor.ts";

export const password = "a-long-password";
/** A login lasts seven days. No sum of the times that pass comes close to that. */
const loginMs = 7 * dayMs;

interface KeyWish extends Actor {
  readonly user: string;
  readonly folder?: string | undefined;
  readonly access?: Access;
  readonly days?: number | undefined;
  /** Whether the user approves a computer, instead of creating the key directly. */
  readonly isApproval?: boolean;
}

export function makeKey(model: Model, wish: KeyWish): Act {
  const { who, way, user, folder, access = "write", days } = wish;
  const id = `${user.toUpperCase()}_KEY${model.step}`;
  const title = `${user}'s ${access === "read" ? "reading " : ""}key${
    folder ? ` for ${folder}` : ""
  }`;
  const endsAt = endWithin(who, model.now + (days ?? Infinity) * dayMs);
  return {
    who,
    way,
    says: `makes ${title}${days ? `, for ${days} day` : ""}`,
    names: folder ? [folder] : [],
    outcome: allOf(mayManage(model, { who, user })),
    async perform(visitor) {
      const expires = days && Date.now() + days * dayMs;
      const limits = [folder && `--folder=${folder}`, days ? `--expires=${days}d` : undefined];
      const flags = [`--user=${user}`, access === "read" && "--read", ...limits];
      const answer = wish.isApproval
        ? await approveComputer(visitor)
        : way === "cli"
        ? await visitor.cli("key", "create", "work", ...flags)
        : way === "api"
        ? await visitor.json("POST", `/api/users/${user}/keys`, {
          label: "work",
          access,
          folder,
          expires,
        })
        : await visitor.form("/ui/forms/user-keys/create", {
          _page: "/ui/account",
          _consent: "yes",
          label: "work",
          access,
          folder,
          days,
        }, /sky_/);
      if (!answer.ok) return answer;
      const tail = /(?<=sky_)\w{14}/.exec(answer.text)?.[0];
      visitor.keep({ [id]: /sky_\w{36}/ });
      visitor.stage.remember(`${id}_ID`, { value: `SKY${tail}`, source: `echo SKY\${${id}:4:14}` });
      return answer;
    },
    apply: ({ credentials }) =>
      void credentials.push({
        id,
        title,
        kind: "key",
        user,
        folder,
        access,
        endsAt,
        maker: who.id,
      }),
  };
}

async function approveComputer(visitor: Visitor): Promise<Answer> {
  const started = await visitor.json("POST", "/api/device-logins", { computer: "work" });
  const { url, userCode: code, deviceCode } = JSON.parse(started.text);
  const link = Object.fromEntries(new URL(url, visitor.url).searchParams);
  const answer = await visitor.form("/ui/forms/connect/approve", { ...link, code });
  return answer.ok ? await visitor.json("POST", "/api/device-logins/poll", { deviceCode }) : answer;
}

/** Without a folder it is the admin's key. */
export function makeAccessKey(
  model: Model,
  { folder, chosenId, ...admin }:
    & Actor
    & Pick<Act, "outcome">
    & Pick<Credential, "folder" | "chosenId">,
): Act {
  const id = `ACCESS_KEY${model.step}`;
  const title = folder
    ? `${chosenId ?? "a generated"} key for ${folder}`
    : "the admin's access key";
  const bucket = folder?.slice(0, -1);
  const secret = chosenId && `the-secret-of-step-${model.step}`;
  return {
    ...admin,
    says: `makes ${title}`,
    names: folder ? [folder] : [],
    async perform(visitor) {
      const wish = { id: chosenId, secret, bucket, rights: folder ? "write" : "admin" };
      const answer = await visitor.json("POST", "/api/access", wish);
      if (answer.ok) {
        visitor.keep({ [id]: /(?<="secret":")[^"]+/, [`${id}_ID`]: /(?<="id":")[^"]+/ });
      }
      return answer;
    },
    apply({ credentials }) {
      const access = "write";
      credentials.push({ id, title, kind: "access", folder, chosenId, access, endsAt: Infinity });
    },
  };
}

/** Without a user, the admin logs in with the token. A user without a password gets one first. */
export function logIn(model: Model, user: string | undefined): Act {
  const id = `${user?.toUpperCase() ?? "ADMIN"}_LOGIN${model.step}`;
  const title = `${user ?? "the admin"}'s login`;
  const unused = model.users.get(user ?? "")?.recoveryCodes;
  const login = { id, title, kind: "login", user, access: "write" } as const;
  return {
    who: token,
    way: "dashboard",
    says: `lets ${user ?? "a browser"} log in`,
    names: [],
    outcome: allOf(unused?.length !== 0),
    situations: { "a login with a recovery code": unused !== undefined },
    async perform(visitor) {
      if (user !== undefined && !model.users.get(user)?.hasPassword) {
        await visitor.json("PATCH", `/api/users/${user}`, { password });
      }
      const code = unused?.[0] && visitor.stage.value(unused[0]);
      const fields = user
        ? { name: user, password, code }
        : { token: visitor.stage.value("TOKEN") };
      const answer = await visitor.form("/login", fields);
      if (answer.ok) visitor.keep({ [id]: /skyring-\d+=[^;]+/ });
      return answer;
    },
    apply(model) {
      Object.assign(model.users.get(user ?? "") ?? {}, { hasPassword: true });
      model.users.get(user ?? "")?.recoveryCodes?.shift();
      model.credentials.push({ ...login, endsAt: model.now + loginMs });
    },
  };
}

export const keySteps: Step[] = [{
  name: "make a key",
  weight: 3,
  plan(model, dice) {
    const lacksKey = (user: string) => !liveOf(model, "key").some((one) => one.user === user);
    const user = dice.pick("user", model.users.keys(), { weight: (one) => lacksKey(one) ? 9 : 1 });
    if (user === undefined) return;
    const mayRead = (folder: string) => may(model, { ...token, user }, "read", folder);
    const wanted = pickFolder(model, dice, mayRead);
    const folder = !lacksKey(user) && mayRead(wanted) && dice.chance("folder", 0.7)
      ? wanted
      : undefined;
    const actor = pickActor(model, dice, {
      ways: ["api", "dashboard", "cli"],
      isAllowed: (who) => mayManage(model, { who, user }),
      // The page makes keys for whoever is logged in.
      isFit: (who) => who.kind !== "login" || who.user === user,
    });
    const access = dice.chance("reads", 0.15) ? "read" : "write";
    const days = dice.chance("expires", 0.25) ? 1 : undefined;
    const isApproval = actor?.way === "dashboard" && !folder && !days && access === "write";
    return actor && makeKey(model, { ...actor, user, folder, access, days, isApproval });
  },
}, {
  name: "make an access key",
  weight: 1.5,
  plan(model, dice) {
    const folder = topOf(pickFolder(model, dice, isInBucket));
    const isFree = !liveOf(model, "access").some(({ chosenId }) => chosenId === "backup-program");
    const chosenId = isFree && dice.chance("chosen", 0.8) ? "backup-program" : undefined;
    const admin = pickAdmin(model, dice, ["api"]);
    return admin && makeAccessKey(model, { ...admin, folder, chosenId });
  },
}, {
  name: "revoke a key",
  weight: 2.5,
  plan(model, dice) {
    const keys = [...liveOf(model, "key"), ...liveOf(model, "access").filter((one) => one.folder)];
    const hasMade = ({ id }: Credential) => model.credentials.some(({ maker }) => maker === id);
    const weight = (key: Credential) => (key.folder ? 4 : 1) * (hasMade(key) ? 4 : 1);
    const key = dice.pick("key", keys, { key: ({ title }) => title, weight });
    if (key === undefined) return;
    const { user } = key;
    const isAllowed = (who: Credential) => mayManage(model, { who, user });
    const ways = ["api", "cli", user !== undefined && "dashboard"] as const;
    const actor = pickActor(model, dice, { ways, isAllowed });
    return actor && {
      ...actor,
      says: `revokes ${key.title}`,
      names: key.folder ? [key.folder] : [],
      variant: key.id,
      outcome: allOf(isAllowed(actor.who)),
      perform(visitor) {
        const id = visitor.stage.value(`${key.id}_ID`);
        if (actor.way === "dashboard") {
          return visitor.form("/ui/forms/user-keys/revoke", { name: user, id, _consent: "yes" });
        }
        if (actor.way === "api") {
          return visitor.api(
            "DELETE",
            user ? `/api/users/${user}/keys/${id}` : `/api/access/${id}`,
          );
        }
        return visitor.cli(
          ...user ? ["key", "revoke", `--user=${user}`] : ["access", "--revoke"],
          id,
        );
      },
      apply: (model) => endCredentials(model, ({ id }) => id === key.id),
    };
  },
}, {
  name: "log in",
  weight: 3,
  plan(model, dice) {
    const users = [undefined, ...model.users.keys()]
      .filter((user) => !liveOf(model, "login").some((one) => one.user === user));
    return users.length === 0 ? undefined : logIn(model, dice.pick("user", users));
  },
}, {
  name: "log out",
  weight: 0.7,
  plan(model, dice) {
    const who = dice.pick("login", liveOf(model, "login"), { key: ({ title }) => title });
    return who && {
      who,
      way: "dashboard",
      says: "logs out",
      names: [],
      outcome: "done",
      perform: (visitor: Visitor) => visitor.form("/logout", {}),
      apply: (model) => endCredentials(model, ({ id }) => id === who.id),
    };
  },
}];

function liveOf(model: Model, kind: Credential["kind"]): Credential[] {
  return model.credentials.filter((one) => one.kind === kind && isLive(model, one));
}

/** Admins manage all keys, and users their own, but not with a key that has limits. */
export function mayManage(
  model: Model,
  { who, user }: { readonly who: Credential; readonly user: string | undefined },
): boolean {
  const isWhole = isLive(model, who) && who.folder === undefined && who.access === "write";
  return isAdmin(model, who) || isWhole && user !== undefined && who.user === user;
}
