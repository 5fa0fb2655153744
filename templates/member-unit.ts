import { posix } from 'node:path';
import { escapeUnitValue, quoteExecArgument, quoteShellIfNeeded } from './quoting.ts';
import { linesAfterStart, linesBeforeStart, type StartChecks } from './unit-checks.ts';
import { directiveValues, type UnitDirectives, withDirectives } from './unit-directives.ts';
import { accountOrdering, header, type ServiceAccount, systemdSandboxDirectives } from './unit-parts.ts';

/** The options for a member's systemd unit, including what differs between etcd and the included store. */
export interface MemberUnit {
  readonly description: string;
  readonly documentation?: string;
  /** The program and its arguments; systemd looks up a name without a path. */
  readonly command: readonly [program: string, ...args: string[]];
  /**
   * The exit code after which systemd must not restart the member. The default is 0, which etcd returns when it has
   * been removed from the cluster.
   */
  readonly finalExitCode?: number;
  /** Whether the member listens on a port below 1024. */
  readonly lowPort?: boolean;
  readonly environmentFile: string;
  /** The system user that runs the member. Its folder in /var/lib has the same name. */
  readonly user: string;
  /** An existing account that runs the member instead of `user`. `user` then only gives the folders their name. */
  readonly account?: ServiceAccount;
  /** A data folder to use instead of the one in /var/lib. */
  readonly dataFolder?: string;
  /** Whether the member writes log files, to the folder with its user's name in /var/log. */
  readonly writesLogs?: boolean;
  /** The prefix of the names of the member's `certificateUnits`. Default: `quorate`. */
  readonly prefix?: string;
  /** For a host that has Quorate's start-checks.sh. */
  readonly startChecks?: StartChecks;
  /** Whether a child process of the member sends the notification for Type=notify. */
  readonly notifiesFromChild?: boolean;
  /** The user's directives, which override or extend the unit's own lines as a drop-in would. */
  readonly directives?: UnitDirectives;
}

function accountLines({ user, account = { user } }: MemberUnit): string {
  const group = account.group === undefined ? [] : [`Group=${escapeUnitValue(account.group)}`];
  return [`User=${escapeUnitValue(account.user)}`, ...group].join('\n');
}

/** Folders that every host has. */
const standardFolders = ['/', '/mnt', '/opt', '/srv', '/var', '/var/lib'];

/** The `install` of uutils would create missing parent folders with the unit's UMask, and so lock the member out. */
function parentFolderLines(dataFolder: string): readonly string[] {
  const parent = posix.dirname(dataFolder);
  if (standardFolders.includes(parent)) return [];
  const create = ['sh', '-c', `umask 022 && mkdir -p ${quoteShellIfNeeded(parent)}`];
  return [`ExecStartPre=+${create.map(quoteExecArgument).join(' ')}`];
}

function folderLines({ user, account = { user, group: user }, dataFolder, writesLogs }: MemberUnit): string {
  const logs = writesLogs === true ? [`LogsDirectory=${escapeUnitValue(user)}`, 'LogsDirectoryMode=0750'] : [];
  if (dataFolder === undefined) {
    const name = escapeUnitValue(user);
    return [`StateDirectory=${name}`, 'StateDirectoryMode=0700', `WorkingDirectory=/var/lib/${name}`, ...logs].join(
      '\n',
    );
  }
  const owner = ['-o', account.user, ...(account.group === undefined ? [] : ['-g', account.group])];
  const create = ['install', '-d', '-m', '0700', ...owner, dataFolder].map(quoteExecArgument).join(' ');
  const folder = escapeUnitValue(dataFolder);
  return [
    '# Creates the data folder as root. With "-", the folder does not have to exist before that.',
    ...parentFolderLines(dataFolder),
    `ExecStartPre=+${create}`,
    `ReadWritePaths=-${folder}`,
    `WorkingDirectory=-${folder}`,
    ...logs,
  ].join('\n');
}

function startLines(unit: MemberUnit): string {
  const { command, startChecks, notifiesFromChild, directives } = unit;
  const notifies = directiveValues(directives?.Service?.Type).at(-1) === 'notify';
  return [
    ...(startChecks === undefined ? [] : linesBeforeStart(startChecks)),
    ...(command[0].includes('/') ? [] : ['# systemd looks for the program in /usr/local/bin and /usr/bin.']),
    `ExecStart=${command.map(quoteExecArgument).join(' ')}`,
    ...(startChecks === undefined ? [] : linesAfterStart(startChecks, notifies)),
    ...(notifiesFromChild === true
      ? [
          '# Matters only if you set Type=notify: a child process then reports that the member is ready.',
          'NotifyAccess=all',
        ]
      : []),
  ].join('\n');
}

/**
 * Returns the systemd unit of a member. The member's name, addresses and settings are in the environment file.
 *
 * The member runs as an unprivileged user. The `certificateUnits` create this user and give it copies of the keys,
 * which only root can read on the host. The member depends on those units with Wants= rather than Requires=, because if
 * copying fails, it is better to run with older copies than not at all.
 */
export function memberUnit(unit: MemberUnit): string {
  const capabilities = unit.lowPort === true ? 'CAP_NET_BIND_SERVICE' : '';
  const certificates = `${escapeUnitValue(unit.prefix ?? 'quorate')}-certificates`;
  const mounts = unit.dataFolder === undefined ? '' : `RequiresMountsFor=${escapeUnitValue(unit.dataFolder)}\n`;
  const unitSection = `[Unit]
Description=${escapeUnitValue(unit.description)}
${unit.documentation === undefined ? '' : `Documentation=${escapeUnitValue(unit.documentation)}\n`}Wants=network-online.target ${certificates}.service ${certificates}.path
After=network-online.target ${certificates}.service
${accountOrdering(unit.account)}${mounts}StartLimitIntervalSec=0`;
  const serviceSection = `[Service]
Type=exec
EnvironmentFile=${escapeUnitValue(unit.environmentFile)}
${startLines(unit)}
Restart=always
# It exits with this code when it was removed from the cluster.
RestartPreventExitStatus=${unit.finalExitCode ?? 0}
RestartSec=2
LimitNOFILE=65536
OOMScoreAdjust=-900

${accountLines(unit)}
${folderLines(unit)}

# The sandbox: the member can write only to its own folders, and can't gain privileges.
CapabilityBoundingSet=${capabilities}
AmbientCapabilities=${capabilities}
${systemdSandboxDirectives(unit.account)}`;
  const purpose =
    "Runs one member of the cluster. Its settings are in the EnvironmentFile; the plan's cluster.systemd adds lines here.";
  return `${header(purpose)}${withDirectives(unitSection, unit.directives?.Unit)}

${withDirectives(serviceSection, unit.directives?.Service)}

[Install]
WantedBy=multi-user.target
`;
}
