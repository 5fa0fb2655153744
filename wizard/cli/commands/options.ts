// The names and types of all options and arguments. A catalogue can declare only these, and a command can read only these.

import { resolve } from 'node:path';

/** Options without a value. */
type SwitchName =
  | 'all'
  | 'allowDowngrade'
  | 'approve'
  | 'check'
  | 'color'
  | 'csv'
  | 'data'
  | 'debug'
  | 'detach'
  | 'dryRun'
  | 'events'
  | 'external'
  | 'finish'
  | 'fix'
  | 'force'
  | 'forceNewCluster'
  | 'fromKey'
  | 'generatePassword'
  | 'install'
  | 'json'
  | 'keepAccess'
  | 'keepRevision'
  | 'keysOnly'
  | 'legacy'
  | 'live'
  | 'markCompacted'
  | 'newCluster'
  | 'newKey'
  | 'newKeys'
  | 'offline'
  | 'opaque'
  | 'password'
  | 'pem'
  | 'plain'
  | 'prefix'
  | 'prepare'
  | 'printValueOnly'
  | 'prune'
  | 'recover'
  | 'remove'
  | 'renew'
  | 'replaceCa'
  | 'restart'
  | 'restore'
  | 'reverse'
  | 'skipHashCheck'
  | 'status'
  | 'strict'
  | 'uninstall'
  | 'verbose'
  | 'watch'
  | 'withdraw'
  | 'yes'
  | 'certificates';

/** Options and arguments with one value. */
type TextName =
  | 'address'
  | 'answers'
  | 'apiVersion'
  | 'arch'
  | 'as'
  | 'at'
  | 'backup'
  | 'bumpRevision'
  | 'ca'
  | 'caPassphraseFd'
  | 'caPassphraseFile'
  | 'cacert'
  | 'cert'
  | 'certificate'
  | 'codeEnv'
  | 'codeFd'
  | 'crl'
  | 'csr'
  | 'dataDir'
  | 'days'
  | 'device'
  | 'dir'
  | 'end'
  | 'endpoint'
  | 'engine'
  | 'etcd'
  | 'etcdVersion'
  | 'expiresWithin'
  | 'file'
  | 'fingerprint'
  | 'folder'
  | 'for'
  | 'format'
  | 'from'
  | 'host'
  | 'html'
  | 'identity'
  | 'initialAdvertisePeerUrls'
  | 'initialCluster'
  | 'initialClusterToken'
  | 'key'
  | 'keyType'
  | 'kit'
  | 'limit'
  | 'lines'
  | 'link'
  | 'member'
  | 'metricsFile'
  | 'name'
  | 'namespace'
  | 'newPassphraseFd'
  | 'node'
  | 'organization'
  | 'out'
  | 'pack'
  | 'page'
  | 'passphraseEnv'
  | 'passphraseFd'
  | 'passwordEnv'
  | 'passwordFd'
  | 'passwords'
  | 'portal'
  | 'preset'
  | 'program'
  | 'reason'
  | 'reload'
  | 'request'
  | 'rev'
  | 'revision'
  | 'root'
  | 'script'
  | 'secretName'
  | 'shell'
  | 'sort'
  | 'subject'
  | 'tokenEnv'
  | 'tokenFd'
  | 'until'
  | 'user'
  | 'value'
  | 'walDir'
  | 'what'
  | 'who';

/** Options and arguments with several values. */
type ListName =
  | 'profile'
  | 'clients'
  | 'drop'
  | 'endpoints'
  | 'files'
  | 'hosts'
  | 'members'
  | 'names'
  | 'paths'
  | 'read'
  | 'readwrite'
  | 'replace'
  | 'role'
  | 'roles'
  | 'san'
  | 'state'
  | 'write';

/** Options by their long names in camel case, and arguments by their names where no option has the same one. */
export type Options = { readonly [Name in SwitchName]?: boolean | undefined } & {
  readonly [Name in TextName]?: string | undefined;
} & { readonly [Name in ListName]?: readonly string[] | undefined } & {
  /** True without a value. */
  readonly expiring?: string | true | undefined;
};

/** `dryRun` -> `dry-run` */
type Kebab<Name extends string> = Name extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `-${Lowercase<First>}`}${Kebab<Rest>}`
  : '';

type LongFlag =
  | `--${Kebab<SwitchName>}`
  | `--${Kebab<TextName>} <${string}>`
  | `--${Kebab<ListName>} <${string}...>`
  | '--expiring [days]'
  | '--no-color';

/** Options in commander's syntax, such as `--answers <file>`, each with what it means; in the order of --help. */
export type OptionDescriptions = { readonly [Flag in LongFlag | `-${string}, ${LongFlag}`]?: string };

export const optionEntries = (
  texts: OptionDescriptions = {},
): readonly (readonly [flags: string, description: string])[] =>
  Object.entries(texts).flatMap(([flags, description]) =>
    description === undefined ? [] : [[flags, description] as const],
  );

/** The absolute path of a file or folder. */
export const resolveOptionalPath = (value: string | undefined): string | undefined =>
  value === undefined ? undefined : resolve(value);
