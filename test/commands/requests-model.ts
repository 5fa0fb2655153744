// Requests for access, and what each has to result in. It shares no code with Quorate.

import { fc } from '../support/fast-check.ts';

const prefixes = ['/a/', '/a/b/', '/c/'] as const;

export interface Permission {
  readonly access: 'read' | 'write' | 'readwrite';
  readonly prefix: string;
}

export const existingRoles: Readonly<Record<string, readonly Permission[]>> = {
  team: [
    { access: 'readwrite', prefix: '/a/b/' },
    { access: 'read', prefix: '/c/' },
  ],
  root: [{ access: 'readwrite', prefix: '' }],
};

const permission = fc.record({
  access: fc.constantFrom<Permission['access']>('read', 'read', 'write', 'readwrite'),
  prefix: fc.constantFrom(...prefixes),
});
/** People repeat themselves, so a list often has one of its permissions twice. */
const permissions = fc
  .tuple(fc.array(permission, { minLength: 1, maxLength: 2 }), fc.boolean())
  .map(([list, repeats]) => (repeats ? [...list, ...list.slice(0, 1)] : list));
const lastDay = fc.constantFrom('2097-01-31', '2098-01-31', 'never');

const request = fc.record({
  people: fc.constantFrom(1, 1, 2),
  /** An existing role, or the permissions of a new one. */
  access: fc.oneof(fc.constantFrom(...Object.keys(existingRoles)), { arbitrary: permissions, weight: 2 }),
  until: lastDay,
  /** Whether an invited person exists already, with an unused invitation to other access. */
  wasInvited: fc.boolean(),
  /** Whether a group of single sign-on then gets the same role. */
  hasGroup: fc.boolean(),
  /** The access that the first person is granted at last, on a prefix of its own. */
  later: fc.constantFrom<Permission['access'] | undefined>('read', 'write', undefined),
});

export type Request = typeof request extends fc.Arbitrary<infer Value> ? Value : never;

export const sampleRequests = (count: number): Promise<Request[]> => fc.sample(fc.noBias(request), { numRuns: count });

export const laterPrefix = '/later/';

const sampleKeys = [...prefixes, laterPrefix, '/earlier/'].map((prefix) => `${prefix}key`);

/** Lists what these permissions allow as `OPERATION KEY LAST-DAY`. */
export const cellsOf = (held: readonly Permission[], until: string): string[] =>
  held.flatMap(({ access, prefix }) =>
    ['read', 'write']
      .filter((operation) => access.includes(operation))
      .flatMap((operation) =>
        sampleKeys.filter((key) => key.startsWith(prefix)).map((key) => `${operation} ${key} ${until}`),
      ),
  );

export const permissionsOf = ({ access }: Request): readonly Permission[] =>
  typeof access === 'string' ? (existingRoles[access] ?? []) : access;

/** A later grant without a date ends with the person's other access. */
export function expectedCells(request: Request, person: number): string[] {
  const { later, until } = request;
  const added = person === 0 && later !== undefined ? [{ access: later, prefix: laterPrefix }] : [];
  return cellsOf([...permissionsOf(request), ...added], until);
}
