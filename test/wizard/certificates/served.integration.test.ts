import { readFileSync } from 'node:fs';
import test from 'ava';
import { collectInventory } from '../../../wizard/certificates/inventory/inventory.ts';
import { parsePlanText } from '../../../wizard/plan/parse.ts';
import type { Member } from '../../../wizard/plan/plan.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { testWorkspace } from '../../support/workspace.ts';

test('the inventory notices another certificate than the one in DIR at either port of a member', async (t) => {
  const { dir, at, run } = await appliedCluster(t);
  t.like(await run(['up', '--detach']), { code: 0 });
  const { plan } = parsePlanText(readFileSync(at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const differing = async (members: readonly Member[]): Promise<string[]> => {
    const entries = await collectInventory(testWorkspace(dir, { ...plan, members }), { only: 'live' });
    return entries
      .filter(({ kind, certificate }) => kind === 'served' && certificate !== undefined)
      .map(({ name }) => name);
  };
  t.deepEqual(await differing(plan.members), []);
  const swapped = plan.members.map((member) => ({
    ...member,
    clientPort: member.peerPort,
    peerPort: member.clientPort,
  }));
  t.deepEqual(await differing(swapped), ['m1/server (served)', 'm1/peer (served)']);
});
