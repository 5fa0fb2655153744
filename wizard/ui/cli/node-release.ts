import type { Terminal } from './terminal.ts';

/** When each major version of Node.js stops getting security fixes (https://github.com/nodejs/release). */
const endOfLife: Readonly<Record<number, string>> = { 26: '2029-04-30' };

/** A warning for an end-of-life Node.js; undefined if the version is supported or unknown. */
export function nodeEndOfLifeWarning(version: string, now: Date): string | undefined {
  const major = Number.parseInt(version, 10);
  const end = endOfLife[major];
  if (end === undefined || now < new Date(end)) return undefined;
  return `this machine's Node.js ${major} gets no security fixes; install a later one`;
}

/** Prints a warning, once, if the running Node.js has reached its end of life by `now`. */
export function warnIfNodeOutdated(terminal: Terminal, now: Date): void {
  const said = nodeEndOfLifeWarning(process.versions.node, now);
  if (said !== undefined) terminal.sayOnce(`${terminal.paint('yellow', 'warning:')} ${said}`);
}
