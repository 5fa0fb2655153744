import assert from 'node:assert';
import test from 'ava';
import { withSettingsPassword } from '#templates';
import { applicationArtifacts } from '../../../wizard/artifacts/application-kit.ts';
import { keyLayouts, permissionsOf, proposePrefix } from '../../../wizard/artifacts/application-prefix.ts';
import { parseApplicationSettings } from '../../../wizard/artifacts/application-settings.ts';
import { settingsText } from '../../../wizard/artifacts/kinds/settings.ts';
import { requireLogin, requireUsablePrefix } from '../../../wizard/operations/users/application-checks.ts';
import { type ApplicationName, applicationUsersOf } from '../../../wizard/plan/applications.ts';
import { createPlan } from './fixtures.ts';

/**
 * @param grants - such as `read:/a/ write:/b/`
 * @throws if the kit is refused
 */
function settingsFor(application: ApplicationName, grants: string, needsPassword = false): string {
  const permissions = grants.split(' ').map((grant) => {
    const [access, prefix] = grant.split(':');
    return { access, prefix };
  });
  const users = [{ name: 'svc', roles: ['own'], application, password: true, needsPassword }];
  const plan = createPlan({ access: { roles: [{ name: 'own', permissions }], users } });
  const [user] = applicationUsersOf(plan);
  const layout = keyLayouts[application];
  assert(user && layout);
  const held = permissionsOf(plan.access.roles, user);
  requireLogin(user);
  requireUsablePrefix(user, layout, proposePrefix(layout, held), held);
  const settings = applicationArtifacts(plan, user).find((artifact) => artifact.kind === 'settings');
  assert(settings);
  return settingsText(settings);
}

test("an application's first prefix follows from its user's permissions", (t) => {
  for (const [application, grants, prefix] of [
    ['patroni', 'readwrite:/pg/', '/pg/'],
    ['patroni', 'readwrite:/pg', '/pg/'],
    ['patroni', 'read:/a/ read:/pg/ write:/pg/ readwrite:/b/', '/pg/'],
    ['patroni', 'readwrite:/pg/ readwrite:/service/', undefined],
    ['patroni', 'readwrite:/service/shop/', undefined],
    ['patroni', 'readwrite:', undefined],
    ['coredns', 'read:/dns#1/', '/dns#1/'],
    ['coredns', 'read:/skydns/org/example/', undefined],
    ['traefik', 'read:edge', 'edge'],
    ['traefik', 'read:traefik-2', 'traefik-2'],
    ['kubernetes', 'readwrite:/k8s/', '/k8s/'],
    ['kubernetes', 'readwrite:/', undefined],
  ] as const)
    t.like(parseApplicationSettings(application, settingsFor(application, grants)), { prefix }, grants);
});

test('a kit from which its application could not start is refused', (t) => {
  for (const [application, grants, message] of [
    ['patroni', 'readwrite:pg/', /read and write the prefix \/pg\/,/],
    ['patroni', 'read:/pg/', /read and write the prefix \/pg\/,/],
    ['patroni', 'write:/pg/', /read and write the prefix \/pg\/,/],
    ['coredns', 'read:dns', /read the prefix \/dns\/,/],
    ['coredns', 'read:/team/dns/', /wrong targets for SRV records/],
    ['traefik', 'read:edge/', /read the prefix edge,/],
    ['kubernetes', 'read:/registry/', /read and write the prefix \/registry\/,/],
  ] as const)
    t.throws(() => settingsFor(application, grants), { code: 'answer-refused', message });
  t.throws(() => settingsFor('kubernetes', 'readwrite:', true), { message: /can't sign in with a password/ });
});

test('the settings have the password if the store ignores the names in certificates', (t) => {
  const password = 'a "b" #$& \\c';
  for (const application of ['patroni', 'coredns', 'traefik'] as const) {
    const text = withSettingsPassword(settingsFor(application, 'readwrite:', true), password);
    t.like(parseApplicationSettings(application, text), { username: 'svc', password });
  }
});
