import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { bothEngines } from '../../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd', 'etcdctl');

test('a deleted end date is listed, and takes effect only once it is confirmed', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk('up -d');
  const endDate = (): string | undefined => {
    const events = readFileSync(cluster.at('history.jsonl'), 'utf8').trim().split('\n');
    return events.map((line) => JSON.parse(line)).findLast(({ user }) => user === 'ann').until;
  };
  for (const confirmed of ['apply --live --yes', 'access apply', 'apply --yes']) {
    await runOk('user add ann --role writer --until 2098-01-31');
    cluster.writePlan((text) => text.replace(/,?\s+until:\s+(\{[^}]*\}|writer: .*)/, ''));
    const preview = await run('plan --live');
    t.is(preview.code, 2, preview.stderr);
    t.regex(preview.stdout, /user ann +keeps role writer without an end date, instead of until 2098-01-31\n/);
    t.like(await run('access plan'), { code: 2 });
    t.like(await run('apply --live'), { code: 2 });
    t.like(await run('apply'), { code: 2 });
    t.is(endDate(), '2098-02-01T00:00:00.000Z');
    t.regex((await run('user list')).stdout, /writer \(until 2098-01-31\)/);
    t.regex(await runOk(confirmed), /ann keeps .* without an end date/, confirmed);
    t.is(endDate(), undefined, confirmed);
    await runOk('plan --live');
  }
});

test('a restore leaves edits of access pending', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  const snapshot = join(temporaryFolder(t), 'saved.db');
  await runOk('up -d');
  await runOk(`snapshot save ${snapshot}`);
  cluster.writePlan((text) => text.replace('/app/', '/'));
  await runOk(`snapshot restore ${snapshot} --yes`);
  t.false(await isAllowed(asUser(cluster, 'app'), 'put', '/other', 'v'));
  t.regex((await run('plan')).stdout, /role writer +readwrite prefix \/ instead of/);
});

test('apply leaves auth disabled if it would lock out a Kubernetes API server', async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  await runOk('up -d');
  const root = rootClient(t, cluster);
  await root.put('/registry/pods/a', '');
  await root.auth.disable();
  cluster.writePlan((text) => text.replace('readwrite', 'read'));
  for (const [line, code, says] of [
    ['apply --live --yes', 2, /may lock out clients/],
    ['up -d', 0, /auth is disabled/],
    ['bootstrap', 1, /would reject the Kubernetes API server/],
  ] as const) {
    const ended = await run(line);
    t.is(ended.code, code, line);
    t.regex(ended.stdout + ended.stderr, says, line);
    t.like(await root.auth.status(), { enabled: false }, line);
  }
  await runOk('bootstrap --yes');
  t.like(await root.auth.status(), { enabled: true });
});

for (const engine of bothEngines)
  test(`${engine}: the kits keep a member's address until it moves`, async (t) => {
    const { cluster, runOk } = await prepared(t, { engine, keyType: 'ecdsa-p256' });
    await runOk('up -d');
    const putWithKit = async (): Promise<string> => {
      const { ETCDCTL_ENDPOINTS: endpoint = '' } = parseEnv(readFileSync(cluster.at('users/app/app.env'), 'utf8'));
      await etcdctlFor({ ...asUser(cluster, 'app'), endpoints: [endpoint] })('put', '/app/a', 'b');
      return endpoint;
    };
    for (const [host, move] of [
      ['127.0.0.12', 'up -d --yes'],
      ['127.0.0.13', 'apply --yes'],
    ] as const) {
      const [before, port] = [await putWithKit(), await freePort()];
      cluster.writePlan((text) => text.replace(/host: .*clientPort: \d+/, `host: ${host}, clientPort: ${port}`));
      for (const line of ['up -d', 'user grant app --read /other/']) await runOk(line);
      t.is(await putWithKit(), before);
      await runOk(move);
      t.is(await putWithKit(), `https://${host}:${port}`);
      await runOk('status');
    }
    await runOk('plan --live');
  });
