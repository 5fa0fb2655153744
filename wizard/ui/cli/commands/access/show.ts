import type { UserOrRoleChange } from '../../../../access/preview.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Terminal } from '../../terminal.ts';

const colors = { create: 'green', change: 'yellow', remove: 'red', keep: 'dim' } as const;

/** Prints each change with its diff. */
export function showChanges(terminal: Terminal, changes: readonly UserOrRoleChange[]): void {
  for (const { action, kind, name, because, diff } of changes) {
    if (action === 'keep') continue;
    terminal.result(`${terminal.paint(colors[action], action.padEnd(6))} ${kind} ${quoteIfNeeded(name)}: ${because}`);
    for (const line of diff)
      terminal.result(`         ${terminal.paint(line.startsWith('+') ? 'green' : 'red', line)}`);
  }
}

const pastWords = { create: 'created', change: 'changed', remove: 'removed' } as const;

/**
 * Formats counts such as `2 to create, 1 to change, 12 unchanged`. With `isDone`: `2 created, 1 changed, 12 unchanged`.
 */
export function formatChangeCounts(changes: readonly UserOrRoleChange[], isDone = false): string {
  const count = (action: UserOrRoleChange['action']): number =>
    changes.filter((change) => change.action === action).length;
  const parts = (['create', 'change', 'remove'] as const)
    .filter((action) => count(action) > 0)
    .map((action) => `${count(action)} ${isDone ? pastWords[action] : `to ${action}`}`);
  return [...parts, `${count('keep')} unchanged`].join(', ');
}
