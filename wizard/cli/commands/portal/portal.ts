import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setFlagsFromString } from 'node:v8';
import { exitCodes } from '../../../errors.js';
import { portalFolder } from '../../../workspace/layout.js';
import type { Context } from '../command.js';
import { endSignal, untilAborted } from '../end-signal.js';
import { type Options, pathOf } from '../options.js';

/**
 * The portal has little to do, and runs beside other programs. This halves its memory after a hundred people have joined. Called before
 * most of its code is loaded, because V8 gives no memory back that it has once taken for new objects.
 */
function saveMemory(): void {
  for (const flag of [
    '--semi-space-growth-factor=1',
    '--optimize-for-size',
    '--no-opt',
    '--no-sparkplug',
    '--no-maglev',
  ])
    setFlagsFromString(flag);
}

/** `quorate portal`: runs until a signal ends it. */
export async function portal(context: Context, given: Options): Promise<void> {
  if (given.prepare === true) return prepare(context, given);
  const { terminal, flag, now } = context;
  saveMemory();
  const folder = pathOf(given.folder) ?? (await made(context, given));
  const [{ Portal }, { servePortal }, { journalFolderIn }] = await Promise.all([
    import('../../../portal/server/portal.js'),
    import('../../../portal/server/server.js'),
    import('../../../portal/records/journal.js'),
  ]);
  const signal = endSignal('SIGTERM', 'SIGINT');
  // A line of JSON for each event, for the journal.
  const log = (event: string, details: Readonly<Record<string, unknown>>): void =>
    terminal.result(JSON.stringify({ at: now().toISOString(), event, ...details }));
  // systemd sets the variable for a unit with StateDirectory=.
  const journalFolder =
    given.folder === undefined
      ? journalFolderIn(context.dir)
      : context.environment.STATE_DIRECTORY?.split(':')[0] || undefined;
  const opened = await Portal.open({ folder, journalFolder, now, log });
  const stop = await servePortal({ portal: opened, now, log });
  terminal.say(`${opened.contact.url} is open; to invite somebody: quorate invite NAME --role ROLE${flag}`);
  await untilAborted(signal);
  stop();
  await opened.close();
}

/**
 * Makes the portal's files in a process of its own, whose memory is free afterwards.
 * @returns their folder
 */
async function made({ environment }: Context, given: Options): Promise<string> {
  const passphrase = Number(given.caPassphraseFd ?? 0);
  const others = Array.from({ length: Math.max(0, passphrase - 2) }, (_, at) =>
    at + 3 === passphrase ? passphrase : 'ignore',
  );
  const child = spawn(process.execPath, [...process.argv.slice(1), '--prepare'], {
    env: environment,
    stdio: ['inherit', 'pipe', 'inherit', ...others],
  });
  const ended = once(child, 'exit');
  const folder = child.stdout === null ? '' : (await text(child.stdout)).trimEnd();
  const [code] = await ended;
  if (code === exitCodes.done) return folder;
  // It has said why.
  process.exit(code ?? exitCodes.failed);
}

async function prepare(context: Context, given: Options): Promise<void> {
  const { checkPlanIsThere } = await import('../plan-file.js');
  await checkPlanIsThere(context);
  const { addPortal } = await import('../../../portal/invite.js');
  const { jobOf } = await import('../apply.js');
  const { portal } = await addPortal(jobOf(context), given.host);
  context.terminal.result(join(context.dir, portalFolder(portal?.member)));
}
