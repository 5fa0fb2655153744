import { execFile } from 'node:child_process';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { listFolder, PkiError, pathExists, publicMode, writeNewFile } from '#pki';
import { command } from '../errors/hints.js';
import type { Plan } from '../plan/plan.js';
import * as layout from './layout.js';

// Keeps the keys of DIR out of git.

const fileName = '.gitignore';

/** What quorate creates at the top of DIR, besides the plan. */
export const generatedPaths: readonly string[] = [
  layout.pkiFolder,
  layout.nextPkiFolder,
  layout.oldPkiFolder,
  layout.interimPkiFolder,
  layout.droppedPkiFolder,
  layout.requestedPkiFolder,
  layout.membersFolder,
  layout.kitsFolder,
  layout.kubeadmFolder,
  layout.manifestFolder,
  layout.adoptedFolder,
  layout.portalFolder(),
  layout.runFolder,
  layout.dataFolder,
  layout.restoredFolder,
  'portal-state',
  'issued',
  'retired',
  'backups',
  layout.appliedPlanFile,
  layout.stateFile,
  layout.historyFile,
  layout.signingKeyFile,
];

const isTemporary = (name: string): boolean => /^\..+\.tmp$/.test(name);

const onlyThePlan = `# Created by quorate. Only the plan belongs in git: the rest of this folder contains keys, passwords and data.
/*
!/${fileName}
!/${layout.planFile}
`;

/** The paths in DIR with secrets or data, including those that the plan names. */
function secretPaths(dir: string, plan: Plan | undefined): readonly string[] {
  const named = [plan?.upkeep?.backups?.folder, plan?.portal?.key, plan?.portal?.signIn?.secretFile];
  const inside = named
    .flatMap((path) => (path === undefined ? [] : [relative(dir, resolve(dir, path))]))
    .filter((path) => path !== '' && path.split('/')[0] !== '..' && !isAbsolute(path));
  return [...new Set([...generatedPaths, ...inside])];
}

/** gitignore(5) treats these characters, and trailing spaces, specially. */
const patternOf = (path: string): string => `/${path.replace(/[\\*?[ ]/g, '\\$&')}`;

function onlyOwnFiles(dir: string, plan: Plan | undefined): string {
  const comment = '# Created by quorate. These paths contain keys, passwords and data, which do not belong in git.';
  return [comment, ...secretPaths(dir, plan).map(patternOf), '/.*.tmp', ''].join('\n');
}

/**
 * Creates DIR/.gitignore, unless it exists. It ignores everything but the plan. If DIR is the root of a repository or
 * contains other files, it lists quorate's paths instead, so that the user's files stay visible to git.
 * @returns whether it was created
 * @throws {@link PkiError} for file system errors
 */
export async function protectFromGit(dir: string, plan?: Plan): Promise<boolean> {
  const path = join(dir, fileName);
  if (await pathExists(path)) return false;
  const own = new Set([layout.planFile, ...secretPaths(dir, plan)]);
  const isShared = (await listFolder(dir)).some((name) => !own.has(name) && !isTemporary(name));
  await writeNewFile(path, isShared ? onlyOwnFiles(dir, plan) : onlyThePlan, publicMode).catch((error: unknown) => {
    if (!(error instanceof PkiError) || error.code !== 'file-exists') throw error;
  });
  return true;
}

const gitTimeoutMs = 5_000;

/** The exit code of git in DIR: 128 outside a repository, and undefined without git. */
const gitStatus = (dir: string, args: readonly string[]): Promise<unknown> =>
  promisify(execFile)('git', ['-c', 'core.fsmonitor=false', ...args], { cwd: dir, timeout: gitTimeoutMs }).then(
    () => 0,
    ({ code }: { readonly code?: unknown }) => (typeof code === 'number' ? code : undefined),
  );

/**
 * A warning if git already tracks keys, or if the user's own .gitignore, which is never changed, does not cover them.
 */
export async function gitExposureWarning(dir: string, plan: Plan): Promise<string | undefined> {
  const keys = [join(layout.pkiFolder, 'ca.key'), layout.kitFiles('root').key];
  for (const key of keys) {
    const tracked = await gitStatus(dir, ['ls-files', '--error-unmatch', key]);
    if (tracked === 0)
      return `warning: git tracks keys in ${dir}, such as ${key}: remove them with git rm -r --cached, and replace them if they were pushed: ${command('cert rotate-ca --new-keys')}`;
    if (tracked !== 1) return undefined;
    if ((await gitStatus(dir, ['check-ignore', '--quiet', key])) !== 1) continue;
    const patterns = secretPaths(dir, plan).map(patternOf).join(' ');
    return `warning: git does not ignore the keys in ${dir}; add these patterns to ${join(dir, fileName)}, one per line: ${patterns}`;
  }
  return undefined;
}
