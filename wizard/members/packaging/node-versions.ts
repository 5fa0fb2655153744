// Which Node.js belongs on servers. Pure.

/** Fixed, so that one version of Quorate gives every administrator the same release. */
export const defaultNodeVersion = '26.15.1';

export const defaultNodeMajor = Number.parseInt(defaultNodeVersion, 10);

/** Equal versions are the usual case, for which a command need not load ICU's collator. */
export const isOlderVersion = (version: string, than: string): boolean =>
  version !== than && version.localeCompare(than, 'en', { numeric: true }) < 0;

/** The oldest that Quorate runs on: `engines` in package.json. */
export const minNodeVersion = '26.15';

export const isSupportedNode = (version: string): boolean => !isOlderVersion(version, minNodeVersion);

/** A higher major version says nothing: 27.0.0 lacks the fixes of later 26.x releases. */
export const isKnownPatchedNode = (version: string): boolean =>
  Number.parseInt(version, 10) === defaultNodeMajor && !isOlderVersion(version, defaultNodeVersion);

/** For a version that is not known to be patched. */
export const describeUnpatchedNode = (version: string): string =>
  isOlderVersion(version, defaultNodeVersion)
    ? `the outdated Node.js ${version}`
    : `Node.js ${version}, whose security releases Quorate does not track`;

/**
 * The Node.js for a host that can't get a copy of the other hosts'.
 * @param last - The version that the cluster had. It is not installed again if it is outdated.
 */
export const wantedNodeVersion = (last: string | undefined): string =>
  last === undefined || isOlderVersion(last, defaultNodeVersion) ? defaultNodeVersion : last;

export const satisfiesNode = (version: string, wanted: string): boolean =>
  version === wanted || (isKnownPatchedNode(version) && !isOlderVersion(version, wanted));

/** @param reason - why the running Node.js does not run elsewhere */
export const describeImageObstacle = (reason: string): string =>
  `the included store's image can't be built with this machine's Node.js: ${reason}`;
