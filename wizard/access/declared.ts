// `access plan` and `access apply`: makes a cluster's users and roles match a declaration, from the plan or a file.

import { join } from 'node:path';
import { PkiError, privateMode, readTextIfPresent, replaceFile, writeNewFile } from '#pki';
import { kitFiles } from '../dir/layout.ts';
import { generatePassword, readPassword } from '../dir/passwords.ts';
import { refuseGitPaths } from '../dir/secret-outputs.ts';
import { WizardError } from '../util/errors/errors.ts';
import { pluralize } from '../util/format.ts';
import type { AccessFacts } from './desired/facts.ts';
import { findPasswordDifferences, type PasswordDifference, toPasswordChanges } from './passwords.ts';
import { previewAccess, type UserOrRoleChange } from './preview.ts';
import { interruptedRunError } from './reconcile.ts';
import { type AccessStep, flattenPhases } from './steps.ts';
import { type AccessSite, type AccessUpdate, applyAccessUpdate, planAccessUpdate } from './sync.ts';
import type { DeclaredAccess } from './users-and-roles.ts';

interface CompareOptions {
  /** The cluster to compare. The plan that `site.read()` returns must be `declared`. */
  readonly site: AccessSite;
  readonly declared: DeclaredAccess;
  /** Whether to also delete the users and roles that are not declared. */
  readonly prune: boolean;
  /** The absolute path of DIR. */
  readonly dir: string;
  /**
   * Whether `declared` comes from the plan in DIR. Only then are the passwords in the client kits, and does the history
   * get the end dates.
   */
  readonly isOfDir: boolean;
  readonly signal: AbortSignal;
}

export interface Compared {
  readonly update: AccessUpdate;
  readonly changes: readonly UserOrRoleChange[];
  readonly passwords: readonly PasswordDifference[];
  /** The number of requests to the store, passwords and end dates that the changes consist of. */
  readonly stepCount: number;
}

const planUpdate = ({ site, prune }: CompareOptions): Promise<AccessUpdate> =>
  planAccessUpdate(site, { level: prune ? 'prune' : 'exact' });

/**
 * Compares the users, roles, permissions and passwords of a cluster with a declaration.
 * @throws {@link WizardError} `locked-out` if applying the declaration would take the role root from the operator.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function planDeclaredAccess(options: CompareOptions): Promise<Compared> {
  const update = await planUpdate(options);
  const passwords = await passwordsOf(options);
  const { changes, users } = previewAccess(update.facts, {
    desired: update,
    passwords: toPasswordChanges(passwords),
    keepsEndDates: !options.isOfDir,
  });
  const redated = users.flatMap((user) => user.redated);
  const stepCount = flattenPhases(update.phases).length + passwords.length + redated.length;
  return { update, changes, passwords, stepCount };
}

const passwordsOf = ({ site, declared, dir, isOfDir, signal }: CompareOptions) =>
  findPasswordDifferences(site.client.auth, isOfDir ? declared.users : [], dir, signal);

interface PasswordOptions extends Pick<CompareOptions, 'declared' | 'dir'> {
  /** Whether the passwords of new users are in the client kits. */
  readonly hasKits: boolean;
  /** Where to write generated passwords, instead of printing them. */
  readonly passwordsFile: string | undefined;
  readonly say: (text: string) => void;
}

interface ApplyOptions extends CompareOptions, PasswordOptions {
  readonly progress: (text: string) => void;
}

/**
 * Applies a declaration from a file to the cluster, and verifies the result.
 * @returns The number of steps taken, and the facts afterwards.
 * @throws {@link WizardError} `plan-differs` if another client changes users or roles at the same time.
 * @throws {@link WizardError} `cancelled` if it is interrupted, or `not-running` if the connection is lost.
 * @throws {@link ClusterError} if the store rejects a step.
 */
export async function applyDeclaredAccess(
  options: ApplyOptions,
  { update, stepCount }: Compared,
): Promise<{ readonly steps: number; readonly after: AccessFacts }> {
  const { signal } = options;
  const site = { ...options.site, passwordsOf: () => newPasswords(options, flattenPhases(update.phases)) };
  const progress = (taken: number, whole: number): void => options.progress(`${taken} of ${whole} steps`);
  await applyAccessUpdate(site, update, { progress });
  const { facts: after, phases } = await planUpdate(options).catch((error: unknown) => {
    throw interruptedRunError(error, 'all changes were made, but not verified', signal);
  });
  const { length: left } = flattenPhases(phases);
  if (left === 0) return { steps: stepCount, after };
  const what = `${pluralize(left, 'difference')} left: another client is changing users or roles at the same time`;
  throw new WizardError('plan-differs', what, { hint: 'run the same command again' });
}

/**
 * Returns the passwords of the users who will be added. They are read from the client kits where possible. The rest are
 * generated, and are written or printed before the first step, so that none is lost.
 */
export async function newPasswords(
  options: PasswordOptions,
  steps: readonly AccessStep[],
): Promise<ReadonlyMap<string, string>> {
  const { declared, dir, hasKits } = options;
  const added = new Set(steps.flatMap((step) => (step.does === 'add-user' ? [step.user] : [])));
  const passwords = new Map<string, string>();
  const missing: string[] = [];
  for (const { name, password } of declared.users) {
    if (!password || !added.has(name)) continue;
    const known = hasKits ? await readPassword(join(dir, kitFiles(name).password)) : undefined;
    if (known === undefined) missing.push(name);
    else passwords.set(name, known);
  }
  return missing.length === 0 ? passwords : new Map([...passwords, ...(await makePasswords(options, missing))]);
}

/**
 * Generates passwords and writes them to a file or prints them once. Reuses those that an interrupted run has written.
 */
async function makePasswords(
  { passwordsFile: file, say }: PasswordOptions,
  names: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const before = file === undefined ? undefined : await writtenBefore(file);
  const made = new Map(names.map((name) => [name, before?.get(name) ?? generatePassword()]));
  if (file === undefined) {
    for (const [name, password] of made) say(`password, shown only once: ${name}\t${password}`);
    return made;
  }
  await refuseGitPaths([file]);
  const all = [...new Map([...(before ?? []), ...made])].map(([name, password]) => `${name}\t${password}\n`).join('');
  await (before === undefined ? writeNewFile(file, all, privateMode) : replaceFile(file, all, privateMode));
  say(`wrote ${pluralize(made.size, 'new password')} to ${file}`);
  return made;
}

/**
 * Reads the passwords that an interrupted run has written.
 * @returns Undefined if the file does not exist.
 * @throws {@link PkiError} `file-exists` if the file is not a password file.
 */
async function writtenBefore(file: string): Promise<ReadonlyMap<string, string> | undefined> {
  const text = await readTextIfPresent(file);
  if (text === undefined) return undefined;
  const lines = text.split('\n').filter((line) => line !== '');
  if (lines.every((line) => /^\S+\t\S+$/.test(line)))
    return new Map(lines.map((line) => line.split('\t') as [string, string]));
  const hint = 'use another file name with --passwords';
  throw new PkiError('file-exists', `${file} already exists, and is not a password file`, { file, hint });
}
