// Pauses and resumes a bucket's public access to one folder. The paused statements leave the
// policy, so nothing that reads the policy needs to know of pauses, and no edit can revive them.

import type { PauseEdit } from "../../access/people/pause_records.ts";
import { joinPolicies, splitPolicy } from "./policy.ts";
import { type AccessSettings, publicVerbsByFolder } from "./public_access.ts";

type PausedPart = NonNullable<AccessSettings["pausedPublic"]>[number];

/** The changed fields after public access to exactly `folder` is paused, marked or resumed. */
export function withPublicPause(
  settings: AccessSettings,
  { bucket, folder, edit }: {
    readonly bucket: string;
    readonly folder: string;
    readonly edit: PauseEdit;
  },
): AccessSettings {
  const { pausedPublic = [], ownership } = settings;
  const old = pausedPublic.find((part) => part.folder === folder);
  const others = pausedPublic.filter((part) => part !== old);
  const pause = edit(old?.pause);
  if (pause === undefined) {
    return {
      policy: joinPolicies(settings.policy, old?.policy),
      acl: settings.acl ?? (ownership === "BucketOwnerEnforced" ? undefined : old?.acl),
      pausedPublic: others.length === 0 ? undefined : others,
    };
  }
  if (old?.pause.at === pause.at) return { pausedPublic: [...others, { ...old, pause }] };
  const { taken, left } = takePart(settings, { bucket, folder });
  if (taken.policy === undefined && taken.acl === undefined) return {};
  return { ...left, pausedPublic: [...others, { folder, pause, ...taken }] };
}

function takePart(
  { policy, acl }: AccessSettings,
  { bucket, folder }: { readonly bucket: string; readonly folder: string },
): Record<"taken" | "left", Pick<PausedPart, "policy" | "acl">> {
  const [inside, outside] = policy === undefined ? [] : splitPolicy(policy, { bucket, folder });
  // A remainder that opens no file, such as GetBucketLocation, goes with the last part that does.
  const isLast = publicVerbsByFolder({ policy: outside }, bucket).size === 0;
  const isWhole = folder === `${bucket}/`;
  return {
    taken: { policy: isLast ? policy : inside, acl: isWhole ? acl : undefined },
    left: { policy: isLast ? undefined : outside, acl: isWhole ? undefined : acl },
  };
}
