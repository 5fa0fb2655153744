// Every command that a test runs is held to one rule: a refusal leaves DIR as it was.

import { fail } from 'node:assert';
import { hash } from 'node:crypto';
import fs, { type Dirent } from 'node:fs';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { historyFile, portalFiles, stateFile } from '../../wizard/dir/layout.js';

// The originals: a test replaces these functions to see which files a command opens.
const { closeSync, openSync, readdirSync, readFileSync, statSync } = fs;

/** Errors that interrupt work which has begun. Any other code is a refusal, so a new one is checked from the start. */
const interruptions: ReadonlySet<string> = new Set([
  'authority-waiting',
  'cancelled',
  'connection-failed',
  'disk-full',
  'file-failed',
  'host-failed',
  'member-failed',
  'no-leader',
  'timeout',
  'unverified',
]);

/** Interruptions whose released code is also that of refusals. Repeating the command continues them. */
const interruptionTexts = [
  /is still in the store/,
  /the change is saved/,
  /did not load the new certificates yet/,
  /stopped after [1-9]\d* of \d+ steps/,
  // The first step of a rollout uploads the release and runs it.
  /does not run on these hosts/,
  /rolled back to the previous/,
  // apply revokes first, also if a member then fails to start.
  /not in the plan any more/,
];

/** Running members and portals write these. Closing LMDB's lock file would also release this process's locks on it. */
const volatilePaths = /^(run|data|portal-state)$|\.mdb-lock$/;

/** A command may write it before anything else, to keep keys out of git. */
const gitignore = '.gitignore';

/** What commands have observed at the members and hosts, and record for the next one. */
const observations = ['localMembers', 'hasRun', 'lineage', 'unconfirmedRevocations', 'upkeep'].map(
  (name) => `${stateFile} ${name}`,
);

const ledgers = ['pki/ledger.mdb', 'pki-old/ledger.mdb', 'pki-next/ledger.mdb'];

/** Commands copy a portal's new records into these before they decide. Their own changes also show in kits, the CRL or the plan. */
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

function* fingerprintsIn(dir: string, folder = ''): Generator<[path: string, fingerprint: unknown]> {
  for (const entry of entriesOf(join(dir, folder))) {
    const path = join(folder, entry.name);
    if (volatilePaths.test(path) || path === gitignore) continue;
    if (entry.isDirectory()) yield* fingerprintsIn(dir, path);
    else if (path === stateFile) yield* stateSectionsIn(dir);
    else if (entry.isFile()) yield [path, fingerprintOf(join(dir, path))];
  }
}

function changesBetween(before: ReadonlyMap<string, unknown>, after: ReadonlyMap<string, unknown>): string[] {
  const paths = [...new Set([...before.keys(), ...after.keys()])];
  const hasPortal = paths.some((path) => path.endsWith(portalFiles.settings));
  // Until a command records the users, they are derived from the other files.
  const ignored = [...observations, ...(hasPortal ? portalCopies : []), ...(before.has(roster) ? [] : [roster])];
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
 * @param onViolation called if the command refused and changed DIR
 * @returns a function to call with the command's error code, if any
 */
export function watchDir(
  args: readonly string[],
  environment: NodeJS.ProcessEnv,
  onViolation: (message: string) => void = fail,
): (errorCode: string | undefined, stderr: string) => void {
  const option = args.includes('--dir') ? args[args.lastIndexOf('--dir') + 1] : undefined;
  const command = begin(resolve(option || environment.QUORATE_DIR || 'quorate'));
  const before = new Map(fingerprintsIn(command.dir));
  return (errorCode, stderr) => {
    running.delete(command);
    if (errorCode === undefined || interruptions.has(errorCode) || command.overlapped) return;
    if (interruptionTexts.some((text) => text.test(stderr))) return;
    // Upkeep does all of its tasks, and then reports those that failed.
    if (args.includes('upkeep') && errorCode === 'unhealthy') return;
    // A leak is recorded although the rotation has to wait for a member.
    if (args.includes('--new-keys') && stderr.includes(' is stopped: ')) return;
    // Before it decides, a rotation tests its previous stage with short-lived certificates, and records those.
    const probed = args.includes('--finish') ? ledgers : [];
    const after = new Map(fingerprintsIn(command.dir));
    const changed = changesBetween(before, after).filter((path) => !probed.includes(path));
    if (changed.length > 0)
      onViolation(`quorate ${args.join(' ')} refused with ${errorCode}, but changed ${changed.join(', ')}:\n${stderr}`);
  };
}
