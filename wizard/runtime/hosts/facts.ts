// Reads what templates/host/facts.sh reports.

import type { ReleaseName } from '../../packaging/release.js';
import { type ChangeScope, changeScopes, type HostObstacle, hostObstacleKinds } from '../driver.js';
import { imageVersion } from '../host-layout.js';
import { readFactLines } from '../ssh/fact-lines.js';
import { type Installation, parseInstallation } from './installation.js';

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
  /** Identifies the member that is installed there, or has left its data. */
  readonly installation: Installation | undefined;
  /** Whether a member was started there before, so that it must have data. */
  readonly wasStarted: boolean;
  /** Whether its release was switched, and the member has not been seen healthy since. */
  readonly isUpgrading: boolean;
  /** Changes with each start of the member's process. */
  readonly invocation: string;
  /** How often systemd has restarted it since it was last started on request. */
  readonly crashes: number;
  /** Whether it has exited, and systemd does not restart it. */
  readonly hasFailed: boolean;
  /** As `uname -m` prints it: `x86_64`. */
  readonly architecture: string;
  /** The systemd version; undefined without systemd. */
  readonly systemd: number | undefined;
  /** Whether a kubelet runs. Only reported for static pods. */
  readonly kubelet: boolean;
  /** Whether the member's unit or pod runs, also if it is another one of the same name. */
  readonly runs: boolean;
  /** The entries of its data folder, excluding archived data and what Debian's etcd package created. */
  readonly data: readonly string[];
  /** The scopes of the changes for which it has not been restarted yet. */
  readonly pendingRestart: readonly ChangeScope[];
  readonly ports: ReadonlySet<number>;
  /** The URLs at which it runs. They differ from its settings if it has not been restarted since these were uploaded. */
  readonly runsAt: { readonly client: string; readonly peer: string } | undefined;
  /** Its ETCD_* settings. */
  readonly settings: ReadonlyMap<string, string>;
  /** SHA-256 of the files that Quorate uploads, by path. */
  readonly files: ReadonlyMap<string, string>;
  /** By path: what is wrong with a file apart from its content, such as `is not enabled`. Installing it again repairs that. */
  readonly defects: ReadonlyMap<string, string>;
  readonly obstacles: readonly HostObstacle[];
  /** The contents of the configuration files. */
  readonly texts: ReadonlyMap<string, string>;
  /** The release that the member starts with. */
  readonly release: ReleaseName | undefined;
  /** The id of the release for the portal and for upkeep. */
  readonly toolsRelease: string | undefined;
  /** The ids of all releases that are there. */
  readonly storedReleases: readonly string[];
  readonly foreign: ForeignEtcd | undefined;
}

/** What only preflight needs. */
export interface HostProbe {
  /** The whole report, for `hostRequirements`. */
  readonly lines: ReadonlySet<string>;
  readonly missingTools: readonly string[];
  /** How far its clock is ahead of this machine's. */
  readonly aheadMs: number;
  readonly freeBytes: number;
  /** The mean latency of a synchronous disk write. */
  readonly syncMs: number | undefined;
  /** Where the data folder points to, if it is a symbolic link. */
  readonly dataLink: string | undefined;
  /** Folders that can't be written: for files and data, and for a release. */
  readonly readOnly: readonly string[];
  readonly readOnlyForRelease: readonly string[];
  /** 36 for glibc 2.36. This and the following are undefined or empty if the host can't tell. */
  readonly glibcMinor: number | undefined;
  readonly libraries: readonly string[];
  readonly addresses: readonly string[];
}

function splitAt(separator: string, line: string): readonly [string, string] {
  const at = line.indexOf(separator);
  return [line.slice(0, at), line.slice(at + separator.length)];
}

export function parseHostFacts(text: string): HostFacts {
  const { all, one, number } = readFactLines(text);
  const urls = new Map(all('runs-at').map((line) => splitAt(' ', line)));
  const client = urls.get('CLIENT');
  const peer = urls.get('PEER');
  const program = one('program');
  const foreign = one('foreign');
  return {
    installation: parseInstallation(text),
    wasStarted: one('started') === 'before',
    isUpgrading: one('upgrade') === 'unconfirmed',
    invocation: one('invocation') ?? '',
    crashes: number('crashes') ?? 0,
    hasFailed: one('unit-state') === 'failed',
    architecture: one('architecture') ?? '',
    systemd: number('systemd'),
    kubelet: one('kubelet') === 'runs',
    runs: ['active', 'activating', 'reloading'].includes(one('state') ?? ''),
    data: all('data'),
    pendingRestart: changeScopes.filter((scope) => all('restart').includes(scope)),
    // `0100007F:094B`, as /proc/net/tcp has it, is port 2379.
    ports: new Set(all('port').map((address) => Number.parseInt(splitAt(':', address)[1], 16))),
    runsAt: client === undefined || peer === undefined ? undefined : { client, peer },
    settings: new Map(all('setting').map((line) => splitAt('=', line.replace(/="(.*)"$/, '=$1')))),
    files: new Map(all('file').map((line) => [line.slice(66), line.slice(0, 64)])),
    defects: new Map(all('defect').map((line) => splitAt(' ', line))),
    obstacles: hostObstacleKinds.flatMap((kind) => all(kind).map((subject) => ({ kind, subject }))),
    texts: new Map(
      all('text')
        .map((line) => splitAt(' ', line))
        .map(([path, content]) => [path, Buffer.from(content, 'base64').toString()]),
    ),
    release:
      program === undefined
        ? undefined
        : {
            id: /^\/opt\/[^/]+\/[^/]+/.exec(program)?.[0] ?? program,
            version: one('version') ?? imageVersion(program),
          },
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

/** @param asked the times of the request and the response, by this machine's clock */
export function parseHostProbe(text: string, asked: { readonly from: number; readonly to: number }): HostProbe {
  const { all, one, number } = readFactLines(text);
  const clock = number('clock') ?? asked.from;
  const sync = number('sync');
  const [, glibcMinor] = /^2\.(\d+)/.exec(one('libc') ?? '') ?? [];
  return {
    lines: new Set(text.split('\n')),
    missingTools: all('missing'),
    // 0 if the round-trip time can explain the difference.
    aheadMs: clock - Math.min(Math.max(clock, asked.from), asked.to),
    freeBytes: (number('free') ?? Number.NaN) * 1024,
    syncMs: sync === undefined ? undefined : sync / 1000,
    dataLink: one('data-link'),
    readOnly: all('read-only'),
    readOnlyForRelease: all('read-only-release'),
    glibcMinor: glibcMinor === undefined ? undefined : Number(glibcMinor),
    libraries: all('library'),
    addresses: all('address'),
  };
}

/** Whether an etcd runs there that Quorate did not install. */
export const runsForeignEtcd = ({ runs, settings }: HostFacts): boolean => runs && !settings.has('ETCD_NAME');
