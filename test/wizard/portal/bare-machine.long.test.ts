// Joining at a terminal, on a machine that lacks etcdctl or a scheduler.
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../../support/folders.ts';
import { main } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { shared } from '../../support/shared-fixture.ts';
import { shell } from '../../support/shell.ts';
import { answer, openPane } from '../../support/tmux.ts';
import { writes } from './kits.ts';
import { runningPortal } from './portal.ts';

const sharedPortal = shared(runningPortal);
const schedulers = ['crontab', 'systemctl', 'launchctl'];

/** A folder for PATH with the system's programs, except for these. */
function pathWithout(t: ExecutionContext, missing: readonly string[]): string {
  const folder = join(temporaryFolder(t), 'bin');
  mkdirSync(folder);
  const programs = readdirSync('/usr/bin').filter((program) => !missing.includes(program));
  for (const program of programs) symlinkSync(join('/usr/bin', program), join(folder, program));
  return folder;
}

/** Runs a line in a new home folder, types the code, and accepts automatic renewal. */
async function joinAtTerminal(t: ExecutionContext, line: string, code: string, path: string) {
  const home = temporaryFolder(t);
  const pane = openPane(t, `cd ${home} && export HOME=${home} PATH=${path} && ${line}`, { columns: 300 });
  await pane.shows(/code/i);
  answer(pane, code);
  await pane.shows(/Renew it automatically\?/);
  answer(pane, '');
  const screen = await pane.shows(/ended with 0/);
  const [, folder = ''] = /this every hour: sh (\S+)\/renew\.sh/.exec(screen) ?? [];
  return { screen, folder };
}

/** The user is told once why renewal is not automatic, and the advice works. */
async function expectOneWorkingHint(t: ExecutionContext, screen: string, path: string): Promise<void> {
  t.is(screen.match(/cron is not installed/g)?.length, 1, screen);
  t.notRegex(screen, /--daily/);
  const [, advice = 'false'] = /run this every hour: (.*)/.exec(screen) ?? [];
  const { failed, stderr } = await shell(advice, { PATH: path });
  t.false(failed, stderr);
}

const { serial } = requires('etcdctl', 'tmux', 'curl', 'openssl');

serial('without etcdctl and cron, the pasted line saves a kit, and claims no test and no renewal', async (t) => {
  const { terminal, code } = await (await sharedPortal(t)).invite('ann');
  const path = pathWithout(t, ['etcdctl', ...schedulers]);
  const { screen, folder } = await joinAtTerminal(t, terminal, code, path);
  t.regex(screen, /not tested, because etcdctl is not installed/);
  t.notRegex(screen, /connected to/);
  await expectOneWorkingHint(t, screen, path);
  t.true(await writes({ name: 'ann', folder }));
});

serial('the pasted line warns if its test of the kit fails', async (t) => {
  const { terminal, code } = await (await sharedPortal(t)).invite('bob');
  const path = pathWithout(t, ['etcdctl', ...schedulers]);
  const impatient = '#!/bin/sh\nexec /usr/bin/etcdctl --command-timeout=1ns "$@"\n';
  writeFileSync(join(path, 'etcdctl'), impatient, { mode: 0o755, flag: 'wx' });
  const { screen, folder } = await joinAtTerminal(t, terminal, code, path);
  t.regex(screen, /warning: the kit is saved, but it could not connect to demo/);
  t.notRegex(screen, /connected to/);
  t.true(await writes({ name: 'bob', folder }));
});

serial('without cron, join gives one piece of advice, which works', async (t) => {
  const { link, code } = await (await sharedPortal(t)).invite('cy');
  const path = pathWithout(t, schedulers);
  const line = `'${process.execPath}' '${main}' join '${link}'`;
  const { screen } = await joinAtTerminal(t, line, code, path);
  t.is(screen.match(/keys that begin with/g)?.length, 1, screen);
  await expectOneWorkingHint(t, screen, path);
});
