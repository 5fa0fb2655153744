import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { defaultPlan, type Member, type Plan } from '../../../wizard/plan/plan.js';
import { connectAll, Host } from '../../../wizard/runtime/hosts/host.js';
import { sshArguments } from '../../../wizard/runtime/hosts/ssh.js';
import { withSshPool } from '../../../wizard/runtime/hosts/ssh-pool.js';
import { runtimeFor } from '../../../wizard/runtime/runtimes.js';
import { temporaryFolder } from '../../certificates.js';

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };
const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'included', run: 'systemd' }, members: [member] };

/** Connects to the members' hosts with an `ssh` that runs this script; $calls has a line for each call so far. */
async function connect(t: ExecutionContext, members: readonly Member[], script: string) {
  const dir = await temporaryFolder(t);
  const calls = join(dir, 'calls');
  writeFileSync(join(dir, 'ssh'), `#!/bin/sh\ncalls='${calls}'\necho >>"$calls"\n${script}\necho 0\n`);
  chmodSync(join(dir, 'ssh'), 0o755);
  process.env.PATH = `${dir}${delimiter}${process.env.PATH}`;
  const signal = AbortSignal.timeout(60_000);
  const context = { plan, dir, layout: runtimeFor(plan).hostLayout(), signal };
  return withSshPool({ signal }, async () => {
    const hosts = members.map((each) => new Host(context, each));
    const failures = await connectAll(hosts, signal);
    return { failures: failures.size, calls: readFileSync(calls, 'utf8').length };
  });
}

test.serial('fifty hosts are asked at the same time', async (t) => {
  const members = Array.from({ length: 50 }, (_, at) => ({ ...member, name: `m${at}`, host: `10.0.0.${at + 1}` }));
  const waitForAll = 'until [ $(wc -l <"$calls") -ge 50 ]; do sleep 0.5; done';
  t.deepEqual(await connect(t, members, waitForAll), { failures: 0, calls: 50 });
});

test.serial('a host that closes new connections because it is busy is asked again', async (t) => {
  const busy = '[ $(wc -l <"$calls") -gt 2 ] || { echo "Connection closed by 10.0.0.1 port 22" >&2; exit 255; }';
  t.deepEqual(await connect(t, [member], busy), { failures: 0, calls: 3 });
});

test("a member's own user and port win over the cluster's", (t) => {
  const withUser: Plan = { ...plan, cluster: { ...plan.cluster, ssh: { user: 'admin', port: 2222 } } };
  const argumentsFor = (ssh: string) => sshArguments(withUser, { ...member, ssh }, '/dir');
  t.deepEqual(argumentsFor('h1'), ['-l', 'admin', '-p', '2222']);
  t.deepEqual(argumentsFor('bob@h1'), ['-p', '2222']);
  t.deepEqual(argumentsFor('ssh://bob@h1:22'), []);
});
