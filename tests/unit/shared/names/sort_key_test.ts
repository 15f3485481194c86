import assert from "node:assert/strict";
import { fc } from "../../../property.ts";
import { sortKeyOf } from "../../../../shared/names/sort_key.ts";

Deno.test("sortKeyOf() orders Latin names as the Unicode collation does, without ties", () => {
  const collator = new Intl.Collator("en", { numeric: true, sensitivity: "base" });
  const name = fc.string({ unit: fc.constantFrom(..."aAbsßéeøz0019 _-.(~$"), maxLength: 4 });
  fc.assert(
    fc.property(name, name, (one, other) => {
      const [first, second, order] = [
        sortKeyOf(one),
        sortKeyOf(other),
        collator.compare(one, other),
      ];
      assert.equal(first === second, one === other);
      if (order !== 0) assert.equal(first < second, order < 0);
    }),
    { numRuns: 5_000, seed: 1 },
  );
});
