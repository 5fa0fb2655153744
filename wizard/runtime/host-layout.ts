import type { HostScript, InstallSteps, ServiceAccount, Variables } from '#templates';
import { crlFileName } from '../dir/layout.js';
import type { NextStep } from '../errors/hints.js';
import type { Release, ReleaseRequest } from '../packaging/release.js';
import { splitUrls } from '../plan/listeners.js';
import { type Member, type Plan, serviceName } from '../plan/plan.js';
import type { RuntimeFile } from './runtime-file.js';

/** Lower ports need a capability: ip(7), ip_unprivileged_port_start. */
export const unprivilegedPortMin = 1024;

/** Whether a member with these settings needs that capability. */
export const listensOnLowPort = (settings: Variables): boolean =>
  Object.entries(settings)
    .flatMap(([name, urls]) => (name.startsWith('ETCD_LISTEN_') ? splitUrls(urls) : []))
    .some((url) => Number(/:(\d+)$/.exec(url)?.[1]) < unprivilegedPortMin);

/** In a member's folder: the script that its unit calls. */
export const startChecksFile = 'start-checks.sh';

export const unitFolder = '/etc/systemd/system';

/** The names and paths on a host that all run modes share. templates/host/common.sh derives the same ones. */
interface CommonLayout {
  /** `-INSTANCE`, or empty. */
  readonly suffix: string;
  /** The name of the member's unit, and by default of its user: `etcd-events`. */
  readonly service: string;
  /** The prefix of all other units and folders: `quorate-events`. */
  readonly prefix: string;
  /** The folder with the member's certificates and keys. */
  readonly etc: string;
  /** The host scripts link it to the member's data, once there is any. */
  readonly dataLink: string;
  /** Says whose member the host has. */
  readonly recordFile: string;
  /** The path of the portal's unit. */
  readonly portalUnit: string;
  readonly upkeepTimer: string;
  /** Has the copy of DIR, and by default the backups. */
  readonly backupFolder: string;
  /** The link to the release for the portal and for upkeep, if the member's does not contain Quorate. */
  readonly toolsLink: string;
  dataFolder(member: Member): string;
  /** Where a file is uploaded to. @param path relative to the member's tree, whose folders do not have the instance's name */
  hostPath(path: string): string;
}

/** What differs between systemd units and static pods. */
export interface HostLayout extends CommonLayout {
  readonly script: HostScript;
  /** The folder of the revocation list, relative to a member's tree. */
  readonly crlFolder: string;
  readonly startTimeoutMs: number;
  /** Absent for a pod, which runs as root. */
  readonly account?: ServiceAccount;
  /** Where the commands of releases are linked; absent for a pod. */
  readonly commandFolder?: string;
  /** For an installer's header: how the member is started. */
  startSummary(member: Member): string;
  /** What the portal's unit runs. */
  readonly portalCommand: string;
  /** The release at `toolsLink`; absent if no host needs one. */
  readonly toolsRelease?: (request: Omit<ReleaseRequest, 'service'>) => Promise<Release | undefined>;
  settings(member: Member): Variables;
  files(member: Member): readonly RuntimeFile[];
  /** The files on the host that are read only when the member starts. */
  startFiles(member: Member): readonly string[];
  /** Undefined if hosts keep the release that they have. */
  release(request: Omit<ReleaseRequest, 'service'>): Promise<Release | undefined>;
  /** The commands to run on the host when the member is down. */
  readonly restartLine: string;
  /** How the user restarts a healthy member on its host. */
  manualRestart(member: Member): NextStep;
  /** For the README of a files-only cluster. */
  installSteps(): InstallSteps;
  startedText(member: Member): string;
}

export function commonLayout({ cluster }: Plan): CommonLayout {
  const suffix = cluster.instance === undefined ? '' : `-${cluster.instance}`;
  const service = serviceName(cluster);
  const prefix = `quorate${suffix}`;
  return {
    suffix,
    service,
    prefix,
    etc: `/etc/${prefix}`,
    dataLink: `/etc/${prefix}/.data`,
    recordFile: `/etc/${prefix}/deployment`,
    portalUnit: `${unitFolder}/${prefix}-portal.service`,
    upkeepTimer: `${unitFolder}/${prefix}-upkeep.timer`,
    backupFolder: `/var/backups/${prefix}`,
    toolsLink: `/opt/${prefix}-tools/current`,
    dataFolder: (member) => member.dataDir ?? cluster.dataDir ?? `/var/lib/${service}`,
    hostPath: (path) => `/${path.replace(/^etc\/quorate/, `etc/${prefix}`)}`,
  };
}

/** The path of the revocation list on a member's host. */
export const hostCrlPath = (layout: HostLayout): string => layout.hostPath(`${layout.crlFolder}/${crlFileName}`);

/** `registry.k8s.io/etcd:3.5.33-0` -> `3.5.33`. Empty if the tag is not a version. */
export const imageVersion = (image: string): string => /:v?(\d+\.\d+\.\d+)[^/]*$/.exec(image)?.[1] ?? '';
