// The commands with which the user copies new installers to their hosts, and runs them.

import { basename, join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { type SshPlan, type SshTarget, sshArguments } from '../../members/runtime/ssh/ssh.ts';
import { urlHost } from '../../plan/address.ts';
import type { Member, Plan } from '../../plan/plan.ts';
import { parseServer } from '../../plan/server-list.ts';
import type { Context } from '../cli/command.ts';

const commandLine = (...words: readonly string[]): string => words.map(quoteShellIfNeeded).join(' ');

/** @param installer - The path of the member's installer. */
export function installerLines(plan: SshPlan, member: SshTarget, installer: string, dir: string): readonly string[] {
  if (member.local === true) return [commandLine('sudo', 'sh', installer)];
  const { user: usualUser, port: usualPort, ...others } = plan.cluster.ssh ?? {};
  const { destination, host, user = usualUser } = parseServer(member.ssh ?? member.host);
  const port = /^ssh:\/\/.*:(\d+)$/.exec(destination)?.[1] ?? usualPort;
  // scp has other flags than ssh for the user and the port.
  const options = [
    ...sshArguments({ cluster: { ssh: others } }, member, dir),
    ...(port === undefined ? [] : ['-o', `Port=${port}`]),
  ];
  const login = user === undefined ? '' : `${user}@`;
  const name = basename(installer);
  return [
    commandLine('scp', ...options, installer, `${login}${urlHost(host)}:`),
    commandLine('ssh', '-t', ...options, login + host, `${user === 'root' ? '' : 'sudo '}sh ${name} && rm ${name}`),
  ];
}

/** The lines of more hosts would push the result off a small screen. */
const maxHostsShown = 3;

export function suggestCopyingInstallers({ terminal, dir }: Context, plan: Plan, folder: string): void {
  const linesOf = (member: Member): readonly string[] =>
    installerLines(plan, member, terminal.path(join(folder, `install-${member.name}.sh`)), dir);
  const showsAll = plan.members.length <= maxHostsShown;
  terminal.next(
    `run each installer on its host, then delete it here (it has private keys)${showsAll ? '' : '. For the first host'}`,
    ...plan.members.slice(0, showsAll ? undefined : 1).flatMap(linesOf),
  );
}
