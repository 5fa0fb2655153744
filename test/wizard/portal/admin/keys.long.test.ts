// For random plans and grants, the administration page lists for a key exactly the users whom etcdctl lets in.

import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { fc } from '../../../support/fast-check.ts';
import { requires } from '../../../support/required-tools.ts';
import { portalHere } from '../here.ts';
import { runOk } from '../kits.ts';
import { signInWithLink } from './site.ts';

const users = ['ann', 'bob', 'cy', 'dee'];
const roles = ['r1', 'r2', 'r3'];
const bounds = ['/', '/a', '/a/', '/a/b', '/ä/', 'b'];
const keys = [...bounds, '/a/b/c', '/a0', '/ä/x', 'c'];
const rounds = process.env.QUORATE_TEST_SIZE === 'large' ? 30 : 4;

const [user, role, bound] = [users, roles, bounds].map((values) => fc.constantFrom(...values)) as [
  fc.Arbitrary<string>,
  fc.Arbitrary<string>,
  fc.Arbitrary<string>,
];
const access = fc.constantFrom('read', 'write', 'readwrite');
const permission = fc.oneof(fc.record({ access, prefix: bound }), fc.record({ access, key: bound }));
const permissions = fc.uniqueArray(permission, {
  minLength: 1,
  maxLength: 3,
  selector: ({ access: _, ...range }) => JSON.stringify(range),
});
const heldRoles = fc.oneof({ weight: 6, arbitrary: fc.subarray(roles, { minLength: 1 }) }, fc.constant(['root']));
const section = fc.record({
  roles: fc.tuple(...roles.map((name) => fc.record({ name: fc.constant(name), permissions }))),
  users: fc.tuple(...users.map((name) => fc.record({ name: fc.constant(name), roles: heldRoles }))),
});

/** Commands may be refused, such as the revocation of a role that the user lacks. The page has to be right anyway. */
const change = fc.oneof(
  fc.tuple(fc.constantFrom('grant', 'revoke'), user, role).map((words) => ['quorate', 'user', ...words]),
  fc.tuple(role, access, bound).map(([name, kind, prefix]) => ['quorate', 'role', 'grant', name, `--${kind}`, prefix]),
  fc.tuple(fc.constantFrom('grant-role', 'revoke-role'), user, role).map((words) => ['etcdctl', 'user', ...words]),
  fc
    .tuple(role, access, bound, fc.constantFrom([], ['--prefix'], ['--from-key'], ['c']))
    .map(([name, kind, key, end]) => ['etcdctl', 'role', 'grant-permission', name, kind, key, ...end]),
);
const round = fc.record({
  section,
  changes: fc.array(change, { minLength: 3, maxLength: 5 }),
  tried: fc.shuffledSubarray(keys, { minLength: 4, maxLength: 4 }),
});

for (const engine of ['included', 'etcd'] as const)
  requires('chromium', 'etcd', 'etcdctl', 'openssl').serial(
    `the list for a key equals who etcdctl lets in (${engine})`,
    async (t) => {
      const here = await portalHere(t, {}, { engine });
      const { cluster } = here;
      const { accessTo } = await signInWithLink(t, here);
      const admitted = async (key: string): Promise<string[]> => {
        const found: string[] = [];
        for (const name of [...users, 'root']) {
          if (await isAllowed(asUser(cluster, name), 'get', key)) found.push(`${name} read`);
          if (await isAllowed(asUser(cluster, name), 'put', key, 'v')) found.push(`${name} write`);
        }
        return found.sort();
      };
      for (const { section: planned, changes, tried } of await fc.sample(round, { numRuns: rounds })) {
        const line = `access: ${JSON.stringify(planned)}\n`;
        cluster.writePlan((text) => text.replace(/^access:.*\n( .*\n|\}\n)*/m, () => line));
        await runOk(t, cluster, 'apply', '--live', '--yes');
        for (const [program, ...words] of changes)
          if (program === 'quorate') await cluster.run([...words, '--yes']);
          else
            await etcdctlFor(asUser(cluster, 'root'))(...words).catch((error) => t.regex(String(error), /not granted/));
        for (const key of tried)
          t.deepEqual(await accessTo(key), await admitted(key), `${key} after ${line}${changes.join('\n')}`);
      }
    },
  );
