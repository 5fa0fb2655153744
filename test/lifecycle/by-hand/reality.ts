// What really runs, according to etcdctl, systemd and /proc.

import { defaultNodeMajor } from '../../../wizard/members/packaging/node-versions.ts';
import { retry } from '../../../wizard/util/poll.ts';
import { kitIn, runEtcdctl } from '../../support/etcdctl.ts';
import { execute } from '../../support/programs.ts';
import { Violation } from '../violation.ts';
import type { Host, Hosts } from './hosts.ts';

const succeeds = ({ network }: Hosts, program: string, ...args: readonly string[]): Promise<boolean> =>
  execute(...network.admin(program, ...args)).then(
    () => true,
    () => false,
  );

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const attempt = async (): Promise<void> => {
    if (!(await holds())) throw new Violation('restart', `not within 90 s: ${what}`);
  };
  await retry({ intervalMs: 300, timeoutMs: 90_000 }, attempt);
}

/** Each member whose host is on takes a write. */
export async function untilHealthy(hosts: Hosts): Promise<void> {
  const app = { ...kitIn(`${hosts.admin.dir}/users/app`, 'app'), on: hosts.network.admin, timeoutSeconds: 5 };
  for (const { member, server } of hosts.running)
    await until(`${member} takes a write`, async () => {
      const { outcome } = await runEtcdctl(
        { ...app, endpoints: [`https://${server.address}:2379`] },
        'put',
        '/app/a',
        '1',
      );
      return outcome === 'allowed';
    });
}

/** The members without a process on a running host. etcd exits some time after its data has got another owner. */
export async function stoppedMembers(hosts: Hosts): Promise<readonly string[]> {
  const stopped: string[] = [];
  for (const { member, server } of hosts.running)
    if (Number(await server.run(`systemctl show -P MainPID ${hosts.unit}`)) === 0) stopped.push(member);
  return stopped;
}

/** The settings that the member's process has, and the plan does not. None without a process. */
export async function wrongSettings(hosts: Hosts, { server }: Host): Promise<readonly string[]> {
  const environment = await server.run(`cat /proc/$(systemctl show -P MainPID ${hosts.unit})/environ 2>/dev/null || :`);
  if (environment === '') return [];
  const planned: Record<string, number | undefined> = {
    ...hosts.settings,
    'snapshot-count': undefined,
    'max-request-bytes': undefined,
  };
  return Object.entries(planned).flatMap(([name, value]) => {
    const found = new RegExp(`\0ETCD_${name.toUpperCase().replaceAll('-', '_')}=(\\d+)`).exec(environment)?.[1];
    return found === value?.toString() ? [] : name;
  });
}

export const portalResponds = (hosts: Hosts): Promise<boolean> =>
  succeeds(hosts, 'curl', '-sk', '--max-time', '5', `https://${hosts.first.server.address}:8443/healthz`);

/** Connects to the first member as the last removed user, if there is one. The request needs no permission. */
const connectAsLeaver = ({ leavers }: Hosts, ...flags: readonly string[]) =>
  leavers.at(-1)?.(...flags, 'member', 'list');

/** The member may be down, so false does not prove a rejection. */
export async function acceptsLeaver(hosts: Hosts): Promise<boolean> {
  const response = await connectAsLeaver(hosts, '--command-timeout=1s', '--dial-timeout=1s');
  return response !== undefined && response !== 'refused' && !response.startsWith('failed: ');
}

async function requirePlanInEffect(hosts: Hosts, when: string): Promise<void> {
  await untilHealthy(hosts);
  for (const host of hosts.all) {
    const limit = Number(await host.server.run(`systemctl show -P LimitNOFILE ${hosts.unit}`));
    const wrong = [...(await wrongSettings(hosts, host)), ...(limit === hosts.maxOpenFiles ? [] : ['LimitNOFILE'])];
    if (wrong.length > 0) throw new Violation('honesty', `${when}, ${host.member} has another ${wrong.join(', ')}`);
  }
  await until(`the portal runs as planned ${when}`, async () => (await portalResponds(hosts)) === hosts.hasPortal);
}

/** The plan is in effect now, and after a power cut on all hosts. */
export async function requireMatch(hosts: Hosts): Promise<void> {
  await requirePlanInEffect(hosts, 'before the reboot');
  const response = await connectAsLeaver(hosts);
  if (response !== undefined && response !== 'refused')
    throw new Violation('revocation', `a removed user is not refused: ${response}`);
  await Promise.all(hosts.all.map(({ server }) => server.stop()));
  await Promise.all(hosts.all.map(({ server }) => server.boot()));
  await requirePlanInEffect(hosts, 'after the reboot');
  if (hosts.setup.engine === 'included')
    for (const host of hosts.all) await hosts.run(host, 'systemctl is-active quorate-upkeep.timer');
}

export const patchedNodeVersion = `${defaultNodeMajor}.100.0`;

/** `writeNodeMirror` appends the version to the binary. */
export async function requirePatchedNode(hosts: Hosts): Promise<void> {
  for (const host of hosts.running) {
    const end = await host.server.run(`tail -c 32 /proc/$(systemctl show --value -p MainPID ${hosts.unit})/exe`);
    if (!end.endsWith(patchedNodeVersion))
      throw new Violation('convergence', `${host.member} has lost its patched Node.js`);
  }
}
