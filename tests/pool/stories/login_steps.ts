// Steps that secure an account: second factors, suspension and password resets.

import { totpCode } from "../../http/authenticator.ts";
import { mayManage, password } from "./key_steps.ts";
import { type Credential, endCredentials, isLive, type Model } from "./model.ts";
import { pickActor, pickAdmin, type Step, Violation } from "./step.ts";
import { type Answer, Visitor } from "./visitor.ts";

function revoke(model: Model, name: string, kind: Credential["kind"]): void {
  endCredentials(model, (one) => one.user === name && one.kind === kind);
}

async function assertPasswordRefused(visitor: Visitor, name: string): Promise<void> {
  if (!(await visitor.form("/login", { name, password })).ok) return;
  throw new Violation("ended", `the password of ${name} still logs in by itself`);
}

export const loginSteps: Step[] = [{
  name: "set up a second factor",
  weight: 0.8,
  plan(model, dice) {
    const isFit = (who: Credential) => {
      const user = model.users.get(who.user ?? "");
      return !!user?.hasPassword && !user.recoveryCodes &&
        mayManage(model, { who, user: who.user });
    };
    const actor = pickActor(model, dice, { ways: ["api", "dashboard"], isFit, isAllowed: isFit });
    const name = actor?.who.user ?? "";
    const variables = Array.from({ length: 10 }, (_, index) => `CODE${model.step}_${index}`);
    return actor && {
      ...actor,
      says: "sets up a second factor",
      names: [],
      outcome: "done",
      logs: { action: "factor.enable", subject: name },
      async perform(visitor) {
        const path = "/api/me/second-factor";
        const started = await visitor.json("POST", path, { password });
        if (!started.ok) return started;
        const { challenge, secret } = JSON.parse(started.text);
        // Compute the TOTP code for the node's clock, which may be skewed. The node's time is the
        // challenge's expiry time minus 15 minutes.
        const code = totpCode(secret, Number(challenge.split("~")[2]) - 15 * 60_000);
        const answer = await visitor.json("PUT", path, { challenge, code });
        if (!answer.ok) return answer;
        const codeAt = (index: number) => RegExp(`(?<=Codes":.{${2 + index * 32}})[^"]+`);
        visitor.keep(Object.fromEntries(variables.map((one, index) => [one, codeAt(index)])));
        await assertPasswordRefused(visitor, name);
        return answer;
      },
      apply(model) {
        Object.assign(model.users.get(name) ?? {}, { recoveryCodes: [...variables] });
        revoke(model, name, "login");
      },
    };
  },
}, {
  name: "reset a second factor",
  weight: 0.8,
  plan(model, dice) {
    const enrolled = [...model.users].flatMap(([name, user]) => user.recoveryCodes ? [name] : []);
    const [name, admin] = [dice.pick("user", enrolled), pickAdmin(model, dice)];
    return name === undefined ? undefined : admin && {
      ...admin,
      says: `resets the second factor of ${name}`,
      names: [],
      logs: { action: "factor.reset", subject: name },
      perform(visitor) {
        if (admin.way === "cli") return visitor.cli("user", "reset-second-factor", name);
        if (admin.way === "api") return visitor.api("DELETE", `/api/users/${name}/second-factor`);
        return visitor.form("/ui/forms/users/reset-factor", { name });
      },
      apply(model) {
        delete model.users.get(name)?.recoveryCodes;
        revoke(model, name, "login");
      },
    };
  },
}, {
  name: "suspend and reinstate a user",
  weight: 0.6,
  plan(model, dice) {
    const [name, admin] = [dice.pick("user", model.users.keys()), pickAdmin(model, dice)];
    if (name === undefined || admin === undefined) return;
    const run = (visitor: Visitor, verb: "suspend" | "reinstate"): Promise<Answer> => {
      if (admin.way === "cli") return visitor.cli("user", verb, name);
      if (admin.way === "dashboard") return visitor.form(`/ui/forms/users/${verb}`, { name });
      return visitor.json("PATCH", `/api/users/${name}`, { suspended: verb === "suspend" });
    };
    const theirs = model.credentials.filter((one) =>
      one.user === name && one.kind !== "link" && isLive(model, one)
    );
    return {
      ...admin,
      says: `suspends and reinstates ${name}`,
      names: [`${name}/`],
      async perform(visitor) {
        const answer = await run(visitor, "suspend");
        if (!answer.ok) return answer;
        for (const who of theirs) {
          const { ok } = await new Visitor(visitor.stage, { ...visitor, who }).api(
            "GET",
            "/api/me",
          );
          if (ok) throw new Violation("ended", `${who.title} works during a suspension`);
        }
        await assertPasswordRefused(visitor, name);
        return await run(visitor, "reinstate");
      },
      apply: (model) => revoke(model, name, "login"),
    };
  },
}, {
  name: "reset a password",
  weight: 0.6,
  plan(model, dice) {
    const [name, admin] = [dice.pick("user", model.users.keys()), pickAdmin(model, dice)];
    const revokeKeys = dice.chance("keys", 0.4) || undefined;
    return name === undefined ? undefined : admin && {
      ...admin,
      says: `resets the password of ${name}${revokeKeys ? ", and revokes their keys" : ""}`,
      names: [`${name}/`],
      logs: { action: "user.invite", subject: name },
      perform(visitor) {
        if (admin.way === "cli") {
          return visitor.cli(
            "user",
            "invite",
            name,
            "--revoke-sessions",
            revokeKeys && "--revoke-keys",
          );
        }
        const fields = { name, revokeSessions: "on", revokeKeys: revokeKeys && "on" };
        const body = { revokeSessions: true, revokeKeys };
        return admin.way === "api"
          ? visitor.json("POST", `/api/users/${name}/password-reset`, body)
          : visitor.form(
            "/ui/forms/users/invite",
            { ...fields, _page: `/ui/person?name=${name}` },
            /\/invitation\//,
          );
      },
      apply(model) {
        Object.assign(model.users.get(name) ?? {}, { hasPassword: false });
        revoke(model, name, "login");
        if (!revokeKeys) return;
        revoke(model, name, "key");
        revoke(model, name, "link");
      },
    };
  },
}];
