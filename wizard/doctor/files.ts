// Compares DIR with its plan, and checks this machine.

import { readFile, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, dayMs, readCertificate } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { type ApplyStep, computePendingChanges } from '../apply/apply.js';
import { filesBeforeDirMove } from '../artifacts/own-paths.js';
import { engineFor } from '../engine/engines.js';
import type { Plan } from '../plan/plan.js';
import { clientUrl, serviceName } from '../plan/plan.js';
import { unitFolder } from '../runtime/host-layout.js';
import { probeMemberPorts, probePort } from '../runtime/ports.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { futureBackupHint, futureDatedBackups } from '../store/backup-files.js';
import { outdatedControlPlaneHosts } from '../workspace/control-plane.js';
import { pkiFolder, planFile } from '../workspace/layout.js';
import { readMemberPid } from '../workspace/pid-files.js';
import { startTimeOf } from '../workspace/process-identity.js';
import { overdueTasks, readUpkeepResults } from '../workspace/upkeep-record.js';
import { type DoctorFinding, doctorErrorFinding, doctorInfoFinding, doctorWarningFinding } from './finding.js';

/** Certificates and keys are checked by `cert verify`, in more detail. */
const checkedElsewhere: readonly ApplyStep['artifact']['kind'][] = ['authority', 'key-pair', 'certificate'];

export async function driftFindings(plan: Plan, dir: string, flag: string, now: Date): Promise<DoctorFinding[]> {
  const { steps } = await computePendingChanges(plan, dir, now);
  const before = await filesBeforeDirMove(plan, dir);
  const isMoved = ({ artifact, action }: ApplyStep): boolean =>
    action !== 'restrict' && before?.paths.has(artifact.path) === true;
  const drift = steps
    .filter(
      ({ artifact, action }) =>
        !checkedElsewhere.includes(artifact.kind) || (artifact.kind === 'authority' && action === 'restrict'),
    )
    .filter((step) => !isMoved(step))
    .map(({ action, artifact, because }) => {
      const where = join(dir, artifact.path);
      const code = action === 'restrict' ? 'mode-differs' : 'file-differs';
      const what = because === '' ? 'missing' : because;
      const found = doctorWarningFinding(code, where, what, `quorate apply${flag}`);
      return action === 'remove' ? found : { ...found, fixedByApply: true as const };
    });
  if (before === undefined || !steps.some(isMoved)) return drift;
  const what = `moved from ${before.dir}, and its files still refer to that folder`;
  const command = runtimeFor(plan).texts.afterMove;
  const moved = doctorWarningFinding('folder-moved', dir, what, command ?? `quorate apply${flag}`);
  return [command === undefined ? { ...moved, fixedByApply: true } : moved, ...drift];
}

/** Finds hosts that lack changes. Until a host has the revocation list, its member accepts revoked certificates. */
export async function pendingChangeFindings(plan: Plan, dir: string, flag: string): Promise<DoctorFinding[]> {
  return (await runtimeFor(plan).driver.pendingChanges(dir)).map(({ member, scope }) =>
    scope === 'certificates'
      ? doctorErrorFinding(
          'host-outdated',
          member,
          'its host lacks certificates or the revocation list',
          `quorate deploy --certificates${flag}`,
        )
      : doctorWarningFinding('host-outdated', member, 'its host lacks changed settings', `quorate deploy${flag}`),
  );
}

/** Finds API servers that lack the files in DIR/kubeadm. */
export async function controlPlaneFindings(plan: Plan, dir: string, flag: string): Promise<DoctorFinding[]> {
  return (await outdatedControlPlaneHosts(plan, dir)).map((host) =>
    doctorWarningFinding(
      'control-plane-outdated',
      host,
      'it lacks the current files of the API server',
      `quorate kubeadm --yes${flag}`,
    ),
  );
}

/** Checks that the ports of stopped members are free. */
export async function portFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  const stopped = await runtimeFor(plan).driver.stoppedMembers(dir);
  const looked = plan.members.map(async (member) => {
    if (!stopped.includes(member.name)) return [];
    const finding = await probeMemberPorts(member, probePort);
    return finding === undefined ? [] : [doctorErrorFinding('port-taken', member.name, finding.what, finding.hint)];
  });
  return (await Promise.all(looked)).flat();
}

/**
 * Finds members that are down or don't take part, if their data or logs tell the reason.
 * @param healthy endpoints of members that know a leader
 */
export async function memberFaultFindings(
  plan: Plan,
  dir: string,
  healthy: readonly string[] = [],
): Promise<DoctorFinding[]> {
  const silent = plan.members.filter((member) => !healthy.includes(clientUrl(member)));
  return (await runtimeFor(plan).driver.diagnose(dir, silent)).map(({ name, why, next }) =>
    doctorErrorFinding('member-broken', name, why, next),
  );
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

const roomMin = 0.05;
const roomBytesMin = 512 * 1024 * 1024;

export async function checkDiskSpace(dir: string): Promise<DoctorFinding[]> {
  const found = await statfs(dir).catch(() => undefined);
  if (found === undefined) return [];
  const left = found.bavail * found.bsize;
  if (left > roomBytesMin && found.bavail > roomMin * found.blocks) return [];
  return [doctorWarningFinding('disk-low', dir, `only ${Math.round(left / 1024 / 1024)} MB of disk space left`)];
}

/** Compares the member's systemd unit on this host with the plan. */
export async function systemdUnitFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  const installed = `${unitFolder}/${serviceName(plan.cluster)}.service`;
  const text = await readFile(installed, 'utf8').catch(() => undefined);
  if (text === undefined) return [];
  const units = plan.members
    .flatMap((member) => runtimeFor(plan).layout.files(member, dir))
    .filter(({ path }) => path.endsWith(installed));
  const [unit] = units;
  if (unit === undefined || units.some(({ content }) => content === text)) return [];
  const hint = `copy ${join(dir, unit.path)} there, then systemctl daemon-reload`;
  return [doctorWarningFinding('unit-differs', installed, 'differs from the unit of the plan', hint)];
}

/** Finds etcd members started before their CA file changed: etcd reads it only at startup (etcd#11555). */
export async function staleCaFindings(plan: Plan, dir: string): Promise<DoctorFinding[]> {
  if (engineFor(plan).reloadsCa) return [];
  const looked = plan.members.map(async (member) => {
    const pid = await readMemberPid(dir, member.name);
    const started = pid === undefined ? undefined : startTimeOf(pid);
    const path = runtimeFor(plan).layout.settings(member, dir).ETCD_TRUSTED_CA_FILE ?? '';
    const changed = (await stat(path).catch(() => undefined))?.mtime;
    if (started === undefined || changed === undefined || changed <= started) return [];
    const hint = 'quorate up restarts one member at a time';
    return [doctorWarningFinding('authority-unread', member.name, `started before ${path} changed`, hint)];
  });
  return (await Promise.all(looked)).flat();
}

export const futureBackupFindings = async (plan: Plan, dir: string, now: Date): Promise<DoctorFinding[]> =>
  (await futureDatedBackups(plan, dir, now)).map(({ path }) =>
    doctorWarningFinding('backup-in-future', path, 'this backup is dated in the future', futureBackupHint(path)),
  );

/** A cluster younger than this may be a trial, which needs no upkeep. */
const trialMs = 7 * dayMs;

/** Checks that `quorate upkeep` runs and succeeds. */
export async function upkeepFindings(plan: Plan, dir: string, flag: string, now: Date): Promise<DoctorFinding[]> {
  if (Object.keys(await readUpkeepResults(dir)).length > 0)
    return (await overdueTasks(plan, dir, now)).map((late) =>
      doctorWarningFinding(
        'upkeep-late',
        'upkeep',
        late,
        `quorate upkeep${flag}; quorate upkeep --install${flag} repeats it`,
      ),
    );
  const made = await readCertificate(join(dir, pkiFolder, authorityFiles.certificate)).catch(() => undefined);
  if (made === undefined || now.getTime() - made.notBefore.getTime() < trialMs) return [];
  return [
    doctorInfoFinding('upkeep-absent', 'upkeep', 'quorate upkeep has never run', `quorate upkeep --install${flag}`),
  ];
}
