// The checks that end every journey: test/README.md. The helpers that create folders, clusters and hosts register
// them.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { findWrongCertificates } from './certificates.ts';
import { findDoctorErrors, type RunCommand } from './doctor.ts';

/** A test, or a fixture that several tests share. */
export interface Journey {
  teardown(step: () => Promise<void>): void;
  /** After a failed assertion, the checks would only report its consequences. */
  readonly passed?: boolean;
}

const broken = new WeakSet<Journey>();
const exposing = new WeakSet<Journey>();
const expectedErrors = new WeakMap<Journey, readonly string[]>();

/**
 * Declares that a journey's cluster is unhealthy at the end, or does not match its plan. Its secrets are still checked.
 * @example
 * endsBroken(t, 'm3 stays down');
 */
export const endsBroken = (t: Journey, _reason: string): void => void broken.add(t);

/**
 * Declares the codes of errors that `doctor` may find at the end. Everything else is still checked.
 * @example
 * allowDoctorErrors(t, 'auth-off');
 */
export const allowDoctorErrors = (t: Journey, ...codes: readonly string[]): void => void expectedErrors.set(t, codes);

/** Declares that a journey itself makes a key or password readable for other accounts, which `doctor` reports too. */
export function exposesSecrets(t: Journey, reason: string): void {
  exposing.add(t);
  endsBroken(t, reason);
}

function requireNone(heading: string, faults: readonly string[]): void {
  if (faults.length > 0) throw new Error([`${heading}:`, ...faults].join('\n  '));
}

export const requireNoneExposed = (files: readonly string[]): void =>
  requireNone('other accounts can read these secrets', files);

/** Call it after registering the teardown that removes the files, because teardowns run in reverse order. */
export function checkSecretsAtEnd(t: Journey, findExposed: () => readonly string[]): void {
  t.teardown(async () => {
    if (t.passed !== false && !exposing.has(t)) requireNoneExposed(findExposed());
  });
}

/** Whether DIR's members were started on this machine, were installed on hosts, or are left to Kubernetes. */
function hasCluster(dir: string): boolean {
  const stateFile = join(dir, 'state.json');
  const { hasRun, localMembers, hosts } = existsSync(stateFile) ? JSON.parse(readFileSync(stateFile, 'utf8')) : {};
  const members = Object.keys({ ...localMembers, ...hosts });
  return hasRun === true || members.length > 0 || existsSync(join(dir, 'kubernetes'));
}

/** Checks the certificates, and runs `doctor`. Call it before the cluster is stopped. */
export async function requireSoundCluster(
  dir: string,
  run: RunCommand,
  allowed: readonly string[] = [],
): Promise<void> {
  if (!hasCluster(dir)) return;
  const faults = [...findWrongCertificates(dir), ...(await findDoctorErrors(run, { allowed }))];
  requireNone('the cluster ends broken, and the test does not say so with endsBroken', faults);
}

/** `requireSoundCluster`, unless the journey has failed or is meant to end broken. */
export async function checkCluster(t: Journey, dir: string, run: RunCommand): Promise<void> {
  if (t.passed !== false && !broken.has(t)) await requireSoundCluster(dir, run, expectedErrors.get(t));
}
