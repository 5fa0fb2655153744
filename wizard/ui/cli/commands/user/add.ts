import { resolve } from 'node:path';
import { verificationsJson } from '../../../../access/probes/verification.ts';
import { reopenWorkspace } from '../../../../members/workspace.ts';
import { addUsers, verifyAddedUsers } from '../../../../operations/users/add.ts';
import { command } from '../../../../util/errors/hints.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { readPasswordOfNewUser } from '../../given-password.ts';
import type { CommandResult } from '../../result.ts';
import { shorteningPrompt } from '../resulting-access.ts';
import { addedJson, summarizeAdded } from './added.ts';
import {
  kitPathsOf,
  type Packs,
  packKits,
  requireNewFiles,
  sayPassphrases,
  suggestHandOut,
  withoutEarlierPacks,
} from './hand-out.ts';
import { parseRequest, refuseMixedOptions } from './requested-access.ts';

export async function userAddCommand(context: Context, given: Options<'user add'>): Promise<CommandResult> {
  const { terminal } = context;
  refuseMixedOptions(given);
  if (given.csr !== undefined) {
    const { approveFile } = await import('./approve.ts');
    return approveFile(context, { ...given, file: given.csr });
  }
  const { names, request, skipped, onlyPacks } = await parseRequest(context, given);
  for (const { name, reason } of skipped) terminal.warn(`skipped: ${name} ${reason}`);
  if (skipped.length > 0)
    terminal.hint(
      `to add or change such a user: ${command('user add NAME --role ROLE')}, or ${command('user grant NAME ROLE')}`,
    );
  if (names.length === 0)
    return { json: () => ({ users: [], skipped }), summary: { headline: 'no user was added', isDone: false } };
  const isAlone = names.length === 1 && given.from === undefined;
  const before = await reopenWorkspace(context);
  const allPacks = packsOf(names, given.pack, isAlone);
  const packs = given.from === undefined ? allPacks : await withoutEarlierPacks(before, allPacks);
  await requireNewFiles(packs.values(), '--pack');
  const password = given.passwordStdin === true ? await readPasswordOfNewUser(context, names) : given.password === true;
  terminal.holdMessages();
  const result = await addUsers(
    before,
    { ...request, password },
    {
      names,
      needsKit: packs.size > 0 ? 'add --before-auth' : undefined,
      confirmShortening: shorteningPrompt(context, given),
    },
  );
  const { added, difference } = result;
  const verifications = await verifyAddedUsers(result);
  const passphrases = await packKits(context, packs);
  const packed = { headline: `packed the ${isAlone ? 'kit' : 'kits'} of ${formatNames(names)}` };
  return {
    json: () => ({
      users: added.map((one) => ({
        ...addedJson(result, one),
        packed: packs.get(one.user.name),
        passphrase: passphrases.get(one.user.name),
      })),
      skipped,
      difference,
      verifications: verificationsJson(verifications),
    }),
    text() {
      for (const path of [...packs.values(), ...kitPathsOf(result)]) terminal.resultForScripts(path);
    },
    summary: await summarizeAdded(context, result, verifications, onlyPacks ? packed : undefined),
    async afterwards() {
      sayPassphrases(context, passphrases);
      if (given.json !== true) await suggestHandOut(context, result, packs);
    },
  };
}

/** Returns the paths of the packed kits. `--pack` names a file for one user, and otherwise a folder. */
function packsOf(names: readonly string[], pack: string | undefined, isAlone: boolean): Packs {
  if (pack === undefined) return new Map();
  return new Map(names.map((name) => [name, isAlone ? resolve(pack) : resolve(pack, `${name}.kit`)]));
}
