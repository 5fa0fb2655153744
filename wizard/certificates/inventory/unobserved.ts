import { ClusterError } from '#cluster';
import { PkiError } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';

/** A `catch` handler for a source that can't be read. Rethrows cancellations and bugs. */
export function unobserved(error: unknown): { readonly certificate: undefined; readonly reason: string } {
  const isExpected = error instanceof PkiError || error instanceof ClusterError || error instanceof WizardError;
  if (!isExpected || error.code === 'cancelled') throw error;
  return { certificate: undefined, reason: error.message };
}
