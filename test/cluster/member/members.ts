import type { ExecutionContext } from 'ava';
import { connect, type EtcdClient } from '../../../cluster/client/client.ts';
import { readMemberConfig } from '../../../cluster/config/index.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { Member } from '../../../cluster/member/member.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';

/** A complete member in this process, on real ports without TLS. It keeps its data when it is started again. */
export interface LocalMember {
  readonly url: string;
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Sends requests with a client of its own. */
  ask<Result>(requests: (client: EtcdClient) => Promise<Result>): Promise<Result>;
}

function createMember(t: ExecutionContext, url: string, flags: readonly string[]): LocalMember {
  const { config } = readMemberConfig([...flags, `--data-dir=${temporaryFolder(t)}`], {});
  let running: Member | undefined;
  t.teardown(() => running?.close());
  return {
    url,
    async start() {
      running = await Member.start({ config, logger: silentLogger, version: 'test' }, new AbortController().signal);
    },
    stop: async () => running?.close(),
    async ask(requests) {
      const client = connect({ endpoints: [url] });
      try {
        return await requests(client);
      } finally {
        client.close();
      }
    },
  };
}

const freeUrl = async (): Promise<string> => `http://127.0.0.1:${await freePort()}`;

/** Starts a cluster, and returns its members by name. */
export async function startMembers<Name extends string>(
  t: ExecutionContext,
  names: readonly Name[],
): Promise<Record<Name, LocalMember>> {
  const places = await Promise.all(
    names.map(async (name) => ({ name, url: await freeUrl(), peerUrl: await freeUrl() })),
  );
  const initialCluster = places.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  const members = places.map(({ name, url, peerUrl }): [Name, LocalMember] => [
    name,
    createMember(t, url, [
      `--name=${name}`,
      `--initial-cluster=${initialCluster}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      '--heartbeat-interval=30',
      '--election-timeout=300',
    ]),
  ]);
  await Promise.all(members.map(([, member]) => member.start()));
  return Object.fromEntries(members) as Record<Name, LocalMember>;
}
