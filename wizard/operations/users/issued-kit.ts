// Finds a user's client kit in DIR, for commands that hand it out.

import { join } from 'node:path';
import { inspectCertificate, pathExists } from '#pki';
import { openHistoryFile } from '../../access/history/file.ts';
import { summarizeHistory } from '../../access/history/log.ts';
import { authDisabledError, findWithheldKits } from '../../artifacts/withheld-kits.ts';
import { kitFiles, kitFolder } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { findUser, type User } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { hasRevokedKit } from '../credentials/certificates.ts';
import { invalidAnswerError, requireUser } from './refusals.ts';

export interface IssuedKit {
  readonly user: User;
  readonly folder: string;
}

async function getsKitsFromPortal({ plan, dir }: Workspace, name: string): Promise<boolean> {
  const planned = findUser(plan, name);
  if (planned !== undefined) return planned.key === 'portal';
  return summarizeHistory(await openHistoryFile(dir).read()).users.get(name)?.claim?.account !== undefined;
}

/** Says why a user could not connect with their kit in DIR. Undefined if it is intact, or has no certificate. */
export async function findKitFault(
  { dir, now }: Workspace,
  user: Pick<User, 'name' | 'key'>,
): Promise<string | undefined> {
  const [certificate, key, ca] = (['certificate', 'key', 'ca'] as const).map((file) =>
    join(dir, kitFiles(user.name)[file]),
  );
  if (certificate === undefined || !(await pathExists(certificate))) return undefined;
  const findings = await inspectCertificate({ certificate, ...(user.key === undefined && { key }), ca, now: now() });
  const error = findings.find(({ severity }) => severity === 'error');
  return error && `the kit of ${user.name} does not work: ${error.message}`;
}

/** @throws {@link WizardError} `answer-refused` unless DIR has a kit of this user that is intact and not revoked. */
export async function requireIssuedKit(workspace: Workspace, name: string): Promise<IssuedKit> {
  const { plan, dir, dirState } = workspace;
  if (await getsKitsFromPortal(workspace, name))
    throw invalidAnswerError(
      `${name} gets kits from the portal, and only their devices have the keys`,
      `for another device: ${command('invite', name)}`,
    );
  const user = requireUser(plan, name);
  if (!(await pathExists(join(dir, kitFiles(name).certificate)))) {
    if ((await findWithheldKits(plan, dirState)).includes(name)) throw authDisabledError([name]);
    const creation = user.key === 'existing' ? command('user add', name, '--role', 'ROLE') : command('apply');
    throw invalidAnswerError(`${name} has no client kit`, `to create one: ${creation}`);
  }
  if (await hasRevokedKit(dir, name))
    throw invalidAnswerError(`the certificate of ${name} is revoked`, `for a new kit: ${command('user reset', name)}`);
  const fault = await findKitFault(workspace, user);
  if (fault !== undefined) throw invalidAnswerError(fault, `${command('doctor')} has the remedy`);
  return { user, folder: join(dir, kitFolder(name)) };
}
