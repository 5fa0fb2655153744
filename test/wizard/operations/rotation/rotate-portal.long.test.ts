// portal/renewal.long.test.ts has the rotation that keeps the keys.

import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { canWrite, exits, type KitCopy, kitIn } from '../../../support/kit-copies.ts';
import { quorate, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { runningPortal, type TestPortal } from '../../portal/portal.ts';

const tools = requires('etcd', 'etcdctl');
const rotateCa = ['cert', 'rotate-ca'];

async function enrol(t: ExecutionContext, portal: TestPortal, name: string, folder = name): Promise<KitCopy> {
  const { link, code } = await portal.invite(name);
  const out = join(portal.home, folder);
  const joined = await quorate(['join', link, '--code-env', 'CODE', '--out', out], '', { CODE: code });
  t.is(joined.code, 0, joined.stderr);
  return kitIn(out, name);
}

const lockedOut = ({ stdout }: { readonly stdout: string }): string[] =>
  JSON.parse(stdout).lockedOut.map(({ name }: { readonly name: string }) => name);

tools.serial('with --new-keys, invited users keep access until --finish, and enrol again', async (t) => {
  const portal = await runningPortal(t);
  const { cluster, home } = portal;
  const old = await enrol(t, portal, 'ann');
  t.regex((await exits(t, cluster, 0, ...rotateCa, '--new-keys')).stderr, /every invited user needs a new invitation/);
  t.true(await canWrite(cluster, old));
  t.is((await runHere(['user', 'renew', join(home, 'ann')])).code, 1);
  t.deepEqual(lockedOut(await exits(t, cluster, 0, ...rotateCa, '--status', '--json')), ['ann']);
  const next = await enrol(t, portal, 'ann', 'ann-again');
  t.deepEqual(lockedOut(await exits(t, cluster, 0, ...rotateCa, '--finish', '--json')), []);
  t.deepEqual([await canWrite(cluster, next), await canWrite(cluster, old)], [true, false]);
  const renewed = await runHere(['user', 'renew', join(home, 'ann-again')]);
  t.is(renewed.code, 0, renewed.stderr);
});
