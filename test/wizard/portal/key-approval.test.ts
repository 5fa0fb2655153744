// With `invite --approve`, an approval is for the one key that the administrator has seen.

import { generateKeyPairSync } from 'node:crypto';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { dayMs } from '#pki';
import { invite } from '../../../wizard/portal/invite.ts';
import { Portal } from '../../../wizard/portal/server/portal.ts';
import { freePort } from '../../support/ports.ts';
import { runHere } from '../../support/quorate.ts';
import { recordPlan } from '../../support/record.ts';
import {
  createContext,
  createPlan,
  enableAuth,
  membersAt,
  prepareDir,
  startStore,
  writePlan,
} from '../decisions/fixtures.ts';

const access = { roles: [{ name: 'dev', permissions: [{ access: 'read', prefix: '/dev/' }] }] };
const copyDir = prepareDir(createPlan({ access }));

const newKey = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' }).toString();

/** Invites ann. The result performs a step, such as `join A` for her key A, and returns its outcome. */
async function inviteAnn(t: ExecutionContext): Promise<(step: string) => Promise<string>> {
  const dir = copyDir(t);
  const { port, root } = await startStore(t, dir);
  await enableAuth(root);
  const portalSection = { host: 'localhost', port: await freePort() };
  writePlan(dir, createPlan({ members: membersAt([port]), access, portal: portalSection }));
  await recordPlan(dir);
  const invitees = [{ name: 'ann', roles: ['dev'] }];
  const { invited } = await invite(createContext(dir), { invitees, lifeMs: dayMs, approve: true });
  const { id = '', code = '' } = invited[0] ?? {};
  const portal = await Portal.open({ folder: join(dir, 'portal'), now: () => new Date(), log: () => {} });
  t.teardown(() => portal.close());

  const keys = { A: { key: newKey(), fingerprint: '' }, B: { key: newKey(), fingerprint: '' } };
  return async (step) => {
    const device = step.endsWith('A') ? keys.A : keys.B;
    if (step.startsWith('approve')) {
      const ended = await runHere(['user', 'approve', 'ann', '--fingerprint', device.fingerprint, '--dir', dir]);
      return ended.code === 0 ? 'approved' : 'refused';
    }
    const result = await portal.enrolment.join(id, { code }, { key: device.key });
    if (!('waiting' in result)) return 'issued';
    device.fingerprint = result.waiting;
    return 'waits';
  };
}

const sequences: Readonly<Record<string, readonly string[]>> = {
  'a key that replaces an approved key needs its own approval': [
    'join A: waits',
    'approve A: approved',
    'join B: waits',
    'join B: waits',
    'approve B: approved',
    'join B: issued',
  ],
  'a key that was replaced while it waited is not approved with its successor': [
    'join A: waits',
    'join B: waits',
    'approve A: refused',
    'approve B: approved',
    'join A: waits',
  ],
};

for (const [title, lines] of Object.entries(sequences))
  test.serial(title, async (t) => {
    const perform = await inviteAnn(t);
    for (const line of lines) {
      const [step = ''] = line.split(':');
      t.is(`${step}: ${await perform(step)}`, line);
    }
  });
