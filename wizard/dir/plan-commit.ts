// Finds the git commit that a plan comes from.

import { join, relative, resolve } from 'node:path';
import { readTextIfPresent } from '#pki';
import { gitOutput } from './gitignore.ts';
import { currentJob } from './job.ts';
import { planFile } from './layout.ts';
import { findWorkTree } from './secret-outputs.ts';

export interface PlanOrigin {
  /** Undefined if the plan is not committed. */
  readonly commit?: string | undefined;
  /** The commits that precede the plan, newest first, as far as the checkout has them. */
  readonly earlier: readonly string[];
}

const maxAncestors = 100;

const shorten = (id: string): string => id.slice(0, 12);

async function readFromGit(file: string): Promise<PlanOrigin | undefined> {
  const root = await findWorkTree(file);
  if (root === undefined) return undefined;
  const committed = await gitOutput(root, ['rev-parse', `HEAD:./${relative(root, file)}`]);
  if (committed === undefined) return undefined;
  const listed = await gitOutput(root, ['rev-list', `--max-count=${maxAncestors}`, 'HEAD']);
  const commits = listed?.split('\n').map(shorten) ?? [];
  const isCommitted = committed === (await gitOutput(root, ['hash-object', file]));
  return isCommitted ? { commit: commits[0], earlier: commits.slice(1) } : { earlier: commits };
}

/** GitHub Actions and GitLab name the commit also to a job that has no git, or that generates its plan. */
function readFromCi(): PlanOrigin {
  const id = process.env.GITHUB_SHA ?? process.env.CI_COMMIT_SHA ?? '';
  return { commit: /^[0-9a-f]{40,64}$/.test(id) ? shorten(id) : undefined, earlier: [] };
}

/** Returns the origin of a plan that is read from this absolute path. */
export const findFileOrigin = async (file: string): Promise<PlanOrigin> => (await readFromGit(file)) ?? readFromCi();

/**
 * Returns the origin of DIR's plan file, which has this text. A script may have copied the plan of its checkout into a
 * DIR elsewhere, so ./quorate counts too if it has the same text.
 */
export async function findPlanOrigin(dir: string, text: string): Promise<PlanOrigin> {
  const own = await readFromGit(currentJob()?.planFile ?? join(dir, planFile));
  if (own !== undefined) return own;
  const usual = resolve('quorate', planFile);
  return (await readTextIfPresent(usual).catch(() => undefined)) === text ? findFileOrigin(usual) : readFromCi();
}
