import type { HostRunMode, InstallSteps, ServiceAccount, Variables } from '#templates';
import { crlFileName } from '../../dir/layout.ts';
import { splitUrls } from '../../plan/listeners.ts';
import { type Member, type Plan, serviceName } from '../../plan/plan.ts';
import type { NextStep } from '../../util/errors/hints.ts';
import type { Release, ReleaseRequest } from '../packaging/release.ts';
import type { RuntimeFile } from './runtime-file.ts';

/** The lowest unprivileged port. Lower ports need CAP_NET_BIND_SERVICE: see ip(7), ip_unprivileged_port_start. */
export const unprivilegedPortMin = 1024;

/** Whether a member with these settings listens on a privileged port. */
export const listensOnLowPort = (settings: Variables): boolean =>
  Object.entries(settings)
    .flatMap(([name, urls]) => (name.startsWith('ETCD_LISTEN_') ? splitUrls(urls) : []))
    .some((url) => Number(/:(\d+)$/.exec(url)?.[1]) < unprivilegedPortMin);

/** The name of the script in a member's folder that its systemd unit calls when it starts. */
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
  /** A symbolic link to the member's data. The host scripts create it once the member has data. */
  readonly dataLink: string;
  /** The file that records which cluster and member the host belongs to. */
  readonly recordFile: string;
  /** The path of the portal's unit. */
  readonly portalUnit: string;
  readonly upkeepTimer: string;
  /** The timer that fetches the revocation list, and ends grants on etcd. It is installed and removed together with the upkeep timer. */
  readonly accessTimer: string;
  /** The folder that holds the host's copy of DIR and, by default, the backups. */
  readonly backupFolder: string;
  /** The link to a separate Quorate release for the portal and upkeep, used if the member's release lacks Quorate. */
  readonly toolsLink: string;
  dataFolder(member: Member): string;
  /**
   * Returns the path on the host to which a file is uploaded.
   * @param path - A path relative to the member's tree, whose folder names do not include the instance.
   */
  hostPath(path: string): string;
}

/** What differs between systemd units and static pods. */
export interface HostLayout extends CommonLayout {
  readonly script: HostRunMode;
  /** The folder of the revocation list, relative to a member's tree. */
  readonly crlFolder: string;
  readonly startTimeoutMs: number;
  /** The account that runs the member. Absent for a pod, which runs as root. */
  readonly account?: ServiceAccount;
  /** The folder in which a release's executables are linked. Absent for a pod. */
  readonly commandFolder?: string;
  /** Describes how the member is started, for the header of an installer. */
  startSummary(member: Member): string;
  /** The Quorate executable that the portal's unit runs. */
  readonly portalCommand: string;
  /** Builds the release for `toolsLink`. Absent if no host needs one. */
  readonly toolsRelease?: (request: Omit<ReleaseRequest, 'service'>) => Promise<Release | undefined>;
  settings(member: Member): Variables;
  files(member: Member): readonly RuntimeFile[];
  /** The files on the host that are read only when the member starts. */
  startFiles(member: Member): readonly string[];
  /** Returns the release to install for the member, or undefined if hosts keep their current release. */
  release(request: Omit<ReleaseRequest, 'service'>): Promise<Release | undefined>;
  /** The commands to run on the host when the member is down. */
  readonly restartLine: string;
  /** How the user restarts a healthy member on its host. */
  manualRestart(member: Member): NextStep;
  /** Returns the installation instructions for the README of a files-only cluster. */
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
    accessTimer: `${unitFolder}/${prefix}-upkeep-access.timer`,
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
