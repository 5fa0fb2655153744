// Finds private keys, passwords and a store's data that another account can read.

import { type Dirent, lstatSync, readdirSync, readFileSync, type Stats } from 'node:fs';
import { join } from 'node:path';

/** Whether at most one account, a service's, is in the group. */
type IsPrivateGroup = (id: number) => boolean;

const secretTexts: readonly RegExp[] = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----(\s|\\n)+[\w+/]{40}/,
  // The same first line in base64, as in a Secret of Kubernetes.
  /LS0tLS1CRUdJTiBQUklWQVRFIEtFWS0tLS0t/,
  // A bcrypt hash.
  /\$2[aby]\$\d\d\$[\w./]{53}/,
];

/** Files whose content does not show the secret in them. */
const secretNames = /\.(password|secret|p12)$|(^|\/)install-[^/]+\.sh$/;

const dataFolders = /^(data|restored|backups|var\/(lib|backups)\/(quorate|etcd)[^/]*)\//;

/** A host's /etc is mostly that of this machine. The kubelet and containerd protect their files in their own way. */
const foreignFolders = /^etc\/(?!quorate|etcd|kubernetes|systemd|default)|^var\/lib\/(containerd|kubelet)$/;

const maxSearchedBytes = 256 * 1024;

/** A shorter password may also be an ordinary word of a README. */
const minSearchedPasswordLength = 16;

/** Running programs delete files meanwhile, and some tests make files unreadable. */
function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

const entriesOf = (folder: string): Dirent[] => ifReadable(() => readdirSync(folder, { withFileTypes: true })) ?? [];

const textOf = (file: string): string => ifReadable(() => readFileSync(file, 'latin1')) ?? '';

const permissions = { read: 0o4, enter: 0o1 } as const;

const allowsOthers = ({ mode, gid }: Stats, permission: number, isPrivateGroup: IsPrivateGroup): boolean =>
  (mode & permission) !== 0 || ((mode & (permission << 3)) !== 0 && !isPrivateGroup(gid));

/**
 * A private folder protects a store's data. A key or password needs a private mode of its own, because users copy
 * these files elsewhere.
 */
function findExposed(root: string, folders: readonly string[], isPrivateGroup: IsPrivateGroup): string[] {
  const files = new Map<string, Stats>();
  const visit = (path: string): void => {
    const stats = foreignFolders.test(path) ? undefined : ifReadable(() => lstatSync(join(root, path)));
    if (stats?.isFile()) files.set(path, stats);
    if (!stats?.isDirectory()) return;
    if (dataFolders.test(`${path}/`) && !allowsOthers(stats, permissions.enter, isPrivateGroup)) return;
    for (const { name } of entriesOf(join(root, path))) visit(join(path, name));
  };
  for (const folder of folders) visit(folder);

  const passwords = [...files.keys()]
    .filter((path) => path.endsWith('.password'))
    .map((path) => textOf(join(root, path)).trim())
    .filter((password) => password.length >= minSearchedPasswordLength);
  const hasSecret = (path: string, { size }: Stats): boolean => {
    if (secretNames.test(path) || dataFolders.test(path)) return true;
    const text = size > maxSearchedBytes ? '' : textOf(join(root, path));
    return secretTexts.some((pattern) => pattern.test(text)) || passwords.some((password) => text.includes(password));
  };
  return [...files]
    .filter(([path, stats]) => allowsOthers(stats, permissions.read, isPrivateGroup) && hasSecret(path, stats))
    .map(([path, { mode }]) => `${join(root, path)} has the mode ${(mode & 0o777).toString(8)}`);
}

const isDirOrKit = (names: readonly string[]): boolean =>
  names.includes('quorate.yaml') || (names.includes('ca.crt') && names.some((name) => name.endsWith('.env')));

/** Examines each DIR and kit that is at most `depth` levels below a folder. Other files are the test's own. */
export function findExposedSecrets(folder: string, depth = 2): string[] {
  const entries = entriesOf(folder);
  const names = entries.map(({ name }) => name);
  if (isDirOrKit(names)) return findExposed(folder, names, () => false);
  if (depth === 0) return [];
  return entries
    .filter((entry) => entry.isDirectory())
    .flatMap(({ name }) => findExposedSecrets(join(folder, name), depth - 1));
}

const firstUserGroup = 1000;

const recordsOf = (file: string): string[][] =>
  textOf(file)
    .split('\n')
    .map((line) => line.split(':'));

/**
 * @param root - The host's root folder, as seen from this machine.
 * @param folders - The folders to examine, relative to `root`.
 */
export function findExposedSecretsOnHost(root: string, folders: readonly string[]): string[] {
  const accounts = recordsOf(join(root, 'etc/passwd'));
  const groups = recordsOf(join(root, 'etc/group'));
  const isPrivateGroup: IsPrivateGroup = (id) => {
    const hasAddedMembers = groups.some(([, , groupId, members]) => groupId === `${id}` && members !== '');
    const owners = accounts.filter(([, , , groupId]) => groupId === `${id}`);
    return id < firstUserGroup && !hasAddedMembers && owners.length <= 1;
  };
  return findExposed(root, folders, isPrivateGroup);
}
