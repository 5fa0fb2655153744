import { join } from 'node:path';
import { quoteShell } from '#templates';
import { temporaryFolder } from '../certificates.js';
import { judge } from '../judges.js';
import { main } from '../wizard/cli/commands/quorate.js';
import { answer, openPane, select } from '../wizard/cli/commands/tmux.js';
import { bootServers, onServers } from './servers.js';

const tmux = judge('tmux');

(tmux.present ? onServers : tmux).test(
  "the wizard's answers alone bring a cluster to three empty servers",
  async (t) => {
    t.timeout(180_000);
    const { servers, admin } = await bootServers(t, 3);
    const dir = join(await temporaryFolder(t), 'quorate');
    const from = performance.now();
    const pane = openPane(t, admin(process.execPath, main, '--dir', dir).flat().map(quoteShell).join(' '));
    const accept = async (...questions: readonly RegExp[]): Promise<void> => {
      for (const question of questions) {
        await pane.shows(question);
        pane.press('Enter');
      }
    };
    await select(pane, 'on servers with systemd');
    await accept(/Cluster name/, /❯ .*included store/, /How many members/);
    for (const [at, { address }] of servers.entries()) {
      await pane.shows(new RegExp(`Member ${at + 1} of 3`));
      answer(pane, `m${at + 1} ${address}`);
    }
    await accept(
      /First user/,
      /Permissions of app/,
      /Key prefix/,
      /Passphrase/,
      /Passphrase[\s\S]*\n\? /,
      /over SSH now/,
      /Run these steps over SSH, as root\?/,
    );
    const screen = await pane.shows(/ended with/);
    const seconds = (performance.now() - from) / 1000;
    t.log(`${seconds.toFixed(1)} s`);
    t.regex(screen, /demo is healthy: m1, m2, m3\n[\s\S]*as are unauthorized requests by \S+\n[\s\S]*ended with 0/);
  },
);
