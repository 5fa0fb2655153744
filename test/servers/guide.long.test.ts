import { guidePages, shellCommandsOf } from '../support/guide.ts';
import { answer, choose } from '../support/tmux.ts';
import { until } from '../support/wait.ts';
import { bootServers, newerSystem, newerSystemCommand, onServersWith } from './servers.ts';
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

// That system is stricter than the Debian of the other journeys.
onServersWith('tmux', newerSystemCommand).serial(
  "the guide's pages run in one shell and one folder, with uutils, sudo-rs and umask 077",
  async (t) => {
    const booted = await bootServers(t, 4, newerSystem());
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
  },
);
