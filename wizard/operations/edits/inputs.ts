// Finds edits that would stop the file phase halfway, because an input file is missing or a certificate may not be
// issued.

import { join, resolve } from 'node:path';
import { authorityState, constraintFindings, fitToConstraints, pathExists } from '#pki';
import { findExistingPortalFolder } from '../../access/records/existing-portal.ts';
import type { ApplyStep } from '../../artifacts/apply.ts';
import { refuseUnenforcedDates } from '../../artifacts/end-dates.ts';
import { requestMissing } from '../../artifacts/kinds/certificate.ts';
import { checkKeyPair } from '../../artifacts/kinds/copy.ts';
import { requirePeerDomainKept } from '../../artifacts/members.ts';
import { readPortalFile } from '../../artifacts/portal.ts';
import { pkiFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { PortalSettings } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Change } from './change.ts';
import { refusedChange } from './change.ts';

const refusalOf = (field: string, { message, hint = '' }: WizardError): Change[] => [
  refusedChange(field, message, hint),
];

/** Runs one of the file phase's checks in advance, and turns its error into a refusal of `field`. */
async function refuseUnless(field: string, check: () => Promise<void>): Promise<Change[]> {
  try {
    await check();
    return [];
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    return refusalOf(field, error);
  }
}

async function findUnusableInput(dir: string, { artifact }: ApplyStep): Promise<Change[]> {
  if (artifact.kind === 'certificate' && !(await pathExists(join(dir, artifact.csrPath)))) {
    const user = artifact.request.commonName;
    return refusalOf(`key of user ${user}`, requestMissing(user, join(dir, artifact.csrPath)));
  }
  if (artifact.kind !== 'copy' || artifact.keyPair === undefined) return [];
  const { path, keyPair } = artifact;
  const field = path === keyPair.key.path ? 'portal.key' : 'portal.certificate';
  return refuseUnless(field, () => checkKeyPair(dir, keyPair));
}

async function findForbiddenNames(dir: string, steps: readonly ApplyStep[]): Promise<Change[]> {
  const ca = await authorityState(join(dir, pkiFolder));
  if (ca.state !== 'whole') return [];
  return steps.flatMap(({ artifact }) => {
    if (!('request' in artifact)) return [];
    const findings = constraintFindings(fitToConstraints(artifact.request, ca), ca);
    return findings.map(({ reason, hint = '' }) => refusedChange(artifact.title, reason, hint));
  });
}

/** Maps plan fields to the paths of the files that are copied into the portal's folder. */
const originalsOf = ({ certificate, key, signIn, jobs = [] }: Partial<PortalSettings> = {}) => ({
  'portal.certificate': certificate,
  'portal.key': key,
  'portal.signIn.secretFile': signIn?.secretFile,
  'portal.signIn.caFile': signIn?.caFile,
  ...Object.fromEntries(jobs.map(({ caFile }, at) => [`portal.jobs[${at}].caFile`, caFile])),
});

/**
 * Refuses a new path in the portal's settings if its file is missing, because the portal would keep the previous file.
 * A file that was already copied may be deleted.
 */
async function findMissingOriginals({ plan, dir }: Workspace): Promise<Change[]> {
  if (plan.portal === undefined) return [];
  const folder = await findExistingPortalFolder(plan, dir);
  const written = folder === undefined ? undefined : await readPortalFile(folder).catch(() => undefined);
  const copied = Object.values(originalsOf(written));
  const missing = await mapConcurrent(Object.entries(originalsOf(plan.portal)), async ([field, path]) => {
    if (path === undefined || copied.includes(path) || (await pathExists(resolve(dir, path)))) return [];
    return [
      refusedChange(field, `there is no file ${resolve(dir, path)}`, 'create it, or correct the path in the plan'),
    ];
  });
  return missing.flat();
}

/**
 * Lists the edits that the file phase could not complete.
 * @param steps - The pending steps for DIR's files.
 */
export async function findRefusedInputs(workspace: Workspace, steps: readonly ApplyStep[]): Promise<readonly Change[]> {
  const { dir } = workspace;
  const ofDates = await refuseUnless('access.users', () => refuseUnenforcedDates(workspace));
  if (steps.length === 0) return ofDates;
  return [
    ...ofDates,
    ...(await refuseUnless('pki.peerDomain', () => requirePeerDomainKept(workspace))),
    ...(await findForbiddenNames(dir, steps)),
    ...(await findMissingOriginals(workspace)),
    ...(await mapConcurrent(steps, (step) => findUnusableInput(dir, step))).flat(),
  ];
}
