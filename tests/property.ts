// fast-check with the tests' seed. By default, it takes its seed from the clock.

import fc from "./packages/fast_check.ts";
import { testSeed } from "./seed.ts";

fc.configureGlobal({ seed: testSeed() });

export { fc };
