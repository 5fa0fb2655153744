import test from 'ava';
import { ClusterError } from '../../../cluster/errors.ts';
import { nodeDisk } from '../../../cluster/log/node-disk.ts';
import { dataDir } from '../../../cluster/member/data/folder.ts';
import { openLog } from '../../../cluster/member/log-opening.ts';
import { withReplaceHint } from '../../../cluster/member/replace-hint.ts';
import { clusterId, memberId } from '../../../cluster/numbers.ts';
import { temporaryFolder } from '../../support/folders.ts';

test('a member whose log is gone names the command that replaces it, or a snapshot if it is alone', async (t) => {
  const dir = dataDir(temporaryFolder(t));
  const identity = { clusterId: clusterId(1n), memberId: memberId(2n), name: 'm2' };
  const nobody = { voters: [], outgoing: [], learners: [] };
  const error = await t.throwsAsync(openLog(nodeDisk, dir, identity, nobody, 6), { instanceOf: ClusterError });
  t.regex(error.message, /its state contains entry 6, but .*log contains no log/);
  const hint = (...names: string[]): string =>
    withReplaceHint(error, { name: 'm2', initialCluster: names.map((name) => ({ name, urls: [] })) }).hint ?? '';
  t.regex(hint('m1', 'm2', 'm3'), /: quorate member replace m2$/);
  t.regex(hint('m2'), /: quorate snapshot restore FILE$/);
});
