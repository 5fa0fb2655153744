import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { Host } from '../../../../wizard/members/runtime/hosts/host.ts';
import { hostLayoutFor } from '../../../../wizard/members/runtime/runtimes.ts';
import type { Channel } from '../../../../wizard/members/runtime/ssh/channel.ts';
import { connectAll } from '../../../../wizard/members/runtime/ssh/connect.ts';
import { HostConnection } from '../../../../wizard/members/runtime/ssh/connection.ts';
import { sshArguments } from '../../../../wizard/members/runtime/ssh/ssh.ts';
import { withSshPool } from '../../../../wizard/members/runtime/ssh/ssh-pool.ts';
import { localChannel } from '../../../../wizard/members/runtime/ssh/this-machine.ts';
import { defaultPlan, type Member, type Plan } from '../../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { requires } from '../../../support/required-tools.ts';

const member: Member = { name: 'm1', host: '10.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };
const plan: Plan = { ...defaultPlan, cluster: { name: 'demo', engine: 'included', run: 'systemd' }, members: [member] };

/** Connects to the members' hosts with an `ssh` that runs this script; $calls has a line for each call so far. */
async function connect(t: ExecutionContext, members: readonly Member[], script: string) {
  const dir = temporaryFolder(t);
  const calls = join(dir, 'calls');
  writeFileSync(join(dir, 'ssh'), `#!/bin/sh\ncalls='${calls}'\necho >>"$calls"\n${script}\necho quorate:\necho 0\n`);
  chmodSync(join(dir, 'ssh'), 0o755);
  process.env.PATH = `${dir}${delimiter}${process.env.PATH}`;
  const signal = AbortSignal.timeout(60_000);
  const context = { plan, dir, dirState: onDisk(dir), layout: hostLayoutFor(plan), signal };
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

test('a member with local: true is reached over SSH from any other machine', (t) =>
  withSshPool({ signal: AbortSignal.timeout(60_000) }, async (pool) => {
    const destinationOf = (target: Partial<Member>): string =>
      pool.connectionTo(plan, { ...member, ...target }, '/').destination;
    t.is(destinationOf({ host: '127.0.0.1', local: true }), 'this machine');
    t.is(destinationOf({ host: '127.0.0.1' }), '127.0.0.1');
    t.is(destinationOf({ host: '203.0.113.1', local: true }), '203.0.113.1');
  }));

test('a script reaches its shell through a sudo that reads past the password', async (t) => {
  // Imitates sudo-rs 0.2.5, for a user who is not root.
  const folder = temporaryFolder(t);
  writeFileSync(join(folder, 'id'), '#!/bin/sh\necho 1000\n', { mode: 0o755 });
  const sudo =
    '[ "$1" = -S ] || { echo a password is required >&2; exit 1; }; sleep 0.2; dd bs=8k count=1 >/dev/null 2>&1; shift 4; exec "$@"';
  writeFileSync(join(folder, 'sudo'), `#!/bin/sh\n${sudo}\n`, { mode: 0o755 });
  const channel: Channel = {
    ...localChannel,
    spawn: (command, signal) => localChannel.spawn(`PATH='${folder}':$PATH; ${command}`, signal),
  };
  const connection = new HostConnection('m1', channel, {
    sudoPassword: { known: () => 'secret', ask: async () => '' },
  });
  const signal = AbortSignal.timeout(60_000);
  await connection.connect(signal);
  t.is(connection.privilege, 'sudo with a password');
  t.is(await connection.run('cat', [], { signal, input: [Buffer.from('input')] }), 'input');
});

for (const shell of ['sh', 'tcsh', 'fish'])
  requires(shell).test(`a script runs whole or not at all, with ${shell} as the login shell`, async (t) => {
    const run = (maxBytes: number): Promise<string> => {
      const spawn: Channel['spawn'] = (command, signal) =>
        localChannel.spawn(`head -c ${maxBytes} | ${shell} -c ${quoteShell(command)}`, signal);
      const options = { signal: AbortSignal.timeout(60_000), input: [Buffer.from('input')] };
      return new HostConnection('m1', { ...localChannel, spawn }, {}).run('echo "ü $1"\ncat', ['a'], options);
    };
    t.is(await run(1_000), 'ü a\ninput');
    await t.throwsAsync(run(26), { code: 'host-failed' });
  });
