import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { recordAbandonedHosts } from '../../../../wizard/dir/abandoned-hosts.ts';
import { noPassphrases } from '../../../../wizard/dir/authority.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { memberFolder } from '../../../../wizard/dir/layout.ts';
import { previewPlanEdit } from '../../../../wizard/dir/plan-draft.ts';
import { silentReporter } from '../../../../wizard/dir/session.ts';
import { openWorkspace } from '../../../../wizard/members/workspace.ts';
import { revokeMemberKeys } from '../../../../wizard/operations/recovery/plan-changes.ts';
import { Downloads } from '../../../../wizard/util/cached.ts';
import { startEtcd } from '../../../support/etcd.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

/** Replaces the keys of m2 as a recovery does. `before` has the member on its old host, and `after` on another. */
async function abandonHost(t: ExecutionContext) {
  const { cluster, runOk } = await prepared(t, { count: 2 });
  const { dir } = cluster;
  const now = (): Date => new Date();
  const session = { dir, dirState: onDisk(dir), now, signal: new AbortController().signal, passphrases: noPassphrases };
  const open = async (host: string) =>
    openWorkspace(
      {
        ...session,
        report: silentReporter,
        upload: { isDeclined: false },
        downloads: new Downloads(),
        confirm: async () => true,
      },
      await previewPlanEdit({ dir, dirState: onDisk(dir) }, (text) =>
        text.replace('m2, host: 127.0.0.1', `m2, host: ${host}`),
      ),
    );
  const [before, after] = [await open('127.0.0.2'), await open('127.0.0.1')];
  const { serialNumber } = new X509Certificate(readFileSync(cluster.at(`${memberFolder('m2')}/peer.crt`)));

  const spared = await revokeMemberKeys(before, ['m2'], ['m2']);
  t.deepEqual(
    spared.map(({ serial }) => serial),
    [serialNumber.toLowerCase()],
  );
  await recordAbandonedHosts(onDisk(dir), before.plan.members.slice(1), spared, now());
  await runOk('apply');
  return { cluster, runOk, before, after, spared, serialNumber };
}

test('removing the successor of an abandoned host spares the old peer certificate', async (t) => {
  const { cluster, runOk, serialNumber } = await abandonHost(t);
  await runOk('up --detach');
  const { stdout, stderr } = await cluster.run(['member', 'remove', 'm2', '--yes', '--json']);
  const { revoked } = JSON.parse(stdout);
  t.false(revoked.includes(serialNumber.toLowerCase()));
  t.is(revoked.length, 2);
  t.regex(stderr, /on the abandoned hosts of m2 stay valid/);
});

test('a repeated recovery spares the peer certificate of an abandoned host, until the host is used again', async (t) => {
  const { before, after, spared } = await abandonHost(t);
  for (const attempt of ['second', 'third']) t.deepEqual(await revokeMemberKeys(after, ['m2'], []), spared, attempt);
  t.deepEqual(await revokeMemberKeys(before, ['m2'], []), []);
});

requires('etcd').test('status fails if the members have different leaders', async (t) => {
  const [one, other] = await Promise.all([startEtcd(t), startEtcd(t)]);
  const { code, stdout } = await runHere(['status', '--endpoints', `${one.endpoint},${other.endpoint}`]);
  t.is(code, 1);
  t.regex(stdout, /not healthy.*separate clusters/s);
});
