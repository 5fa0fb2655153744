// The parts that several kinds of systemd unit share.

/** An account that the units expect on the host, and do not create. */
export interface ServiceAccount {
  readonly user: string;
  /** Default: the user's primary group. */
  readonly group?: string;
}

/** The comment at the top of a unit on a member's host. */
export const header = (...purpose: readonly string[]): string =>
  [...purpose, 'Written by Quorate, and replaced by updates. Local changes belong in a drop-in: systemctl edit']
    .map((line) => `# ${line}\n`)
    .join('');

/** Orders a unit after user lookups are available, because an existing account may come from a directory service. */
export const accountOrdering = (account: ServiceAccount | undefined): string =>
  account === undefined ? '' : 'After=nss-user-lookup.target\n';

/**
 * The sandbox for members and the portal. It omits MemoryDenyWriteExecute=yes, which would break V8's JIT compiler.
 * @param account - An existing account that runs the unit. Other programs may use it too, so the unit gets no
 * RemoveIPC=yes, which would delete their shared memory when it stops.
 */
export const systemdSandboxDirectives = (account?: ServiceAccount): string => `NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectClock=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
ProtectProc=invisible
RestrictAddressFamilies=AF_INET AF_INET6 AF_NETLINK AF_UNIX
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
${account === undefined ? 'RemoveIPC=yes\n' : ''}SystemCallArchitectures=native
SystemCallFilter=@system-service
SystemCallFilter=~@privileged
SystemCallErrorNumber=EPERM
UMask=0077`;
