import { readFileSync } from 'node:fs';

/** Files that are used as they are, and the compiled scripts of the portal's pages. */
export type TemplateFile =
  | 'kit/renew.sh'
  | 'kit/renew-kit.ps1'
  | 'kit/join.sh'
  | 'web/portal.css'
  | `host/${string}.sh`
  | `browser/${string}.js`;

/** The build copies them beside the bundle. The path holds for dist/templates/ and for dist/bundle/. */
export const templateFile = (path: TemplateFile): string =>
  readFileSync(new URL(`../bundle/${path}`, import.meta.url), 'utf8');
