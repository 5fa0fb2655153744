import assert from 'node:assert/strict';
import { join } from 'node:path';
import { journalFolderIn } from '../../../../access/records/journal.ts';
import { portalFolder } from '../../../../dir/layout.ts';
import { portalPlacementAdvice } from '../../../../operations/portal/placement.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { Portal } from '../../../../portal/server/portal.ts';
import { servePortal } from '../../../../portal/server/server.ts';
import { type ExitCode, exitCodes } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { type Options, resolveOptionalPath } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { untilAborted } from '../end-signal.ts';

/** Runs `quorate portal`, which serves until it receives a signal unless `--detach` or `--prepare` is given. */
export async function runPortalCommand(context: Context, given: Options<'portal'>): Promise<ExitCode> {
  await (given.detach === true ? detach : serve)(context, given);
  return exitCodes.done;
}

async function serve(context: Context, given: Options<'portal'>): Promise<void> {
  const { terminal, now, signal } = context;
  const prepared = given.prepare === true || given.folder === undefined ? await prepare(context, given) : undefined;
  const ownFolder = join(context.dir, portalFolder(prepared?.plan.portal?.member));
  if (given.prepare === true) return terminal.result(ownFolder);
  const folder = resolveOptionalPath(given.folder) ?? ownFolder;
  // A line of JSON for each event, for the journal.
  const log = (event: string, details: Readonly<Record<string, unknown>>): void =>
    terminal.result(JSON.stringify({ at: now().toISOString(), event, ...details }));
  // systemd sets STATE_DIRECTORY for a unit with StateDirectory=.
  const journalFolder =
    given.folder === undefined
      ? journalFolderIn(context.dir)
      : context.environment.STATE_DIRECTORY?.split(':')[0] || undefined;
  const opened = await Portal.open({ folder, journalFolder, now, log });
  const stop = await servePortal(opened);
  const { url } = opened.files.contact;
  if (prepared?.isMisplaced) terminal.say(`listening on this machine; ${url} works only if it is forwarded here`);
  else terminal.say(`${url} is open; to invite a user: ${command('invite NAME --role ROLE')}`);
  await untilAborted(signal);
  stop();
  await opened.close();
}

/** Creates the portal's files. */
async function prepare(context: Context, given: Options<'portal'>): Promise<{ plan: Plan; isMisplaced: boolean }> {
  const { requirePlanFile } = await import('../plan-file.ts');
  await requirePlanFile(context);
  const { addPortalGuarded } = await import('./add.ts');
  const plan = await addPortalGuarded(context, given);
  const advice = given.prepare === true ? undefined : await portalPlacementAdvice(plan);
  if (advice !== undefined) context.terminal.warn(advice);
  return { plan, isMisplaced: advice !== undefined };
}

async function detach(context: Context, given: Options<'portal'>): Promise<void> {
  if (given.prepare === true || given.folder !== undefined)
    throw usageError('--detach excludes --prepare and --folder');
  await (await import('../plan-file.ts')).requirePlanFile(context);
  const { member } = (await (await import('./add.ts')).previewPortal(context, given)) ?? {};
  if (member !== undefined)
    throw usageError(
      `the portal runs on the host of ${member}`,
      `${command('portal --prepare')} writes its files, and ${command('deploy')} starts it`,
    );
  const { plan } = await prepare(context, given);
  assert(plan.portal);
  const { openWorkspace } = await import('../../../../members/workspace.ts');
  const { startPortal } = await import('../../../../operations/portal/start.ts');
  await startPortal(openWorkspace(context, plan), plan.portal);
  context.terminal.next('to stop it, and any members on this machine', command('down'));
}
