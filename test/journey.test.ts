// The main job, with nothing but Node.js: the wizard, a cluster with auth on, a new user, and systemd units.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import test, { type ExecutionContext } from 'ava';
import { EtcdClient } from '#cluster';
import { temporaryFolder } from './support/folders.ts';
import { checkAndStopAtEnd } from './support/local-cluster.ts';
import { main, quorate } from './support/quorate.ts';
import { until } from './support/wait.ts';

/** The prompts read keys from a pipe as they do from a terminal. test/wizard/ui/interview/ uses real terminals. */
const asTerminal = 'data:text/javascript,for(const s of[process.stdin,process.stdout,process.stderr])s.isTTY=true';

type Reply = readonly [question: string, keys: string];

/** Runs the wizard, and presses Enter after each reply. A digit selects that line of a menu. */
async function runWizard(t: ExecutionContext, dir: string, replies: readonly Reply[]): Promise<void> {
  const env = { ...process.env, NO_COLOR: '1', TERM: 'xterm' };
  const wizard = spawn(process.execPath, ['--import', asTerminal, main, '--dir', dir], { env });
  let screen = '';
  for (const stream of [wizard.stdout, wizard.stderr])
    stream.on('data', (chunk) => {
      screen += stripVTControlCharacters(String(chunk));
    });
  const ended = once(wizard, 'exit');
  t.teardown(() => {
    wizard.kill();
    if (!t.passed) t.log(screen);
  });
  for (const [question, keys] of replies) {
    await until(question, () => screen.includes(`? ${question}`));
    wizard.stdin.write(`${keys}\r`);
  }
  const [code] = await ended;
  t.is(code, 0);
}

/** Connects as the user does: with a copy of the kit, to the endpoints that it names. */
function connectWithKit(t: ExecutionContext, dir: string, user: string): EtcdClient {
  const copy = temporaryFolder(t);
  cpSync(join(dir, 'users', user), copy, { recursive: true });
  const read = (name: string): string => readFileSync(join(copy, name), 'utf8');
  const client = EtcdClient.connect({
    endpoints: read(`${user}.env`).match(/https:\/\/[\w.]+:\d+/g) ?? [],
    tls: { ca: read('ca.crt'), cert: read(`${user}.crt`), key: read(`${user}.key`) },
  });
  t.teardown(() => client.close());
  return client;
}

test('the wizard starts a cluster with auth on, and a new user gets exactly the keys of their role', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  checkAndStopAtEnd(t, dir);
  await runWizard(t, dir, [
    ['Where will the cluster run', ''],
    ['How many members', '3'],
    ['Start it now', ''],
  ]);
  const added = await quorate(['user', 'add', 'ann', '--readwrite', '/ann/', '--dir', dir]);
  t.is(added.code, 0, added.stderr);

  const ann = connectWithKit(t, dir, 'ann');
  await ann.put('/ann/greeting', 'hello');
  const stored = await ann.get('/ann/greeting');
  t.is(Buffer.from(stored?.value ?? '').toString(), 'hello');
  await t.throwsAsync(ann.get('/app/other'), { message: /permission denied/ });
});

test('the wizard writes systemd units for servers', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  await runWizard(t, dir, [
    ['Where will the cluster run', '4'],
    ['Which of these', '4'],
    ['Which files', ''],
    ['Engine', ''],
    ['Addresses', '192.0.2.1 192.0.2.2 192.0.2.3'],
    // Installers may need a download of Node.js.
    ['Write an installer', 'n'],
    ['What will use it', ''],
    ['Cluster name', ''],
    ['Write it now', ''],
  ]);
  for (const number of [1, 2, 3]) {
    const read = (path: string): string => readFileSync(join(dir, `members/m${number}/etc`, path), 'utf8');
    const unit = read('systemd/system/quorate.service');
    t.regex(unit, /^ExecStart=.*quorate serve/m);
    t.regex(unit, /^EnvironmentFile=\/etc\/quorate\/member\.env$/m);
    const settings = read('quorate/member.env');
    t.regex(settings, new RegExp(`ADVERTISE_CLIENT_URLS=.?https://192.0.2.${number}:2379`));
    t.regex(settings, /_CLIENT_CERT_AUTH=.?true/);
  }
});
