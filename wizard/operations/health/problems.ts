// Builds the list of problems that `status`, `doctor` and the menu all show. Pure.

import { basename, join } from 'node:path';
import { needsRenewal } from '../../certificates/due.ts';
import { revokedServerFindings, withExpiryFindings } from '../../doctor/expiry.ts';
import {
  type DoctorCode,
  type DoctorFinding,
  dedupeAndSortFindings,
  doctorAdvisoryFinding,
  doctorErrorFinding,
  findingKey,
} from '../../doctor/finding.ts';
import { rotationFindings } from '../../doctor/rotation.ts';
import { runtimeFor } from '../../members/runtime/runtimes.ts';
import { accessProblems } from './access.ts';
import { editProblems, pendingEditProblems, withEditHints } from './edits.ts';
import { fileProblems } from './files.ts';
import { type Health, ifReadable } from './health.ts';
import { hostProblems, memberProblems } from './members.ts';
import { nodeVersionProblems } from './node-versions.ts';
import { requestFindings } from './requests.ts';
import { revocationProblems } from './revocations.ts';
import { serviceFindings } from './services.ts';
import { withUnfinishedUpgrade } from './upgrade.ts';
import { upkeepProblems } from './upkeep.ts';
import { versionProblems } from './versions.ts';

/** Returns all findings: errors first, then warnings, then notes. */
export function findProblems(health: Health, now: Date): readonly DoctorFinding[] {
  const { dir, rotation, examination = [] } = health;
  const files = ifReadable(health.files);
  const quick = [
    ...unreadableProblems(health),
    ...memberProblems(health),
    ...versionProblems(health),
    ...pendingEditProblems(health),
    ...editProblems(health),
    ...(files === undefined ? [] : fileProblems(files, dir, pathsReportedElsewhere(health))),
    ...hostProblems(health),
    ...accessProblems(health),
    ...revocationProblems(health),
    ...revokedServerFindings(health.inventory, examination),
    ...requestFindings(ifReadable(health.cluster)?.waitingRequests ?? []),
    ...rotationFindings(rotation.stage, rotation.replacesKeys),
    ...upkeepProblems(health, now),
    ...serviceFindings(health, health.services, health.lastBackup),
    ...nodeVersionProblems(health),
  ];
  const all = withExpiryFindings(
    withExamination(withUnfinishedUpgrade(quick, health), examination),
    health.inventory,
    dir,
    now,
  );
  const causes = withClockProblem(withRenewalFirst(all, health), health, now);
  return dedupeAndSortFindings(withOutdatedDir(withEditHints(causes, health), health));
}

/** The certificates and data folders that `apply` would write, but for which there is a more precise finding. */
function pathsReportedElsewhere({ plan, dir, cluster, inventory, examination = [] }: Health): ReadonlySet<string> {
  const isClockBehind = inventory[0]?.standing === 'not-yet-valid';
  const invalid = inventory.filter((entry) => needsRenewal(entry) || isClockBehind);
  const members = ifReadable(cluster)?.report.members ?? [];
  const sound = members.filter(({ reason }) => reason === undefined).map(({ name }) => name);
  const dataFolders = sound.length < members.length ? runtimeFor(plan).layout.dataFolders() : [];
  const paths = [
    ...invalid.map(({ where }) => where),
    ...dataFolders.filter((path) => !sound.includes(basename(path))),
  ];
  return new Set([...examination.map(({ where }) => where), ...paths.map((path) => join(dir, path))]);
}

function unreadableProblems({ files, missingUsers, cluster }: Health): DoctorFinding[] {
  // If root's client kit is not written yet, that is already reported as a missing file, so skip the cluster's error.
  const awaitsApply = 'steps' in files && files.steps.length > 0;
  return [files, missingUsers, ...(awaitsApply ? [] : [cluster])].flatMap((each) =>
    'error' in each ? doctorErrorFinding('authority-unreadable', 'DIR', each.error.message, each.error.hint) : [],
  );
}

/** Merges the findings of the quick checks and the full examination, and drops duplicates. */
function withExamination(quick: readonly DoctorFinding[], examination: readonly DoctorFinding[]): DoctorFinding[] {
  // The examination reports each unreachable port, which replaces the quick finding for the whole member.
  const isUnreachable = ({ code }: DoctorFinding): boolean => code === 'unreachable';
  const kept = examination.some(isUnreachable) ? quick.filter((each) => !isUnreachable(each)) : quick;
  const known = new Set(kept.map(findingKey));
  return [...kept, ...examination.filter((each) => !known.has(findingKey(each)))];
}

/**
 * Reduces the hints for expired certificates to the one command that renews them all. Nothing is told to start while
 * its certificate has expired, because that would be refused.
 */
function withRenewalFirst(found: readonly DoctorFinding[], { inventory }: Health): readonly DoctorFinding[] {
  const expired = inventory.filter(({ standing }) => standing === 'expired');
  const portalCa = expired.find(({ kind }) => kind === 'portal-ca');
  const hasExpiredMember = expired.some(({ kind, member }) => kind === 'file' && member !== undefined);
  return found.map((each) => {
    const { hint, command, ...withoutHint } = each;
    const words = command?.join(' ');
    if (words === 'up --detach' && hasExpiredMember) return withoutHint;
    if (portalCa === undefined) return each;
    if (words === 'portal --detach') return withoutHint;
    // `cert renew` does not renew the portal's CA, whereas `apply` renews everything.
    const isRenewal = words === 'cert renew' || hint === portalCa.next;
    return isRenewal ? { ...each, hint: portalCa.next, command: ['apply'] } : each;
  });
}

const causedByClock: readonly DoctorCode[] = [
  'not-yet-valid',
  'clock-differs',
  'store-unreachable',
  'store-unreadable',
  'unreachable',
  'handshake-failed',
];

/**
 * If this machine's clock is before the start of the CA's validity, every certificate seems not yet valid. This
 * replaces the resulting findings with one about the clock.
 */
function withClockProblem(
  found: readonly DoctorFinding[],
  { inventory, dir }: Health,
  now: Date,
): readonly DoctorFinding[] {
  const [ca] = inventory;
  if (ca?.certificate === undefined || now >= ca.certificate.notBefore) return found;
  const what = `CA: not valid before ${ca.certificate.notBefore.toISOString()}`;
  const hint = 'set the clock of this machine: timedatectl set-ntp true';
  return [
    doctorErrorFinding('not-yet-valid', join(dir, ca.where), what, hint),
    ...found.filter(({ code }) => !causedByClock.includes(code)),
  ];
}

const comparedWithDir: readonly DoctorCode[] = [
  'access-differs',
  'certificate-without-user',
  'control-plane-outdated',
  'edit-pending',
  'edit-refused',
  'file-differs',
  'host-outdated',
  'members-differ',
  'recovery-unfinished',
  'rotation-unfinished',
  'upgrade-unfinished',
  'user-without-certificate',
  'users-unplanned',
];

/**
 * If another administrator has a newer copy of DIR, reports that and replaces the hints that rely on this copy.
 * Following those hints would undo the other administrator's change.
 */
function withOutdatedDir(found: readonly DoctorFinding[], { outdated }: Health): readonly DoctorFinding[] {
  if (outdated === undefined) return found;
  const { what, hint } = outdated;
  return [
    doctorAdvisoryFinding('dir-outdated', 'DIR', what, hint),
    ...found.map((each) => (comparedWithDir.includes(each.code) ? { ...each, hint, command: undefined } : each)),
  ];
}
