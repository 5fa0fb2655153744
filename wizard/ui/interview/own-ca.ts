// Checks and imports a CA that the user supplies in the wizard.

import { join } from 'node:path';
import { authorityPublicKey, authorityState, PkiError, validateAuthorityChain } from '#pki';
import { importCa, type SuppliedCa } from '../../certificates/ca.ts';
import { findPlanConflicts, withNeededPeerDomain } from '../../certificates/ca-checks.ts';
import { pkiFolder } from '../../dir/layout.ts';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Hint } from '../../util/errors/hints.ts';
import type { Context } from '../cli/command.ts';
import { readSuppliedCa } from '../cli/commands/cert/supplied-ca.ts';
import type { CaFiles, CheckedCa } from '../cli/prompts/machine-facts.ts';

/** The error's own hint may name options of `cert ca-import`, which `init` lacks. */
function hintForInit({ code, details, hint }: PkiError, { certificate }: CaFiles): Hint | undefined {
  if (code === 'passphrase-needed' && details.secret === 'password')
    return [
      {
        text: 'enter it at a terminal, or first run',
        command: ['cert', 'ca-import', certificate, '--password-env', 'NAME'],
      },
      { text: 'and then omit --ca-cert' },
    ];
  return hint?.replace('--root needs', "the CA certificate's file also needs");
}

/**
 * Opens the user's CA, and checks that it can issue the plan's certificates. Changes nothing.
 * @throws {@link WizardError} `answer-refused` if the CA is unusable, or DIR has a CA already.
 */
export async function checkOwnCa(context: Context, files: CaFiles, plan: Plan): Promise<CheckedCa> {
  const { dir, now } = context;
  if ((await authorityState(join(dir, pkiFolder))).state !== 'absent')
    throw new WizardError('answer-refused', `${dir} has a CA already`, { hint: 'use it, or choose another --dir' });
  try {
    const { certificates, key, passphrase } = await readSuppliedCa(context, files.certificate, files);
    const chain = validateAuthorityChain({ certificates, key: authorityPublicKey(key), now: now() });
    const conflicts = findPlanConflicts(withNeededPeerDomain(plan, chain), dir, chain);
    if (conflicts.length > 0)
      throw new WizardError(
        'answer-refused',
        `this CA can't issue the cluster's certificates: ${conflicts.join('; ')}`,
      );
    return { certificates, key, isEncrypted: passphrase !== undefined };
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    throw new WizardError('answer-refused', error.message, { hint: hintForInit(error, files), cause: error });
  }
}

export async function importChosenCa(context: Context, { certificates, key }: SuppliedCa): Promise<void> {
  const passphrase = await context.passphrases.forNew();
  const checks = { plan: undefined, confirmWarnings: async () => {} };
  for (const note of await importCa(context, { certificates, key, passphrase }, checks))
    context.terminal.say(`note: ${note}`);
}
