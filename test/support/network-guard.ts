// Installs own-hosts.ts in a test process and in the Node.js programs that it starts.

import { readFileSync } from 'node:fs';

const compiled = readFileSync(new URL('own-hosts.js', import.meta.url), 'utf8');
// The name keeps the data URL out of stack traces.
const source = compiled.replace(/^\/\/# sourceMappingURL=.*$/m, '//# sourceURL=own-hosts.js');

/** A data URL, because some tests run programs as a user who can't read this folder. */
const guardUrl = `data:text/javascript;base64,${Buffer.from(source).toString('base64')}`;

/** The option of Node.js that installs the guard. */
export const guardOption = `--import=${guardUrl}`;

export async function guardNetwork(): Promise<void> {
  await import(guardUrl);
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} ${guardOption}`.trim();
  // Other programs, such as ssh and Patroni, then send no queries to the DNS servers.
  process.env.RES_OPTIONS = 'attempts:0';
}

/** The environment for a program that has to reach the registry. */
export const withoutGuard = (environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv => ({
  ...environment,
  NODE_OPTIONS: environment.NODE_OPTIONS?.replace(guardOption, ''),
  RES_OPTIONS: undefined,
});
