// The commands that import a CA, have it signed by an external root CA, or change its passphrase.

import { join } from 'node:path';
import {
  authorityFiles,
  authorityPublicKey,
  authorityState,
  emptyCrlNote,
  isTokenUri,
  pathExists,
  pemOf,
  validateAuthorityChain,
} from '#pki';
import { needsCaImport } from '../../../../artifacts/missing-ca.ts';
import { changeCaPassphrase, createCaCsr, importCa, installCa } from '../../../../certificates/ca.ts';
import { shortLifeWarnings } from '../../../../certificates/ca-checks.ts';
import { importCaHistory } from '../../../../certificates/ca-history.ts';
import { requireAdoptedCa } from '../../../../dir/adopted-ca.ts';
import { isAdopted } from '../../../../dir/adoption.ts';
import { openDirAuthority, withDirLedger } from '../../../../dir/authority.ts';
import { pkiFolder, planFile } from '../../../../dir/layout.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { requireClientCa, tryImportedRevocations } from '../../../../operations/adopt/client-ca.ts';
import { recordClientsNear } from '../../../../operations/adopt/clients.ts';
import { hasCluster, type Plan } from '../../../../plan/plan.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { newPassphraseVariable } from '../../given-secrets.ts';
import { askNewPassphrase, readNewPassphrase } from '../../passphrases.ts';
import type { CommandResult } from '../../result.ts';
import { findPlan, readPlanOrStandalone, requirePlanFile } from '../plan-file.ts';
import { withCaEdits } from './pending-edits.ts';
import { confirmWarnings, readChain, readSuppliedCa } from './supplied-ca.ts';

export async function caImportCommand(context: Context, given: Options<'cert ca-import'>): Promise<CommandResult> {
  const { dir, dirState } = context;
  const folder = join(dir, pkiFolder);
  const { certificates, key, passphrase: own } = await readSuppliedCa(context, given.certificate, given);
  const checks = await checksOf(context, given);
  const { plan } = checks;
  if (plan !== undefined && (await isAdopted(dirState)) && (await needsCaImport(plan, dirState))) {
    validateAuthorityChain({ certificates, key: authorityPublicKey(key), now: context.now() });
    await requireClientCa(openWorkspace(context, plan), { certificates, key }, context.now());
  } else await requireAdoptedCa(dirState, certificates);
  const passphrase = isTokenUri(String(given.key)) ? undefined : (own ?? (await context.passphrases.forNew()));
  const notes = await importCa(context, { certificates, key, passphrase }, checks);
  await warnOfShortLife(context, plan, folder);
  if (await isAdopted(dirState)) await recordClientsNear(dirState, [given.certificate], { ca: pemOf(certificates) });
  const history = checks.plan === undefined ? [] : await importCaHistory(context, checks.plan, given.certificate);
  if (plan !== undefined && (await isAdopted(dirState))) await tryImportedRevocations(openWorkspace(context, plan));
  // Omit the note about an empty revocation list if the ledger has revocations, or if the first deployment will import
  // the list that the adopted members use.
  const keepsCrl =
    (checks.plan?.cluster.run === 'systemd' && (await isAdopted(dirState))) ||
    (await withDirLedger(context, (ledger) => ledger.revocations().size > 0));
  const [{ commonName, notAfter }] = certificates;
  const certificate = join(folder, authorityFiles.certificate);
  const withoutPassphrase = isTokenUri(String(given.key)) ? 'its key stays on the token' : 'its key is not encrypted';
  const storage = passphrase === undefined ? withoutPassphrase : 'its key is encrypted with the passphrase';
  return {
    json: () => ({ certificate, commonName, notAfter, encrypted: passphrase !== undefined }),
    summary: {
      headline: `imported ${commonName}, which expires ${notAfter.toISOString()}; ${storage}`,
      notes: [...notes.filter((note) => !keepsCrl || note !== emptyCrlNote), ...history],
    },
  };
}

export async function caRequestCommand(context: Context): Promise<CommandResult> {
  const { terminal, dir } = context;
  const plan = await readPlanOrStandalone(await withCaEdits(context), false);
  const request = await createCaCsr(context, plan);
  if (!hasCluster(plan)) terminal.say(`note: ${dir} has no cluster yet; for an existing one, use --dir`);
  terminal.next('have it signed as a CA certificate; then', command('cert ca-install CERTIFICATE --root ROOT'));
  return { json: () => ({ request }), text: () => terminal.result(request) };
}

export async function caInstallCommand(context: Context, given: Options<'cert ca-install'>): Promise<CommandResult> {
  const { terminal, dir } = context;
  const certificates = await readChain(given.certificate, given);
  const checks = await checksOf(context, given);
  const { certificate: installed, folder, isSuccessor, notes } = await installCa(context, certificates, checks);
  await warnOfShortLife(context, checks.plan, folder);
  const { commonName, issuer, notAfter } = installed;
  const setUp = (await pathExists(join(dir, planFile))) ? 'apply' : 'init';
  const next = isSuccessor ? 'cert rotate-ca' : setUp;
  const headline = `installed ${commonName}, which was signed by ${issuer} and expires ${notAfter.toISOString()}`;
  terminal.next('to use it', command(next));
  return {
    json: () => ({ certificate: join(folder, authorityFiles.certificate), commonName, notAfter }),
    summary: { headline, notes },
  };
}

async function warnOfShortLife({ terminal, now }: Context, plan: Plan | undefined, folder: string): Promise<void> {
  const ca = await authorityState(folder);
  if (ca.state === 'whole') for (const warning of shortLifeWarnings(plan, ca, now())) terminal.warn(warning);
}

async function checksOf(context: Context, given: Options<'cert ca-import' | 'cert ca-install'>) {
  const plan = await findPlan(await withCaEdits(context)).catch((error: unknown) => {
    if (!(error instanceof WizardError) || error.code !== 'plan-refused') throw error;
    context.terminal.say('warning: the plan is invalid, so the CA is not checked against it');
    return undefined;
  });
  return { plan, confirmWarnings: confirmWarnings(context, given) };
}

export async function certPassphraseCommand(
  context: Context,
  given: Options<'cert passphrase'>,
): Promise<CommandResult> {
  const { terminal, dir } = context;
  await requirePlanFile(context);
  const folder = join(dir, pkiFolder);
  // Checks the old passphrase before asking for a new one.
  await (await openDirAuthority(context)).close();
  const next = await nextOf(context, given);
  await changeCaPassphrase(context, next);
  const key = join(folder, authorityFiles.key);
  const headline =
    next === undefined
      ? `${terminal.path(key)} is not encrypted any more: anyone who can read it can sign certificates`
      : `${terminal.path(key)} is encrypted with the new passphrase; older copies are not`;
  return { json: () => ({ key, encrypted: next !== undefined }), summary: { headline } };
}

async function nextOf(
  { terminal, environment }: Context,
  { remove, newPassphraseFd }: Options<'cert passphrase'>,
): Promise<string | undefined> {
  const next = await readNewPassphrase(newPassphraseFd, environment);
  if (remove === true && next !== undefined)
    throw usageError('--remove and a new passphrase exclude each other', 'use only one of them');
  if (remove === true || next !== undefined) return next;
  if (!terminal.interactive)
    throw usageError(
      'no new passphrase given, and no terminal to ask on',
      `use --new-passphrase-fd N or ${newPassphraseVariable}`,
    );
  const typed = await askNewPassphrase('New passphrase for the CA key');
  if (typed !== '') return typed;
  throw new WizardError('cancelled', 'nothing was changed', { hint: '--remove removes the passphrase' });
}
