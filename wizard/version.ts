import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The package's version, as npm knows it. */
export function version(): string {
  const manifest: { version: string } = JSON.parse(
    readFileSync(new URL('../../package.json', import.meta.url), 'utf8'),
  );
  return manifest.version;
}

/**
 * Quorate's entry script, used to run members. The path holds for this file in dist/wizard/ and for the bundle in
 * dist/bundle/.
 */
export const mainScriptPath = fileURLToPath(new URL('../bundle/main.js', import.meta.url));

/**
 * A page of the manual in this installation, for hints.
 * @param page - relative to docs/, without `.md`
 */
export const manualPath = (page: string): string => fileURLToPath(new URL(`../../docs/${page}.md`, import.meta.url));

/** The container image of a version, in manifests of static pods. */
export const imageName = (of: string, repository = 'quorate'): string => `localhost/${repository}:${of}`;
