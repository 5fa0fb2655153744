import test from 'ava';
import { ClusterError } from '../../../cluster/errors.js';
import { nodeDisk } from '../../../cluster/log/node-disk.js';
import { dataDir } from '../../../cluster/member/data/folder.js';
import { openLog } from '../../../cluster/member/log-opening.js';
import { withReplaceHint } from '../../../cluster/member/replace-hint.js';
import { clusterId, memberId } from '../../../cluster/numbers.js';
import { temporaryFolder } from '../../support/folders.js';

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
