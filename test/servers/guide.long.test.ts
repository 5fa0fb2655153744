import type { ExecutionContext } from 'ava';
import { guidePages, shellCommandsOf } from '../support/guide.ts';
import { answer, choose } from '../support/tmux.ts';
import { until } from '../support/wait.ts';
import { bootServers, newerSystem, newerSystemCommand, onServersWith, type Servers } from './servers.ts';
import { giveKey, installQuorate, openShell, type Shell, slowMs } from './workstation.ts';

async function answerWizard(shell: Shell): Promise<void> {
  await choose(shell, 'Engine', 'included', slowMs);
  await choose(shell, 'What will use it', 'my own applications', slowMs);
  await shell.reply(/Cluster name \(main\)/, '');
  await choose(shell, 'Install it now', 'Install');
}

/** Answers each question with yes, until the command has exited. */
async function confirmAll(shell: Shell): Promise<void> {
  for (;;) {
    const screen = await shell.shows(/(\(y\/n\)|\[exit \d+\])\s*$/i, slowMs);
    if (screen.trimEnd().endsWith(']')) return;
    answer(shell, 'y');
    await until('the answer is accepted', async () => (await shell.shows(/\S/)) !== screen);
  }
}

async function followGuide(t: ExecutionContext, booted: Servers<4>): Promise<void> {
  const [h1, h2, h3, laptop] = booted.servers;
  await Promise.all([installQuorate(booted, laptop), giveKey(laptop, [h1, h2, h3], '')]);
  await laptop.run("umask 022; echo 'StrictHostKeyChecking accept-new' >/home/admin/.ssh/config");
  const shell = openShell(t, booted, laptop);
  for (const line of guidePages.flatMap(shellCommandsOf)) {
    await shell.start(line.replaceAll('@10.0.0.', '@10.78.0.1'));
    if (line.startsWith('quorate init admin@')) await answerWizard(shell);
    await confirmAll(shell);
    await shell.ends();
  }
  t.regex(await shell.run('quorate user list'), /billing.*patroni/s);
  t.regex(await shell.run('etcdctl get /app/example'), /^1$/m);
  await h1.run('systemctl is-active quorate');
}

onServersWith('tmux').serial("the guide's seven pages run one after another, in one shell and one folder", async (t) =>
  followGuide(t, await bootServers(t, 4)),
);

onServersWith('tmux', newerSystemCommand).serial(
  "the guide's pages run with uutils, sudo-rs and umask 077",
  async (t) => followGuide(t, await bootServers(t, 4, newerSystem())),
);
