import type { ExecutionContext } from 'ava';
import { until } from '../support/wait.ts';
import type { Server } from './servers.ts';

/** `PATH INODE CHANGE-TIME` of each file and link that a member has in /etc. */
const listFiles = async (host: Server): Promise<string[]> =>
  (
    await host.run(
      "find /etc/quorate* /etc/systemd/system ! -type d ! -path '*.wants/*' -printf '%p %i %C@\\n' || true",
    )
  )
    .split('\n')
    .filter(Boolean);

const readProcess = (host: Server): Promise<string> => host.run('systemctl show -p InvocationID quorate etcd');

const stampFile = '/root/before-dry-run';

const listChanged = (host: Server): Promise<string> =>
  host.run(`find /etc /opt /usr/local /run/quorate* -cnewer ${stampFile} 2>/dev/null || test -e ${stampFile}`);

const listScratch = (host: Server): Promise<string> => host.run('ls -A /tmp /var/tmp /var/lib | grep -v systemd');

/**
 * Runs install.sh with and without --dry-run, and asserts that the first predicts the second.
 * @returns the prediction
 */
export async function installAsPredicted(t: ExecutionContext, host: Server): Promise<string> {
  // A second after a change in /etc/quorate, a unit copies the certificates again.
  await until('systemd is idle', async () => (await host.run('systemctl list-jobs --no-legend')) === '');
  const [files, invocation, scratch] = await Promise.all([listFiles(host), readProcess(host), listScratch(host)]);
  await host.run(`touch ${stampFile}`);
  const prediction = await host.run('sh install.sh --dry-run 2>&1');
  t.deepEqual([await listChanged(host), await listScratch(host), await readProcess(host)], ['', scratch, invocation]);
  t.notRegex(prediction, /PRIVATE KEY|[A-Za-z0-9+/]{64}/);

  const output = await host.run('sh install.sh');
  const changed = (await listFiles(host)).filter((line) => !files.includes(line)).map((line) => line.split(' ')[0]);
  const predicted = [...prediction.matchAll(/^would (?:create|replace) (\/\S+)$/gm)].map(([, path]) => path);
  t.deepEqual(predicted.sort(), changed.sort());
  t.is(/^would (re)?start m1/m.test(prediction), (await readProcess(host)) !== invocation);
  t.is(/^would install the release \S+$/m.test(prediction), output.includes('installing the release'));
  const isChanged = changed.length > 0 || /^would (re)?start/m.test(prediction);
  t.deepEqual(
    [prediction, output].map((text) => text.trimEnd().split('\n').at(-1)),
    isChanged ? ['result: would change', 'result: changed'] : ['result: unchanged', 'result: unchanged'],
  );
  return prediction;
}
