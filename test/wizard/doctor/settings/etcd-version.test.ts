import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';
import { examine } from './examine.ts';

for (const [version, missing] of [
  ['3.4', ['--socket-reuse-port']],
  ['v3.5.21', []],
  ['3.6.4', ['--enable-v2']],
] as const)
  test(`doctor --etcd-version ${version} checks a unit against the flags of that version`, async (t) => {
    const unit = join(temporaryFolder(t), 'etcd.service');
    writeFileSync(unit, '[Service]\nExecStart=/usr/bin/etcd --enable-v2=false --socket-reuse-port\n');
    const { stdout, stderr } = await runHere(['doctor', unit, '--etcd-version', version]);
    t.regex(stdout + stderr, missing.length === 0 ? /accepts these settings/ : /does not start/);
    t.deepEqual(stdout.match(/--\S+(?= does not exist in etcd)/g) ?? [], [...missing]);
  });

/** A file with one setting that this minor version lacks, and the hint. */
const lacking = [
  [7, 'etcd --experimental-initial-corrupt-check', /: use --feature-gates=InitialCorruptCheck=true$/],
  [7, 'ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true', /: use ETCD_FEATURE_GATES=InitialCorruptCheck=true$/],
  [7, 'ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s', /: use ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL$/],
  [7, 'data-dir: /d\nexperimental-compaction-batch-limit: 10', /: use compaction-batch-limit$/],
  [5, 'ETCD_FEATURE_GATES=InitialCorruptCheck=true', /^it needs etcd 3\.6/],
  [6, 'data-dir: /d\nproxy-write-timeout: 5000', /^removed in etcd 3\.6: remove it$/],
  [5, 'data-dir: /d\nproxy-write-timeot: 5000', /^did you mean proxy-write-timeout/],
  [6, 'data-dir: /d\nproxy-write-timeot: 5000', /^remove it$/],
  [6, 'ETCD_ENABLE_V3=true', /^(?!.*ETCD_ENABLE_V2)/],
] as const;

for (const [minor, text, expected] of lacking)
  test(`the advice for ${JSON.stringify(text)} with etcd 3.${minor}`, async (t) => {
    const { found } = await examine(t, `${text}\n`, { release: [3, minor] });
    const hints = found.filter(({ code }) => ['flag-gone', 'settings-ignored'].includes(code)).map(({ hint }) => hint);
    t.is(hints.length, 1);
    t.regex(hints[0] ?? '', expected);
  });

/** Flags, and the minor versions that exit with them. */
const values = [
  ['--logger=capnslog', [5, 6, 7]],
  ['--log-outputs=/var/log/etcd.log', [4]],
  ['--log-outputs=/var/log/etcd.log --logger=zap', []],
  ['--v2-deprecation=not-yet', [6, 7]],
  ['--max-wals=-1', [4, 5, 6, 7]],
  ['--quota-backend-bytes=-1 --auto-compaction-retention=+5 --backend-batch-interval=5μs', []],
  ['--heartbeat-interval=300', [4, 5, 6, 7]],
  ['--tls-min-version=TLS1.3 --tls-max-version=TLS1.2', [4, 5, 6, 7]],
] as const;

for (const [flags, expected] of values)
  test(`the versions of etcd that refuse ${flags}`, async (t) => {
    const refusing = [];
    for (const minor of [4, 5, 6, 7]) {
      const { found } = await examine(t, `etcd ${flags}\n`, { release: [3, minor] });
      if (found.some(({ code }) => code === 'settings-refused')) refusing.push(minor);
    }
    t.deepEqual(refusing, [...expected]);
  });
