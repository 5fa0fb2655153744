// A user at a terminal of 80 columns, on a booted machine with Quorate installed and the stock ssh.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { answer, openPane, type Pane } from '../support/tmux.ts';
import type { Server, Servers } from './servers.ts';

type Network = Pick<Servers<0>, 'admin' | 'sshConfig'>;

/** For a deployment on a busy machine. */
export const slowMs = 400_000;
export const keyPassphrase = 'open sesame';

/** Installs Quorate's archive, and etcdctl. */
export async function installQuorate({ admin }: Network, machine: Server): Promise<void> {
  await execute(...admin(process.execPath, main, 'program', join(machine.disk, 'srv/quorate.tar.gz')));
  await copyFile('/usr/bin/etcdctl', join(machine.disk, 'usr/local/bin/etcdctl'));
  await machine.run(
    'tar -xzf /srv/quorate.tar.gz -C / && rm /srv/quorate.tar.gz && ln -sf /opt/quorate/*/bin/quorate /usr/local/bin/',
  );
}

/** Gives the user admin a key for the same user on the servers, but not for root. No host key is known there. */
export async function giveKey(machine: Server, servers: readonly Server[], passphrase: string): Promise<void> {
  await machine.run(`runuser -u admin -- ssh-keygen -q -t ed25519 -N '${passphrase}' -f /home/admin/.ssh/id_ed25519`);
  const key = await readFile(join(machine.disk, 'home/admin/.ssh/id_ed25519.pub'));
  for (const { disk } of servers) await writeFile(join(disk, 'home/admin/.ssh/authorized_keys'), key);
}

export interface Shell extends Pane {
  /** Clears the screen, and starts a command. */
  start(command: string): Promise<void>;
  /**
   * Waits until it has ended with this exit code.
   * @returns the screen
   */
  ends(code?: number): Promise<string>;
  run(command: string, code?: number): Promise<string>;
  /** Waits until a question is the last thing on the screen, and answers it. */
  reply(question: RegExp, text: string): Promise<void>;
}

export function openShell(t: ExecutionContext, { admin }: Network, machine: Server, user = 'admin'): Shell {
  const login = admin('ssh', '-t', `${user}@${machine.name}`, `PS1='[exit $?] ' LANG=C.UTF-8 bash --norc`);
  const pane = openPane(t, login.flat().map(quoteShell).join(' '), { columns: 80, rows: 200 });
  const prompt = /\[exit (\d+)\]\s*$/;
  let count = 0;
  const shell: Shell = {
    ...pane,
    async start(command) {
      await pane.shows(prompt);
      count += 1;
      answer(pane, `clear; echo '#${count}'; ${command}`);
      await pane.shows(new RegExp(`^#${count}\n`));
    },
    async ends(code = 0) {
      const screen = await pane.shows(prompt, slowMs);
      t.is(Number(prompt.exec(screen)?.[1]), code, screen.trimEnd());
      return screen;
    },
    run: (command, code) => shell.start(command).then(() => shell.ends(code)),
    async reply(question, text) {
      await pane.shows(new RegExp(`${question.source}\\s*$`), slowMs);
      answer(pane, text);
    },
  };
  return shell;
}

/** Starts a server on the machine 10.78.0.1, and waits for its first output. */
export async function serveOnNetwork(
  t: ExecutionContext,
  { admin }: Network,
  program: string,
  ...args: readonly string[]
): Promise<void> {
  const child = spawn(...admin(program, ...args), { stdio: ['ignore', 'pipe', 'ignore'] });
  t.teardown(() => void child.kill());
  await once(child.stdout, 'data');
}
