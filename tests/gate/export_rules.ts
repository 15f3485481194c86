// Exports that nothing needs: functions, classes and constants that no product file imports and
// that their own file does not use either. Only a test could call them. Also the reverse:
// imports of names that are not exported.

import ts from "../packages/typescript.ts";
import { dirname, join, normalize } from "node:path/posix";
import { lineOf, localImports, type Source, type Violation } from "./source_tree.ts";

/** Exported values that the product does not use; files in `entries` are used from outside. */
export function deadExports(
  sources: readonly Source[],
  entries: ReadonlySet<string>,
): Violation[] {
  const product = sources.filter(({ path }) => !path.startsWith("tests/"));
  const imported = new Set([...product.flatMap(importedNames), ...product.flatMap(lazyNames)]);
  return product.filter(({ path }) => !entries.has(path)).flatMap((source) =>
    exportedValues(source)
      .filter(({ text }) => !imported.has(`${source.path} ${text}`))
      .filter(({ text }) => source.text.split(new RegExp(`\\b${text}\\b`)).length === 2)
      .map((name) => ({
        path: source.path,
        line: lineOf(source, name),
        message: `exports ${name.text}, which no product file uses`,
      }))
  );
}

/** Tests are not type-checked, and at run time the import of a missing type is simply dropped. */
export function missingExports(sources: readonly Source[]): Violation[] {
  const exported = new Map(sources.map((source) => [source.path, exportedNames(source)]));
  return sources.flatMap((source) => {
    const localFiles = localImports(source);
    return importedNames(source).flatMap((imported) => {
      const [file, name] = imported.split(" ");
      const line = localFiles.find(({ target }) => target === file)?.line;
      const isExported = exported.get(file)?.some((one) => one === name || one === "*");
      if (line === undefined || isExported) return [];
      return { path: source.path, line, message: `imports ${name}, which ${file} does not export` };
    });
  });
}

/** Each as "file name", for `import { name } from "file"` and `export { name } from "file"`. */
function importedNames(source: Source): string[] {
  return source.tree.statements.flatMap((statement) => {
    if (!ts.isImportDeclaration(statement) && !ts.isExportDeclaration(statement)) return [];
    const { moduleSpecifier } = statement;
    if (moduleSpecifier === undefined || !ts.isStringLiteral(moduleSpecifier)) return [];
    const target = normalize(join(dirname(source.path), moduleSpecifier.text));
    const names = ts.isImportDeclaration(statement)
      ? statement.importClause?.namedBindings
      : statement.exportClause;
    if (names === undefined || (!ts.isNamedImports(names) && !ts.isNamedExports(names))) return [];
    return names.elements.map(({ name, propertyName }) =>
      `${target} ${(propertyName ?? name).text}`
    );
  });
}

/** The same for `const { name } = await import("file")`. */
function lazyNames({ path, text }: Source): string[] {
  return [...text.matchAll(/const \{ ([\w, ]+) \} = await import\("([^"]+)"\)/g)].flatMap((found) =>
    found[1].split(", ").map((name) => `${normalize(join(dirname(path), found[2]))} ${name}`)
  );
}

function exportedValues({ tree }: Source): ts.Identifier[] {
  return tree.statements.flatMap((statement) => {
    const modifiers = ts.canHaveModifiers(statement) ? ts.getModifiers(statement) ?? [] : [];
    if (!modifiers.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)) return [];
    if (ts.isVariableStatement(statement)) {
      return statement.declarationList.declarations.map(({ name }) => name).filter(ts.isIdentifier);
    }
    const isValue = ts.isFunctionDeclaration(statement) || ts.isClassDeclaration(statement);
    return isValue && statement.name !== undefined ? [statement.name] : [];
  });
}

function exportedNames(source: Source): string[] {
  return source.tree.statements.flatMap((statement) => {
    if (ts.isExportDeclaration(statement)) {
      return statement.exportClause?.elements?.map(({ name }) => name.text) ?? ["*"];
    }
    if (!statement.modifiers?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword)) return [];
    const declarations = statement.declarationList?.declarations ?? [statement];
    return declarations.flatMap(({ name }) => name?.getText().match(/\w+/g) ?? []);
  });
}
