import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import {
  nextProcess,
  recordStart,
  unloadedChangeScopes,
} from '../../../../wizard/members/runtime/local/start-record.ts';
import { defaultPlan, type Member } from '../../../../wizard/plan/plan.ts';
import { temporaryFolder } from '../../../support/folders.ts';

const member: Member = { name: 'm1', host: '127.0.0.1', clientPort: 2379, peerPort: 2380, addresses: [] };

test('a member needs a restart unless the start record is of its process', async (t) => {
  const dir = temporaryFolder(t);
  mkdirSync(join(dir, 'run'));
  const variables = { ETCD_NAME: 'm1' };
  const scopesOf = (pid: number) => unloadedChangeScopes(defaultPlan, member, dir, pid, variables);
  t.deepEqual(await scopesOf(process.pid), ['settings']);
  await recordStart(dir, 'm1', nextProcess, variables);
  t.deepEqual(await scopesOf(process.pid), ['certificates']);
  await recordStart(dir, 'm1', process.pid, variables);
  t.deepEqual(await scopesOf(process.pid), []);
  t.deepEqual(await scopesOf(process.ppid), ['settings']);
});
