import type { Terminal } from './terminal.js';

/** End-of-life dates of Node.js releases (https://github.com/nodejs/release), the oldest first. */
const releases: readonly (readonly [major: number, end: string])[] = [
  [20, '2026-04-30'],
  [22, '2027-04-30'],
  [24, '2028-04-30'],
];

/** A warning for an end-of-life Node.js; undefined if the version is supported or unknown. */
export function nodeEndOfLifeWarning(version: string, now: Date): string | undefined {
  const major = Number(version.split('.')[0]);
  const end = releases.find(([each]) => each === major)?.[1];
  if (end === undefined || now < new Date(end)) return undefined;
  const next = releases.at(-1)?.[0];
  return `this machine's Node.js ${major} gets no security fixes${next === major ? '' : `; install Node.js ${next}`}`;
}

/** Prints a warning, once, if the running Node.js has reached its end of life by `now`. */
export function warnIfNodeOutdated(terminal: Terminal, now: Date): void {
  const said = nodeEndOfLifeWarning(process.versions.node, now);
  if (said !== undefined) terminal.sayOnce(`${terminal.paint('yellow', 'warning:')} ${said}`);
}
