import { join } from 'node:path';
import { journalFolderIn } from '../../../portal/records/journal.js';
import { Portal } from '../../../portal/server/portal.js';
import { servePortal } from '../../../portal/server/server.js';
import { portalFolder } from '../../../workspace/layout.js';
import type { Context } from '../command.js';
import { abortOnSignals, untilAborted } from '../end-signal.js';
import { type Options, resolveOptionalPath } from '../options.js';

/** `quorate portal`: runs until it receives a signal. */
export async function runPortalCommand(context: Context, given: Options): Promise<void> {
  const { terminal, flag, now } = context;
  if (given.prepare === true) return terminal.result(await prepare(context, given));
  const folder = resolveOptionalPath(given.folder) ?? (await prepare(context, given));
  const signal = abortOnSignals('SIGTERM', 'SIGINT');
  // A line of JSON for each event, for the journal.
  const log = (event: string, details: Readonly<Record<string, unknown>>): void =>
    terminal.result(JSON.stringify({ at: now().toISOString(), event, ...details }));
  // systemd sets the variable for a unit with StateDirectory=.
  const journalFolder =
    given.folder === undefined
      ? journalFolderIn(context.dir)
      : context.environment.STATE_DIRECTORY?.split(':')[0] || undefined;
  const opened = await Portal.open({ folder, journalFolder, now, log });
  const stop = await servePortal(opened);
  terminal.say(`${opened.files.contact.url} is open; to invite a user: quorate invite NAME --role ROLE${flag}`);
  await untilAborted(signal);
  stop();
  await opened.close();
}

/** Creates the portal's files. @returns their folder */
async function prepare(context: Context, given: Options): Promise<string> {
  const { requirePlanFile } = await import('../plan-file.js');
  await requirePlanFile(context);
  const { addPortal } = await import('../../../portal/invite.js');
  const { createPlanEditOptions } = await import('../apply.js');
  const plan = await addPortal(createPlanEditOptions(context), given.host);
  return join(context.dir, portalFolder(plan.portal?.member));
}
