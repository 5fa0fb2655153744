// Records what each host had when it was last reached, so that pending changes can be listed without SSH.

import { basename } from 'node:path';
import * as z from 'zod';
import type { DirState } from '../../../dir/dir-state.ts';
import { portalFiles } from '../../../dir/layout.ts';
import { digestOnlyHostRecord } from '../../../dir/migrations/host-records.ts';
import { StateSection } from '../../../dir/state.ts';
import type { Member } from '../../../plan/plan.ts';
import { hostCrlPath } from '../host-layout.ts';
import type { PendingChange } from '../runtime.ts';
import { stripInitialCluster } from '../settings-text.ts';
import { backupRecipientsIn, isCertificateFile, isInitialAccessFile } from './changes.ts';
import { readLineage, writeLineage } from './lineage.ts';
import { type DeploymentContext, hostFiles, sha256 } from './tree.ts';

/**
 * A host's record. For each scope it has a digest of the files that the host received, or '' if some were still
 * pending.
 */
const recordSchema = z.object({
  certificates: z.string(),
  settings: z.string(),
  /** The digest of the certificates without the revocation list. Present if the host has the job that fetches it. */
  exceptList: z.string().exactOptional(),
  /** The version of the host's release. */
  release: z.string().exactOptional(),
  /** Set if the host runs a release whose version was never recorded. */
  isReleaseUnknown: z.literal(true).exactOptional(),
  /** `-INSTANCE`, or empty. */
  suffix: z.string(),
});

type HostRecord = z.infer<typeof recordSchema>;
type Digests = Pick<HostRecord, PendingChange['scope'] | 'exceptList'>;

/** The records, by member name. */
const section = new StateSection<Record<string, HostRecord>>(
  'hosts',
  z.record(z.string(), z.union([recordSchema, digestOnlyHostRecord])),
);

const readRecords = async (dirState: DirState) => new Map(Object.entries((await section.read(dirState)) ?? {}));

async function digestsOf(site: DeploymentContext, member: Member, withPortal = true): Promise<Digests> {
  const files = [...(await hostFiles(site, member))].filter(
    ([path]) => !isInitialAccessFile(path) && (withPortal || !path.startsWith(`${site.layout.etc}/portal/`)),
  );
  const digest = (isCertificate: boolean, except?: string): string => {
    const lines = files
      .filter(([path]) => isCertificateFile(path) === isCertificate && path !== except)
      .map(([path, content]) => {
        const isExact = isCertificate || basename(path) === portalFiles.settings;
        return `${path} ${sha256(isExact ? content : stripInitialCluster(content.toString()))}\n`;
      });
    const recipients = isCertificate ? files.map(([path, content]) => backupRecipientsIn(path, content)) : [];
    return sha256([...lines, ...recipients].join(''));
  };
  const hasJob = files.some(([path]) => path === site.layout.accessTimer);
  const ofJob = hasJob && { exceptList: digest(true, hostCrlPath(site.layout)) };
  return { certificates: digest(true), settings: digest(false), ...ofJob };
}

export interface HostOutcome {
  readonly member: Member;
  /** The scopes in which the host still has pending changes. */
  readonly pending: readonly PendingChange['scope'][];
  readonly release: string | undefined;
}

/** Records what each host has after a rollout. The caller must hold DIR's lock. */
export async function recordDeployed(site: DeploymentContext, outcomes: readonly HostOutcome[]): Promise<void> {
  const records: Record<string, HostRecord> = {};
  for (const { member, pending, release } of outcomes) {
    const digests = await digestsOf(site, member);
    for (const scope of pending) digests[scope] = '';
    if (pending.length > 0) delete digests.exceptList;
    records[member.name] = { ...digests, ...(release ? { release } : {}), suffix: site.layout.suffix };
  }
  if (outcomes.length > 0) await section.update(site.dirState, (known) => ({ ...known, ...records }));
}

/** Marks members as deployed after a recovery has found them on their hosts. The caller must hold DIR's lock. */
export async function addDeployedMembers(dirState: DirState, names: readonly string[]): Promise<void> {
  const lineage = await readLineage(dirState);
  await writeLineage(dirState, { ...lineage, members: [...new Set([...lineage.members, ...names])] });
}

/** Deletes the deployment records of these members. The caller must hold DIR's lock. */
export async function forgetDeployedMembers(dirState: DirState, names: readonly string[]): Promise<void> {
  const isKept = (name: string): boolean => !names.includes(name);
  await section.update(
    dirState,
    (known) => known && Object.fromEntries(Object.entries(known).filter(([name]) => isKept(name))),
  );
  const lineage = await readLineage(dirState);
  if (!lineage.members.every(isKept))
    await writeLineage(dirState, { ...lineage, members: lineage.members.filter(isKept) });
}

/** Deletes all deployment records, after all members were removed from their hosts. */
export async function clearDeployedMembers(dirState: DirState): Promise<void> {
  await section.write(dirState, undefined);
  await writeLineage(dirState, { ...(await readLineage(dirState)), members: [] });
}

/** The names of members that `quorate deploy` has started on their hosts. */
export const deployedMembers = async (dirState: DirState): Promise<ReadonlySet<string>> =>
  new Set([...(await readLineage(dirState)).members, ...(await readRecords(dirState)).keys()]);

export const isDeployed = async (dirState: DirState): Promise<boolean> => (await deployedMembers(dirState)).size > 0;

/** The suffix of the deployed instance: `-INSTANCE`, or empty. Undefined if nothing was deployed. */
export async function deployedInstanceSuffix(dirState: DirState): Promise<string | undefined> {
  const [record] = (await readRecords(dirState)).values();
  return record?.suffix;
}

/** Maps each member's name to the version of the release that its host last had. */
export async function deployedReleases(dirState: DirState): Promise<ReadonlyMap<string, string>> {
  const records = [...(await readRecords(dirState))];
  return new Map(records.flatMap(([name, record]) => (record.release === undefined ? [] : [[name, record.release]])));
}

export const hasUnrecordedRelease = async (dirState: DirState): Promise<boolean> =>
  [...(await readRecords(dirState)).values()].some(({ isReleaseUnknown }) => isReleaseUnknown);

/** The digests with which a host's record is compared. */
async function wantedDigests(site: DeploymentContext, member: Member, record: HostRecord): Promise<Digests> {
  const digests = await digestsOf(site, member);
  if (member.name !== site.plan.portal?.member) return digests;
  // If the portal is not installed yet, its certificates count as settings and not as pending certificates.
  const { certificates } = await digestsOf(site, member, false);
  return record.certificates === certificates ? { ...digests, certificates } : digests;
}

const scopes = ['certificates', 'settings'] as const;

interface HostComparison {
  readonly changes: readonly PendingChange[];
  /** Whether the host has the job that exchanges the revocation list, and all of its other certificates. */
  readonly exchangesList?: boolean;
}

async function compareHost(
  site: DeploymentContext,
  member: Member,
  record: HostRecord | undefined,
): Promise<HostComparison> {
  const { name } = member;
  if (record === undefined) {
    const digests = await digestsOf(site, member);
    return { changes: scopes.map((scope) => ({ member: name, scope, digest: digests[scope] })) };
  }
  const digests = await wantedDigests(site, member, record);
  return {
    changes: scopes
      .filter((scope) => record[scope] !== digests[scope])
      .map((scope) => ({ member: name, scope, digest: digests[scope] })),
    exchangesList: record.exceptList !== undefined && record.exceptList === digests.exceptList,
  };
}

const isOfCertificates = ({ scope }: PendingChange): boolean => scope === 'certificates';

/** Lists the changes in DIR that the hosts have not received. Empty if the cluster was not installed by `deploy`. */
export async function pendingHostChanges(site: DeploymentContext): Promise<readonly PendingChange[]> {
  const { plan, dirState } = site;
  const deployed = await deployedMembers(dirState);
  if (deployed.size === 0) return [];
  const records = await readRecords(dirState);
  const compare = async (member: Member): Promise<HostComparison> =>
    deployed.has(member.name)
      ? compareHost(site, member, records.get(member.name))
      : { changes: [{ member: member.name, scope: 'settings' }] };
  const hosts = await Promise.all(plan.members.map(compare));
  const isPublished = hosts.some(({ changes, exchangesList }) => exchangesList && !changes.some(isOfCertificates));
  return hosts.flatMap(({ changes, exchangesList }) =>
    changes.map((change) =>
      isPublished && exchangesList && isOfCertificates(change) ? { ...change, isFetched: true as const } : change,
    ),
  );
}
