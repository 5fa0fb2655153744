import { join } from 'node:path';
import { type EtcdClient, findEtcdctlProxy } from '#cluster';
import type { KitCheck } from '../../../access/try-kit.ts';
import { readPassword } from '../../../dir/passwords.ts';
import type { KitFolder } from '../../../operations/users/kit-folder.ts';
import type { Context } from '../command.ts';
import type { Terminal } from '../terminal.ts';
import { openStore } from './store-connection.ts';

const colors = { ok: 'green', failed: 'red', 'left-out': 'dim' } as const;
const labels = { ok: 'ok', failed: 'failed', 'left-out': 'not tested' } as const;

/** Connects with a client kit. The kit's password is used only if its certificate does not authenticate the user. */
export async function connectWithKit(context: Context, kit: KitFolder): Promise<EtcdClient> {
  const { name, folder, endpoints, ca, certificate, key } = kit;
  const { client } = await openStore(context, { endpoints, cacert: ca, cert: certificate, key });
  const proxy = findEtcdctlProxy(endpoints, process.env);
  if (proxy !== undefined) context.terminal.warn(`${proxy.what}; ${proxy.hint}`);
  const password = await readPassword(join(folder, `${name}.password`));
  if (password !== undefined) client.useLogin({ user: name, password, outranksCertificate: false });
  return client;
}

export function printKitChecks(terminal: Terminal, checks: readonly KitCheck[]): void {
  for (const { what, outcome, said } of checks)
    terminal.finding(`${terminal.paint(colors[outcome], labels[outcome])} ${what}: ${said}`);
}
