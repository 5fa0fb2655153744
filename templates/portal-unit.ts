import { escapeUnitValue, quoteExecArgument } from './quoting.ts';
import { header, systemdSandboxDirectives } from './unit-parts.ts';

interface PortalUnit {
  /** The name of the unit and of its folder in /var/lib. */
  readonly name: string;
  readonly cluster: string;
  readonly command: readonly [program: string, ...args: string[]];
  /** Where the portal's files are; only root can read them. */
  readonly folder: string;
  readonly files: readonly string[];
  /** Whether it listens on a port below 1024. */
  readonly lowPort: boolean;
}

/** The portal's systemd unit. It runs as a dynamic user, and systemd passes it the files as credentials. */
export function portalUnit({ name, cluster, command, folder, files, lowPort }: PortalUnit): string {
  const capabilities = lowPort ? 'CAP_NET_BIND_SERVICE' : '';
  return `${header('Runs the portal, where invited users get and renew their certificates.')}[Unit]
Description=Portal of the cluster ${escapeUnitValue(cluster)}, for invited users
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=exec
${files.map((file) => `LoadCredential=${escapeUnitValue(`${file}:${folder}/${file}`)}\n`).join('')}ExecStart=${command.map(quoteExecArgument).join(' ')} --folder \${CREDENTIALS_DIRECTORY}
Restart=on-failure
RestartSec=2
DynamicUser=yes
StateDirectory=${escapeUnitValue(name)}
StateDirectoryMode=0700

CapabilityBoundingSet=${capabilities}
AmbientCapabilities=${capabilities}
${systemdSandboxDirectives()}

[Install]
WantedBy=multi-user.target
`;
}
