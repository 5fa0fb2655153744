import { X509Certificate } from 'node:crypto';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { dayMs } from '#pki';
import { upkeepUnits } from '../../../../templates/upkeep-units.ts';
import { cronLine } from '../../../../wizard/operations/timer/timer.ts';
import { parsePlanText } from '../../../../wizard/plan/parse.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, plannedCluster } from '../../../support/local-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { quorate } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { readState } from '../../../support/state.ts';

requires('systemd-analyze').test('systemd accepts the units, for any path and interval', async (t) => {
  const folder = temporaryFolder(t);
  for (const everyHours of [1, 6, 24]) {
    const { service, timer } = upkeepUnits({
      cluster: 'a%b',
      plan: '/srv/a %n "b"/quorate.yaml',
      command: ['/bin/true', 'upkeep', '/srv/a %n "$b"'],
      input: '/root/a %n b',
      user: '1000',
      everyHours,
    });
    writeFileSync(join(folder, 'upkeep.service'), service);
    writeFileSync(join(folder, 'upkeep.timer'), timer);
    const verified = await execute('systemd-analyze', [
      'verify',
      join(folder, 'upkeep.service'),
      join(folder, 'upkeep.timer'),
    ]);
    t.is(verified.stderr, '');
    const calendar = /^OnCalendar=(.*)$/m.exec(timer)?.[1] ?? '';
    const { stdout } = await execute(
      'systemd-analyze',
      ['calendar', '--iterations=3', '--base-time=2026-06-01 03:30:00 UTC', calendar],
      {
        env: { ...process.env, TZ: 'UTC' },
      },
    );
    const times = [...stdout.matchAll(/(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC/g)].map(([, day, time]) =>
      Date.parse(`${day}T${time}Z`),
    );
    t.deepEqual([...new Set(times.slice(1).map((time, at) => time - (times[at] ?? 0)))], [everyHours * 3_600_000]);
  }
});

test('the line for cron runs as it stands in a folder with special characters, and reads the passphrase', async (t) => {
  const cluster = await appliedCluster(t, {
    dir: join(temporaryFolder(t), "50% of 'it'"),
    now: new Date(Date.now() - 250 * dayMs),
  });
  const passphraseFile = cluster.at('pass phrase');
  writeFileSync(passphraseFile, 'correct horse\n', { mode: 0o600 });
  const encrypted = await quorate(
    ['cert', 'passphrase', '--new-passphrase-fd', '0', '--dir', cluster.dir],
    'correct horse\n',
  );
  t.is(encrypted.code, 0, encrypted.stderr);
  const { plan } = parsePlanText(readFileSync(cluster.at('quorate.yaml'), 'utf8'), 'a plan');
  const serial = (): string => new X509Certificate(readFileSync(cluster.at('users/app/app.crt'))).serialNumber;
  const before = serial();
  const line = cronLine({ plan, dir: cluster.dir, passphraseFile });
  const [, command = ''] = /^17 \* \* \* \* (.*)$/.exec(line) ?? [];
  t.notRegex(command, /(?<!\\)%/);
  // No member runs, so there is no backup. cron mails that.
  const ended = await execute('/bin/sh', ['-c', command.replaceAll('\\%', '%')]).catch((error) => error);
  t.is(ended.code, 1);
  t.notRegex(ended.stderr, /passphrase/);
  const { backups, certificates } = readState(cluster.dir, 'upkeep');
  t.is(backups.errors.length, 1);
  t.deepEqual(certificates.errors, []);
  t.not(serial(), before);
});

test('a passphrase file that others can read, or with another passphrase, is refused', async (t) => {
  const cluster = await plannedCluster(t);
  t.is((await cluster.run(['apply'], { QUORATE_CA_PASSPHRASE: 'correct horse' })).code, 0);
  const install = (file: string) => cluster.run(['upkeep', '--install', '--ca-passphrase-file', file]);
  const file = cluster.at('passphrase');
  t.regex((await install(file)).stderr, /passphrase can't be read/);
  writeFileSync(file, 'wrong horse\n', { mode: 0o644 });
  t.regex((await install(file)).stderr, /can be read by other users\nhint: chmod 600 /);
  chmodSync(file, 0o600);
  const wrong = await install(file);
  t.is(wrong.code, 1);
  t.regex(wrong.stderr, /incorrect passphrase for/);
});
