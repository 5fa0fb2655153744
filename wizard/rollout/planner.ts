import type { Engine } from '../plan/plan.js';
import type { Facts } from '../runtime/hosts/facts.js';
import { unitName } from '../runtime/member-settings.js';

// What is to be done on a host, from what is there and what should be. Pure.

export interface HostTasks {
  /** Paths on the host that are missing, differ, or are not needed any more. */
  readonly files: readonly string[];
  /** Whether the program is missing, or another version. */
  readonly program: boolean;
  /** Whether data that was restored from a snapshot replaces the present one. */
  readonly data: boolean;
  /** `restart`: for changes that a running member does not notice. */
  readonly member: 'start' | 'restart' | 'keep';
}

export interface Wanted {
  readonly engine: Engine;
  /** Whether the kubelet runs the member. It notices changes of the manifest only. */
  readonly isPod: boolean;
  /** SHA-256 by path on the host. */
  readonly files: ReadonlyMap<string, string>;
  readonly settings: ReadonlyMap<string, string>;
  readonly data: boolean;
  /** Whether a running member is restarted in any case. */
  readonly restart: boolean;
  /** Where the program will be; undefined if it is not ours to bring. */
  readonly program: string | undefined;
}

export function hostTasks(wanted: Wanted, facts: Facts): HostTasks {
  const differ = [...wanted.files].filter(([path, digest]) => facts.files.get(path) !== digest).map(([path]) => path);
  const files = [...differ, ...surplusPortal(wanted, facts)];
  const program = wanted.program !== undefined && (facts.program !== wanted.program || facts.isUpgrading);
  const restart =
    wanted.restart || facts.restartDue || program || files.some((path) => needsRestart(path, wanted, facts));
  return { files, program, data: wanted.data, member: !facts.runs ? 'start' : restart ? 'restart' : 'keep' };
}

/** The unit of a portal that the plan has elsewhere now, or not at all: placing the files ends it. */
const surplusPortal = (wanted: Wanted, facts: Facts): readonly string[] =>
  [...facts.files.keys()].filter((path) => path.endsWith('/quorate-portal.service') && !wanted.files.has(path));

/** Certificates and revocation lists are read again while a member runs; of etcd, the CA certificates are not. */
function needsRestart(path: string, { engine, isPod, settings }: Wanted, facts: Facts): boolean {
  if (isPod && path.startsWith('/etc/kubernetes/')) return true;
  if (path.endsWith(`/${unitName(engine)}.service`)) return true;
  if (path.endsWith('/member.env')) return settingsDiffer(settings, facts.settings);
  return engine === 'etcd' && path.endsWith('/ca.crt');
}

/** The members that a cluster began with matter at a member's first start only. */
function settingsDiffer(wanted: ReadonlyMap<string, string>, found: ReadonlyMap<string, string>): boolean {
  const names = new Set([...wanted.keys(), ...found.keys()]);
  return [...names].some((name) => !name.startsWith('ETCD_INITIAL_') && wanted.get(name) !== found.get(name));
}

export const isNothing = ({ files, program, data, member }: HostTasks): boolean =>
  files.length === 0 && !program && !data && member === 'keep';
