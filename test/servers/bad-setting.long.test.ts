import { checkBadSetting } from '../edits/pending/bad-setting.ts';
import { testEngine } from '../support/engines.ts';
import { onServersWith } from './servers.ts';

const { serial: test } = onServersWith('etcd', 'etcdctl');

test('a pending setting that keeps members from starting leaves a healthy cluster healthy', (t) =>
  checkBadSetting(t, 'servers', testEngine('etcd')));
