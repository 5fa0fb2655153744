import { join } from 'node:path';
import { listFolder, listSubfolders, pathExists } from '#pki';
import {
  kitFiles,
  kitFolder,
  kitsFolder,
  memberFolder,
  membersFolder,
  memberTree,
  portalFolder,
} from '../dir/layout.ts';
import { readMemberPid } from '../dir/pid-files.ts';
import { applicationNames, applications } from '../plan/applications.ts';
import { kitUsersOf, type Member, type Plan, usersOf } from '../plan/plan.ts';
import { engineNames, runModes } from '../plan/values.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { applicationFiles } from './application-kit.ts';
import type { SurplusArtifact } from './kinds/surplus.ts';
import type { Artifact } from './kinds.ts';
import { memberArtifacts } from './members.ts';
import { portalUnitFile } from './portal.ts';

/** A file or folder that an earlier plan may have needed. */
interface Candidate extends Omit<SurplusArtifact, 'kind'> {
  /** The file whose presence shows that Quorate created it; defaults to `path`. */
  readonly mark?: string;
}

/**
 * Finds files in DIR that only an earlier plan needed: client kits, members' trees, and files for another engine or run
 * mode. Leaves out members that still run here, and files that quorate did not create.
 */
export async function findSurplusArtifacts(
  plan: Plan,
  dir: string,
  desired: readonly Artifact[],
  keepUserFiles = false,
): Promise<SurplusArtifact[]> {
  const wanted = new Set(desired.map(({ path }) => path));
  const keys = desired.flatMap((artifact) => (artifact.kind === 'key-pair' ? artifact.keyPath : []));
  const expected = new Set([...wanted, ...keys]);
  // Rendering the files of every engine and run mode is slow, and most trees have nothing else.
  const ofMembers = await mapConcurrent(plan.members, async (member) =>
    (await hasOtherFiles(dir, memberTree(member.name), expected)) ? otherwiseNeeded(plan, member, dir) : [],
  );
  const candidates = [
    ...(keepUserFiles ? [] : await kitsOfOthers(plan, dir)),
    ...(keepUserFiles ? [] : await filesOfOtherApplications(plan, dir)),
    ...(await treesOfOthers(plan, dir)),
    ...(keepUserFiles && plan.portal === undefined ? [] : portalsElsewhere(plan)),
    ...ofMembers.flat(),
  ].filter(({ path }) => !expected.has(path));
  const found = await mapConcurrent(candidates, async ({ mark, ...surplus }): Promise<SurplusArtifact[]> => {
    return (await pathExists(join(dir, mark ?? surplus.path))) ? [{ kind: 'surplus', ...surplus }] : [];
  });
  return found.flat();
}

async function hasOtherFiles(dir: string, folder: string, expected: ReadonlySet<string>): Promise<boolean> {
  const names = await listFolder(join(dir, folder));
  if (names.some((name) => !expected.has(join(folder, name)))) return true;
  for (const name of await listSubfolders(join(dir, folder)))
    if (await hasOtherFiles(dir, join(folder, name), expected)) return true;
  return false;
}

async function kitsOfOthers(plan: Plan, dir: string): Promise<Candidate[]> {
  const known = new Set(usersOf(plan).map(({ name }) => name));
  const names = (await listSubfolders(join(dir, kitsFolder))).filter((name) => !known.has(name));
  return mapConcurrent(names, async (name) => {
    const { certificate, password } = kitFiles(name);
    // A kit that has waited for auth has at most a password.
    const isWithheld = !(await hasOtherFiles(dir, kitFolder(name), new Set([password])));
    const title = `client kit of ${quoteIfNeeded(name)}`;
    return { path: kitFolder(name), ...(!isWithheld && { mark: certificate }), title, because: 'not in the plan' };
  });
}

/** The settings show that Quorate created the other files. */
async function filesOfOtherApplications(plan: Plan, dir: string): Promise<Candidate[]> {
  const ofUsers = await mapConcurrent(kitUsersOf(plan), async (user) => {
    const { name } = user;
    const present = await listFolder(join(dir, kitFolder(name)));
    const own = Object.values(kitFiles(name));
    return applicationNames
      .filter((application) => application !== user.application && present.includes(applications[application].file))
      .flatMap((application) => Object.values(applicationFiles({ name, application })))
      .filter((path) => !own.includes(path))
      .map((path) => ({ path, title: `file in the kit of ${name}`, because: 'only needed for another application' }));
  });
  return ofUsers.flat();
}

async function treesOfOthers(plan: Plan, dir: string): Promise<Candidate[]> {
  const known = new Set(plan.members.map(({ name }) => name));
  const names = (await listSubfolders(join(dir, membersFolder))).filter((name) => !known.has(name));
  const trees = await mapConcurrent(names, async (name) => {
    if ((await readMemberPid(dir, name)) !== undefined) return [];
    const title = `files of member ${quoteIfNeeded(name)}`;
    return [{ path: memberTree(name), mark: memberFolder(name), title, because: 'not in the plan' }];
  });
  return trees.flat();
}

/** The files of a portal that was moved, or removed from the plan. */
const portalsElsewhere = (plan: Plan): Candidate[] =>
  [
    portalFolder(undefined),
    ...plan.members.flatMap(({ name }) => [portalFolder(name), portalUnitFile(plan, name)]),
  ].map((path) => ({ path, title: 'files of the portal', because: 'the plan has no portal there' }));

/** The files that a member would need with another engine or run mode, or with upkeep on its host. */
function otherwiseNeeded(plan: Plan, member: Member, dir: string): Candidate[] {
  const { instance, ...withoutInstance } = plan.cluster;
  const clusters = instance === undefined ? [plan.cluster] : [plan.cluster, withoutInstance];
  const variants = engineNames.flatMap((engine) =>
    runModes.flatMap((run) =>
      clusters.map((cluster) => ({
        ...plan,
        upkeep: { onHosts: true },
        cluster: { ...cluster, engine, run },
      })),
    ),
  );
  const files = variants
    .flatMap((variant) => memberArtifacts(variant, member, dir))
    .filter(({ kind }) => kind !== 'folder');
  const because = 'only needed with another engine or run mode';
  const paths = files.flatMap((file) => (file.kind === 'key-pair' ? [file.path, file.keyPath] : [file.path]));
  const ownKeys = memberArtifacts(plan, member, dir).flatMap((file) =>
    file.kind === 'key-pair' ? [file.keyPath] : [],
  );
  return [...new Set(paths)]
    .filter((path) => !ownKeys.includes(path))
    .map((path) => ({
      path,
      title: `file of member ${member.name}`,
      because,
    }));
}
