// The shell commands with which a user loads, tests and renews a client kit. The `sh` forms also work in bash, zsh and
// fish.

import { quotePowerShell, quoteShell, quoteShellIfNeeded } from './quoting.ts';

export type KitShell = 'sh' | 'powershell';

/** The connection settings of a client kit. Each path is absolute, or is the name of a file in the kit's folder. */
export interface KitSettings {
  readonly user: string;
  readonly cluster: string;
  readonly endpoints: readonly string[];
  readonly caFile: string;
  readonly certificateFile: string;
  readonly keyFile: string;
}

/** A key or prefix that the user may read. */
export interface KitExample {
  readonly key: string;
  readonly isPrefix: boolean;
}

export const fileName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

const oneLine = (text: string): string => text.replace(/\p{Cc}/gu, ' ');

const titleComment = ({ user, cluster }: KitSettings): string =>
  `# ${oneLine(user)} on the cluster ${oneLine(cluster)}, for etcdctl`;

/**
 * Quotes a path for the shell. A name without a slash is a file in the kit's folder, which must be the working
 * directory.
 */
const pathWord = (path: string): string =>
  path.includes('/') ? quoteShell(path) : `"$PWD"/${quoteShellIfNeeded(path)}`;

/**
 * Shell lines that unset the password of a previously loaded kit. They must come before the new settings, because they
 * test the previous value of ETCDCTL_CERT.
 */
const forgetPassword: readonly string[] = [
  '# Forgets the password of a kit that was loaded before. The second line is for fish.',
  `! command -v unset >/dev/null || eval 'test -z "\${ETCDCTL_CERT:-}" || unset ETCDCTL_USER ETCDCTL_PASSWORD'`,
  'command -v unset >/dev/null || test -z "$ETCDCTL_CERT" || set -e ETCDCTL_USER ETCDCTL_PASSWORD',
];

const selectApi: readonly string[] = [
  '# etcdctl needs ETCDCTL_API up to 3.3, and warns about it from 3.6 on.',
  '! command -v etcdctl >/dev/null || etcdctl version >/dev/null 2>&1 || export ETCDCTL_API=3',
];

/** The commands that prepare a shell for a kit's settings. Kits are validated against these exact lines. */
export const kitPreamble: readonly string[] = [...forgetPassword, ...selectApi];

/** Generates NAME.env, which a shell sources to set a kit's variables for etcdctl. */
export function kitEnvironment(kit: KitSettings, { hasCommands = true } = {}): string {
  const variables: Readonly<Record<string, string>> = {
    ETCDCTL_ENDPOINTS: quoteShell(kit.endpoints.join(',')),
    ETCDCTL_CACERT: pathWord(kit.caFile),
    ETCDCTL_CERT: pathWord(kit.certificateFile),
    ETCDCTL_KEY: pathWord(kit.keyFile),
  };
  const settings = Object.entries(variables).map(([name, word]) => `export ${name}=${word}`);
  const lines = hasCommands ? [...forgetPassword, '', ...settings, '', ...selectApi] : settings;
  return [titleComment(kit), ...lines, ''].join('\n');
}

export const kitLoaderFile = 'load.sh';

/**
 * Generates load.sh, which loads a kit from the portal. The preamble is here, so that the kit's NAME.env has only
 * settings.
 * @param folder - Where the kit is installed, or undefined if it is not installed yet.
 */
export function kitLoader(user: string, folder?: string): string {
  const inKit = (file: string): string => `"$QUORATE_KIT_FOLDER"/${quoteShellIfNeeded(file)}`;
  return `# Sets up etcdctl in the shell that sources this file. The settings are in ${oneLine(user)}.env.
${kitPreamble.join('\n')}
export QUORATE_KIT_FOLDER=${folder === undefined ? '"$PWD"' : quoteShell(folder)}
# A copy of this folder uses its own files. Only bash and zsh know which file they are sourcing.
test -r ${inKit(`${user}.env`)} || export QUORATE_KIT_FOLDER="$PWD"
! command -v declare >/dev/null || eval 'test ! -f "\${BASH_SOURCE:-$0}" || QUORATE_KIT_FOLDER=$(CDPATH= cd -- "$(dirname -- "\${BASH_SOURCE:-$0}")" >/dev/null && pwd)'
test ! -L ${inKit('.scheduled')} || test -e ${inKit('.scheduled')} || echo "warning: this kit's renewal job uses another folder; if you have moved the kit, run in its folder: sh renew.sh --daily" >&2
. ${inKit(`${user}.env`)}
export ETCDCTL_CACERT=${inKit('ca.crt')} ETCDCTL_CERT=${inKit(`${user}.crt`)} ETCDCTL_KEY=${inKit(`${user}.key`)}
`;
}

/**
 * A shell line that makes etcdctl sign in with the password file beside the certificate. It must come after the line
 * that sets ETCDCTL_CERT.
 */
export const kitLoginLine = (user: string): string =>
  `export ETCDCTL_USER=${quoteShellIfNeeded(user)}:"$(cat "$(dirname "$ETCDCTL_CERT")"/${quoteShellIfNeeded(`${user}.password`)})"`;

/**
 * Returns the PowerShell lines that set a kit's variables for etcdctl.
 * @param folder - A PowerShell expression for the kit's folder.
 */
export const powerShellSettings = (
  { endpoints, caFile, certificateFile, keyFile }: KitSettings,
  folder = '$PWD',
): readonly string[] => [
  'if ($env:ETCDCTL_CERT) { Remove-Item env:ETCDCTL_USER, env:ETCDCTL_PASSWORD -ErrorAction Ignore }',
  // Detect an etcdctl that defaults to the v2 API by its `mkdir` command. `etcdctl version` would write to stderr
  // there, which Windows PowerShell treats as an error.
  "if ((Get-Command etcdctl -ErrorAction Ignore) -and (etcdctl --help) -match 'mkdir') { $env:ETCDCTL_API = '3' }",
  `$env:ETCDCTL_ENDPOINTS = ${quotePowerShell(endpoints.join(','))}`,
  ...Object.entries({ CACERT: caFile, CERT: certificateFile, KEY: keyFile }).map(
    ([name, path]) => `$env:ETCDCTL_${name} = Join-Path ${folder} ${quotePowerShell(fileName(path))}`,
  ),
];

/** Generates NAME.ps1, which sets a kit's variables for etcdctl in PowerShell. */
export function kitPowerShell(kit: KitSettings): string {
  // Fall back to $PWD, because $PSScriptRoot is empty under Invoke-Expression. Users load kits that way because no
  // execution policy restricts it.
  const folder = '$(if ($PSScriptRoot) { $PSScriptRoot } else { $PWD })';
  return [titleComment(kit), ...powerShellSettings(kit, folder), ''].join('\r\n');
}

/**
 * Returns the command that loads the settings of the kit in `folder`.
 * @param file - NAME.env, or for a kit from the portal, load.sh or NAME.ps1.
 */
export const loadKitLine = (folder: string, file: string): string =>
  file.endsWith('.ps1')
    ? `cd ${quotePowerShell(folder)}; Get-Content ${file} -Raw | Invoke-Expression`
    : `. ${quoteShellIfNeeded(`${folder}/${file}`)}`;

/** The command with which a user tests a kit. It never writes, because any key may be in use, and prints no values. */
export function kitTestCommand(example: KitExample | undefined, shell: KitShell = 'sh'): string {
  if (example === undefined) return 'etcdctl endpoint health';
  const { key, isPrefix } = example;
  const options = [
    '--keys-only',
    ...(isPrefix ? ['--limit=5', '--prefix'] : []),
    ...(key.startsWith('-') ? ['--'] : []),
  ];
  const isPlain = /^[\w/][\w/.-]*$/.test(key);
  const word = shell === 'sh' || isPlain ? quoteShellIfNeeded(key) : quotePowerShell(key);
  return `etcdctl get ${options.join(' ')} ${word}`;
}

/**
 * Returns the command that renews a kit from the portal, either once or every day.
 * @param folder - The kit's folder, or undefined for the working directory.
 */
export function renewKitLine(when: 'once' | 'daily', shell: KitShell, folder?: string): string {
  if (shell === 'sh') {
    const script = folder === undefined ? 'renew.sh' : quoteShellIfNeeded(`${folder}/renew.sh`);
    return `sh ${script}${when === 'daily' ? ' --daily' : ''}`;
  }
  const change = folder === undefined ? '' : `cd ${quotePowerShell(folder)}; `;
  return `${change}powershell -ExecutionPolicy Bypass -File renew-kit.ps1${when === 'daily' ? ' -Daily' : ''}`;
}

/** An example of how to set a command that runs after each renewal. The user types it in the kit's folder. */
export const reloadExample = "sh renew.sh --reload 'systemctl restart SERVICE'";

type EtcdctlConnection = Readonly<Record<'endpoints' | 'cacert' | 'cert' | 'key', string | undefined>>;

/**
 * Returns an etcdctl command that works whichever kit the shell has loaded. It sets environment variables instead of
 * flags, because etcdctl rejects a flag whose variable is also set.
 */
export function standaloneEtcdctlLine(connection: EtcdctlConnection, words: string): string {
  const variables = Object.entries({ user: undefined, api: '3', ...connection }).map(
    ([name, value]) => [`ETCDCTL_${name.toUpperCase()}`, value] as const,
  );
  const removed = variables.flatMap(([name, value]) => (value === undefined ? `-u ${name}` : []));
  const set = variables.flatMap(([name, value]) => (value === undefined ? [] : `${name}=${quoteShellIfNeeded(value)}`));
  return ['env', ...removed, ...set, 'etcdctl', words].join(' ');
}

/** Where users get etcdctl. */
export const etcdctlSources = {
  debian: 'sudo apt install etcd-client',
  macos: 'brew install etcd',
  releases: 'https://github.com/etcd-io/etcd/releases',
} as const;
