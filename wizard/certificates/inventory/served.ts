// What the members and the portal present in a TLS handshake.

import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseServedChain } from '#pki';
import { portalFiles, portalFolder } from '../../dir/layout.ts';
import { type ConnectionAttempt, type Endpoint, tlsHandshake } from '../../members/client/handshake.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasPeerNetwork, type Member, peerEndpoint } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import { again, poll } from '../../util/poll.ts';
import { dueTime, type InventoryEntry, type Observation } from '../due.ts';
import { endpointText } from '../verify/live.ts';
import { unobserved } from './unobserved.ts';

type Served = Pick<Observation, 'where' | 'certificate' | 'reason'>;

/** Peer ports are often closed to administrators, which must not hold up every report. */
const comparisonTimeoutMs = 2_000;
/** How long a server may take to load a changed file. */
const reloadMs = 5_000;
const reloadPollMs = 250;

export async function fetchServed(attempt: ConnectionAttempt): Promise<Served> {
  const where = endpointText(attempt.endpoint);
  const [leaf] = (await tlsHandshake(attempt)).chain;
  if (leaf === undefined) return { where, certificate: undefined, reason: 'no TLS response' };
  try {
    return { where, certificate: parseServedChain([leaf.raw], where)[0] };
  } catch (error) {
    return { where, ...unobserved(error) };
  }
}

export function endpointOfUrl(url: string): Endpoint {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 443) };
}

const portsOf = (member: Member) => [
  { name: `${member.name}/server`, endpoint: { host: member.host, port: member.clientPort } },
  { name: `${member.name}/peer`, endpoint: peerEndpoint(member) },
];

/** What a member presents at its client and peer ports. */
export const fetchServedCertificates = (member: Member, signal: AbortSignal) =>
  mapConcurrent(portsOf(member), async ({ name, endpoint }) => ({
    name,
    ...(await fetchServed({ endpoint, signal })),
  }));

/** The name of the entry for a server that was not seen to present its file in DIR. */
export const servedName = (file: string): string => `${file} (served)`;

interface Server extends Pick<Observation, 'name' | 'next' | 'member'> {
  readonly endpoint: Endpoint;
  /** Whether changed files reach it without a manual step. */
  readonly isManaged: boolean;
}

/** Nothing if the server presents the file, whose entry then stands for both. */
async function compareWithFile(
  { endpoint, isManaged, ...server }: Server,
  file: InventoryEntry | undefined,
  { dir, signal, now }: Workspace,
): Promise<Observation[]> {
  if (file?.certificate === undefined) return [];
  const { serial } = file.certificate;
  const changedAt = (await stat(join(dir, file.where)).catch(() => undefined))?.mtimeMs ?? 0;
  const timeoutMs = isManaged ? reloadMs - Math.max(0, Date.now() - changedAt) : 0;
  return poll({ intervalMs: reloadPollMs, timeoutMs, signal }, async (isLate) => {
    const served = await fetchServed({ endpoint, signal, timeoutMs: comparisonTimeoutMs });
    const { certificate } = served;
    if (certificate?.serial === serial) return [];
    if (certificate === undefined || now() < dueTime('served', certificate) || isLate()) {
      const renewedBy = isManaged ? 'upkeep' : 'administrator';
      const name = servedName(server.name);
      const title = `the certificate that ${server.name} presents at ${served.where}`;
      return [{ ...server, ...served, kind: 'served', name, title, renewedBy, advisory: certificate === undefined }];
    }
    return again;
  });
}

/** Compares members that should use files of DIR with those files. */
export async function observeOwnMembers(
  workspace: Workspace,
  members: readonly Member[],
  files: readonly InventoryEntry[],
): Promise<readonly Observation[]> {
  const { dir, dirState } = workspace;
  const { driver, texts } = workspace.runtime;
  const manager = await driver.manager(dirState);
  const servers = members.flatMap((member) => {
    const next =
      manager === 'ssh' ? command('deploy --certificates') : (texts.deliver(dir, member) ?? command('doctor'));
    // Both certificates are installed together, and a peer network is only reached through SSH, if at all.
    const ports = portsOf(member).slice(0, hasPeerNetwork(member) ? 1 : 2);
    return ports.map((port) => ({ ...port, member, next, isManaged: manager !== 'user' }));
  });
  const fileOf = (server: Server) => files.find(({ name }) => name === server.name);
  return (await Promise.all(servers.map((server) => compareWithFile(server, fileOf(server), workspace)))).flat();
}

/** Behind a reverse proxy, clients only see the proxy's certificate. */
export async function observePortal(
  workspace: Workspace,
  files: readonly InventoryEntry[],
): Promise<readonly Observation[]> {
  const { portal } = workspace.plan;
  if (portal === undefined) return [];
  const { signal } = workspace;
  const { host, port, member, url } = portal;
  const path = join(portalFolder(member), portalFiles.certificate);
  const file = files.find(({ where }) => where === path);
  if (url !== undefined) {
    const served = await fetchServed({ endpoint: endpointOfUrl(url), signal, timeoutMs: comparisonTimeoutMs });
    if (served.certificate !== undefined && served.certificate.serial === file?.certificate?.serial) return [];
    const next = "renew it in the reverse proxy's configuration";
    return [{ ...served, kind: 'served', name: 'portal/proxy', renewedBy: 'other-tool', next, advisory: true }];
  }
  const next =
    member === undefined
      ? `copy ${join(workspace.dir, portalFolder())} to where the portal runs, or restart it`
      : command('deploy --certificates');
  return compareWithFile({ name: 'portal/server', endpoint: { host, port }, next, isManaged: true }, file, workspace);
}
