// One of everything that a pool of three nodes can store. Add each new kind of data here.

import * as access from "./access.ts";
import * as files from "./files.ts";
import type { Kinds } from "./kind.ts";
import * as links from "./links.ts";
import { chosenKey, objectsAndUploads, objectTime } from "./s3.ts";
import * as settings from "./settings.ts";
import * as values from "./values.ts";

const { poolAddress, ...otherSettings } = settings;

export const poolKinds: Kinds = {
  // These come first, because object lock prevents later changes of settings.
  ...otherSettings,
  ...files,
  ...values,
  ...links,
  ...access,
  objectsAndUploads,
  chosenKey,
  objectTime,
  // This comes last, because it changes the URLs of new links.
  poolAddress,
};
