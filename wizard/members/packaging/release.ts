import { hash } from 'node:crypto';
import type { Downloads } from '../../util/cached.ts';
import type { LibraryRequirements } from './elf.ts';
import type { TarEntry } from './tar.ts';

/** Which build of an engine a host has, or gets. */
export interface ReleaseName {
  /** Its folder on hosts, named by version and content so that another one fits beside it; or the name of its image. */
  readonly id: string;
  /** Empty if it is unknown. */
  readonly version: string;
  /** Absent for etcd, and for an image that was built elsewhere. */
  readonly nodeVersion?: string;
}

/** A release of Quorate that a host has. */
export interface InstalledRelease extends ReleaseName {
  readonly nodeVersion: string;
  /** The digest of its code. Absent in releases that have none. */
  readonly codeId?: string | undefined;
}

/** A release on a member's host, which a host keeps, gets a copy of, or takes its Node.js from. */
export interface DeployedRelease extends ReleaseName, Pick<InstalledRelease, 'codeId'> {
  readonly architecture: string;
  /** The member whose host has it. */
  readonly member: string;
  /** Whether the host that needs a release has this one. */
  readonly isOwn: boolean;
  /** If `--program` has named it: the version of the Quorate that installed it. */
  readonly chosenWith?: string | undefined;
  /** Whether it is preferred to the release of an older Quorate. */
  readonly staysIfNewer: boolean;
  /** Fetches the files in its folder, or those of its exported image. */
  read(): Promise<readonly TarEntry[]>;
}

export interface Release extends ReleaseName {
  /** As `uname -m` prints it. Absent for an image that the kubelet pulls. */
  readonly architecture?: string;
  readonly requirements?: LibraryRequirements;
  /** Whether `--program` has named it, and it may differ from the running Quorate. */
  readonly isChosen?: boolean;
  /** A .tar.gz to unpack in /, or an image. Absent for an image that the kubelet pulls. */
  readonly archive?: () => Promise<Archive>;
}

/** The command-line options that select the release for hosts. */
export interface ReleaseOptions {
  /** The path of etcd or of an archive with it, or a version to download. */
  readonly etcd?: string | undefined;
  /** The path of a file that `quorate program` wrote. */
  readonly program?: string | undefined;
  /** The path of an official Node.js archive or of the running Node.js, or a version to download. */
  readonly node?: string | undefined;
}

/** Converts release options back to command-line words, such as `--etcd 3.6.17`. */
export const releaseWords = (release: ReleaseOptions): readonly string[] =>
  Object.entries(release).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]));

/** The options that select what installers contain. */
export interface InstallerRelease extends ReleaseOptions {
  /** The hosts' processor, as `uname -m` prints it. By default that of a named file, or else of this machine. */
  readonly architecture?: string | undefined;
}

export interface ReleaseRequest extends ReleaseOptions {
  /** The host's architecture; undefined if the host can't be inspected. */
  readonly architecture: string | undefined;
  /** Set for a host without the engine and without data: the versions of the other members. */
  readonly peerVersions?: readonly string[] | undefined;
  /** The release of Quorate that the host has, or else that of another member. */
  readonly deployed?: DeployedRelease | undefined;
  /** The version of Node.js that DIR has recorded for the hosts. */
  readonly lastNodeVersion?: string | undefined;
  /** Whether members were deployed without a record of their version. */
  readonly hasUnrecordedVersion?: boolean;
  /** The name of the folder in /opt, or of the image. */
  readonly service: string;
  readonly signal: AbortSignal;
  readonly downloads: Downloads;
  readonly say: (text: string) => void;
  readonly warn: (text: string) => void;
  readonly progress: (text: string) => void;
}

export interface Archive {
  readonly bytes: Uint8Array;
  readonly sha256: string;
}

export const toArchive = (bytes: Uint8Array): Archive => ({ bytes, sha256: hash('sha256', bytes) });

/** Packs when it is first needed, and only once, however many hosts ask for it. */
export function memoizeArchive(pack: () => Promise<Uint8Array>): () => Promise<Archive> {
  let packed: Promise<Archive> | undefined;
  return () => {
    packed ??= pack().then(toArchive);
    return packed;
  };
}

/** `0.1.0 (ab12cd34, Node.js 26.1.0)`: builds of one version differ in their hash. */
export function formatRelease({ id, version, nodeVersion }: ReleaseName): string {
  const [, build] = /[-@]([0-9a-f]{8})$/.exec(id) ?? [];
  const node = nodeVersion === undefined ? '' : `, Node.js ${nodeVersion}`;
  return version === '' ? id : `${version} (${build ?? id}${node})`;
}
