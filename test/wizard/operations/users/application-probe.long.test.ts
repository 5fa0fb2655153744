import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { probeMembers } from '../../../../wizard/access/probes/members.ts';
import { applicationFiles } from '../../../../wizard/artifacts/application-kit.ts';
import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { applicationProbe } from '../../../../wizard/operations/users/application-probe.ts';
import { applicationUsersOf } from '../../../../wizard/plan/applications.ts';
import { passedProbe, startStore } from '../../../interop/application-stores.ts';
import { requires } from '../../../support/required-tools.ts';
import { testWorkspace } from '../../../support/workspace.ts';
import { readPlan } from '../../decisions/fixtures.ts';

const grants = {
  patroni: '--readwrite /own/',
  coredns: '--read /own/',
  traefik: '--read own',
  kubernetes: '--readwrite /own/',
} as const;

/** Makes one mistake in the settings of every application. */
async function expectRefuted(t: ExecutionContext, dir: string, wrong: RegExp, replacement: string): Promise<void> {
  const plan = readPlan(dir);
  const workspace = testWorkspace(dir, plan);
  for (const user of applicationUsersOf(plan)) {
    const path = join(dir, applicationFiles(user).settings);
    const settings = readFileSync(path, 'utf8');
    writeFileSync(path, settings.replace(wrong, replacement));
    t.like(
      await probeMembers(workspace, [applicationProbe(onDisk(dir), user)]),
      [{ outcome: 'refuted' }],
      `${user.name}: ${wrong}`,
    );
    writeFileSync(path, settings);
  }
}

const { serial } = requires('etcd', 'etcdctl', 'openssl');

serial("the probe fails with a wrong or missing prefix in an application's settings", async (t) => {
  const { dir, run } = await startStore(t, 'included');
  for (const [name, grant] of Object.entries(grants))
    t.regex(await run(`user add ${name} --for ${name} ${grant}`), /\(verified at /);
  await expectRefuted(t, dir, /\bown\b/, 'other');
  await expectRefuted(t, dir, /.*\bown\b.*\n/, '');
  await expectRefuted(t, dir, /.*/s, '[');
  t.regex(await run('user add shop --for patroni --readwrite /service/shop/'), /\(verified at /);
  t.regex(await run('user add viewer --for patroni --read /own/', 1), /--readwrite \/own\/; .* --for http/);
  t.regex(await run('user add edge --for traefik --read edge/', 1), /--read edge;/);
});

serial("the probe fails with a wrong or missing password in an application's settings", async (t) => {
  const { dir, run } = await startStore(t, 'adopted');
  for (const name of ['patroni', 'coredns', 'traefik'] as const)
    t.regex(await run(`user add ${name} --for ${name} ${grants[name]}`), passedProbe('adopted'));
  t.regex(await run('user add web --for http --read web'), /\(verified at /);
  await expectRefuted(t, dir, /(password:|credentials \S+) .*/, '$1 wrong');
  await expectRefuted(t, dir, /.*(username|password|credentials).*\n/g, '');
  t.regex(await run('user add api --for kubernetes', 1), /can't sign in with a password/);
});
