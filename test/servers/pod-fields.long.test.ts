import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hostScript, quoteShell } from '#templates';
import { serviceName } from '../../wizard/plan/plan.ts';
import { testEngine } from '../support/engines.ts';
import { endsBroken } from '../support/final-checks/index.ts';
import { commandsUnder } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { until } from '../support/wait.ts';
import { nodeAddress, startKubelets } from './node.ts';
import { adminIn } from './quorate.ts';
import { bootServers, onServersWith } from './servers.ts';

// The README's static pods use etcd's image.
const engine = testEngine('etcd');

const fields = `
  settings: { listen-metrics-urls: 'http://0.0.0.0:2381' }
  pod:
    labels: { team: platform, image: store }
    annotations: { prometheus.io/scrape: 'true' }
    env: [{ name: GOGC, value: '90' }]
    resources: { requests: { cpu: 1 }, limits: { memory: 1Gi } }
    priorityClassName: system-cluster-critical
    securityContext: { readOnlyRootFilesystem: true, capabilities: { add: [CHOWN] } }
    startupProbe: { periodSeconds: 5, failureThreshold: 100 }`;

const containers = 'ctr --namespace k8s.io containers';
const describe = (kind: string): string =>
  `${containers} info $(${containers} ls -q 'labels."io.cri-containerd.kind"==${kind}' | head -n 1)`;

onServersWith('kubelet', 'containerd', 'ctr', 'runc', 'etcd-3.5').serial(
  `the README alone forms three static pods with the plan's fields, and an invited user connects: ${engine}`,
  async (t) => {
    endsBroken(t, "m3's manifest differs from the plan");
    const network = await bootServers(t, 0);
    const hosts = await startKubelets(t, network, 3);
    const admin = await adminIn(t, network);
    const run = async (script: string): Promise<string> => {
      const prelude = `exec 2>&1; quorate() { '${process.execPath}' '${main}' "$@"; }; cd '${admin.dir}/members'`;
      return (await execute(...network.admin('sh', '-ec', `${prelude}\n${script}`))).stdout;
    };
    const onLastHost = (script: string): Promise<string> => run(`ssh ${hosts.at(-1)} ${quoteShell(script)}`);

    await admin.runOk('init', ...hosts, '--files-only', '--static-pods', '--engine', engine);
    const planFile = join(admin.dir, 'quorate.yaml');
    // No registry can be reached.
    const plan = (await readFile(planFile, 'utf8')).replace(/image: .*/, 'image: localhost/etcd:3.5');
    await writeFile(planFile, plan.replace(/^cluster:/m, `$&${fields}`));
    const guide = await readFile(join(admin.dir, 'members/README.md'), 'utf8');
    const step = (heading: string): string => commandsUnder(guide, heading).join('');

    await run(step('1.'));
    for (const [at, host] of hosts.entries()) {
      const install = `cat >install-NAME.sh\n${step('2.')}`;
      await run(`ssh ${host} ${quoteShell(install)} <install-NAME.sh`.replaceAll('NAME', `m${at + 1}`));
    }
    await run('until quorate status --dir ..; do sleep 2; done');

    const { Spec: container } = JSON.parse(await onLastHost(describe('container')));
    t.like(container, {
      root: { readonly: true },
      linux: { resources: { cpu: { shares: 1024 }, memory: { limit: 2 ** 30 } } },
    });
    t.true(container.process.env.includes('GOGC=90'));
    t.deepEqual(container.process.capabilities.effective.sort(), ['CAP_CHOWN', 'CAP_DAC_OVERRIDE']);
    t.like(JSON.parse(await onLastHost(describe('sandbox'))).Labels, { team: 'platform', image: 'store' });
    t.regex(await run(`curl -fsS http://${hosts[0]}:2381/metrics`), /^etcd_server_has_leader 1$/m);

    t.teardown(() => admin.quorate('down'));
    const invitation = await run(step('Give access').replace('NAME', 'bob').replace('ROLE', 'app-writer'));
    const [, code] = /^code: (.*)/m.exec(invitation) ?? [];
    const [, joinLine = ''] = /^without quorate: (.*)/m.exec(invitation) ?? [];
    t.true(joinLine.includes(`https://${nodeAddress}:8443/`), invitation);
    await onLastHost(`export QUORATE_CODE=${code}; ${joinLine}`);
    const put = (key: string): Promise<string> => onLastHost(`cd bob; . ./bob.env; etcdctl put ${key} 1 || true`);
    t.is(await put('/app/a'), 'OK\n');
    t.regex(await put('/other'), /permission denied/);

    t.is(await onLastHost(`stat -c %a /var/lib/${serviceName({ engine })}`), '700\n');
    const reinstall = async (): Promise<string> => {
      await run(step('1.'));
      return run(`ssh ${hosts.at(-1)} 'cat >install.sh; sh install.sh || true' <install-m3.sh`);
    };
    t.regex(await reinstall(), /m3 needs no restart/);
    const manifest = '/etc/kubernetes/manifests/m3.yaml';
    await onLastHost(`cp ${manifest} ${manifest}.bak`);
    await writeFile(planFile, (await readFile(planFile, 'utf8')).replace(/settings:\s*\{/, '$& max-txn-ops: 200,'));
    t.regex(await reinstall(), /nothing was changed.*m3\.yaml\.bak/s);

    // With the new manifest in place, only the process shows that the kubelet runs the copy.
    await run(`ssh ${hosts.at(-1)} tee ${manifest} /etc/kubernetes/quorate/m3.yaml <m3${manifest}`);
    await writeFile(join(admin.dir, 'host.sh'), hostScript('static-pod'));
    const name = serviceName({ engine });
    const inspect = `ssh ${hosts.at(-1)} "sh -s ${name} '' /var/lib/${name} m3 2379 inspect" <../host.sh`;
    await until('the host reports the difference', async () => /^restart settings$/m.test(await run(inspect)));
  },
);
