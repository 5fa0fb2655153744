import { checkBadSetting } from '../edits/pending/bad-setting.js';
import { testEngine } from '../support/engines.js';
import { onServersWith } from './servers.js';

const { serial: test } = onServersWith('etcd', 'etcdctl');

test('a pending setting that keeps members from starting leaves a healthy cluster healthy', (t) =>
  checkBadSetting(t, 'servers', testEngine('etcd')));
