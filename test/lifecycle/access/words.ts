// What the words of a step mean.
import type { Args } from '../operations/operation.ts';
import { type Model, never, type Plan } from './model.ts';

/** `-` gives no date. Time passes in steps of two hours, so no date is ever close. */
export const dates = ['-', '1h', '3h', 'never'] as const;

export function hourOf({ hour }: Model, date: string): number | undefined {
  if (date === '-') return undefined;
  return date === 'never' ? never : hour + Number.parseInt(date, 10);
}

export const untilOption = (date: string): Args => (date === '-' ? [] : ['--until', date]);

export const isRight = (grant: string): boolean => grant.includes(':');
export const prefixOf = (right: string): string => `/${right.split(':')[1]}/`;
export const accessOf = (right: string): 'read' | 'write' => (right.startsWith('read') ? 'read' : 'write');

/** `read:a` is `--read /a/`. */
export const rightOptions = (rights: Args): Args =>
  rights.flatMap((right) => [`--${accessOf(right)}`, prefixOf(right)]);

export const roleOfGroup = (group: string): string => group.replace(':', '-');

/** The name that the plan has for a role. */
export const nameIn = ({ renamed }: Plan, role: string): string => (renamed.has(role) ? `${role}-2` : role);

/** Each item, and each ordered pair as `one+other`. */
export const oneOrTwo = (items: Args): Args => [
  ...items,
  ...items.flatMap((first) => items.flatMap((second) => (first === second ? [] : `${first}+${second}`))),
];

export const isChangedByHand = ({ byHand }: Model, user: string): boolean => (byHand.get(user)?.size ?? 0) > 0;
