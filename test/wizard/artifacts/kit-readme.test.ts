import test from 'ava';
import { kitReadmeArtifact } from '../../../wizard/artifacts/kit.ts';
import type { PlanPermission } from '../../../wizard/plan/permissions.ts';
import { samplePlan } from '../../support/plans.ts';

function readmeWith(permissions: PlanPermission[]): unknown {
  const user = { name: 'bob', roles: ['team'], password: false };
  const plan = {
    ...samplePlan('etcd', 'systemd', 1),
    access: { roles: [{ name: 'team', permissions }], users: [user] },
  };
  return kitReadmeArtifact(plan, user, '/srv/quorate');
}

test("a kit's README does not depend on the order of the permissions", (t) => {
  const shop = { access: 'readwrite', prefix: '/shop/' } as const;
  const reports = { access: 'read', prefix: '/reports/' } as const;
  t.deepEqual(readmeWith([shop, reports]), readmeWith([reports, shop]));
  t.notDeepEqual(readmeWith([shop, reports]), readmeWith([shop]));
});
