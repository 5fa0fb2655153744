import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** A file of this installation, whether the source or the bundle is running. */
const packagePath = (path: string): string => fileURLToPath(new URL(path, import.meta.resolve('quorate/package.json')));

/** The package's version, as npm knows it. */
export function version(): string {
  const manifest: { version: string } = JSON.parse(readFileSync(packagePath('package.json'), 'utf8'));
  return manifest.version;
}

/** Quorate's entry script, used to run members. */
export const mainScriptPath = packagePath('dist/bundle/main.js');

/**
 * A page of the manual in this installation, for hints.
 * @param page - relative to docs/, without `.md`
 */
export const manualPath = (page: string): string => packagePath(`docs/${page}.md`);

/** The container image of a version, in manifests of static pods. */
export const imageName = (of: string, repository = 'quorate'): string => `localhost/${repository}:${of}`;
