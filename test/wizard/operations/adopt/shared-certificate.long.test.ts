import { join } from 'node:path';
import { revokedIn, serialOf } from '../../../lifecycle/adopted/clients.ts';
import { runHint } from '../../../support/quorate.ts';
import { adopted, test } from './adopted.ts';

test('one certificate for members and clients is locked out only by name, and outlives its user', async (t) => {
  const { cluster, dir, run } = await adopted(t, { identity: 'member' });
  const write = () => cluster.etcdctl(['put', '/registry/a', '1'], cluster.app);
  await write();
  const refusal = await run(1, 'bootstrap', '--yes');
  t.regex(refusal, /lock out app \(its certificate was used for the adoption\) and kubernetes/);
  await run(1, 'bootstrap', '--yes', '--lock-out', 'app');
  await run(64, 'bootstrap', '--yes', '--lock-out', 'ap');
  await write();

  const { stderr } = await runHint(/to go ahead: (.*)/.exec(refusal)?.[1] ?? 'false');
  t.regex(stderr, /had access, and is now denied: app /);
  await t.throwsAsync(write, { message: /denied/ });
  t.notRegex(await run(0, 'user', 'add', 'app', '--role', 'root'), /older certificates/);
  await write();

  const kit = await serialOf(join(dir, 'users/app/app.crt'));
  t.regex(await run(0, 'user', 'remove', 'app', '--yes'), /is presented by n0, so it is not revoked/);
  t.deepEqual(await revokedIn(join(dir, 'pki/ca.crl.der')), [kit]);
  t.regex(await run(1, 'user', 'add', 'app', '--role', 'root'), /from before the adoption/);
  await t.throwsAsync(write, { message: /denied/ });
});
