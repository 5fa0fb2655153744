import { describeResponse, etcdctlWithRetries } from '../etcdctl.ts';
import { Violation } from '../violation.ts';
import { type HandMadeCluster, thisMachine } from './hand-made.ts';

/** The store's access rules, in etcdctl's words. */
export interface Store {
  readonly authIsOn: boolean;
  readonly users: Readonly<Record<string, string>>;
  readonly roles: Readonly<Record<string, string>>;
}

/** @throws Violation `access` if the administrator's own files or password no longer work */
export async function asRoot(cluster: HandMadeCluster, ...args: readonly string[]): Promise<string> {
  const response = await etcdctlWithRetries(thisMachine, { ...cluster.admin, endpoints: cluster.responding() }, args);
  if (response.outcome !== 'allowed')
    throw new Violation('access', `root is locked out: etcdctl ${args.join(' ')} is ${describeResponse(response)}`);
  return response.stdout;
}

async function readAll(cluster: HandMadeCluster, kind: 'user' | 'role'): Promise<Record<string, string>> {
  // The empty role with the cluster's identity is no access rule.
  const names = (await asRoot(cluster, kind, 'list')).match(/^(?!quorate-cluster\/).+/gm) ?? [];
  const entries = names.map(async (name) => [name, await asRoot(cluster, kind, 'get', name)]);
  return Object.fromEntries(await Promise.all(entries));
}

/** etcd 3.4 has no `auth status`, but etcdctl ignores a wrong password while auth is off. */
async function isAuthOn(cluster: HandMadeCluster): Promise<boolean> {
  const credentials = { ...cluster.admin, endpoints: cluster.responding(), login: 'unknown:wrong' };
  const response = await etcdctlWithRetries(thisMachine, credentials, ['get', '/app/seed']);
  if (response.outcome !== 'allowed' && response.outcome !== 'denied')
    throw new Violation('access', `root is locked out: ${describeResponse(response)}`);
  return response.outcome === 'denied';
}

export async function readStore(cluster: HandMadeCluster): Promise<Store> {
  const authIsOn = await isAuthOn(cluster);
  return { authIsOn, users: await readAll(cluster, 'user'), roles: await readAll(cluster, 'role') };
}

const changedNames = (before: Store['users'], after: Store['users']): string[] =>
  Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);

/** Such as `auth`, `user ann` and `role shared`. */
export const differences = (before: Store, after: Store): string[] => [
  ...(before.authIsOn === after.authIsOn ? [] : ['auth']),
  ...changedNames(before.users, after.users).map((name) => `user ${name}`),
  ...changedNames(before.roles, after.roles).map((name) => `role ${name}`),
];
