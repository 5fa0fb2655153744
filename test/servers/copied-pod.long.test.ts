// A static pod whose files are copied as the generated README says, without an installer.

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { allowDoctorErrors } from '../support/final-checks/index.ts';
import { execute } from '../support/programs.ts';
import { eventually, nodeAddress, startKubelet } from './node.ts';
import { adminIn, withCommandHost } from './quorate.ts';
import { bootServers, onServersWith } from './servers.ts';

const engine = testEngine();
const data = `/var/lib/${serviceName({ engine })}`;
const manifest = '/etc/kubernetes/manifests/m1.yaml';
const pids = '$(grep -lsz ^ETCD_NAME=m1 /proc/[0-9]*/environ | cut -d / -f 3)';

/** The logs in which the kubelet, or the member itself, refuses a start. */
const [logs, refusal] =
  engine === 'etcd'
    ? ['/var/log/kubelet.log', 'RunContainerError.*required-data/member.*read-only file system']
    : ['/var/log/pods/*/*/*.log', 'the data of this member is missing'];

/** Another label makes it a new pod, as after a reboot, whose start the kubelet does not delay. */
const startNewPod = `sed "s/tier: .*/tier: t$(date +%s%N)/" m1.yaml >next.yaml; mv next.yaml ${manifest}`;

onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5').test(
  `a copied pod stays down without its data, until that is back or the member is replaced: ${engine}`,
  async (t) => {
    allowDoctorErrors(t, 'version-flawed');
    const network = withCommandHost(t, await bootServers(t, 0));
    await startKubelet(t, network);
    const admin = await adminIn(t, network);
    const run = async (line: string) => (await execute(...network.admin('ssh', nodeAddress, line))).stdout;
    const copy = (from: string, to: string) => execute(...network.admin('scp', '-pr', from, `${nodeAddress}:${to}`));
    const awaitHealth = () => eventually(() => run('curl -fs 127.0.0.1:2381/health'), 90);
    const expectRefusal = async (change: string): Promise<void> => {
      await run(`truncate -c -s 0 ${logs}; ${change}`);
      await eventually(() => run(`grep -aq '${refusal}' ${logs}`), 90);
      t.is(await run(`ls -A ${data}`), '');
    };

    const image = engine === 'etcd' ? ', image: localhost/etcd:3.5' : '';
    const cluster = `cluster: { name: demo, run: static-pod, filesOnly: true, engine: ${engine}${image} }`;
    const plan = `version: 1\n${cluster}\nmembers: [{ name: m1, host: ${nodeAddress} }]\n`;
    await writeFile(join(admin.dir, 'quorate.yaml'), plan);
    await admin.quorate('apply', '--yes');
    const guide = await readFile(join(admin.dir, 'members/README.md'), 'utf8');
    const [, commands = ''] = /```sh\n((?:ctr|rm) [^`]*)```/.exec(guide) ?? [];
    await copy(join(admin.dir, 'members/m1/etc/quorate'), '/etc');
    await copy(join(admin.dir, 'members/m1', manifest), 'm1.yaml');
    if (engine === 'etcd') {
      await expectRefusal(startNewPod);
    } else {
      await admin.runOk('program', join(admin.dir, 'quorate.image.tar'));
      await copy(join(admin.dir, 'quorate.image.tar'), '');
    }
    await run(commands + startNewPod);
    await awaitHealth();
    await admin.runOk('bootstrap', '--yes');
    await admin.runOk('kv', 'put', 'a', 'kept');

    await expectRefusal(`mv ${data} ${data}.disk; mkdir ${data}; kill -KILL ${pids}`);
    await copy(join(admin.dir, 'members/m1/etc/quorate'), '/etc');
    await expectRefusal(`rmdir ${data}; ${startNewPod}`);

    await run(`${engine === 'etcd' ? commands : 'rm -r /etc/quorate/.data;'} ${startNewPod}`);
    await awaitHealth();

    await run(`mv ${data} ${data}.new; mv ${data}.disk ${data}; ${startNewPod}`);
    await eventually(async () => {
      if ((await admin.quorate('kv', 'get', 'a')).stdout !== 'a\nkept\n') throw new Error('the data is not back');
    });
  },
);
