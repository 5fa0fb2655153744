// Compares the settings of an etcd on this machine with its data folder.

import { readdir, realpath, stat, statfs } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { readLastWalEntry } from '#cluster/snapshots';
import { quoteShellIfNeeded } from '#templates';
import { isReadDenied } from '../../util/file-access.ts';
import { localPackageFindings } from '../debian-package.ts';
import {
  type DoctorFinding,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
} from '../finding.ts';
import { isMissing } from './machine.ts';
import { type ConfiguredMember, initialCluster, urlsOf } from './member.ts';
import { localPath } from './named-files.ts';
import { storedUrlFindings } from './stored-urls.ts';
import { isResolved } from './values.ts';

/** The types of tmpfs and ramfs: statfs(2). */
const memoryFileSystems = [0x01021994, 0x858458f6];
const maxNeighbours = 200;

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
const realPathOf = (path: string): Promise<string> => realpath(path).catch(() => resolve(path));
const nameOf = ({ settings }: ConfiguredMember): string => settings.get('name') ?? 'default';

/** When the write-ahead log in a folder was last written, in milliseconds; undefined if there is none. */
async function walTime(folder: string): Promise<number | undefined> {
  const segments = (await namesIn(folder)).filter((name) => name.endsWith('.wal'));
  const last = segments.sort().at(-1);
  return last === undefined ? undefined : (await stat(join(folder, last)).catch(() => undefined))?.mtimeMs;
}

async function memoryFindings({ where }: ConfiguredMember, folder: string): Promise<DoctorFinding[]> {
  const found = await statfs((await isMissing(folder)) ? dirname(folder) : folder).catch(() => undefined);
  if (found === undefined || !memoryFileSystems.includes(found.type)) return [];
  return [doctorAdvisoryFinding('data-in-memory', where, `${folder} is in memory`, 'move it to a disk')];
}

/** The files do not tell whether the other members have run before, so the note covers both cases. */
function emptyMemberFindings(member: ConfiguredMember, data: string): DoctorFinding[] {
  const { settings, where } = member;
  if (new Set(initialCluster(member).map(({ name }) => name)).size < 2) return [];
  const note = (hint: string): DoctorFinding[] => [doctorInfoFinding('no-data', where, `${data} has no data`, hint)];
  const peerUrls = urlsOf(member, 'initial-advertise-peer-urls').map(({ text }) => text);
  const add = `etcdctl member add ${quoteShellIfNeeded(nameOf(member))} --peer-urls=${quoteShellIfNeeded(peerUrls.join(','))}`;
  const rejoin = `if it has lost its data: etcdctl member remove ID, then ${add}, and start it with the settings that this prints`;
  return settings.get('initial-cluster-state') === 'existing'
    ? note(`to join, --initial-cluster must have exactly the members of etcdctl member list; ${rejoin}`)
    : note(`in a new cluster, start all members without waiting for each: systemctl start --no-block; ${rejoin}`);
}

/** Without its own --wal-dir, a restore writes the log into the data folder. */
async function ignoredWalFindings({ where }: ConfiguredMember, data: string, wal: string): Promise<DoctorFinding[]> {
  const inData = join(data, 'member/wal');
  const [ignoredAt, usedAt] = await Promise.all([walTime(inData), walTime(wal)]);
  if (ignoredAt === undefined || (await realPathOf(inData)) === (await realPathOf(wal))) return [];
  const [from, to, old] = [inData, wal, join(data, 'old-wal')].map(quoteShellIfNeeded);
  const setAside = usedAt === undefined ? `mkdir -p ${to}` : `mkdir ${old} && mv ${to}/*.wal ${old}`;
  const move = `stop the member, and run as its user: ${setAside} && mv ${from}/*.wal ${to}`;
  const what = `etcd reads --wal-dir=${wal}, and ignores the log in ${inData}`;
  return usedAt === undefined || ignoredAt > usedAt
    ? [doctorErrorFinding('wal-ignored', where, `${what}, which is newer`, move)]
    : [
        doctorWarningFinding(
          'wal-ignored',
          where,
          what,
          'delete it; if it is from a restore, repeat that with --wal-dir',
        ),
      ];
}

/** A restore writes a Raft snapshot of term 1, and the first election starts term 2. */
async function isUnusedRestore(folder: string): Promise<boolean> {
  const snapshots = (await namesIn(join(folder, 'member/snap'))).filter((name) => name.endsWith('.snap'));
  if (snapshots.length !== 1 || !snapshots[0]?.startsWith('0000000000000001-')) return false;
  return (await readLastWalEntry(folder, 1).catch(() => undefined))?.term === 1;
}

/** Searches beside the data folder, and where a restore writes without --data-dir. */
async function unusedRestoreFindings({ where, launch }: ConfiguredMember, data: string): Promise<DoctorFinding[]> {
  const neighbours = (await namesIn(dirname(data))).slice(0, maxNeighbours).map((name) => join(dirname(data), name));
  const candidates = [...neighbours, 'default.etcd', launch.locate('default.etcd') ?? data];
  const folders = new Set(await Promise.all(candidates.map(realPathOf)));
  folders.delete(await realPathOf(data));
  const hint =
    "a restore does not change a running cluster: stop all members, restore the snapshot on each with the member's --name, --initial-cluster and --initial-advertise-peer-urls, and start it with the restored folder as --data-dir";
  const findings: DoctorFinding[] = [];
  for (const folder of folders) {
    if (!(await isUnusedRestore(folder))) continue;
    const what = `${folder} has a restored snapshot that no member has started on; this one uses ${data}`;
    findings.push(doctorInfoFinding('restore-unused', where, what, hint));
  }
  return findings;
}

export async function dataFindings(member: ConfiguredMember): Promise<DoctorFinding[]> {
  const { settings, launch, gaps } = member;
  const data = localPath(settings.get('data-dir'), launch);
  // For a unit that is not installed, a data folder here may be another member's.
  if (data === undefined || !launch.isInstalled || launch.program !== 'etcd') return [];
  const wal = settings.has('wal-dir') ? localPath(settings.get('wal-dir'), launch) : join(data, 'member/wal');
  const skip = (why: string): DoctorFinding[] => [doctorSkippedFinding(data, 'its log and stored peer URLs', why)];
  if (wal === undefined || gaps.length > 0 || ![...settings.values()].every(isResolved))
    return skip('some settings are unknown');
  if ([data, wal].some(isReadDenied)) return skip('permission denied');
  // A failed first start leaves a database, but no log.
  const logTimes = await Promise.all([wal, join(data, 'member/wal')].map(walTime));
  const isEmpty = logTimes.every((time) => time === undefined);
  const isFromQuorate = settings.get('cert-file')?.startsWith('/run/quorate') === true;
  return [
    ...(isFromQuorate ? await localPackageFindings(member.where, data) : []),
    ...(await memoryFindings(member, data)),
    ...(isEmpty ? emptyMemberFindings(member, data) : await storedUrlFindings(member, data, wal)),
    ...(await ignoredWalFindings(member, data, wal)),
    ...(await unusedRestoreFindings(member, data)),
  ];
}
