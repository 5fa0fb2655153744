// Reads a member's tree: the folder in DIR that holds the files for its host.

import { hash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { pathExists } from '#pki';
import type { DirState } from '../../../dir/dir-state.ts';
import { installerNoticeFile, memberTree } from '../../../dir/layout.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import type { HostLayout } from '../host-layout.ts';

export interface DeploymentContext {
  readonly plan: Plan;
  /** The absolute path of DIR. */
  readonly dir: string;
  readonly dirState: DirState;
  readonly layout: HostLayout;
}

/** Contents by path. */
export type FileContents = ReadonlyMap<string, Buffer>;

export const sha256 = (content: string | Uint8Array): string => hash('sha256', content);

/**
 * Reads a member's files, keyed by their path within its tree, such as `/etc/quorate/ca.crt`. Empty if the plan has not
 * been applied.
 */
export async function readMemberTree(dir: string, member: string): Promise<FileContents> {
  const tree = join(dir, memberTree(member));
  if (!(await pathExists(join(tree, 'etc')))) return new Map();
  const found = await readdir(join(tree, 'etc'), { recursive: true, withFileTypes: true });
  const paths = found
    .filter((entry) => entry.isFile() && !entry.name.startsWith('.') && entry.name !== installerNoticeFile)
    .map((entry) => join(entry.parentPath, entry.name));
  return new Map(
    await Promise.all(paths.sort().map(async (path) => [`/${relative(tree, path)}`, await readFile(path)] as const)),
  );
}

/** Lists systemd drop-ins that were added to the members' trees, and are never uploaded. Paths are relative to DIR. */
export async function findDropIns({ plan, dir }: Omit<DeploymentContext, 'layout'>): Promise<string[]> {
  const paths = await mapConcurrent(plan.members, async ({ name }) =>
    [...(await readMemberTree(dir, name)).keys()].map((path) => join(memberTree(name), path)),
  );
  return paths.flat().filter((path) => /\/etc\/systemd\/system\/[^/]+\.d\//.test(path));
}

/**
 * Returns the files to upload for a member, keyed by their path on the host. Units that an earlier plan left for
 * another engine or instance are omitted, because on the host they may belong to another cluster.
 */
export async function hostFiles({ dir, layout }: DeploymentContext, member: Member): Promise<FileContents> {
  const own = [
    layout.portalUnit,
    ...layout.files(member).map(({ path }) => `/${relative(memberTree(member.name), path)}`),
  ];
  const files = [...(await readMemberTree(dir, member.name))].filter(
    ([path]) => /^\/etc\/quorate(-crl)?\/(portal\/)?\w[\w.-]*$/.test(path) || own.includes(path),
  );
  return new Map(files.map(([path, content]) => [layout.hostPath(path.slice(1)), content]));
}

/** Like `hostFiles`, with the settings, units or manifest as the next apply will write them. */
export async function plannedHostFiles(context: DeploymentContext, member: Member): Promise<FileContents> {
  const { layout } = context;
  const files = new Map(await hostFiles(context, member));
  for (const { path, content } of layout.files(member))
    files.set(layout.hostPath(relative(memberTree(member.name), path)), Buffer.from(content));
  return files;
}
