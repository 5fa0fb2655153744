import { escapeUnitValue, quoteExecArgument } from './quoting.ts';
import { header } from './unit-parts.ts';

/** A command that a systemd timer runs on the machine with the CA. */
export interface UpkeepUnits {
  readonly cluster: string;
  /** The plan file. If it is missing, for example after the cluster was deleted, the service is skipped. */
  readonly plan: string;
  readonly command: readonly [program: string, ...args: string[]];
  /** The path of a file to use as the command's standard input. */
  readonly input?: string;
  /** The user to run the command as. Default: the service manager's user. */
  readonly user?: string;
  /**
   * The interval in hours. The command runs at the hours that are multiples of it, or at 03:00 if it is 24, after a
   * random delay.
   */
  readonly everyHours: number;
}

/** Returns the text of the systemd service that runs upkeep, and of the timer that starts it. */
export function upkeepUnits(units: UpkeepUnits): { readonly service: string; readonly timer: string } {
  const { cluster, plan, command, input, user, everyHours } = units;
  const optional = [
    ...(user === undefined ? [] : [`User=${escapeUnitValue(user)}`]),
    ...(input === undefined ? [] : [`StandardInput=file:${escapeUnitValue(input)}`]),
  ];
  const hours = everyHours === 24 ? '03' : `0/${everyHours}`;
  return {
    service: `[Unit]
Description=Certificates, backups and defragmentation of ${escapeUnitValue(cluster)}
ConditionPathExists=${escapeUnitValue(plan)}
Wants=network-online.target
After=network-online.target

[Service]
Type=oneshot
ExecStart=${command.map(quoteExecArgument).join(' ')}
${optional.map((line) => `${line}\n`).join('')}Nice=10
UMask=0077
KillSignal=SIGINT
TimeoutStartSec=1d
`,
    timer: `[Unit]
Description=Upkeep of ${escapeUnitValue(cluster)}

[Timer]
OnCalendar=*-*-* ${hours}:00:00
RandomizedDelaySec=${everyHours * 150}
Persistent=yes

[Install]
WantedBy=timers.target
`,
  };
}

interface HostUpkeepUnits extends Pick<UpkeepUnits, 'cluster' | 'command'> {
  /** The prefix of the unit names. */
  readonly prefix: string;
  /** Without it, the service has no sandbox. */
  readonly sandbox: UpkeepFolders | undefined;
}

/** The folders that upkeep on a host may write to, besides its state in /var/lib. */
interface UpkeepFolders {
  readonly backups: string;
  /** Whether to create the folder for backups, which upkeep can't do from inside the sandbox. */
  readonly createsBackups: boolean;
  readonly metrics: string;
}

function hostUpkeepSandbox(prefix: string, { backups, createsBackups, metrics }: UpkeepFolders): string {
  const create = createsBackups ? `ExecStartPre=-+mkdir -p ${quoteExecArgument(backups)}\n` : '';
  return `${create}
# The sandbox: it can write only to these folders. With "-", a folder may be missing.
StateDirectory=${escapeUnitValue(prefix)}-upkeep
StateDirectoryMode=0700
ReadWritePaths=-${escapeUnitValue(backups)} -${escapeUnitValue(metrics)}
ProtectSystem=strict
ProtectHome=read-only
${hostUpkeepRestrictions}`;
}

const hostUpkeepRestrictions = `CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER
NoNewPrivileges=yes
PrivateDevices=yes
ProtectClock=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallErrorNumber=EPERM
`;

/** The units, by file name, that maintain the store on a member's host. */
export const hostUpkeepUnits = ({
  prefix,
  cluster,
  command,
  sandbox,
}: HostUpkeepUnits): Readonly<Record<string, string>> => ({
  [`${prefix}-upkeep.service`]: `${header('Maintains the store as its user root, with admin.crt and admin.key. The timer starts it.')}[Unit]
Description=Backups, compaction and defragmentation of ${escapeUnitValue(cluster)}
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=${command.map(quoteExecArgument).join(' ')}
User=root
Nice=10
UMask=0077
KillSignal=SIGINT
TimeoutStartSec=1d
${sandbox === undefined ? '' : hostUpkeepSandbox(prefix, sandbox)}`,
  [`${prefix}-upkeep.timer`]: `${header('Starts the upkeep every hour, which does what is due.')}[Unit]
Description=Hourly upkeep of ${escapeUnitValue(cluster)}

[Timer]
OnCalendar=hourly
RandomizedDelaySec=600

[Install]
WantedBy=timers.target
`,
});

interface AccessJobUnits extends Pick<HostUpkeepUnits, 'prefix' | 'cluster' | 'command'> {
  /** The assignment that selects this job, as `NAME=VALUE`. */
  readonly environment: string;
  /** The folder of the member's revocation list. */
  readonly crlFolder: string;
  /** The file that uploads lock. */
  readonly lockFile: string;
}

/**
 * The units, by file name, that fetch the revocation list and end grants on etcd. They are separate from upkeep, whose
 * backups can take hours.
 */
export const accessJobUnits = ({
  prefix,
  cluster,
  command,
  environment,
  crlFolder,
  lockFile,
}: AccessJobUnits): Readonly<Record<string, string>> => ({
  [`${prefix}-upkeep-access.service`]: `${header('Fetches a newer revocation list, and on etcd enforces end dates, with admin.crt and admin.key. The timer starts it.')}[Unit]
Description=Revocations and end dates in ${escapeUnitValue(cluster)}
StartLimitIntervalSec=0

[Service]
Type=oneshot
Environment=${environment}
ExecStartPre=+touch ${quoteExecArgument(lockFile)}
ExecStart=${command.map(quoteExecArgument).join(' ')}
User=root
UMask=0077
KillSignal=SIGINT
TimeoutStartSec=10min
# The journal gets the revocations and errors, but no line for each start.
SyslogLevel=notice
LogLevelMax=notice
ReadWritePaths=${escapeUnitValue(crlFolder)}
ProtectSystem=strict
ProtectHome=read-only
${hostUpkeepRestrictions}`,
  [`${prefix}-upkeep-access.timer`]: `${header('Checks for revocations and end dates every minute.')}[Unit]
Description=Check of the revocations and end dates in ${escapeUnitValue(cluster)}

[Timer]
OnCalendar=minutely
AccuracySec=1s
RandomizedDelaySec=20

[Install]
WantedBy=timers.target
`,
});
