// Lets a function add the optional fields of a read-only type one by one. On the path of every
// request, that is several times faster than conditional spreads.

/** The same fields, without `readonly`. */
export type Mutable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] };
