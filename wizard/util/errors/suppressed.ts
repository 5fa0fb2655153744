// If both a block and the disposal of its `using` resources fail, JavaScript throws a SuppressedError, which has
// neither the class nor the code of the block's error.

/**
 * Returns the error that came first. The errors of the clean-ups that followed it are added to it as `cleanupErrors`.
 */
export function firstError(error: unknown): unknown {
  if (!(error instanceof SuppressedError)) return error;
  const first = firstError(error.suppressed);
  const cleanupErrors = [...new Set([...cleanupErrorsOf(first), firstError(error.error)])];
  if (first instanceof Error) Reflect.set(first, 'cleanupErrors', cleanupErrors);
  return first;
}

export const cleanupErrorsOf = (error: unknown): readonly unknown[] =>
  error instanceof Error && 'cleanupErrors' in error && Array.isArray(error.cleanupErrors) ? error.cleanupErrors : [];

export function firstMessage(error: unknown): string {
  const first = firstError(error);
  return first instanceof Error ? first.message : String(first);
}
