import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { LocalSite } from '../lifecycle/local-site.ts';
import type { CommandLine, Output } from '../lifecycle/processes.ts';
import type { Server } from '../servers/boot.ts';
import { bootInstalledServers } from '../servers/installed.ts';
import { withCommandHost } from '../servers/quorate.ts';
import { runHere } from '../support/quorate.ts';

export type SiteKind = 'local' | 'servers';

/** Where a cluster runs. Hosts are numbered from 0. */
export interface Site {
  readonly kind: SiteKind;
  /** None for members on this machine. */
  readonly servers: readonly Server[];
  /** At which members and the portal reach the administrator's machine. */
  readonly adminAddress: string;
  readonly clusterFields: object;
  memberFields(host: number): object;
  onAdminMachine(program: string, ...args: readonly string[]): CommandLine;
  quorate(args: readonly string[]): Promise<Output>;
}

export async function localSite(t: ExecutionContext, folder: string, hostCount: number): Promise<Site> {
  const site = await LocalSite.create(folder, join(folder, 'quorate'), hostCount);
  t.teardown(() => site.close());
  return {
    kind: 'local',
    servers: [],
    adminAddress: '127.0.0.1',
    clusterFields: {},
    memberFields: site.memberFields,
    onAdminMachine: site.onAdminMachine,
    quorate: (args) => runHere(args),
  };
}

export async function serverSite(t: ExecutionContext, hostCount: number): Promise<Site> {
  const booted = withCommandHost(t, await bootInstalledServers(t, hostCount));
  const servers: readonly Server[] = booted.servers;
  return {
    kind: 'servers',
    servers,
    adminAddress: '10.78.0.1',
    clusterFields: { run: 'systemd', ssh: { config: booted.sshConfig } },
    memberFields: (host) => ({ host: servers[host]?.address, clientPort: 2379, peerPort: 2380 }),
    onAdminMachine: booted.admin,
    quorate: (args) => booted.runCommand(args),
  };
}

/** Servers that have only an address, for plans that are never applied. */
export function unbootedSite(hostCount: number): Site {
  const servers = Array.from({ length: hostCount }, (_, host) => ({ address: `10.78.0.${11 + host}` }) as Server);
  const fail = (): never => assert.fail('the servers are not booted');
  return {
    kind: 'servers',
    servers,
    adminAddress: '10.78.0.1',
    clusterFields: { run: 'systemd' },
    memberFields: (host) => ({ host: servers[host]?.address, clientPort: 2379, peerPort: 2380 }),
    onAdminMachine: fail,
    quorate: fail,
  };
}
