// Which Node.js belongs on servers. Pure.

/** Fixed, so that one version of Quorate gives every administrator the same release. */
export const defaultNodeVersion = '24.24.0';

/** Above the default one, but past their end of life (https://github.com/nodejs/release). */
export const endedNodeMajors: readonly number[] = [25];

const isOlderNode = (version: string, than: string): boolean =>
  version.localeCompare(than, 'en', { numeric: true }) < 0;

export const isOutdatedNode = (version: string): boolean =>
  isOlderNode(version, defaultNodeVersion) || endedNodeMajors.includes(Number.parseInt(version, 10));

/** @param installed what the host has: a patch with `--node` has to outlast the next deployment */
export const wantedNodeVersion = (installed: string | undefined): string =>
  installed === undefined || isOutdatedNode(installed) ? defaultNodeVersion : installed;

export const satisfiesNode = (version: string, wanted: string): boolean =>
  !isOutdatedNode(version) && !isOlderNode(version, wanted);
