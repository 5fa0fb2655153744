import { testEngine } from '../../support/engines.js';
import { requires } from '../../support/required-tools.js';
import { checkBadSetting } from './bad-setting.js';

const { serial: test } = requires('etcd', 'etcdctl');

test('a pending setting that keeps members from starting leaves a healthy cluster healthy', (t) =>
  checkBadSetting(t, 'local', testEngine('etcd')));
