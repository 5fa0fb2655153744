import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import * as library from '../../../wizard/index.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { eventually } from '../../support/wait.ts';

/** Calls a function as JavaScript would, without its types. */
const callOf = async (target: object, name: string, ...args: readonly unknown[]): Promise<unknown> =>
  Reflect.apply(Reflect.get(target, name), target, args);

type Case = readonly [name: string, args: readonly unknown[], message: RegExp];

async function allFail(t: ExecutionContext, target: object, code: string, cases: readonly Case[]): Promise<void> {
  for (const [name, args, message] of cases)
    await t.throwsAsync(callOf(target, name, ...args), { code, message }, name);
}

test('every exported function with options names an unknown one and a missing one', async (t) => {
  const withoutOptions = [
    'environmentFile',
    'keysWithPrefix',
    'openAuthority',
    'parseCertificateRequest',
    'putOperation',
  ];
  const names = Object.entries(library).flatMap(([name, value]) =>
    typeof value === 'function' && !name.endsWith('Error') && !withoutOptions.includes(name) ? name : [],
  );
  t.is(names.length, 9);
  for (const name of names) {
    await t.throwsAsync(callOf(library, name, { colour: 1 }), { message: `${name}: unknown option "colour"` });
    for (const args of [[{}], []])
      await t.throwsAsync(callOf(library, name, ...args), { message: /: the option "\w+" is missing$/ }, name);
  }
});

test('every method of the client names an unknown option before it sends anything', async (t) => {
  const calls: string[] = [];
  const client = library.connect({ endpoints: ['http://127.0.0.1:1'], onCall: (_, name) => calls.push(name) });
  t.teardown(() => client.close());
  const key = Buffer.from('k');
  const leading: Readonly<Record<string, readonly unknown[]>> = {
    range: [{ key }],
    watch: [{ key }],
    txn: [{}],
    compact: [1],
    disarm: [{ member: 1n, kind: 'NOSPACE' }],
    roleGrantPermission: ['r', { key, access: 'read' }],
    roleRevokePermission: ['r', { key }],
  };
  for (const target of [client, client.auth])
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(target)))) {
      if (name === 'constructor' || !/^[^)]*\boptions\b/.test(String(value))) continue;
      const args = leading[name] ?? Array(value.length - 1).fill('a');
      const expected = { code: 'invalid-argument', message: `${name}: unknown option "timeout"` };
      await t.throwsAsync(callOf(target, name, ...args, { timeout: 1 }), expected);
    }
  await allFail(t, client, 'invalid-argument', [
    ['delete', [{ key, prefix: true }], /unknown option "prefix"/],
    ['put', ['k', 'v', { lease: 1n }], /unknown option "lease"/],
    ['txn', [{ compares: [] }], /unknown option "compares"/],
    ['txn', [{ success: [{ ...library.putOperation('k', 'v'), ttl: 1 }] }], /unknown option "success\[0\].ttl"/],
    ['txn', [{ success: ['k'] }], /"success\[0\]" is not an operation/],
    ['txn', [{ failure: [{ kind: 'put' }] }], /"failure\[0\].key" is missing/],
    ['range', ['k'], /the argument with the options must be an object/],
    ['txn', [{ compare: [{ key, result: 'equal' }] }], /"compare\[0\].against" is missing/],
  ]);
  await allFail(t, library, 'invalid-argument', [
    ['connect', [{ endpoints: ['a:1'], tls: { cacert: '' } }], /unknown option "tls.cacert"/],
    ['connect', [{ endpoints: 'a:1' }], /"endpoints" must be an array/],
  ]);
  t.deepEqual(calls, []);
});

test('a CA names a wrong option, and then neither creates nor issues anything', async (t) => {
  const folder = join(temporaryFolder(t), 'ca');
  await allFail(t, library, 'request-refused', [
    ['createAuthority', [{ folder, commonName: 'CA', password: 'x' }], /unknown option "password"/],
    ['openAuthority', [{ folder }], /"folder" must be a string/],
  ]);
  t.false(existsSync(folder));
  await (await library.createAuthority({ folder, commonName: 'CA' })).close();
  const authority = await library.openAuthority(folder);
  t.teardown(() => authority.close());
  const request = { profile: 'client', commonName: 'ann', names: [] };
  await allFail(t, authority, 'request-refused', [
    ['issue', [{ ...request, day: 1 }], /unknown option "day"/],
    ['issue', [{ ...request, names: undefined }], /"names" is missing/],
    ['issue', [{ ...request, profile: { maxDays: 1 } }], /unknown option "profile.maxDays"/],
    ['certify', [request], /"csr" is missing/],
    ['recertify', [request], /"days" is missing/],
    ['delegate', [{ name: 'sub' }], /unknown option "name"/],
  ]);
});

test('a cluster names a wrong option without changing anything, and addUser applies until', async (t) => {
  const folder = await plannedCluster(t);
  const warnings: string[] = [];
  const cluster = await library.openCluster({ dir: folder.dir, onWarning: (text) => warnings.push(text) });
  const plan = readFileSync(folder.at('quorate.yaml'), 'utf8');
  await allFail(t, cluster, 'usage', [
    ['addUser', ['max', { role: 'writer' }], /^addUser: unknown option "role"$/],
    ['addUser', ['max'], /"roles" is missing/],
    ['addUser', ['max', { roles: 'writer' }], /"roles" must be an array/],
    ['addUser', ['max', { roles: ['writer'], until: new Date() }], /"until" must be a string/],
    ['addUser', ['max', { roles: ['writer'], until: 'soon' }], /^until: "soon" is not a date/],
    ['addUser', ['max', { roles: ['writer'], until: '2020-01-01' }], /is in the past/],
    ['removeUser', ['app', { dryRun: true }], /unknown option "dryRun"/],
    ...['apply', 'changes', 'status'].map((name): Case => [name, [{ dryRun: true }], /unknown option "dryRun"/]),
  ]);
  t.is(readFileSync(folder.at('quorate.yaml'), 'utf8'), plan);
  t.false(existsSync(folder.at('pki')));

  await cluster.apply();
  const client = library.connect(await cluster.addUser('zoe', { roles: ['writer'], until: '1d' }));
  t.teardown(() => client.close());
  t.notRegex(warnings.join('\n'), /end date/);
  await client.put('/app/a', 'one');
  const read = await client.get('/app/a');
  t.is(read && (await client.delete(read)).deleted, 1, 'a key that was read is a valid range');

  await cluster.addUser('zoe', { roles: ['writer'], until: '3s' });
  const end = Date.now() + 3_000;
  await eventually('the end date has passed', () => Date.now() > end || undefined);
  await cluster.apply();
  await t.throwsAsync(client.put('/app/a', 'two'), { code: 'permission-denied' });
});
