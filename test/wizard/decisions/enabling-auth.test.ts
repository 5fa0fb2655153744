import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { connect as connectTls, createServer as createTlsServer } from 'node:tls';
import test, { type ExecutionContext } from 'ava';
import type { EtcdClient } from '#cluster';
import {
  canEnableAuth,
  enableAuth,
  isEnablingAuth,
  recordAdditions,
  requireClientCertificates,
  settleAuth,
} from '../../../wizard/access/enable-auth.ts';
import { fallbackLogin } from '../../../wizard/dir/admin-login.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { openWorkspace } from '../../../wizard/members/workspace.ts';
import { checkApiServerUser } from '../../../wizard/operations/apply/auth-review.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { testWorkspace } from '../../support/workspace.ts';
import { createPlan, membersAt, prepareDir, serverTls, startStore, userTls } from './fixtures.ts';

const copyDir = prepareDir(createPlan({ access: { users: [{ name: 'app' }] } }));

/** What a member does with root's certificate. One that is `open` does not even ask for it. */
type Behaviour = 'accepts' | 'ignores' | 'denies' | 'open' | 'down';

async function listen(t: ExecutionContext, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function addRoot({ auth }: EtcdClient): Promise<void> {
  await auth.roleAdd('root');
  await auth.userAdd('root', undefined);
  await auth.userGrantRole('root', 'root');
}

/** Each member is a TLS proxy to the same store, which sees root's name, another name, or none. */
async function startMembers(t: ExecutionContext, behaviours: readonly Behaviour[]) {
  const dir = copyDir(t);
  const { root, port, front } = await startStore(t, dir);
  const plainPort = await listen(
    t,
    createServer((socket) => front.serve(socket)),
  );
  const http2 = { ALPNProtocols: ['h2'], noDelay: true };
  const connectAs = (user: string): Socket => connectTls(port, '127.0.0.1', { ...userTls(dir, user), ...http2 });
  const anonymous = (): Socket => connect(plainPort, '127.0.0.1');
  const upstreams = {
    accepts: () => connectAs('root'),
    denies: () => connectAs('app'),
    ignores: anonymous,
    open: anonymous,
  };
  const start = (behaviour: Behaviour): Promise<number> => {
    if (behaviour === 'down') return freePort();
    const forward = (socket: Socket) => pipeline(socket, upstreams[behaviour]().setNoDelay(), socket, () => {});
    return listen(t, createTlsServer({ ...serverTls(dir), ...http2, requestCert: behaviour !== 'open' }, forward));
  };
  const plan = createPlan({ members: membersAt(await Promise.all(behaviours.map(start))) });
  await root.auth.userAdd('app', undefined);
  await recordAdditions(onDisk(dir), [
    { does: 'add-role', role: 'root' },
    { does: 'add-user', user: 'root' },
  ]);
  await addRoot(root);
  const observe = async () => ({
    enabled: (await root.auth.status()).enabled,
    users: await root.auth.userList(),
    roles: await root.auth.roleList(),
    isPending: await isEnablingAuth(onDisk(dir)),
  });
  return { root, workspace: testWorkspace(dir, plan), observe };
}

const enabled = { enabled: true, users: ['app', 'root'], roles: ['root'], isPending: false };
const undone = { enabled: false, users: ['app'], roles: [], isPending: false };

/** Every combination in which a member responds, with the reason why auth is disabled again. */
const signInCases: readonly (readonly [members: readonly Behaviour[], reason?: RegExp])[] = [
  [['accepts']],
  [['accepts', 'accepts', 'accepts']],
  [['down', 'accepts', 'down']],
  [['ignores'], /ignores the names in certificates at m1/],
  [['denies'], /is denied .* at m1/],
  [['accepts', 'accepts', 'ignores'], /ignores the names in certificates at m3/],
  [['denies', 'accepts', 'accepts'], /is denied .* at m1/],
  [['ignores', 'down'], /ignores the names in certificates at m1/],
  [['down', 'denies'], /is denied .* at m2/],
  [['accepts', 'ignores', 'down'], /ignores the names in certificates at m2/],
  [['down', 'denies', 'accepts'], /is denied .* at m2/],
  [['ignores', 'denies'], /ignores|denied/],
  [['ignores', 'denies', 'down'], /ignores|denied/],
  [['ignores', 'accepts', 'denies'], /ignores|denied/],
  [['accepts', 'ignores', 'denies', 'down'], /ignores|denied/],
];

for (const [members, reason] of signInCases)
  test.serial(`auth ${reason ? 'is undone' : 'stays enabled'} with the members: ${members.join(', ')}`, async (t) => {
    const { root, workspace, observe } = await startMembers(t, members);
    if (reason === undefined) await enableAuth(root, workspace);
    else await t.throwsAsync(enableAuth(root, workspace), { code: 'unverified', message: reason });
    t.deepEqual(await observe(), reason ? undone : enabled);
  });

for (const [member, expected] of [
  ['accepts', enabled],
  ['ignores', undone],
] as const)
  test.serial(`if all members are down, the next run decides, with one that ${member} the certificate`, async (t) => {
    const { root, workspace, observe } = await startMembers(t, ['down', member]);
    const allDown = openWorkspace(workspace, { ...workspace.plan, members: workspace.plan.members.slice(0, 1) });
    await t.throwsAsync(enableAuth(root, allDown), { code: 'unverified', message: /auth may be enabled/ });
    t.like(await observe(), { enabled: true, isPending: true });
    if (expected.enabled) await settleAuth(root, workspace);
    else await t.throwsAsync(settleAuth(root, workspace), { message: /auth stays disabled/ });
    t.deepEqual(await observe(), expected);
  });

test.serial('the additions of a run that was interrupted before it enabled auth can still be undone', async (t) => {
  const { root, workspace, observe } = await startMembers(t, ['ignores']);
  await fallbackLogin.write(onDisk(workspace.dir), { user: 'quorate-enabling-auth', password: 'saved-before' });
  await settleAuth(root, workspace);
  await t.throwsAsync(enableAuth(root, workspace), { message: /auth stays disabled/ });
  t.deepEqual(await observe(), undone);
});

test.serial('auth that was enabled earlier is never undone', async (t) => {
  const { root, workspace, observe } = await startMembers(t, ['denies']);
  await root.auth.enable();
  await settleAuth(root, workspace);
  t.deepEqual(await observe(), enabled);
});

for (const [members, message] of [
  [['accepts', 'ignores', 'down'], undefined],
  [['accepts', 'open', 'down'], /no certificate at m2, so/],
  [['open', 'accepts', 'open'], /no certificate at m1, m3, so/],
] as const)
  test.serial(
    `the check for client certificates ${message ? 'fails' : 'passes'} with: ${members.join(', ')}`,
    async (t) => {
      const checked = requireClientCertificates((await startMembers(t, members)).workspace);
      await (message ? t.throwsAsync(checked, { code: 'unverified', message }) : t.notThrowsAsync(checked));
    },
  );

const apiServer = 'kube-apiserver-etcd-client';

const apiServerCases = [
  { users: [], hasAccess: false },
  { users: [{ name: apiServer, roles: [] }], hasAccess: false },
  { users: [{ name: apiServer, roles: ['reader'] }], hasAccess: false },
  { users: [{ name: 'admin', roles: ['root'] }], hasAccess: false },
  { users: [{ name: apiServer, roles: ['root'] }], hasAccess: true },
  { users: [{ name: 'app' }, { name: apiServer, roles: ['reader', 'root'] }], hasAccess: true },
];

for (const { run, key, auth, isNeeded } of [
  { run: 'static-pod', key: '/app/a', auth: 'off', isNeeded: true },
  { run: 'systemd', key: '/registry/pods/a', auth: 'off', isNeeded: true },
  { run: 'systemd', key: '/registry-mirror', auth: 'off', isNeeded: false },
  { run: 'local', key: '/service/a', auth: 'off', isNeeded: false },
  { run: 'static-pod', key: '/registry/pods/a', auth: 'on', isNeeded: false },
])
  test.serial(
    `the API server ${isNeeded ? 'must' : 'need not'} be root: ${run}, key ${key}, auth ${auth}`,
    async (t) => {
      const { root } = await startStore(t, copyDir(t));
      await root.put(key, '');
      await addRoot(root);
      if (auth === 'on') await root.auth.enable();
      for (const { users, hasAccess } of apiServerCases) {
        const plan = createPlan({ cluster: { name: 'demo', run }, access: { roles: [{ name: 'reader' }], users } });
        const checked = checkApiServerUser(root, testWorkspace(temporaryFolder(t), plan));
        if (hasAccess || !isNeeded) await t.notThrowsAsync(checked, JSON.stringify(users));
        else await t.throwsAsync(checked, { code: 'answer-refused', message: /API server/ }, JSON.stringify(users));
      }
    },
  );

test.serial('auth is not enabled automatically beside Kubernetes data, unless the API server is root', async (t) => {
  const { root } = await startStore(t, copyDir(t));
  await root.put('/registry/pods/a', '');
  for (const { users, hasAccess } of apiServerCases) {
    const plan = createPlan({ access: { roles: [{ name: 'reader' }], users } });
    t.is(await canEnableAuth(root, testWorkspace(temporaryFolder(t), plan)), hasAccess, JSON.stringify(users));
  }
});
