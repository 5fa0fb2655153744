import { join as joinPath, resolve } from 'node:path';
import { findKit, settleKit } from '../../../operations/users/kit-folder.js';
import { enter, joinCluster } from '../../../portal/client/join.js';
import { signIn } from '../../../portal/client/sign-in.js';
import { partsOfLink, type Target, targetOf } from '../../../portal/contact.js';
import { printable, quoted } from '../../../shown.js';
import { usage } from '../../../usage.js';
import { readSecret } from '../../secret-input.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';

/** Certificates are valid from a little before they are made. */
const clockMinutes = 5;

/** `quorate join` */
export async function join(context: Context, given: Options): Promise<void> {
  const { terminal, signal } = context;
  const { target, id, code } = await invitationOf(context, given);
  const { name, cluster, access, days, ticket, at } = await enter(target, id, code);
  terminal.say(`you get access to ${cluster} as ${name}:`);
  for (const line of access) terminal.say(`  ${line}`);
  const minutes = Math.round((context.now().getTime() - Date.parse(at)) / 60_000);
  if (Math.abs(minutes) >= clockMinutes)
    terminal.say(
      `warning: the clock of this machine is ${Math.abs(minutes)} minutes ${minutes > 0 ? 'ahead' : 'behind'}; correct it, or the certificate may not work`,
    );
  const folder = resolve(given.out ?? name);
  const waiting = (fingerprint: string): void =>
    terminal.say(`waiting for an administrator; tell them the fingerprint of your key: ${fingerprint}`);
  const { example } = await joinCluster({ target, id, proof: { ticket }, name, folder, signal, waiting });
  await settleKit(await findKit(folder), undefined);
  if (given.json === true) terminal.json({ name, cluster, folder, access });
  else terminal.result(folder);
  terminal.say(`valid for ${days} days; next:\n. ${joinPath(folder, `${name}.env`)}\n${example}`);
}

interface Invited {
  readonly target: Target;
  readonly id: string;
  readonly code: string;
}

/** Reads the link of an invitation and its code, or signs in with the company's account at the address of a portal. */
async function invitationOf({ terminal, signal }: Context, given: Options): Promise<Invited> {
  const link = String(given.link);
  const target = targetOf(link);
  if (target !== undefined) {
    const show = ({ address, code }: { readonly address: string; readonly code: string }): void =>
      terminal.say(`sign in with your company's account at ${printable(address)}, with the code ${printable(code)}`);
    return { target, ...(await signIn(target, show, signal)) };
  }
  const parts = partsOfLink(link);
  if (parts === undefined)
    throw usage(
      `${quoted(link)} is not the link of an invitation`,
      'put it in quotes, and copy it whole, with what follows the #',
    );
  const code = await readSecret(
    {
      ...{ what: 'code of the invitation', flag: '--code', generate: false, known: true },
      ...{ descriptor: given.codeFd, variable: given.codeEnv },
      check: (text) => (text.trim() === '' ? { what: 'the code is empty' } : undefined),
    },
    terminal,
  );
  return { target: parts, id: parts.id, code };
}
