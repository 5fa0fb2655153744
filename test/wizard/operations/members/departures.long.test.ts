// Members leave and are replaced through the plan. test/edits/ has the refusals that two plans show.

import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import { revisionOf } from '../../../../wizard/plan/revision.ts';
import { testEngine } from '../../../support/engines.ts';
import { appliedCluster, rootClient } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

async function threeMembers(t: ExecutionContext, engine: 'included' | 'etcd') {
  const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  async function run(expected: number, line: string): Promise<string> {
    const { code, stdout, stderr } = await cluster.run(line.split(' '));
    t.is(code, expected, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  }
  const editMember = (name: string, fields: object): void =>
    cluster.writePlan((text) => {
      const plan = parse(text);
      const members = plan.members.map((each: { name: string }) =>
        each.name === name ? { ...each, ...fields } : each,
      );
      return stringify({ ...plan, members });
    });
  const listMembers = async (): Promise<string[]> =>
    (await rootClient(t, cluster, cluster.members.slice(0, 1)).memberList())
      .map(({ name, peerUrls, learner }) => `${name} ${new URL(peerUrls.join()).hostname}${learner ? ' learner' : ''}`)
      .sort();
  return { cluster, run, editMember, listMembers, read: (file: string) => readFileSync(cluster.at(file), 'utf8') };
}

const editedEngine = testEngine('etcd');

requires('etcd').test(`${editedEngine}: a lost member is replaced and another removed by edits alone`, async (t) => {
  const { run, editMember, listMembers, read } = await threeMembers(t, editedEngine);
  await run(0, 'up -d');
  await run(0, 'kv put /app/a kept');
  await run(0, 'down m3');

  editMember('m2', { removed: true });
  t.regex(await run(1, 'apply --yes'), /m2\].removed: needs a quorum of the other members/);
  editMember('m2', { removed: false });

  editMember('m3', { host: '127.0.0.3', replaces: '127.0.0.1' });
  const edited = read('quorate.yaml');
  t.regex(await run(2, 'plan'), /member m3 +is replaced by an empty member on 127\.0\.0\.3/);
  await run(0, 'apply --yes');
  t.deepEqual(await listMembers(), ['m1 127.0.0.1', 'm2 127.0.0.1', 'm3 127.0.0.3']);
  t.is(read('quorate.yaml'), edited);
  t.is(revisionOf(read('applied.yaml')), revisionOf(edited));
  await run(0, 'plan');

  editMember('m2', { removed: true });
  t.regex(await run(2, 'plan'), /- member m2 +leaves the cluster/);
  await run(0, 'apply --yes');
  t.deepEqual(await listMembers(), ['m1 127.0.0.1', 'm3 127.0.0.3']);
  t.regex(await run(0, 'cert list --subject m2'), /revoked/);
  t.regex(await run(0, 'kv get /app/a'), /kept/);

  editMember('m3', { replaces: undefined });
  await run(0, 'plan');
  await run(0, 'member add m2 --yes');
  t.notRegex(read('quorate.yaml'), /removed/);
});

test('a new cluster starts without its removed member, and a stopped one needs its quorum first', async (t) => {
  const { run, editMember, listMembers } = await threeMembers(t, 'included');
  editMember('m3', { removed: true });
  await run(0, 'apply --yes');
  t.deepEqual(await listMembers(), ['m1 127.0.0.1', 'm2 127.0.0.1']);
  await run(0, 'down');
  editMember('m2', { removed: true });
  t.regex(await run(1, 'apply --yes'), /needs a quorum.*quorate up/s);
  await run(0, 'up -d');
  await run(0, 'apply --yes');
  t.deepEqual(await listMembers(), ['m1 127.0.0.1']);
});
