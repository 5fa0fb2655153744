import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { project } from './clusters.ts';

// bench/README.md has a place for each published section's newest tables, between two comments with the section's name.

const file = join(project, 'bench', 'README.md');

/** What the figures depend on: versions and hardware. */
export function conditions(): string {
  const etcd = /[\d.]+/.exec(execFileSync('etcd', ['--version'], { encoding: 'utf8' }))?.[0];
  return `etcd ${etcd}, Node.js ${process.version.slice(1)}, ${cpus().length} processors (${cpus()[0]?.model}) shared by members and load program.`;
}

/** Replaces the tables of one section, if the page has a place for it. */
export function writeTables(section: string, tables: string): void {
  const page = readFileSync(file, 'utf8');
  const begin = `<!-- ${section} -->`;
  const end = `<!-- end of ${section} -->`;
  const from = page.indexOf(begin);
  const to = page.indexOf(end);
  if (from < 0 || to < from) return;
  writeFileSync(file, `${page.slice(0, from + begin.length)}\n\n${tables}\n\n${page.slice(to)}`);
}
