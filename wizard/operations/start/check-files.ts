// Checks the files in DIR that members need, before they are started.

import { access } from 'node:fs/promises';
import { join } from 'node:path';
import { authorityFiles, type BundlePaths, type Finding, inspectKeyPair, pathExists } from '#pki';
import { plannedCertificates } from '../../certificates/planned.ts';
import { memberFiles, memberFolder, membersFolder, pkiFolder } from '../../dir/layout.ts';
import { ownerHint } from '../../dir/ownership.ts';
import { engineFor } from '../../members/engine/engines.ts';
import { requirePeerDomainApplied } from '../../members/runtime/peer-domain.ts';
import type { Plan } from '../../plan/plan.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';

function pairsOf(plan: Plan, dir: string): readonly BundlePaths[] {
  const all = plannedCertificates(plan, dir);
  const members = all.filter(({ use }) => use !== 'client');
  const [server] = members;
  const kit = all.find(({ name }) => name === rootUserAndRole);
  // Root and the members have to trust each other's CA.
  return server === undefined || kit === undefined
    ? members
    : [...members, { ...kit, ca: server.ca }, { ...server, ca: kit.ca }];
}

const faultsOf = async ({ certificate, key = '', ca }: BundlePaths, now: Date): Promise<readonly Finding[]> =>
  (await inspectKeyPair({ certificate, key, ca, now })).filter(({ severity }) => severity === 'error');

/** The faults that `apply` can't fix. Their own hints replace the advice to run it. */
const beyondApply = new Set<Finding['code']>(['authority-expired', 'not-yet-valid', 'key-unreadable']);

const maxFaultsShown = 5;

function notApplied(dir: string): WizardError {
  const hint = `${command('apply')} creates them`;
  return new WizardError('files-refused', `${dir} has no certificates yet`, { dir, hint });
}

const faultText = ({ path, message }: Finding): string => (message.includes(path) ? message : `${path}: ${message}`);

/**
 * Checks that every certificate needed to start and bootstrap the cluster is complete, from the same CA, and valid now.
 */
export async function checkTlsFilesBeforeStart(plan: Plan, dir: string, now: Date): Promise<void> {
  const found = (await Promise.all(pairsOf(plan, dir).map((pair) => faultsOf(pair, now)))).flat();
  const faults = [...new Map(found.map((fault) => [faultText(fault), fault])).values()];
  if (faults.length > 0) {
    if (!(await pathExists(join(dir, membersFolder)))) throw notApplied(dir);
    const more = faults.length - maxFaultsShown;
    const what = [...faults.slice(0, maxFaultsShown).map(faultText), ...(more > 0 ? [`and ${more} more`] : [])].join(
      '\n  ',
    );
    const own = faults.find(({ code }) => beyondApply.has(code))?.hint;
    throw new WizardError(
      'files-refused',
      faults.length === 1 ? what : `${faults.length} certificates or keys can't be used:\n  ${what}`,
      { faults, hint: (await ownerHint(dir)) ?? own ?? applyHint(dir) },
    );
  }
  await requirePeerDomainApplied(plan, dir);
  if (engineFor(plan).readsInitialAccess) await checkAccessFiles(plan, dir);
}

async function checkAccessFiles({ members }: Plan, dir: string): Promise<void> {
  for (const { name } of members) {
    const path = join(dir, memberFolder(name), memberFiles.access);
    await access(path).catch((cause: Error) => {
      throw new WizardError('files-refused', `the initial users and roles of ${name} are missing: ${path}`, {
        path,
        cause,
        hint: applyHint(dir),
      });
    });
  }
}

const applyHint = (dir: string): string => {
  const authority = join(dir, pkiFolder, authorityFiles.certificate);
  return `${command('apply')} creates missing files and renews expired certificates, with the CA ${authority}`;
};
