// Checks DIR and this machine.

import { readFile, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, dayMs, readCertificate } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { pkiFolder, planFile } from '../dir/layout.ts';
import { readMemberPid } from '../dir/pid-files.ts';
import { startTimeOf } from '../dir/process-identity.ts';
import { readUpkeepResults } from '../dir/upkeep-record.ts';
import { futureBackupHint, futureDatedBackups } from '../members/client/backup-files.ts';
import { unitFolder } from '../members/runtime/host-layout.ts';
import { probeMemberPorts, probePort } from '../members/runtime/ports.ts';
import { stoppedMembers } from '../members/runtime/runtime.ts';
import type { Workspace } from '../members/workspace.ts';
import { serviceName } from '../plan/plan.ts';
import { runsUnattended } from '../plan/validity.ts';
import { command } from '../util/errors/hints.ts';
import { isReadDenied } from '../util/file-access.ts';
import { ignoredModes, ignoresModes } from '../util/file-modes.ts';
import {
  type DoctorCode,
  type DoctorFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
} from './finding.ts';

/** Checks that the ports of stopped members are free. */
export async function portFindings(workspace: Workspace): Promise<DoctorFinding[]> {
  const { plan } = workspace;
  const stopped = await stoppedMembers(workspace);
  const looked = plan.members.map(async (member) => {
    if (!stopped.includes(member.name)) return [];
    const finding = await probeMemberPorts(member, probePort);
    return finding === undefined ? [] : [doctorErrorFinding('port-taken', member.name, finding.what, finding.hint)];
  });
  return (await Promise.all(looked)).flat();
}

/**
 * Finds folders and plans that others can write: they could replace keys, or have the next apply grant them
 * permissions.
 */
export async function writablePathFindings(dir: string): Promise<DoctorFinding[]> {
  const owner = (await stat(dir).catch(() => undefined))?.uid ?? 0;
  const looked = [dir, join(dir, planFile)].map(async (path) => {
    const { mode = 0, uid = owner } = (await stat(path).catch(() => undefined)) ?? {};
    if (uid !== owner && uid !== 0) {
      const what = `it is owned, and writable, by a user other than the owner of ${dir}`;
      return [doctorErrorFinding('writable', path, what, `chown ${owner} ${quoteShellIfNeeded(path)}`)];
    }
    if (!(mode & 0o022)) return [];
    // With the umask of many systems, an editor gives the group write permission. Often the owner is its only member.
    const [found, who] =
      mode & 0o002 ? ([doctorErrorFinding, 'all users'] as const) : ([doctorWarningFinding, 'its group'] as const);
    const what = `${who} can write it (mode ${(mode & 0o777).toString(8)})`;
    return [found('writable', path, what, `chmod go-w ${quoteShellIfNeeded(path)}`)];
  });
  return (await Promise.all(looked)).flat();
}

const modeCodes: readonly DoctorCode[] = ['writable', 'file-writable', 'key-exposed'];

/** Where chmod has no effect, reports that once, instead of every file. */
export function withIgnoredModes(found: readonly DoctorFinding[], dir: string): readonly DoctorFinding[] {
  if (!ignoresModes(dir)) return found;
  return [
    doctorErrorFinding('writable', dir, ignoredModes.what, ignoredModes.hint),
    ...found.filter(({ code }) => !modeCodes.includes(code)),
  ];
}

const roomMin = 0.05;
const roomBytesMin = 512 * 1024 * 1024;

export async function checkDiskSpace(dir: string): Promise<DoctorFinding[]> {
  const found = await statfs(dir).catch(() => undefined);
  if (found === undefined) return [doctorSkippedFinding(dir, 'free disk space', 'its file system does not report it')];
  const left = found.bavail * found.bsize;
  if (left > roomBytesMin && found.bavail > roomMin * found.blocks) return [];
  return [doctorWarningFinding('disk-low', dir, `only ${Math.round(left / 1024 / 1024)} MB of disk space left`)];
}

/** Compares the member's systemd unit on this host with the plan. */
export async function systemdUnitFindings({ plan, dir, runtime }: Workspace): Promise<DoctorFinding[]> {
  const installed = `${unitFolder}/${serviceName(plan.cluster)}.service`;
  if (isReadDenied(installed))
    return [doctorSkippedFinding(installed, 'comparison with the plan', 'permission denied')];
  const text = await readFile(installed, 'utf8').catch(() => undefined);
  if (text === undefined) return [];
  const units = plan.members
    .flatMap((member) => runtime.layout.files(member, dir))
    .filter(({ path }) => path.endsWith(installed));
  const [unit] = units;
  if (unit === undefined || units.some(({ content }) => content === text)) return [];
  const hint = `copy ${join(dir, unit.path)} there, then systemctl daemon-reload`;
  return [doctorWarningFinding('unit-differs', installed, 'differs from the unit of the plan', hint)];
}

/** Finds etcd members started before their CA file changed: etcd reads it only at startup (etcd#11555). */
export async function staleCaFindings({ plan, dir, runtime, engine }: Workspace): Promise<DoctorFinding[]> {
  if (engine.reloadsCa) return [];
  const looked = plan.members.map(async (member) => {
    const pid = await readMemberPid(dir, member.name);
    const started = pid === undefined ? undefined : startTimeOf(pid);
    const path = runtime.layout.settings(member, dir).ETCD_TRUSTED_CA_FILE ?? '';
    const changed = (await stat(path).catch(() => undefined))?.mtime;
    if (pid !== undefined && (started === undefined || changed === undefined))
      return [
        doctorSkippedFinding(
          member.name,
          'whether it has read its current CA file',
          'its start time or that file is unreadable',
        ),
      ];
    if (started === undefined || changed === undefined || changed <= started) return [];
    const hint = `${command('up')} restarts one member at a time`;
    return [doctorWarningFinding('authority-unread', member.name, `started before ${path} changed`, hint)];
  });
  return (await Promise.all(looked)).flat();
}

export const futureBackupFindings = async ({ plan, dir, now }: Workspace): Promise<DoctorFinding[]> =>
  (await futureDatedBackups(plan, dir, now())).map(({ path }) =>
    doctorWarningFinding('backup-in-future', path, 'this backup is dated in the future', futureBackupHint(path)),
  );

/** A cluster younger than this may be a trial, which needs no upkeep. */
const trialMs = 7 * dayMs;

/** Checks that `quorate upkeep` has ever run. */
export async function upkeepFindings({ plan, dir, dirState, now }: Workspace): Promise<DoctorFinding[]> {
  if (runsUnattended(plan) || Object.keys(await readUpkeepResults(dirState)).length > 0) return [];
  const made = await readCertificate(join(dir, pkiFolder, authorityFiles.certificate)).catch(() => undefined);
  if (made === undefined || now().getTime() - made.notBefore.getTime() < trialMs) return [];
  return [doctorInfoFinding('upkeep-absent', 'upkeep', 'quorate upkeep has never run', command('upkeep --install'))];
}
