// Which Node.js belongs on servers. Pure.

/** Fixed, so that one version of Quorate gives every administrator the same release. */
export const defaultNodeVersion = '24.24.0';

export const defaultNodeMajor = Number.parseInt(defaultNodeVersion, 10);

const isOlderNode = (version: string, than: string): boolean =>
  version.localeCompare(than, 'en', { numeric: true }) < 0;

/** A higher major version says nothing: 26.0.0 lacks the fixes of later 24.x releases. */
export const isKnownPatchedNode = (version: string): boolean =>
  Number.parseInt(version, 10) === defaultNodeMajor && !isOlderNode(version, defaultNodeVersion);

/** For a version that is not known to be patched. */
export const describeUnpatchedNode = (version: string): string =>
  isOlderNode(version, defaultNodeVersion)
    ? `the outdated Node.js ${version}`
    : `Node.js ${version}, whose security releases Quorate does not track`;

/** @param installed - what the host has: a patch with `--node` has to outlast the next deployment */
export const wantedNodeVersion = (installed: string | undefined): string =>
  installed === undefined || !isKnownPatchedNode(installed) ? defaultNodeVersion : installed;

export const satisfiesNode = (version: string, wanted: string): boolean =>
  isKnownPatchedNode(version) && !isOlderNode(version, wanted);

/** @param reason - why the running Node.js does not run elsewhere */
export const describeImageObstacle = (reason: string): string =>
  `the included store's image can't be built with this machine's Node.js: ${reason}`;
