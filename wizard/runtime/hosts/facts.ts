import { type Installation, parseInstallation } from './installation.js';

export interface Facts {
  /** Whose member is installed there, or has left its data. */
  readonly installation: Installation | undefined;
  /** Whether a member was started there before, so that it must have data. */
  readonly wasStarted: boolean;
  /** Whether its release was switched, and the member has not been seen healthy since. */
  readonly isUpgrading: boolean;
  /** Changes with each start of the member's process. */
  readonly invocation: string;
  /** As `uname -m` says it: `x86_64`. */
  readonly architecture: string;
  /** How far its clock is ahead of this machine's. */
  readonly aheadMs: number;
  /** Absent without systemd. */
  readonly systemd?: number;
  /** Whether a kubelet runs. Only told for static pods. */
  readonly kubelet: boolean;
  readonly freeBytes: number;
  /** The mean time of a write that waits for the disk. */
  readonly syncMs?: number;
  /** Whether the member's unit or pod runs, also if it is another one of the same name. */
  readonly runs: boolean;
  /** What is in its data folder, besides what was moved aside there and what Debian's etcd made before. */
  readonly data: readonly string[];
  /** Whether files were placed for which it has not been restarted yet. */
  readonly restartDue: boolean;
  readonly ports: ReadonlySet<number>;
  /** The URLs at which it runs. They differ from its settings if it has not been restarted since these were placed. */
  readonly runsAt?: { readonly client: string; readonly peer: string };
  /** Its ETCD_* settings. */
  readonly settings: ReadonlyMap<string, string>;
  /** SHA-256 of the files that Quorate places, by path. */
  readonly files: ReadonlyMap<string, string>;
  /** The `quorate` or `etcd` in PATH, without links; for static pods the image that was brought. */
  readonly program: string;
  /** The folders of all versions of Quorate that are there. */
  readonly installed: readonly string[];
  /** The version of the etcd in PATH. */
  readonly etcd?: string;
  /** An etcd that others set up, and that runs there, or whose take-over was interrupted. */
  readonly foreign?: {
    /** Its data folder. */
    readonly data: string;
    /** Whether that is on another file system than the one where the data belongs. */
    readonly isElsewhere: boolean;
    /** Whether its write-ahead log is outside of its data folder (--wal-dir). */
    readonly hasLogElsewhere: boolean;
    /** Absent if it does not run. */
    readonly version?: string;
  };
}

/** @param asked when it was asked and when it had answered, by this machine's clock */
export function parseFacts(text: string, asked: { readonly from: number; readonly to: number }): Facts {
  const lines = text.split('\n').map((line) => {
    const at = line.indexOf(' ');
    return at === -1 ? ([line, ''] as const) : ([line.slice(0, at), line.slice(at + 1)] as const);
  });
  const all = (key: string): readonly string[] => lines.filter(([name]) => name === key).map(([, value]) => value);
  const one = (key: string): string => all(key)[0] ?? '';
  const number = (key: string): number | undefined => (one(key) === '' ? undefined : Number(one(key)));
  const [systemd, sync] = [number('systemd'), number('sync')];
  return {
    installation: parseInstallation(text),
    wasStarted: one('started') === 'before',
    isUpgrading: one('upgrade') === 'unconfirmed',
    invocation: one('invocation'),
    architecture: one('architecture'),
    aheadMs: aheadOf(Number(one('clock')), asked),
    ...(systemd === undefined ? {} : { systemd }),
    kubelet: one('kubelet') === 'runs',
    freeBytes: Number(one('free')) * 1024,
    ...(sync === undefined ? {} : { syncMs: sync / 1000 }),
    runs: ['active', 'activating', 'reloading'].includes(one('state')),
    data: all('data'),
    restartDue: one('restart') === 'due',
    ports: new Set(all('port').map(portOf)),
    ...runsAtOf(new Map(all('runs-at').map((line) => line.split(' ') as [string, string]))),
    settings: new Map(all('setting').map(settingOf)),
    files: new Map(all('file').map((line) => [line.slice(66), line.slice(0, 64)])),
    program: one('program'),
    installed: all('installed'),
    ...(one('etcd') === '' ? {} : { etcd: one('etcd') }),
    ...(one('foreign') === ''
      ? {}
      : {
          foreign: {
            ...{ data: one('foreign'), isElsewhere: one('foreign-disk') === 'other' },
            hasLogElsewhere: one('foreign-log') !== '',
            ...(one('foreign-version') === '' ? {} : { version: one('foreign-version') }),
          },
        }),
  };
}

function runsAtOf(urls: ReadonlyMap<string, string>): Pick<Facts, 'runsAt'> {
  const [client, peer] = [urls.get('CLIENT'), urls.get('PEER')];
  return client === undefined || peer === undefined ? {} : { runsAt: { client, peer } };
}

/** 0 if the difference can be the time that the answer took. */
function aheadOf(clock: number, { from, to }: { readonly from: number; readonly to: number }): number {
  if (clock > to) return clock - to;
  return clock < from ? clock - from : 0;
}

/** `0100007F:094B`, as /proc/net/tcp has it, is port 2379. */
const portOf = (address: string): number => Number.parseInt(address.slice(address.lastIndexOf(':') + 1), 16);

function settingOf(line: string): readonly [string, string] {
  const at = line.indexOf('=');
  return [line.slice(0, at), line.slice(at + 1).replace(/^"(.*)"$/, '$1')];
}
