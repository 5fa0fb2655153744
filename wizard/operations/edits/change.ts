/** One difference between the plan and the running cluster. */
export interface Change {
  readonly kind: 'plan' | 'files' | 'member' | 'role' | 'user' | 'auth' | 'portal';
  readonly action: 'add' | 'change' | 'remove';
  /** What differs: `member m4 on 10.0.0.4`, `user ann`, `cluster.name`. */
  readonly subject: string;
  /** What applying the change does, or why it can't be applied. */
  readonly effect: string;
  /**
   * An apply makes an `automatic` change, and leaves a `manual` change to the user. A `refused` change blocks the whole
   * apply until the edit is undone.
   */
  readonly outcome: 'automatic' | 'manual' | 'refused';
  /** How to achieve a change that is not automatic. */
  readonly hint?: string;
  /** Set if the change makes clients lose access. */
  readonly warning?: string;
}

export const automaticChange = (
  kind: Change['kind'],
  action: Change['action'],
  subject: string,
  effect: string,
): Change => ({ kind, action, subject, effect, outcome: 'automatic' });

export const manualChange = (kind: Change['kind'], subject: string, effect: string, hint: string): Change => ({
  kind,
  action: 'change',
  subject,
  effect,
  outcome: 'manual',
  hint,
});

/** Creates a refused change for `field`, a field of the plan such as `cluster.name`. */
export const refusedChange = (field: string, effect: string, hint: string): Change => ({
  kind: 'plan',
  action: 'change',
  subject: field,
  effect,
  outcome: 'refused',
  hint,
});

export const isAutomatic = ({ outcome }: Change): boolean => outcome === 'automatic';

const maxNamed = 5;

/** Lists the first few subjects on one line, such as `user ann; log-level debug; and 3 more`. */
export function summarizeChanges(changes: readonly Change[]): string {
  const more = changes.length > maxNamed ? [`and ${changes.length - maxNamed} more`] : [];
  return [...changes.slice(0, maxNamed).map(({ subject }) => subject), ...more].join('; ');
}
