import test from 'ava';
import { formatAccessSteps } from '../../../wizard/access/step-lines.ts';
import { planRoleSteps } from '../../../wizard/access/steps.ts';
import { fromPlanPermission, type Permission } from '../../../wizard/members/client/permissions.ts';

const prefix = (access: Permission['access'], text: string): Permission => fromPlanPermission({ access, prefix: text });

function linesOf(has: readonly Permission[], wanted: readonly Permission[]): readonly string[] {
  const live = { roles: new Map([['shop', has]]), users: new Map() };
  return formatAccessSteps(planRoleSteps('shop', has, wanted), live);
}

test('a grant names its keys', (t) => {
  t.deepEqual(linesOf([], [prefix('read', '/a/'), prefix('readwrite', '/b/')]), [
    'granted role shop read prefix /a/',
    'granted role shop readwrite prefix /b/',
  ]);
});

test('a narrower prefix is not reported as new access', (t) => {
  t.deepEqual(linesOf([prefix('read', '/a/')], [prefix('read', '/a/b/')]), [
    'added read prefix /a/b/ to role shop, which had it in a wider permission',
    'revoked read prefix /a/ from role shop',
  ]);
});

test('less access to the same keys is only a revocation', (t) => {
  t.deepEqual(linesOf([prefix('readwrite', '/a/')], [prefix('read', '/a/')]), [
    'revoked write prefix /a/ from role shop',
  ]);
});
