import { testEngine } from '../../support/engines.ts';
import { requires } from '../../support/required-tools.ts';
import { checkBadSetting } from './bad-setting.ts';

const { serial: test } = requires('etcd', 'etcdctl');

test('a pending setting that keeps members from starting leaves a healthy cluster healthy', (t) =>
  checkBadSetting(t, 'local', testEngine('etcd')));
