// Installs own-hosts.ts in a test process and in the Node.js programs that it starts.

import { readFile } from 'node:fs/promises';

/** A data URL, because some tests run programs as a user who can't read this folder. It can't have types. */
export async function guardUrl(): Promise<string> {
  const { transform } = await import('esbuild');
  const source = await readFile(new URL('own-hosts.ts', import.meta.url), 'utf8');
  // The name keeps the data URL out of stack traces.
  const { code } = await transform(source, { loader: 'ts', footer: '//# sourceURL=own-hosts.js' });
  return `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
}

export async function guardNetwork(): Promise<void> {
  const url = await guardUrl();
  await import(url);
  process.env.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import=${url}`.trim();
  // Other programs, such as ssh and Patroni, then send no queries to the DNS servers.
  process.env.RES_OPTIONS = 'attempts:0';
}

/** The environment for a program that has to reach the registry. */
export const withoutGuard = (environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv => ({
  ...environment,
  NODE_OPTIONS: environment.NODE_OPTIONS?.replace(/--import=data:text\/javascript;base64,\S+/, ''),
  RES_OPTIONS: undefined,
});
