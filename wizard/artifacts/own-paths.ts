import { join } from 'node:path';
import { readTextIfPresent, replaceFile } from '#pki';
import { kitFiles } from '../dir/layout.ts';
import { type Plan, rootUserAndRole } from '../plan/plan.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { desiredArtifacts } from './desired.ts';

/** Files that differ from the plan only because DIR was moved: they contain its previous path. */
interface OfBefore {
  /** Absolute. */
  readonly dir: string;
  /** Relative to DIR. */
  readonly paths: ReadonlySet<string>;
}

/** Undefined if DIR was not moved, or its paths were updated since. */
export async function filesBeforeDirMove(plan: Plan, dir: string): Promise<OfBefore | undefined> {
  const { environment, ca } = kitFiles(rootUserAndRole);
  const text = (await readTextIfPresent(join(dir, environment))) ?? '';
  const quoted = text.split("export ETCDCTL_CACERT='")[1]?.split(`/${ca}'\n`)[0];
  const before = quoted?.replaceAll("'\\''", "'");
  if (before === undefined || before === dir) return undefined;
  const paths = await mapConcurrent(desiredArtifacts(plan, before), async (artifact) =>
    artifact.kind === 'file' && (await readTextIfPresent(join(dir, artifact.path))) === artifact.content
      ? [artifact.path]
      : [],
  );
  return { dir: before, paths: new Set(paths.flat()) };
}

/**
 * Rewrites the settings that contain DIR's absolute path, after DIR was moved. Root's settings are checked first, as
 * they show whether the others are up to date. Missing files are left to `quorate apply`.
 */
export async function updatePathsAfterDirMove(plan: Plan, dir: string): Promise<void> {
  const filesOf = (users?: ReadonlySet<string>) =>
    desiredArtifacts(plan, dir, users).filter((artifact) => artifact.kind === 'file');
  const outdated = async ({ path, content }: { readonly path: string; readonly content: string }): Promise<boolean> =>
    ![undefined, content].includes(await readTextIfPresent(join(dir, path)));
  const first = filesOf(new Set([rootUserAndRole])).find(({ path }) => path === kitFiles(rootUserAndRole).environment);
  if (first === undefined || !(await outdated(first))) return;
  await mapConcurrent(filesOf(), async (file) => {
    if (await outdated(file)) await replaceFile(join(dir, file.path), file.content, file.mode);
  });
}
