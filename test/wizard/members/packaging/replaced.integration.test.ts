import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import test from 'ava';
import { mainScriptPath } from '../../../../wizard/version.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { freePort } from '../../../support/ports.ts';
import { until } from '../../../support/wait.ts';

test('a member runs on after its program was removed: metrics, JSON and passwords work', async (t) => {
  const folder = temporaryFolder(t);
  const installation = join(folder, 'program');
  const root = resolve(mainScriptPath, '../../..');
  for (const path of ['package.json', 'dist/bundle'])
    cpSync(join(root, path), join(installation, path), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(installation, 'node_modules'));
  const [url, peerUrl] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const flags = {
    'data-dir': join(folder, 'data'),
    'listen-client-urls': url,
    'advertise-client-urls': url,
    'listen-peer-urls': peerUrl,
    'initial-advertise-peer-urls': peerUrl,
    'initial-cluster': `default=${peerUrl}`,
  };
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  const member = spawn(process.execPath, [join(installation, 'dist/bundle/main.js'), 'serve', ...args]);
  t.teardown(async () => {
    member.kill('SIGKILL');
    if (member.exitCode === null && member.signalCode === null) await once(member, 'exit');
  });

  const maps = `/proc/${member.pid}/maps`;
  await until('the member has loaded its last part', () => readFileSync(maps, 'utf8').includes('bcrypt'));
  rmSync(installation, { recursive: true });

  const metrics = await fetch(`${url}/metrics`);
  t.regex(await metrics.text(), /^etcd_server_has_leader 1$/m);
  const user = await fetch(`${url}/v3/auth/user/add`, {
    method: 'POST',
    body: '{"name": "ann", "password": "secret"}',
  });
  t.is(user.status, 200, await user.text());
});
