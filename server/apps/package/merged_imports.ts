// Merges a bundled script's imports of built-in modules. The bundler keeps one import for each
// source file, and Deno spends a tenth of a node's start on resolving those hundreds of statements.

/** A default binding, named bindings, or both. Other forms are rare, and stay where they are. */
const importPattern: RegExp = /^import (?:([\w$]+),? )?(?:\{([^}]*)\} )?from "(node:[^"]+)";$/gm;

/** Combines each built-in module's imports into one, at the top of the script. @throws never */
export function withMergedImports(script: string): string {
  const bindings = new Map<string, string[]>();
  const rest = script.replace(importPattern, (_, fallback, named, module) => {
    const added = [...fallback ? [`default as ${fallback}`] : [], ...named?.split(",") ?? []];
    const known = bindings.get(module) ?? [];
    bindings.set(module, [...known, ...added.map((one) => one.trim()).filter(Boolean)]);
    return "";
  });
  const imports = [...bindings].map(([module, names]) =>
    `import { ${names.join(", ")} } from "${module}";\n`
  );
  return imports.join("") + rest;
}
