import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import { userOf } from '../../../operations/users/add.js';
import { proveKey } from '../../../operations/users/approve.js';
import { datesOf, portalOf, renewKit } from '../../../portal/client/renew.js';
import type { Target } from '../../../portal/contact.js';
import { usage } from '../../../usage.js';
import { kitFiles } from '../../../workspace/layout.js';
import { runGuarded } from '../../guard.js';
import { renew as renewCertificates } from '../cert/renew.js';
import type { Context } from '../command.js';
import { type Options, pathOf } from '../options.js';
import { readPlan } from '../plan-file.js';

/** `quorate user renew`: of a user in DIR, or of the kit in a folder that came from a portal. */
export async function renew(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir } = context;
  const folder = resolve(String(given.name));
  const portal = await portalOf(folder);
  if (portal !== undefined) return renewHere(context, folder, portal, given.watch === true);
  if (given.watch === true)
    throw usage(`${folder} is not a client kit from a portal`, 'use the folder that quorate join or the portal made');
  const { name } = userOf(await readPlan(context), String(given.name));
  const request = pathOf(given.request);
  if (request !== undefined) await proveKey(dir, name, request);
  // Only this form of the command changes DIR.
  const code = await runGuarded({ name: 'user renew', changesDir: true }, context, given, () =>
    renewCertificates(context, { names: [name], days: given.days }),
  );
  if (code !== exitCodes.done) return code;
  terminal.say(`send ${join(dir, kitFiles(name).certificate)} to the user; the key stays the same`);
  return exitCodes.done;
}

const hourMs = 3_600_000;

/** @param watch renews whenever it is due, until a signal ends it */
async function renewHere(context: Context, folder: string, portal: Target, watch: boolean): Promise<ExitCode> {
  const { terminal, signal, now } = context;
  for (;;) {
    const { due, ends } = await datesOf(folder);
    if (!watch || due <= now()) {
      try {
        terminal.say(`${folder} is valid until ${(await renewKit(folder, portal)).toISOString()}`);
      } catch (error) {
        // The portal may be down for a while. Who was removed is told at once.
        if (!watch || !(error instanceof WizardError) || error.code !== 'not-running' || ends < now()) throw error;
        terminal.say(`${error.message}; trying again in an hour`);
      }
    }
    if (!watch) return exitCodes.done;
    await delay(hourMs, undefined, { signal }).catch(() => undefined);
    if (signal.aborted) return exitCodes.done;
  }
}
