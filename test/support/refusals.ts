// Every command that a test runs is held to one rule: a refusal leaves DIR as it was.

import { fail } from 'node:assert';
import { hash } from 'node:crypto';
import fs, { type Dirent } from 'node:fs';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { appliedPlanFile, historyFile, portalFiles, stateFile } from '../../wizard/dir/layout.ts';

// The originals: a test replaces these functions to see which files a command opens.
const { closeSync, openSync, readdirSync, readFileSync, statSync } = fs;

export interface Failure {
  readonly code: string | undefined;
  /** Whether the command ended before it called `beginWork`. */
  readonly isRefusal: boolean;
}

/** Bad input has to be refused before any work. */
const inputErrors: ReadonlySet<unknown> = new Set([
  'answer-refused',
  'passphrase-needed',
  'passphrase-wrong',
  'unconfirmed',
  'usage',
]);

/** Running members and portals write these. Closing LMDB's lock file would also release this process's locks on it. */
const volatilePaths = /^(run|data|portal-state)$|\.mdb-lock$/;

/** A command may write it before anything else, to keep keys out of git. */
const gitignore = '.gitignore';

/** What commands have observed at the members and hosts, and record for the next one. */
const observations = ['localMembers', 'hasRun', 'lineage', 'lateRejections', 'unconfirmedRevocations', 'upkeep'].map(
  (name) => `${stateFile} ${name}`,
);

const ledgers = ['pki/ledger.mdb', 'pki-old/ledger.mdb', 'pki-next/ledger.mdb'];

/**
 * Commands copy a portal's new records into these before they decide. Their own changes also show in kits, the CRL or
 * the plan.
 */
const portalCopies = [historyFile, `${stateFile} portalKeys`, ...ledgers];

const roster = `${stateFile} users`;

/** Larger files, such as installers and snapshots, are compared by size and time. */
const maxHashedBytes = 256 * 1024;

/** Tests also give commands folders and files that are missing or unreadable. */
function entriesOf(folder: string): Dirent[] {
  try {
    return readdirSync(folder, { withFileTypes: true });
  } catch {
    return [];
  }
}

function hashOf(file: string): string {
  const descriptor = openSync(file, 'r');
  try {
    return hash('sha1', readFileSync(descriptor));
  } finally {
    closeSync(descriptor);
  }
}

function fingerprintOf(file: string): string {
  try {
    const { mode, size, mtimeMs } = statSync(file);
    return `${mode} ${size} ${size > maxHashedBytes ? mtimeMs : hashOf(file)}`;
  } catch {
    return 'unreadable';
  }
}

/** By section, so that a failure names the one that changed. */
function stateSectionsIn(dir: string): [name: string, value: unknown][] {
  const file = join(dir, stateFile);
  try {
    const { version: _, ...sections } = JSON.parse(readFileSync(file, 'utf8'));
    return Object.entries(sections).map(([name, value]) => [`${stateFile} ${name}`, value]);
  } catch {
    return [[stateFile, fingerprintOf(file)]];
  }
}

export function* fingerprintsIn(dir: string, folder = ''): Generator<[path: string, fingerprint: unknown]> {
  for (const entry of entriesOf(join(dir, folder))) {
    const path = join(folder, entry.name);
    if (volatilePaths.test(path) || path === gitignore) continue;
    if (entry.isDirectory()) yield* fingerprintsIn(dir, path);
    else if (path === stateFile) yield* stateSectionsIn(dir);
    else if (entry.isFile()) yield [path, fingerprintOf(join(dir, path))];
  }
}

export function changesBetween(before: ReadonlyMap<string, unknown>, after: ReadonlyMap<string, unknown>): string[] {
  const paths = [...new Set([...before.keys(), ...after.keys()])];
  const hasPortal = paths.some((path) => path.endsWith(portalFiles.settings));
  // The first command records the users and the applied plan, if DIR lacks those records.
  const ignored = [
    ...observations,
    ...(hasPortal ? portalCopies : []),
    ...[roster, appliedPlanFile].filter((path) => !before.has(path)),
  ];
  return paths.filter((path) => !isDeepStrictEqual(before.get(path), after.get(path)) && !ignored.includes(path));
}

interface Command {
  readonly dir: string;
  /** Whether another command used DIR meanwhile, to which a change may be due. */
  overlapped: boolean;
}

const running = new Set<Command>();

function begin(dir: string): Command {
  const others = [...running].filter((other) => other.dir === dir);
  for (const other of others) other.overlapped = true;
  const command = { dir, overlapped: others.length > 0 };
  running.add(command);
  return command;
}

/**
 * Call it before a command starts.
 * @param onViolation - called if the command refused and changed DIR
 * @returns a function to call with the command's failure, if any
 */
export function watchDir(
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  onViolation: (message: string) => void = fail,
): (failure: Failure | undefined, stderr: string) => void {
  const option = args.includes('--dir') ? args[args.lastIndexOf('--dir') + 1] : undefined;
  const command = begin(resolve(option || environment.QUORATE_DIR || 'quorate'));
  const before = new Map(fingerprintsIn(command.dir));
  return (failure, stderr) => {
    running.delete(command);
    if (failure === undefined || command.overlapped) return;
    if (!failure.isRefusal && !inputErrors.has(failure.code)) return;
    const changed = changesBetween(before, new Map(fingerprintsIn(command.dir)));
    if (changed.length > 0)
      onViolation(
        `quorate ${args.join(' ')} refused with ${failure.code}, but changed ${changed.join(', ')}:\n${stderr}`,
      );
  };
}
