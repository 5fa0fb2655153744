import { execFile } from 'node:child_process';
import { mkdir, readFile, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { temporaryFolder } from '../certificates.js';
import { judge } from '../judges.js';
import { main } from '../wizard/cli/commands/quorate.js';

// In namespaces of its own: the commands use the default ports, and no member outlives them.
const isolated = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];

judge('etcdctl', 'unshare', 'ip').test('the commands of docs/getting-started.md succeed', async (t) => {
  const folder = await temporaryFolder(t);
  const [bin, home] = [join(folder, 'bin'), join(folder, 'home')];
  for (const path of [bin, home]) await mkdir(path);
  await symlink(main, join(bin, 'quorate'));
  const page = await readFile('docs/getting-started.md', 'utf8');
  const commands = [...page.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block]) => block).join('');
  const env = { HOME: home, PATH: [bin, dirname(process.execPath), process.env.PATH].join(':') };
  const script = `ip link set lo up\n${commands}`;
  const { stdout, stderr } = await promisify(execFile)('unshare', [...isolated, 'sh', '-ec', script], {
    cwd: home,
    env,
  });
  t.regex(stdout, /^OK$/m);
  t.regex(stderr, /^stopped m1, m2, m3/m);
});
