// What `quorate join` does once the kit is written.

import { EtcdClient } from '#cluster';
import { readClientFiles } from '#pki';
import { etcdctlSources, loadKitLine, renewKitLine } from '#templates';
import { findSignInProblem } from '../../../../access/try-kit.ts';
import { findKit } from '../../../../operations/users/kit-folder.ts';
import { scheduleRenewal } from '../../../../portal/client/schedule.ts';
import type { JoinedKit } from '../../../../portal/enrolment/enrolment.ts';
import { command, withoutCaller } from '../../../../util/errors/hints.ts';
import { findInPath } from '../../../../util/find-in-path.ts';
import type { Context } from '../../command.ts';
import { confirm } from '../../prompts/ask.ts';
import type { Terminal } from '../../terminal.ts';

const isWindows = process.platform === 'win32';
const shell = isWindows ? 'powershell' : 'sh';

/** Warns if curl or openssl is missing. Only automatic renewal needs them; `quorate user renew` works without them. */
export async function warnOfMissingTools(terminal: Terminal): Promise<void> {
  const missing: string[] = [];
  for (const tool of isWindows ? ['curl.exe'] : ['curl', 'openssl'])
    if ((await findInPath(tool)) === undefined) missing.push(tool);
  if (missing.length > 0)
    terminal.warn(`this machine lacks ${missing.join(' and ')}; install that for automatic renewal`);
}

/**
 * Tests that the new kit can sign in. A failure is only a warning, because the kit is complete and may be meant for
 * another network.
 */
export async function testConnection({ terminal, signal }: Context, folder: string, cluster: string): Promise<boolean> {
  const { name, endpoints, ca, certificate, key } = await findKit(folder);
  const client = EtcdClient.connect({ endpoints, tls: await readClientFiles({ ca, certificate, key }) });
  const problem = await findSignInProblem(client, name, signal).finally(() => client.close());
  if (problem === undefined) terminal.done(`connected to ${cluster} as ${name}`);
  else {
    terminal.warn(`the kit is saved, but it could not connect to ${cluster}: ${problem}`);
    terminal.hint(`to test it again: ${withoutCaller(() => command('user kit', folder))}`);
  }
  return problem === undefined;
}

export type Scheduling = 'scheduled' | 'not-tried' | 'failed';

export async function offerRenewal(
  { terminal, signal }: Context,
  folder: string,
  validity: string,
): Promise<Scheduling> {
  if (!(await confirm(`The certificate is valid for ${validity}. Renew it automatically?`))) return 'not-tried';
  if (await scheduleRenewal(folder, signal)) return 'scheduled';
  terminal.warn(`automatic renewal does not work yet, so the kit expires in ${validity}`);
  return 'failed';
}

export async function firstCommands({ name, example, powerShellExample }: JoinedKit, folder: string): Promise<string> {
  if (isWindows) return `${loadKitLine(folder, `${name}.ps1`)}\n${powerShellExample}`;
  const { shellFile } = await findKit(folder);
  return `${loadKitLine(folder, shellFile)}\n${example}`;
}

export async function explainMissingClient(terminal: Terminal): Promise<void> {
  if ((await findInPath(isWindows ? 'etcdctl.exe' : 'etcdctl')) !== undefined) return;
  const { debian, macos, releases } = etcdctlSources;
  const packaged = process.platform === 'darwin' ? macos : (await findInPath('apt')) && debian;
  terminal.say(`etcdctl is not installed; to get it: ${packaged ?? releases}`);
}

/** Explains how to renew the kit. If scheduling failed, the kit's renewal script has already said what to do. */
export function explainRenewal(terminal: Terminal, folder: string, scheduling: Scheduling): void {
  if (scheduling === 'not-tried') {
    terminal.say('to renew it automatically, run this once:');
    terminal.sayCommands(renewKitLine('daily', shell, folder));
  }
  terminal.say("a service has to reload the certificate after each renewal: see --reload in the kit's README.md");
}
