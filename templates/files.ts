import { readFileSync } from 'node:fs';

/** Static files, and the compiled scripts of the portal's pages. */
export type TemplateFile =
  | 'kit/renew.sh'
  | 'kit/renew-kit.ps1'
  | 'kit/join.sh'
  | 'kit/setup.sh'
  | 'kit/setup.ps1'
  | 'web/portal.css'
  | `host/${string}.sh`
  | `browser/${string}.js`;

/** Reads a static file. The build copies these files next to the bundle. */
export const templateFile = (path: TemplateFile): string =>
  readFileSync(new URL(`dist/bundle/${path}`, import.meta.resolve('quorate/package.json')), 'utf8');
