// Checks that the user of a systemd unit can open the files that its member needs.

import { execFile } from 'node:child_process';
import { readdir, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { quoteShellIfNeeded } from '#templates';
import { isReadDenied } from '../../util/file-access.ts';
import { type DoctorFinding, doctorErrorFinding, doctorInfoFinding, doctorSkippedFinding } from '../finding.ts';
import { isMissing } from './machine.ts';
import { type ConfiguredMember, tlsFlagPrefixes } from './member.ts';
import { localPath } from './named-files.ts';
import type { UnitAccount } from './sources/unit-account.ts';
import { loadsCertificates } from './start.ts';

interface Credentials {
  readonly uid: number;
  readonly gids: readonly number[];
}

const modeBits = { read: 0o4, modify: 0o6, enter: 0o1, run: 0o1, create: 0o3, 'write to': 0o7 };
type Access = keyof typeof modeBits;

const outputOf = (program: string, ...args: readonly string[]): Promise<string> =>
  promisify(execFile)(program, args, { timeout: 10_000 }).then(
    ({ stdout }) => stdout.trim(),
    () => '',
  );

/** Asks the name service, since accounts may be in a directory. Undefined if the user or a group is not found. */
async function lookUp({ user, group, extraGroups }: UnitAccount): Promise<Credentials | undefined> {
  const [name = '', , uid, primary] = (await outputOf('getent', 'passwd', '--', user)).split(':');
  if (uid === undefined) return undefined;
  const own = (await outputOf('id', '-G', '--', name)).split(' ').filter((id) => group === undefined || id !== primary);
  const named = group === undefined ? extraGroups : [group, ...extraGroups];
  const entries = named.length === 0 ? [] : (await outputOf('getent', 'group', '--', ...named)).split('\n');
  const gids = [...own, ...named.map((_, at) => entries[at]?.split(':')[2])];
  return gids.every(Boolean) ? { uid: Number(uid), gids: gids.map(Number) } : undefined;
}

const ancestorsOf = (path: string): string[] =>
  path === dirname(path) ? [] : [...ancestorsOf(dirname(path)), dirname(path)];

const isBelow = (path: string, folders: readonly string[]): boolean =>
  folders.some((folder) => `${path}/`.startsWith(`${folder}/`));

/** What etcd writes inside its folders. After a start or a restore as root, these belong to root. */
async function dataAccess({ settings, launch }: ConfiguredMember): Promise<[string, Access][]> {
  const data = localPath(settings.get('data-dir'), launch);
  if (data === undefined || !launch.isInstalled || launch.program !== 'etcd') return [];
  const wal = localPath(settings.get('wal-dir'), launch) ?? join(data, 'member/wal');
  const segments = (await readdir(wal).catch(() => [])).filter((name) => name.endsWith('.wal'));
  return [
    [join(data, 'member'), 'write to'],
    [join(data, 'member/snap'), 'write to'],
    [join(data, 'member/snap/db'), 'modify'],
    [wal, 'write to'],
    ...segments.map((name): [string, Access] => [join(wal, name), 'modify']),
  ];
}

/** The files that the member opens at startup, and the folders above them. Missing files are reported elsewhere. */
async function neededAccess(member: ConfiguredMember): Promise<Map<string, Access>> {
  const { settings, launch, configFile } = member;
  const tlsFiles = tlsFlagPrefixes
    .filter((prefix) => loadsCertificates(member, prefix) && settings.has(`${prefix}cert-file`))
    .flatMap((prefix) => ['cert-file', 'key-file', 'trusted-ca-file'].map((flag) => settings.get(prefix + flag)));
  // For a unit that is not installed, a data folder here may be another member's.
  const folders = launch.isInstalled ? [settings.get('data-dir'), settings.get('wal-dir')] : [];
  const needed = new Map<string, Access>();
  const need = async (path: string | undefined, access: Access): Promise<void> => {
    if (!path || isBelow(path, launch.account?.ownFolders ?? [])) return;
    const target = access === 'create' ? path : await realpath(path).catch(() => undefined);
    if (target === undefined) return;
    for (const folder of [path, target].flatMap(ancestorsOf))
      if (!needed.has(folder) && !(await isMissing(folder))) needed.set(folder, 'enter');
    needed.set(target, access);
  };
  await need(launch.binary, 'run');
  for (const named of [configFile, ...tlsFiles]) await need(localPath(named, launch), 'read');
  for (const path of folders.flatMap((named) => localPath(named, launch) ?? []))
    await need(path, (await isMissing(path)) ? 'create' : 'write to');
  for (const [path, access] of await dataAccess(member)) await need(path, access);
  return needed;
}

/** Undefined if an access control list decides, or the file is gone. */
async function isAllowed(path: string, access: Access, { uid, gids }: Credentials): Promise<boolean | undefined> {
  if (access === 'create' && (await isMissing(path))) return isAllowed(dirname(path), access, { uid, gids });
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return undefined;
  const grants = (shift: number): boolean => ((found.mode >> shift) & modeBits[access]) === modeBits[access];
  if (found.uid === uid) return grants(6);
  if (grants(gids.includes(found.gid) ? 3 : 0)) return true;
  // The group's bits are the most that an ACL can grant: acl(5). ls marks such files with a plus sign.
  return grants(3) && /^\S{10}\+/.test(await outputOf('ls', '-ldL', '--', path)) ? undefined : false;
}

function remedy(access: Access, user: string, path: string): string {
  if (access === 'enter') return `move the member's files out of this folder, or run: sudo chmod a+x ${path}`;
  if (access === 'run') return `sudo chmod a+rx ${path}`;
  if (access === 'create') return `sudo install -d -m 700 -o ${user} ${path}`;
  if (access === 'modify') return `sudo chown ${user} ${path} && sudo chmod u+rw ${path}`;
  return access === 'read'
    ? `sudo chown ${user} ${path} && sudo chmod u+r ${path}`
    : `sudo chown -R ${user} ${path} && sudo chmod u+rwx ${path}`;
}

export async function permissionFindings(member: ConfiguredMember): Promise<DoctorFinding[]> {
  const { account, where } = member.launch;
  if (account === undefined || (account.user === 'root' && !account.hidesHomes)) return [];
  const needed = await neededAccess(member);
  if (needed.size === 0) return [];
  const { user, unknownBecause } = account;
  const unknown = (why: string): DoctorFinding =>
    doctorInfoFinding('values-unknown', where, `whether ${user} can open the member's files is unknown: ${why}`);
  const refused = (what: string, hint: string): DoctorFinding =>
    doctorErrorFinding('settings-refused', where, what, hint);
  if (unknownBecause !== undefined) return [unknown(`it depends on ${unknownBecause}=`)];
  const hidden = account.hidesHomes ? ['/home', '/root', '/run/user'].find((folder) => needed.has(folder)) : undefined;
  if (hidden !== undefined)
    return [refused(`ProtectHome= hides the member's files in ${hidden}`, `move them out of ${hidden}`)];
  const credentials = await lookUp(account);
  if (credentials === undefined) return [unknown('the user or one of its groups does not exist on this machine')];
  if (credentials.uid === 0) return [];
  const findings = [...needed]
    .filter(([path, access]) => access === 'write to' && isReadDenied(path))
    .map(([path]) => doctorSkippedFinding(path, `whether ${user} can write the files in it`, 'permission denied'));
  // The hint for such a folder also covers its contents.
  const unwritable: string[] = [];
  for (const [path, access] of needed) {
    if (isBelow(path, unwritable)) continue;
    const allowed = await isAllowed(path, access, credentials);
    if (allowed === false && access === 'write to') unwritable.push(path);
    if (allowed === undefined) findings.push(unknown(`it depends on the ACL of ${path}`));
    else if (!allowed)
      findings.push(
        refused(
          `User=${user} can't ${access} ${path}`,
          remedy(access, quoteShellIfNeeded(user), quoteShellIfNeeded(path)),
        ),
      );
  }
  return findings;
}
