// Reads what templates/host/facts.sh reports.

import type { InstalledRelease, ReleaseName } from '../../packaging/release.ts';
import { type ChangeScope, changeScopes, type HostObstacle, hostObstacleKinds } from '../driver.ts';
import { imageVersion } from '../host-layout.ts';
import { readFactLines } from '../ssh/fact-lines.ts';
import { type Installation, parseInstallation } from './installation.ts';

/** An etcd that Quorate did not install, which is running or whose takeover was interrupted. */
interface ForeignEtcd {
  /** Its data folder. */
  readonly data: string;
  /** Whether the data is on a different file system than its destination. */
  readonly isElsewhere: boolean;
  /** Whether its write-ahead log is outside of its data folder (--wal-dir). */
  readonly hasLogElsewhere: boolean;
  /** Undefined if it does not run. */
  readonly version: string | undefined;
}

export interface HostFacts {
  /** The host's complete report, for `findViolations`. */
  readonly report: string;
  /** The member that is installed on the host, or whose data is still there. */
  readonly installation: Installation | undefined;
  /** Whether a member was started there before, so that it must have data. */
  readonly wasStarted: boolean;
  /** Whether the member's release was switched, and it has not been seen healthy since. */
  readonly isUpgrading: boolean;
  /** Whether the host has not yet recorded that the member was healthy with its current data and settings. */
  readonly isUnconfirmed: boolean;
  /** Whether files in the member's data folder belong to another user. */
  readonly hasWrongDataOwner: boolean;
  /** An id that changes with each start of the member's process. */
  readonly invocation: string;
  /** How often systemd or the kubelet has restarted the member since it was last started on request. */
  readonly crashes: number;
  /** Whether the member has exited, and systemd does not restart it. */
  readonly hasFailed: boolean;
  /** The host's processor, as `uname -m` prints it: `x86_64`. */
  readonly architecture: string;
  /** Those of the libraries in libraries.ts that programs can't load there. */
  readonly missingLibraries: readonly string[];
  /** Its command, if it is a known one: `apt-get`. */
  readonly packageManager: string | undefined;
  /** Whether a unit or pod with the member's name is running, even if it belongs to another installation. */
  readonly runs: boolean;
  /** The entries of the member's data folder, excluding archived data and what Debian's etcd package created. */
  readonly data: readonly string[];
  /** The mount point of the data folder, if the folder has no data and that disk is not mounted. */
  readonly unmountedDisk: string | undefined;
  /** The scopes of the changes for which the member has not been restarted yet. */
  readonly pendingRestart: readonly ChangeScope[];
  readonly ports: ReadonlySet<number>;
  /** The URLs at which the member runs. They differ from its settings if it was not restarted after an upload. */
  readonly runsAt: { readonly client: string; readonly peer: string } | undefined;
  /** The member's ETCD_* settings on the host. */
  readonly settings: ReadonlyMap<string, string>;
  /** SHA-256 of the files that Quorate uploads, by path. */
  readonly files: ReadonlyMap<string, string>;
  /**
   * Maps a file's path to a problem other than its content, such as `is not enabled`. Reinstalling the file repairs it.
   */
  readonly defects: ReadonlyMap<string, string>;
  readonly obstacles: readonly HostObstacle[];
  /** The contents of the configuration files. */
  readonly texts: ReadonlyMap<string, string>;
  /** The release that the member starts with. */
  readonly release: ReleaseName | undefined;
  /** The version of the installed unit's binary, if the plan names another. Empty if that binary does not run. */
  readonly unitVersion: string | undefined;
  /** The id of the release for the portal and for upkeep. */
  readonly toolsRelease: string | undefined;
  /** `release` and `toolsRelease`, if they were deployed with a Node.js whose version is known. */
  readonly installedRelease: InstalledRelease | undefined;
  readonly installedTools: InstalledRelease | undefined;
  /** The ids of all releases that are stored on the host. */
  readonly storedReleases: readonly string[];
  readonly foreign: ForeignEtcd | undefined;
}

/** Measurements of a host that only the preflight checks need. */
export interface HostProbe {
  /** The probe's complete report, for `findViolations`. */
  readonly report: string;
  /** How far the host's clock is ahead of this machine's. Negative if it is behind. */
  readonly aheadMs: number;
  readonly freeBytes: number;
  /** The mean latency of a synchronous disk write. */
  readonly syncMs: number | undefined;
}

function splitAt(separator: string, line: string): readonly [string, string] {
  const at = line.indexOf(separator);
  return [line.slice(0, at), line.slice(at + separator.length)];
}

function parseObstacle(kind: HostObstacle['kind'], line: string): HostObstacle {
  const [unit, subject] = kind === 'disabled' ? [line, line] : splitAt(' ', line);
  return { kind, unit, subject };
}

/**
 * Parses a release id. Returns undefined unless both its version and the Node.js version are known.
 * @param id - `/opt/NAME/VERSION-HASH`, or `IMAGE:VERSION@HASH`.
 */
function parseInstalledRelease(id = '', nodeVersion = '', codeId?: string): InstalledRelease | undefined {
  const [, version] = /[/:]([^/:]+)[-@][0-9a-f]{8}$/.exec(id) ?? [];
  return version !== undefined && /^\d+\.\d+\.\d+$/.test(nodeVersion)
    ? { id, version, nodeVersion, codeId }
    : undefined;
}

export function parseHostFacts(text: string): HostFacts {
  const { all, one, number } = readFactLines(text);
  const urls = new Map(all('runs-at').map((line) => splitAt(' ', line)));
  const client = urls.get('CLIENT');
  const peer = urls.get('PEER');
  const program = one('program');
  const foreign = one('foreign');
  const release =
    program === undefined
      ? undefined
      : {
          id: /^\/opt\/[^/]+\/[^/]+/.exec(program)?.[0] ?? program,
          version: one('version') ?? imageVersion(program),
        };
  return {
    report: text,
    installation: parseInstallation(text),
    wasStarted: one('started') === 'before',
    isUpgrading: one('upgrade') === 'unconfirmed',
    isUnconfirmed: one('start') === 'unconfirmed',
    hasWrongDataOwner: one('data-owner') === 'other',
    invocation: one('invocation') ?? '',
    crashes: number('crashes') ?? 0,
    hasFailed: one('unit-state') === 'failed',
    architecture: one('architecture') ?? '',
    missingLibraries: all('lacks-library'),
    packageManager: one('package-manager'),
    runs: ['active', 'activating', 'reloading'].includes(one('state') ?? ''),
    data: all('data'),
    unmountedDisk: one('unmounted'),
    pendingRestart: changeScopes.filter((scope) => all('restart').includes(scope)),
    // /proc/net/tcp lists ports in hexadecimal: `0100007F:094B` is port 2379.
    ports: new Set(all('port').map((address) => Number.parseInt(splitAt(':', address)[1], 16))),
    runsAt: client === undefined || peer === undefined ? undefined : { client, peer },
    settings: new Map(all('setting').map((line) => splitAt('=', line.replace(/="(.*)"$/, '=$1')))),
    files: new Map(all('file').map((line) => [line.slice(66), line.slice(0, 64)])),
    defects: new Map(all('defect').map((line) => splitAt(' ', line))),
    obstacles: hostObstacleKinds.flatMap((kind) => all(kind).map((line) => parseObstacle(kind, line))),
    texts: new Map(
      all('text')
        .map((line) => splitAt(' ', line))
        .map(([path, content]) => [path, Buffer.from(content, 'base64').toString()]),
    ),
    release,
    unitVersion: all('unit-version')[0],
    installedRelease: parseInstalledRelease(release?.id, one('node'), one('code')),
    installedTools: parseInstalledRelease(one('tools-release'), one('tools-node'), one('tools-code')),
    toolsRelease: one('tools-release'),
    storedReleases: all('stored'),
    foreign:
      foreign === undefined
        ? undefined
        : {
            data: foreign,
            isElsewhere: one('foreign-disk') === 'other',
            hasLogElsewhere: one('foreign-log') !== undefined,
            version: one('foreign-version'),
          },
  };
}

/**
 * Parses the output of the host script's `probe_host`.
 * @param asked - The times of the request and the response, by this machine's clock.
 */
export function parseHostProbe(text: string, asked: { readonly from: number; readonly to: number }): HostProbe {
  const { number } = readFactLines(text);
  const clock = number('clock') ?? asked.from;
  const sync = number('sync');
  return {
    report: text,
    // 0 if the round-trip time can explain the difference.
    aheadMs: clock - Math.min(Math.max(clock, asked.from), asked.to),
    freeBytes: (number('free') ?? Number.NaN) * 1024,
    syncMs: sync === undefined ? undefined : sync / 1000,
  };
}

/** Whether an etcd runs there that Quorate did not install. */
export const runsForeignEtcd = ({ runs, settings }: HostFacts): boolean => runs && !settings.has('ETCD_NAME');
