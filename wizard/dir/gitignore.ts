import { execFile } from 'node:child_process';
import { lstat } from 'node:fs/promises';
import { isAbsolute, join, relative, resolve } from 'node:path';
import { promisify } from 'node:util';
import { listFolder, modeOf, publicMode, readTextIfPresent, replaceFile } from '#pki';
import type { Plan } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';
import * as layout from './layout.ts';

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

const secretPatterns = (dir: string, plan: Plan | undefined): readonly string[] => [
  ...secretPaths(dir, plan).map(patternOf),
  '/.*.tmp',
];

const formatPatterns = (patterns: readonly string[]): string =>
  [
    '# Added by quorate. These paths contain keys, passwords and data, which do not belong in git.',
    ...patterns,
    '',
  ].join('\n');

/** Whether a line such as `!*.key` may make git track the pattern's path again. Any wildcard is assumed to match. */
const mayNegate = (line: string, pattern: string): boolean =>
  line.startsWith('!') && (/[*?[\\]/.test(line) || `${pattern}/`.includes(`/${line.replace(/^!\/?|\/$/g, '')}/`));

/** In a .gitignore, the last line that matches a path decides. */
function isIgnored(pattern: string, lines: readonly string[]): boolean {
  const last = lines.findLastIndex((line) => [pattern, `${pattern}/`, '/*', '*'].includes(line));
  return last >= 0 && !lines.slice(last).some((line) => mayNegate(line, pattern));
}

/** Whether the .gitignore of a folder plainly ignores one of its entries. It does not need git. */
export async function ignoresEntry(folder: string, name: string): Promise<boolean> {
  const text = await readTextIfPresent(join(folder, fileName));
  return text !== undefined && isIgnored(patternOf(name), text.split(/\r?\n/));
}

async function appendMissingPatterns(path: string, text: string, patterns: readonly string[]): Promise<boolean> {
  const lines = text.split(/\r?\n/);
  const missing = patterns.filter((pattern) => !isIgnored(pattern, lines));
  // git does not follow a .gitignore that is a symbolic link, so a link is replaced with a file.
  if (missing.length === 0 && !(await lstat(path)).isSymbolicLink()) return false;
  const separator = text === '' || text.endsWith('\n') ? '' : '\n';
  const added = missing.length === 0 ? '' : separator + formatPatterns(missing);
  await replaceFile(path, text + added, (await modeOf(path)) ?? publicMode);
  return true;
}

/**
 * Makes DIR/.gitignore cover the keys. A new file ignores everything but the plan. If DIR is the root of a repository
 * or contains other files, it lists quorate's paths instead, so that the user's files stay visible to git. An existing
 * file gets the patterns that it lacks.
 * @returns whether the file was created or changed
 * @throws {@link PkiError} for file system errors
 */
export async function protectFromGit(dir: string, plan?: Plan): Promise<boolean> {
  const path = join(dir, fileName);
  const patterns = secretPatterns(dir, plan);
  const text = await readTextIfPresent(path);
  if (text !== undefined) return appendMissingPatterns(path, text, patterns);
  const own = new Set([layout.planFile, ...secretPaths(dir, plan)]);
  const isShared = (await listFolder(dir)).some((name) => !own.has(name) && !isTemporary(name));
  await replaceFile(path, isShared ? formatPatterns(patterns) : onlyThePlan, publicMode);
  return true;
}

const gitTimeoutMs = 5_000;

/** In a hook, these variables name the hook's repository, whichever folder git runs in. */
const withoutRepository = { GIT_DIR: undefined, GIT_WORK_TREE: undefined, GIT_INDEX_FILE: undefined };

function runGit(cwd: string, args: readonly string[]): Promise<{ stdout: string }> {
  const options = { cwd, env: { ...process.env, ...withoutRepository }, timeout: gitTimeoutMs };
  return promisify(execFile)('git', ['-c', 'core.fsmonitor=false', ...args], options);
}

/** What git prints in a folder, or undefined if it fails or is missing. */
export const gitOutput = (cwd: string, args: readonly string[]): Promise<string | undefined> =>
  runGit(cwd, args).then(
    ({ stdout }) => stdout.trim(),
    () => undefined,
  );

/** The exit code of git in a folder: 128 outside a repository, and undefined without git. */
export function gitStatus(cwd: string, args: readonly string[]): Promise<unknown> {
  return runGit(cwd, args).then(
    () => 0,
    ({ code }: { readonly code?: unknown }) => (typeof code === 'number' ? code : undefined),
  );
}

/** A warning if git already tracks keys, which .gitignore does not affect. */
export async function gitExposureWarning(dir: string): Promise<string | undefined> {
  const keys = [join(layout.pkiFolder, 'ca.key'), layout.kitFiles('root').key];
  for (const key of keys) {
    const tracked = await gitStatus(dir, ['ls-files', '--error-unmatch', key]);
    if (tracked === 0)
      return `warning: git tracks keys in ${dir}, such as ${key}: remove them with git rm -r --cached, and replace them if they were pushed: ${command('cert rotate-ca --new-keys')}`;
    if (tracked !== 1) return undefined;
  }
  return undefined;
}
