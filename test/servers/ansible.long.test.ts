// The playbook of docs/how-to/automation.md.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { testEngine } from '../support/engines.js';
import { execute } from '../support/programs.js';
import { main } from '../support/quorate.js';
import { adminOf, programOf } from './quorate.js';
import { bootServers, onServersWith } from './servers.js';

const engine = testEngine();

onServersWith('ansible-playbook').test(`the manual's playbook installs and updates a cluster: ${engine}`, async (t) => {
  const booted = await bootServers(t, 3);
  const { dir, done } = await adminOf(t, booted, engine);
  const manual = await readFile(new URL('../../../docs/how-to/automation.md', import.meta.url), 'utf8');
  await writeFile(join(dir, 'store.yaml'), /```yaml\n([^`]*)```/.exec(manual)?.[1] ?? '');
  const hosts = booted.servers.map(({ address }, at) => `m${at + 1} ansible_host=${address} ansible_user=admin`);
  await writeFile(join(dir, 'hosts'), `[store]\n${hosts.join('\n')}\n`);
  await writeFile(join(dir, 'quorate'), `#!/bin/sh\nexec ${process.execPath} ${main} --dir ${dir} "$@"\n`, {
    mode: 0o755,
  });
  async function play(options = ''): Promise<void> {
    await done('deploy', '--script', join(dir, 'scripts'), ...programOf(engine));
    const settings = `PATH=${dir}:$PATH LC_ALL=C.UTF-8 ANSIBLE_HOME=${dir}/ansible ANSIBLE_SSH_ARGS=-C`;
    const line = `cd ${dir} && ${settings} ansible-playbook -i hosts store.yaml ${options} </dev/null >log 2>&1; cat log; rm -r scripts`;
    const { stdout } = await execute(...booted.admin('sh', '-c', line));
    t.is(stdout.match(/ok=2 .* failed=0/g)?.length, 3, stdout);
    await done('bootstrap');
  }

  await play('-e first_start=true');
  await done('kv', 'put', '/app/a', '1', '--as', 'app');
  await done('cert', 'renew', '--all');
  await play();
  await done('cert', 'verify', '--live', '--strict');
  await done('kv', 'get', '/app/a', '--as', 'app');
});
