// Checks the rules of .dependency-cruiser.cjs, and that no folders of wizard/ import each other.
import { createRequire } from 'node:module';
import { cruise, type IConfiguration, type ICruiseResult, type IModule } from 'dependency-cruiser';
import { sourceFolders } from './folders.ts';

/**
 * The entries of the innermost common folder that hold two files.
 * @example entriesOf('a/b/x.ts', 'a/c/d/y.ts') // ['a/b', 'a/c']
 */
function entriesOf(from: string, to: string): string[] {
  const paths = [from.split('/'), to.split('/')] as const;
  const depth = paths[0].findIndex((name, index) => name !== paths[1][index]) + 1;
  return paths.map((names) => names.slice(0, depth).join('/'));
}

/** @returns for each folder or file, those beside it that it imports */
function importsBetweenEntries(modules: readonly IModule[]): Map<string, Set<string>> {
  const imports = new Map<string, Set<string>>();
  for (const { source, dependencies } of modules)
    for (const { resolved } of dependencies) {
      if (!source.startsWith('wizard/') || !resolved.startsWith('wizard/')) continue;
      const [from = '', to = ''] = entriesOf(source, resolved);
      imports.getOrInsert(from, new Set()).add(to);
    }
  return imports;
}

function findCycles(imports: Map<string, Set<string>>): string[][] {
  const cycles: string[][] = [];
  const visited = new Set<string>();
  const visit = (entry: string, path: readonly string[]): void => {
    if (path.includes(entry)) cycles.push([...path.slice(path.indexOf(entry)), entry]);
    if (visited.has(entry)) return;
    visited.add(entry);
    for (const next of imports.get(entry) ?? []) visit(next, [...path, entry]);
  };
  for (const entry of imports.keys()) visit(entry, []);
  return cycles;
}

const { forbidden = [], options }: IConfiguration = createRequire(import.meta.url)('../.dependency-cruiser.cjs');
const { output } = await cruise(sourceFolders, { ...options, validate: true, ruleSet: { forbidden } });
const { summary, modules } = output as ICruiseResult;
const comments = new Map(forbidden.map(({ name, comment }) => [name, comment ?? name]));
const errors = [
  ...summary.violations.map(({ from, to, rule }) => `${from} imports ${to}: ${comments.get(rule.name)}`),
  ...findCycles(importsBetweenEntries(modules)).map((cycle) => `folders form a cycle: ${cycle.join(' → ')}`),
];
for (const error of errors) process.stderr.write(`error: ${error} (internals/architecture.md)\n`);
process.exitCode = errors.length > 0 ? 1 : 0;
