// Whether etcd exits because of its data, or because of its machine.

import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { hostRemedy, lastExitReason, meansLostData } from '../../../../wizard/members/runtime/log-patterns.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

/** The two pages that bbolt validates before it reads the others. */
const metaBytes = 2 * 4096;

requires('etcd', 'setpriv').test(
  'a crash on bad pages counts as damage, and an unreadable database does not',
  async (t) => {
    endsBroken(t, 'the database stays damaged');
    const { cluster, run, runOk } = await prepared(t, { engine: 'etcd' });
    await runOk('up -d');
    await runOk('down');
    const database = cluster.at('data/m1/member/snap/db');
    const intact = readFileSync(database);

    chmodSync(database, 0);
    const asOwner = process.getuid?.() === 0 ? ['--bounding-set=-dac_override,-dac_read_search'] : [];
    const urls = ['listen-client', 'advertise-client', 'listen-peer'].map(
      (name) => `--${name}-urls=http://127.0.0.1:0`,
    );
    const { stderr } = spawnSync('setpriv', [...asOwner, 'etcd', `--data-dir=${cluster.at('data/m1')}`, ...urls], {
      encoding: 'utf8',
      timeout: 30_000,
    });
    const reason = lastExitReason(stderr.split('\n')) ?? { text: '' };
    t.regex(reason.text, /permission denied/, stderr);
    t.false(meansLostData(reason));
    t.regex(hostRemedy(reason) ?? '', /chown/);
    chmodSync(database, 0o600);

    // As on a large server, where a crash prints thousands of lines.
    process.env.GOMAXPROCS = '256';
    for (const [title, content] of [
      ['zeroed pages', Buffer.from(intact).fill(0, metaBytes)],
      ['overwritten pages', Buffer.from(intact).fill(0x5a, metaBytes)],
      ['missing pages', intact.subarray(0, metaBytes)],
    ] as const) {
      writeFileSync(database, content);
      const { code, stderr } = await run('up -d');
      t.is(code, 1, title);
      t.regex(stderr, /hint: its data is unusable: quorate recover/, title);
      t.regex((await run('doctor')).stdout, /its database is damaged.*next: quorate recover/s, title);
    }
    t.regex((await run('recover --yes')).stderr, /there is no backup.*snapshot restore FILE --skip-hash-check/s);
  },
);
