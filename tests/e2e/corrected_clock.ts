// Loaded before a node's program: its wall clock is a year ahead while the file `ahead` exists in
// the folder where its user stands.

import { existsSync } from "node:fs";

const yearMs = 365 * 86_400_000;
const isAhead = () => existsSync(`${Deno.env.get("SKYRING_CWD")}/ahead`);
const real = Date.now;
let aheadMs = isAhead() ? yearMs : 0;
Date.now = () => real() + aheadMs;
Deno.unrefTimer(setInterval(() => aheadMs = isAhead() ? yearMs : 0, 100));
