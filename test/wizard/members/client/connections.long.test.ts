import tls from 'node:tls';
import test, { type ExecutionContext } from 'ava';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { previewPlanEdit } from '../../../../wizard/dir/plan-draft.ts';
import { withRootClient } from '../../../../wizard/members/client/client.ts';
import { withTransport } from '../../../../wizard/members/client/transport.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

/** Counts the TLS connections that this process opens, by the name in their client certificate. */
async function countConnections(work: () => Promise<unknown>): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  const { connect } = tls;
  tls.connect = ((options: tls.ConnectionOptions, listener?: () => void) => {
    const socket = connect(options, listener);
    const name = String((socket.getCertificate() as Partial<tls.PeerCertificate>).subject?.CN);
    counts[name] = (counts[name] ?? 0) + 1;
    return socket;
  }) as typeof connect;
  await work().finally(() => {
    tls.connect = connect;
  });
  return counts;
}

/** Runs the commands for a user on a cluster of one member, and counts the connections of each. */
async function countByCommand(t: ExecutionContext, engine: 'included' | 'etcd') {
  const { runOk } = await prepared(t, { engine });
  const count = (line: string) => countConnections(() => runOk(line));
  await runOk('up -d');
  return {
    add: await count('user add ann --role writer'),
    grant: await count('user grant ann --read /x/'),
    revoke: await count('user revoke ann writer --yes'),
    remove: await count('user remove ann --yes'),
  };
}

test('commands for users connect once as root, and again only to test a kit or a revocation', async (t) => {
  const { remove, ...others } = await countByCommand(t, 'included');
  t.deepEqual(others, { add: { root: 1, ann: 1 }, grant: { root: 1 }, revoke: { root: 1 } });
  // A stand-in for the revoked certificate is tried twice, beside a control as root. gRPC may retry the stand-in.
  t.is(remove.root, 2);
  t.true(Number(remove['quorate revocation probe']) >= 2);
});

requires('etcd').test('on etcd, commands for users also connect for its metrics and after its restart', async (t) => {
  const { remove, ...others } = await countByCommand(t, 'etcd');
  t.deepEqual(others, { add: { root: 1, ann: 1 }, grant: { root: 1 }, revoke: { root: 2 } });
  // It takes 5, and more if etcd is slow to restart.
  t.true(Number(remove.root) <= 10, `user remove opened ${remove.root} connections as root`);
});

test('a command that has used a member, and has seen it down, reaches it at once after its restart', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  const plan = await previewPlanEdit({ dir: cluster.dir, dirState: onDisk(cluster.dir) }, (text) => text);
  const put = () => withRootClient(plan, onDisk(cluster.dir), (client) => client.put('key', 'value'));
  await runOk('up -d');
  await withTransport({ socketFor: async () => undefined }, async () => {
    await put();
    // Other processes restart the member, so this command is not told.
    t.is((await cluster.start(['restart', '--yes']).ended).code, 0);
    await t.notThrowsAsync(put);
    t.is((await cluster.start(['down']).ended).code, 0);
    await t.throwsAsync(put, { code: 'connection-failed' });
    t.is((await cluster.start(['up', '-d']).ended).code, 0);
    await t.notThrowsAsync(put);
  });
});
