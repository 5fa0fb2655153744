// The directives of systemd.exec(5) that decide which files a service can open.

export interface UnitAccount {
  /** A name or an ID. */
  readonly user: string;
  /** Replaces the user's primary group. */
  readonly group: string | undefined;
  readonly extraGroups: readonly string[];
  readonly hidesHomes: boolean;
  /** Folders that systemd gives to the user when the service starts. */
  readonly ownFolders: readonly string[];
  /** A directive because of which the files' present modes prove nothing. */
  readonly unknownBecause: string | undefined;
  /** Whether the service may find programs or addresses that the machine lacks now. */
  readonly mayAlterMachine: boolean;
}

const mountDirectives = ['RootDirectory', 'RootImage', 'BindPaths', 'BindReadOnlyPaths'];
const managedFolders = { StateDirectory: '/var/lib', RuntimeDirectory: '/run', CacheDirectory: '/var/cache' };

/** @param values - those of a directive, in order */
export function readUnitAccount(values: (key: string) => readonly string[]): UnitAccount | undefined {
  const last = (key: string): string => values(key).at(-1) ?? '';
  const words = (key: string): string[] => values(key).flatMap((line) => line.split(/\s+/));
  const isOn = (key: string): boolean => /^(1|yes|true|on)$/i.test(last(key));
  const isPrivileged = (command: string): boolean => /^[-@:]*[+!]/.test(command);
  if (isPrivileged(last('ExecStart'))) return undefined;
  const unknowns = {
    DynamicUser: isOn('DynamicUser'),
    ExecStartPre: values('ExecStartPre').some((command) => isPrivileged(command) || isOn('PermissionsStartOnly')),
    AmbientCapabilities: words('AmbientCapabilities').some((name) => /^~|CAP_DAC_/i.test(name)),
  };
  return {
    user: last('User') || (unknowns.DynamicUser ? 'its dynamic user' : 'root'),
    group: last('Group') || undefined,
    extraGroups: words('SupplementaryGroups'),
    hidesHomes: isOn('ProtectHome') || last('ProtectHome') === 'tmpfs',
    ownFolders: Object.entries(managedFolders).flatMap(([key, parent]) =>
      words(key).map((name) => `${parent}/${name}`),
    ),
    unknownBecause:
      Object.entries(unknowns).find(([, applies]) => applies)?.[0] ?? mountDirectives.find((key) => last(key) !== ''),
    mayAlterMachine:
      isOn('PrivateNetwork') ||
      ['ExecStartPre', 'NetworkNamespacePath', ...mountDirectives].some((key) => last(key) !== ''),
  };
}
