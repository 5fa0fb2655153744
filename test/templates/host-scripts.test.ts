import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { judge } from '../support/required-tools.js';

const folder = fileURLToPath(new URL('../../../templates/host', import.meta.url));

judge('shellcheck').test('the scripts for hosts and kits pass ShellCheck', (t) => {
  const args = ['--check-sourced', 'systemd.sh', 'static-pod.sh', 'installer.sh', '../kit/join.sh', '../kit/renew.sh'];
  const { status, stdout } = spawnSync('shellcheck', args, { cwd: folder, encoding: 'utf8' });
  t.deepEqual({ status, stdout }, { status: 0, stdout: '' });
});
