// Connects to several hosts at once.

import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import type { HostConnection } from './connection.ts';

interface Connectable {
  readonly connection: HostConnection;
}

/** A `catch` handler that returns host errors as values, and rethrows all others. */
export function asHostError(error: unknown): WizardError {
  if (error instanceof WizardError && error.code === 'host-failed') return error;
  throw error;
}

/**
 * Connects to all hosts concurrently.
 * @param mayAsk - Whether ssh and sudo may then prompt at the terminal, if there is one.
 * @returns The error of each host that can't be used.
 */
export async function connectAll<Each extends Connectable>(
  hosts: readonly Each[],
  signal: AbortSignal,
  mayAsk = true,
): Promise<Map<Each, WizardError>> {
  await mapConcurrent(hosts, ({ connection }) => connection.connect(signal).catch(asHostError));
  const failures = new Map<Each, WizardError>();
  // The second pass may prompt, so it is sequential and follows the order of the hosts.
  for (const host of hosts)
    await host.connection.connect(signal, mayAsk).catch((error: unknown) => failures.set(host, asHostError(error)));
  return failures;
}

/**
 * Returns the errors' hints, keeping only the first of those that differ just in the host name. Hints about changed
 * host keys are all kept, because each needs its own command.
 */
function distinctHints(errors: readonly WizardError[]): readonly string[] {
  const hints = new Map<string, string>();
  for (const { hint, details } of errors) {
    if (hint === undefined) continue;
    const key = details.hasChangedKey === true ? hint : hint.replaceAll(` ${details.destination}`, '');
    if (!hints.has(key)) hints.set(key, hint);
  }
  return [...hints.values()];
}

/** Combines the errors of several hosts into one. */
export function unusableHostsError(errors: readonly WizardError[]): WizardError {
  const [first] = errors;
  if (first !== undefined && errors.length === 1) return first;
  const lines = errors.map(({ message }) => `  ${message}`);
  const what = `${errors.length} hosts can't be used; nothing was changed:\n${lines.join('\n')}`;
  return new WizardError('host-failed', what, { hint: distinctHints(errors).join('\n') || undefined });
}

/**
 * Connects to all hosts.
 * @throws {@link WizardError} `host-failed` if any can't be reached, naming all of them.
 */
export async function connectAllOrThrow(hosts: readonly Connectable[], signal: AbortSignal): Promise<void> {
  const failures = await connectAll(hosts, signal);
  if (failures.size > 0) throw unusableHostsError([...failures.values()]);
}
