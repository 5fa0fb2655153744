// The data on which a new etcd cluster starts. It has the plan's users and roles, and auth is enabled in it, so etcd
// never serves a client without checking its permissions.

import { createHmac } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { type AccessDeclaration, formatHexId } from '#cluster';
import { privateMode, replaceFile } from '#pki';
import type { DirState } from '../../dir/dir-state.ts';
import { isRunRecorded } from '../../dir/has-run.ts';
import { installerNoticeFile, kitFiles, memberFiles, memberFolder } from '../../dir/layout.ts';
import { hashPassword, readPassword } from '../../dir/passwords.ts';
import { type Member, type Plan, peerUrl, usersOf } from '../../plan/plan.ts';
import { activeRoles } from '../../plan/until.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { withTemporaryFolder } from '../../util/resources.ts';
import { declareAccess } from '../client/declared-access.ts';
import { type Archive, toArchive } from '../packaging/release.ts';
import { privateEntries, streamCompressedTar } from '../packaging/tar.ts';

interface Site {
  readonly plan: Plan;
  readonly dir: string;
  readonly dirState: DirState;
  readonly now: () => Date;
}

/** The included store needs no first data, because it reads its first users from a file. */
export const needsFirstData = ({ cluster }: Plan): boolean => cluster.engine === 'etcd';

/** The plan's access, without the grants that have ended. */
async function firstAccess({ plan, dir, now }: Site, saltOf?: (user: string) => Buffer): Promise<AccessDeclaration> {
  const users = await mapConcurrent(usersOf(plan), async (user) => {
    const { name } = user;
    const password = user.password ? await readPassword(join(dir, kitFiles(name).password)) : undefined;
    const passwordHash = password ? await hashPassword(password, saltOf?.(name)) : '';
    return { name, roles: activeRoles(user, now()), passwordHash };
  });
  return { ...declareAccess(plan), users };
}

async function create(plan: Plan, folders: ReadonlyMap<string, string>, access: AccessDeclaration, mark?: string) {
  const { createEtcdFirstData } = await import('#cluster/snapshots');
  return createEtcdFirstData({
    token: plan.cluster.name,
    members: plan.members.map((member) => ({ name: member.name, peerUrls: [peerUrl(member)] })),
    targets: [...folders].map(([name, dataDir]) => ({ name, dataDir })),
    access,
    mark,
  });
}

/**
 * Creates the data of all members at once.
 * @param folders - An empty folder for each member, by name.
 */
export async function writeFirstData(site: Site, folders: ReadonlyMap<string, string>): Promise<void> {
  await create(site.plan, folders, await firstAccess(site));
}

const installerNotice = `Installers were written for this cluster, and client kits with them. From these files alone, etcd would start
without auth, and give each kit all permissions. So the unit starts no new cluster while this file exists.

Run this host's installer, first with --uninstall and then without. Or, if no client has a kit yet, delete this
file on the hosts, start the members, and run quorate bootstrap at once.
`;

/** Keeps the members' plain files from starting a cluster without the first data. templates/host/start-checks.sh reads it. */
export async function requireInstallers({ plan, dir }: Site): Promise<void> {
  if (!needsFirstData(plan) || plan.cluster.run !== 'systemd') return;
  for (const { name } of plan.members)
    await replaceFile(join(dir, memberFolder(name), installerNoticeFile), installerNotice, privateMode);
}

/** The first data of a member on a host. */
export interface PackedFirstData {
  readonly archive: Archive;
  /** How etcd's peer port lists the member. */
  readonly ids: readonly [cluster: string, member: string, peerUrl: string];
}

/**
 * Returns a function that packs a member's data. Hosts may get theirs at different times, so the cluster ID is derived
 * from the contents: members with the same users form one cluster, and a member with other users can't be part of it.
 */
export function firstDataPacker(site: Site): (member: Member) => Promise<PackedFirstData> {
  const { plan, dir, dirState } = site;
  const derive = async () => {
    // Keyed, because every client sees the cluster ID, and could otherwise test guessed passwords against it.
    const secret = await readFile(join(dir, memberFolder(plan.members[0]?.name ?? ''), memberFiles.peerKey));
    const digest = (text: string): Buffer => createHmac('sha256', secret).update(text).digest();
    const access = await firstAccess(site, (user) => digest(`salt of ${user}`));
    // Data from after the first start must never fit that cluster, even if the host can't ask its peers.
    return { access, mark: digest(JSON.stringify([access, await isRunRecorded(dirState)])).toString('hex') };
  };
  let derived: ReturnType<typeof derive> | undefined;
  return async (member) => {
    const { name } = member;
    derived ??= derive();
    const { access, mark } = await derived;
    return withTemporaryFolder(async (scratch) => {
      const folder = join(scratch, 'data');
      const { clusterId, memberIds } = await create(plan, new Map([[name, folder]]), access, mark);
      const archive = toArchive(await buffer(streamCompressedTar(await privateEntries(folder))));
      return { archive, ids: [formatHexId(clusterId), String(memberIds.get(name)), peerUrl(member)] };
    });
  };
}
