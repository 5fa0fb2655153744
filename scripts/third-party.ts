// The notices and the SBOM for the packages whose code is in the bundle.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';
import {
  formatSbom,
  noticesName,
  npmComponent,
  type PackageManifest,
  sbomName,
} from '../wizard/members/packaging/sbom.ts';

const readManifest = (folder: string): PackageManifest & { readonly author?: string | { readonly name: string } } =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

/** The folders of the packages that the bundles have code of. */
function bundledFolders(metafiles: readonly Metafile[]): readonly string[] {
  const inputs = metafiles.flatMap(({ outputs }) =>
    Object.values(outputs).flatMap(({ inputs }) => Object.keys(inputs)),
  );
  return [...new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []))].sort();
}

function noticeOf(folder: string): { readonly title: string; readonly text: string } {
  const { name, version, license, author } = readManifest(folder);
  const texts = readdirSync(folder)
    .filter((file) => /^(licen[cs]e|copying|notice|copyright)/i.test(file))
    .sort()
    .map((file) => readFileSync(join(folder, file), 'utf8').trim());
  if (license === undefined && texts.length === 0) throw new Error(`${name} has no license, so it can't be bundled`);
  const holder = typeof author === 'object' ? author.name : (author ?? `the authors of ${name}`);
  const text =
    texts.join('\n\n') || `Copyright: ${holder}. The package names its license, but has no file with the text.`;
  return { title: `${name} ${version} (${license ?? 'see below'})`, text };
}

/** Each license text once, below the packages that have it. */
function noticesOf(folders: readonly string[]): readonly string[] {
  const titles = new Map<string, Set<string>>();
  for (const { title, text } of folders.map(noticeOf))
    titles.set(text, (titles.get(text) ?? new Set<string>()).add(title));
  return [...titles].map(([text, packages]) => `${[...packages].join('\n')}\n\n${text}\n`);
}

/** Their contents by name. */
export function thirdPartyFiles(metafiles: readonly Metafile[]): Readonly<Record<string, string>> {
  const folders = bundledFolders(metafiles);
  const introduction =
    'The files in dist/bundle contain code of these packages. Those in node_modules have their own license files.\n';
  return {
    [noticesName]: [introduction, ...noticesOf(folders)].join(`\n${'='.repeat(80)}\n\n`),
    [sbomName]: formatSbom(
      readManifest('.'),
      folders.map((folder) => npmComponent(readManifest(folder))),
    ),
  };
}
