// Connects to several hosts at once.

import { WizardError } from '../../errors/errors.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { HostConnection } from './connection.js';

interface Connectable {
  readonly connection: HostConnection;
}

/** A `catch` handler that returns host errors as values, and rethrows all others. */
export function asHostError(error: unknown): WizardError {
  if (error instanceof WizardError && error.code === 'host-failed') return error;
  throw error;
}

/**
 * Connects to all hosts at once.
 * @param mayAsk whether ssh and sudo may then prompt at the terminal, if there is one
 * @returns why some can't be used
 */
export async function connectAll<Each extends Connectable>(
  hosts: readonly Each[],
  signal: AbortSignal,
  mayAsk = true,
): Promise<Map<Each, WizardError>> {
  await mapConcurrent(hosts, ({ connection }) => connection.connect(signal).catch(asHostError));
  const failures = new Map<Each, WizardError>();
  // Prompts come in the order of the hosts.
  for (const host of hosts)
    await host.connection.connect(signal, mayAsk).catch((error: unknown) => failures.set(host, asHostError(error)));
  return failures;
}

/** Of the hints that differ only in the host to log in to, the first is enough. Each changed host key needs its own command. */
function distinctHints(errors: readonly WizardError[]): readonly string[] {
  const hints = new Map<string, string>();
  for (const { hint, details } of errors) {
    if (hint === undefined) continue;
    const key = details.hasChangedKey === true ? hint : hint.replaceAll(` ${details.destination}`, '');
    if (!hints.has(key)) hints.set(key, hint);
  }
  return [...hints.values()];
}

/** One error for several hosts. */
export function unusableHostsError(errors: readonly WizardError[]): WizardError {
  const [first] = errors;
  if (first !== undefined && errors.length === 1) return first;
  const lines = errors.map(({ message }) => `  ${message}`);
  const what = `${errors.length} hosts can't be used; nothing was changed:\n${lines.join('\n')}`;
  return new WizardError('host-failed', what, { hint: distinctHints(errors).join('\n') || undefined });
}

/** @throws WizardError `host-failed` naming all that can't be reached */
export async function connectAllOrThrow(hosts: readonly Connectable[], signal: AbortSignal): Promise<void> {
  const failures = await connectAll(hosts, signal);
  if (failures.size > 0) throw unusableHostsError([...failures.values()]);
}
