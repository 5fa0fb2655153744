import { once } from 'node:events';
import { connect } from 'node:net';
import test from 'ava';
import { readMemberConfig } from '../../../cluster/config/index.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { Member } from '../../../cluster/member/member.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';

test('clients are served once the log line is written that scripts wait for', async (t) => {
  const [port, peerPort] = [await freePort(), await freePort()];
  const [client, peer] = [`http://127.0.0.1:${port}`, `http://127.0.0.1:${peerPort}`];
  const flags = [
    '--name',
    'm1',
    '--data-dir',
    temporaryFolder(t),
    '--initial-cluster',
    `m1=${peer}`,
    '--listen-client-urls',
    client,
    '--advertise-client-urls',
    client,
    '--listen-peer-urls',
    peer,
    '--initial-advertise-peer-urls',
    peer,
  ];
  const connected: Promise<unknown>[] = [];
  const info = (line: string): void => {
    if (!/^published local member|^ready to serve client requests/.test(line)) return;
    const socket = connect(port, '127.0.0.1');
    connected.push(once(socket, 'connect').finally(() => socket.destroy()));
  };
  const { config } = readMemberConfig(flags, {});
  const options = { config, logger: { ...silentLogger, info }, version: 'test' };
  const member = await Member.start(options, new AbortController().signal);
  t.teardown(() => member.close());
  t.is(connected.length, 2);
  await t.notThrowsAsync(Promise.all(connected));
});
