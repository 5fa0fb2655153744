import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { readTextIfPresent } from '#pki';
import { synchronizePortal } from '../../../../access/records/synchronize.ts';
import { kitFiles, kitFolder } from '../../../../dir/layout.ts';
import { type PortalAddress, parsePortalAddress } from '../../../../operations/portal/contact.ts';
import { verifyKeyPossession } from '../../../../operations/users/approve.ts';
import { requireUser } from '../../../../operations/users/refusals.ts';
import { isReloadDue, runReloadCommand, saveReloadCommand } from '../../../../portal/client/reload.ts';
import { readKitPortal, renewalTimeOf, renewKit } from '../../../../portal/client/renew.ts';
import { type ExitCode, exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { printResult } from '../../result.ts';
import { renewInDir } from '../cert/renew.ts';
import { withSteps } from '../inner-steps.ts';
import { readPlan } from '../plan-file.ts';

/** Runs `quorate user renew`. The argument is a user in DIR, or the folder of a kit that came from a portal. */
export async function userRenewCommand(context: Context, given: Options<'user renew'>): Promise<ExitCode> {
  const { terminal, dir, dirState } = context;
  const folder = resolve(given.name);
  const portal = await readKitPortal(folder);
  if (portal !== undefined) return renewPortalKit(context, given, folder, portal);
  if ((given.watch ?? given.reload ?? given.portal) !== undefined)
    throw usageError(
      `${folder} is not a client kit from a portal`,
      'use the folder that quorate join or the portal created',
    );
  const plan = await readPlan(context);
  const isOfPortal = plan.access.users.some(({ name, key }) => name === given.name && key === 'portal');
  if (
    isOfPortal ||
    (await synchronizePortal(plan, dirState, context.now())).store?.people.some(({ name }) => name === given.name)
  )
    throw usageError(
      `${given.name} gets certificates from the portal, and renews them with sh renew.sh in the kit's folder`,
      `${command('device list')} shows the last renewal; an expired kit needs a new invitation or sign-in`,
    );
  const { name, application } = requireUser(plan, given.name);
  const request = resolveOptionalPath(given.request);
  if (request !== undefined) await verifyKeyPossession(dir, name, request);
  const keyFile = join(dir, kitFiles(name).key);
  const oldKey = await readTextIfPresent(keyFile);
  // Only this form of the command changes DIR, so the catalogue can't declare it.
  const renew = async (inner: Context): Promise<ExitCode> =>
    printResult(terminal, given, (await renewInDir(inner, { names: [name], days: given.days })).result);
  const call = { name: 'user renew', changesDir: true, skipsRootKit: true };
  const code = await withSteps(context, call, renew);
  if (code !== exitCodes.done) return code;
  const hasNewKey = oldKey !== (await readTextIfPresent(keyFile));
  const renewed = application === undefined && !hasNewKey ? kitFiles(name).certificate : kitFolder(name);
  terminal.next(
    `send ${terminal.path(join(dir, renewed))} to the user; ${hasNewKey ? 'it has a new key' : 'the key stays the same'}`,
  );
  return exitCodes.done;
}

async function renewPortalKit(
  context: Context,
  given: Options<'user renew'>,
  folder: string,
  portal: PortalAddress,
): Promise<ExitCode> {
  if ((given.days ?? given.request) !== undefined)
    throw usageError('--days and --request have no effect on a kit from a portal', 'omit them');
  const target = given.portal === undefined ? portal : parsePortalAddress(given.portal);
  if (target === undefined) throw usageError('--portal is not the address of a portal', 'it begins with https://');
  if (given.reload !== undefined) await saveReloadCommand(folder, given.reload);
  await (given.watch === true ? keepRenewed : renewOnce)(context, folder, target);
  return exitCodes.done;
}

async function renewOnce({ terminal }: Context, folder: string, portal: PortalAddress): Promise<void> {
  const { notAfter, access } = await renewKit(folder, portal);
  terminal.done(`${folder} is valid until ${notAfter.toISOString()}`);
  for (const line of access) terminal.say(`  ${line.replace(/\p{C}/gu, '')}`);
  await runReloadCommand(folder);
}

const hourMs = 3_600_000;

/** Checks every hour whether the kit is due and renews it, until a signal is received. */
async function keepRenewed(context: Context, folder: string, portal: PortalAddress): Promise<void> {
  const { signal } = context;
  do {
    await renewIfDue(context, folder, portal).catch((error: unknown) => announceRetry(context, error));
    await delay(hourMs, undefined, { signal }).catch(() => undefined);
  } while (!signal.aborted);
}

async function renewIfDue(context: Context, folder: string, portal: PortalAddress): Promise<void> {
  if ((await renewalTimeOf(folder)) <= context.now()) await renewOnce(context, folder, portal);
  else if (await isReloadDue(folder)) await runReloadCommand(folder);
}

/**
 * Reports a retry for errors that may be temporary: the portal is down, or the reload command failed. Other errors,
 * such as a removed user, are rethrown.
 */
function announceRetry({ terminal }: Context, error: unknown): void {
  if (!(error instanceof WizardError) || !['not-running', 'unverified'].includes(error.code)) throw error;
  terminal.say(`${error.message}; trying again in an hour`);
  if (error.hint !== undefined) terminal.hint(error.hint);
}
