import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { allowDoctorErrors } from '../support/final-checks/index.ts';
import {
  applyLongAgo,
  caCase,
  checkExpiryCase,
  crlCase,
  dirCases,
  fileCase,
  type Site,
  servedCase,
  shortCa,
} from '../wizard/certificates/expiry-cases.ts';
import { bootInstalledServers } from './installed.ts';
import { eventually, nodeAddress, onKubernetes, startKubelet, startNode } from './node.ts';
import { type AdminMachine, adminIn, withCommandHost } from './quorate.ts';
import { bootServers, onServers } from './servers.ts';
import { addVolumes } from './volumes.ts';

async function oldSite(t: ExecutionContext, network: AdminMachine, plan: string) {
  const { dir, quorate, runOk } = await adminIn(t, withCommandHost(t, network));
  await writeFile(join(dir, 'quorate.yaml'), `version: 1\n${plan}\naccess: { users: [{ name: app }] }\n${shortCa}`);
  await applyLongAgo(dir);
  await runOk('cert', 'renew', '--all');
  const site: Site = {
    dir,
    run: (line, ...words) => quorate(...line.split(' '), ...words),
    deliver: () => runOk('deploy', '--certificates', '--yes'),
  };
  return { site, runOk };
}

const memberCases = (name: string) => [
  fileCase(`${name}/server`),
  servedCase(`${name}/server`),
  servedCase(`${name}/peer`),
];

onServers.serial('every report names a certificate that is due, and its hint renews it: systemd', async (t) => {
  const network = await bootInstalledServers(t, 1);
  const [{ address }] = network.servers;
  const { site, runOk } = await oldSite(
    t,
    network,
    `cluster: { name: demo, run: systemd }
members: [{ name: m1, host: ${address} }]
upkeep: { onHosts: true }
portal: { host: ${address}, member: m1 }`,
  );
  await runOk('deploy', '--yes');
  const portal = servedCase('members/m1/etc/quorate/portal/server', 'portal/server');
  for (const each of [...dirCases, ...memberCases('m1'), fileCase('m1/admin'), portal, caCase])
    await checkExpiryCase(t, site, each);
  // The rotation leaves the certificate in DIR/issued to this command.
  await runOk('cert', 'renew');
});

onKubernetes.serial('every report names a certificate that is due, and its hint renews it: static pod', async (t) => {
  allowDoctorErrors(t, 'version-flawed');
  const network = await bootServers(t, 0);
  await startKubelet(t, network);
  const { site, runOk } = await oldSite(
    t,
    network,
    `cluster: { name: demo, run: static-pod, engine: etcd, image: localhost/etcd:3.5 }
members: [{ name: m1, host: ${nodeAddress} }]`,
  );
  await runOk('deploy', '--yes');
  for (const each of [crlCase, ...memberCases('m1'), caCase]) await checkExpiryCase(t, site, each);
});

onKubernetes.serial('every report names a certificate that is due, and its hint renews it: StatefulSet', async (t) => {
  allowDoctorErrors(t, 'version-flawed');
  const network = await bootServers(t, 0);
  const node = await startNode(t, network);
  await node.init();
  await addVolumes(node, 1);
  const { site, runOk } = await oldSite(
    t,
    network,
    `cluster: { name: demo, run: statefulset, engine: etcd, image: localhost/etcd:3.5 }
members: [{ name: demo-0, host: demo-0.demo.default.svc }]`,
  );
  // A changed annotation makes the kubelet update the Secret at once.
  const shell = (line: string) =>
    node.shell(
      `${line}\nkubectl rollout status statefulset/demo --timeout=240s\nkubectl annotate --overwrite pod/demo-0 at=${Date.now()}`,
    );
  const deliver = async () => {
    // Any command that changes DIR renders the Secret.
    await runOk('cert', 'renew', 'root');
    await shell(`kubectl apply -f ${site.dir}/kubernetes`);
  };
  await runOk('apply');
  await deliver();
  await runOk('bootstrap');
  let applied = '';
  const rotate = (line: string) =>
    eventually(async () => {
      const { code, stderr } = await site.run(line);
      if (code !== 1) return;
      const secret = await readFile(join(site.dir, 'kubernetes/secret.yaml'), 'utf8');
      if (secret !== applied) await shell(/kubectl apply -f [^;\n]*/.exec(stderr)?.[0] ?? 'false');
      applied = secret;
      throw new Error(stderr);
    }, 400);
  const ca = { ...caCase, after: () => rotate('cert rotate-ca').then(() => rotate('cert rotate-ca --finish --yes')) };
  for (const each of [...memberCases('demo-0'), crlCase, ca])
    await checkExpiryCase(t, { ...site, shell, deliver }, each);
});
