import { readMemberPid } from '../../wizard/dir/pid-files.ts';
import { execute } from '../support/programs.ts';
import type { LocalCluster } from './local-cluster.ts';

/** `npm test` puts node_modules/.bin first in PATH, where a dependency of AVA has another program of this name. */
const nft = '/usr/sbin/nft';

/** The connections that a process has opened to one of these ports, each as its own port and the remote one. */
async function outgoingConnections(pid: number, ports: readonly number[]): Promise<[number, number][]> {
  const { stdout } = await execute('ss', ['--tcp', '--numeric', '--processes', '--no-header']);
  return stdout
    .split('\n')
    .filter((line) => line.includes(`pid=${pid},`))
    .map((line): [number, number] => {
      const [, local, remote] = /:(\d+)\s+\S+:(\d+)\s/.exec(line) ?? [];
      return [Number(local), Number(remote)];
    })
    .filter(([, remote]) => ports.includes(remote));
}

/**
 * Drops the packets between a member and its peers during `work`, while its clients still reach it. Needs root and nft.
 *
 * All members have the same address, so a new connection can't be attributed to one. None is possible meanwhile, and
 * the other members keep the connections that they have.
 */
export async function whileCutOff(cluster: LocalCluster, member: string, work: () => Promise<void>): Promise<void> {
  const peerPorts = cluster.plan.members.map(({ peerPort }) => peerPort);
  const ownPort = peerPorts[cluster.members.indexOf(member)];
  const pid = await readMemberPid(cluster.dir, member);
  if (pid === undefined) throw new Error(`${member} is not running`);
  const outgoing = await outgoingConnections(pid, peerPorts);
  const packets = [
    `tcp dport { ${peerPorts.join(', ')} } tcp flags syn`,
    `tcp dport ${ownPort}`,
    `tcp sport ${ownPort}`,
    ...outgoing.map(([local, remote]) => `tcp sport ${local} tcp dport ${remote}`),
    ...outgoing.map(([local, remote]) => `tcp sport ${remote} tcp dport ${local}`),
  ];
  const table = `inet quorate_${ownPort}`;
  const commands = [
    `add table ${table}`,
    `add chain ${table} input { type filter hook input priority 0; }`,
    ...packets.map((match) => `add rule ${table} input iifname lo ${match} drop`),
  ];
  await execute(nft, [commands.join('; ')]);
  try {
    await work();
  } finally {
    await execute(nft, [`delete table ${table}`]);
  }
}
