import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import test, { type ExecutionContext } from 'ava';
import { temporaryFolder } from '../support/folders.ts';

const script = fileURLToPath(new URL('../../templates/host/by-hand.sh', import.meta.url));
const unit = 'quorate-test-member.service';

/** What the host script reports of a drop-in with this line, in which `@` is a folder with two environment files. */
function factsOf(t: ExecutionContext, line: string, folder = `${unit}.d`): string {
  const units = temporaryFolder(t);
  writeFileSync(join(units, 'proxy'), '# ETCD_NAME=a\nNO_PROXY=db1\nETCD_UNSUPPORTED_ARCH=arm\n');
  writeFileSync(join(units, 'settings'), 'ETCD_QUOTA_BACKEND_BYTES=1\n');
  const path = join(units, folder, 'a.conf');
  mkdirSync(dirname(path));
  writeFileSync(path, `[Service]\n${line.replace('@', units)}\n`);
  const lines = `units=$1; . "$2"; drop_in_facts ${unit}`;
  const printed = execFileSync('sh', ['-euc', lines, 'sh', units, script], { encoding: 'utf8', stdio: 'pipe' });
  return printed.replace(` ${unit} ${path}\n`, '');
}

test('a drop-in overrides the plan if it changes the command or a setting', (t) => {
  for (const line of [
    'ExecStart=/opt/etcd',
    'Environment=ETCD_NAME=a',
    'UnsetEnvironment=ETCD_NAME',
    'EnvironmentFile=@/settings',
    'EnvironmentFile = -@/settings ',
    'EnvironmentFile=@/set*',
    'EnvironmentFile=/etc/%n',
    'EnvironmentFile=',
  ])
    t.is(factsOf(t, line), 'override', line);
});

test('other variables and limits override nothing', (t) => {
  for (const line of [
    'MemoryMax=4G',
    'Environment=NO_PROXY=db1',
    'EnvironmentFile=@/proxy',
    'EnvironmentFile=-@/absent',
  ])
    t.is(factsOf(t, line), '', line);
});

test("the drop-ins of a unit's prefixes count too", (t) => {
  t.is(factsOf(t, 'ExecStart=', 'quorate-.service.d'), 'override');
  t.is(factsOf(t, 'ExecStart=', 'quorate-test-.service.d'), 'override');
  t.is(factsOf(t, 'ExecStart=', 'service.d'), 'override');
  t.is(factsOf(t, 'ExecStart=', 'quorate-other-.service.d'), '');
});
