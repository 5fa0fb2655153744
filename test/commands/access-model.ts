// Who can do what after a sequence of commands, as the manual describes it. It shares no code with Quorate.

import { fc } from '../support/fast-check.ts';

export const operations = ['read', 'write'] as const;
type Operation = (typeof operations)[number];

/** The access that each prefix is granted with. */
const accessTo = { '/a/': 'readwrite', '/a/b/': 'readwrite', '/c/': 'read', '/c/d/': 'readwrite', '/e/': 'readwrite' };
type Prefix = keyof typeof accessTo;
const prefixes = Object.keys(accessTo) as Prefix[];
export const sampleKeys: readonly string[] = prefixes.map((prefix) => `${prefix}key`);

const sharedRoles = { team: ['/a/', '/c/'], ops: ['/a/b/', '/c/d/', '/e/'] } as const;
type SharedRole = keyof typeof sharedRoles;
export const userNames = ['ann', 'bob', 'cy'] as const;

export const roleLines: readonly string[] = Object.entries(sharedRoles).map(
  ([role, held]) => `role add ${role} ${held.map((prefix) => `--${accessTo[prefix]} ${prefix}`).join(' ')}`,
);

const step = fc.record({
  kind: fc.constantFrom('grant', 'grant', 'grant', 'revoke', 'revoke', 'revoke', 'invite', 'remove'),
  user: fc.constantFrom(...userNames),
  target: fc.oneof(fc.constantFrom<SharedRole>('team', 'ops'), { arbitrary: fc.constantFrom(...prefixes), weight: 2 }),
  // As text, `never` sorts after every date.
  until: fc.constantFrom('2097-01-31', '2098-01-31', 'never'),
});
export type ModelStep = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

export const sampleSequences = (count: number, length: number): Promise<ModelStep[][]> =>
  fc.sample(fc.noBias(fc.array(step, { minLength: length, maxLength: length })), { numRuns: count });

interface Right {
  readonly prefix: Prefix;
  readonly operation: Operation;
  readonly until: string;
  readonly role: SharedRole | undefined;
}

const isRole = (target: string): target is SharedRole => target in sharedRoles;

function rightsOf({ target, until }: ModelStep): readonly Right[] {
  const role = isRole(target) ? target : undefined;
  const granted: readonly Prefix[] = isRole(target) ? sharedRoles[target] : [target];
  return granted.flatMap((prefix) =>
    operations
      .filter((each) => accessTo[prefix].includes(each))
      .map((operation) => ({ prefix, operation, until, role })),
  );
}

/** Undefined if the command has to refuse. */
function withoutPrefix(held: readonly Right[], prefix: Prefix, access: string): readonly Right[] | undefined {
  const related = held.filter(({ operation }) => access.includes(operation));
  const exact = related.filter((right) => right.prefix === prefix);
  if (related.some((right) => right.prefix !== prefix && prefix.startsWith(right.prefix))) return undefined;
  if (exact.length === 0 && related.some((right) => right.prefix.startsWith(prefix))) return undefined;
  const isLeft = ({ role }: Right): boolean => exact.some((right) => right.role === role);
  return held
    .filter((right) => !exact.includes(right))
    .map((right) => (isLeft(right) ? { ...right, role: undefined } : right));
}

export class AccessModel {
  readonly rights = new Map<string, readonly Right[]>();
  readonly invited = new Set<string>();

  /** The last day of access, by `USER OPERATION KEY`. */
  table(): ReadonlyMap<string, string> {
    const cells = [...this.rights].flatMap(([user, held]) =>
      held.flatMap(({ prefix, operation, until }) =>
        sampleKeys
          .filter((key) => key.startsWith(prefix))
          .map((key) => [`${user} ${operation} ${key}`, until] as const),
      ),
    );
    return new Map(cells.sort((a, b) => a[1].localeCompare(b[1])));
  }

  /** A user who does not exist is added first. Only /e/ is revoked in part, and it is granted without a date. */
  take(given: ModelStep): { readonly line: string; readonly isRefused?: boolean } {
    const next = given.target === '/e/' ? ({ ...given, until: 'never' } as const) : given;
    const { kind, user, target, until } = next;
    const held = this.rights.get(user);
    const access = isRole(target) ? target : `--${accessTo[target]} ${target}`;
    if (held === undefined || (kind === 'invite' && this.invited.has(user))) {
      this.rights.set(user, rightsOf(next));
      if (kind === 'invite' || kind === 'remove') this.invited.add(user);
      const verb = this.invited.has(user) ? 'invite' : 'user add';
      return { line: `${verb} ${user} ${isRole(target) ? `--role ${target}` : access} --until ${until}` };
    }
    if (kind === 'revoke') return this.#revoke(next, held);
    if (kind === 'remove') {
      this.rights.delete(user);
      this.invited.delete(user);
      return { line: `user remove ${user}` };
    }
    this.rights.set(user, [...held.filter(({ role, prefix }) => (role ?? prefix) !== target), ...rightsOf(next)]);
    return { line: `user grant ${user} ${access} --until ${until}` };
  }

  #revoke({ user, target }: ModelStep, held: readonly Right[]) {
    if (isRole(target)) {
      this.rights.set(
        user,
        held.filter(({ role }) => role !== target),
      );
      return { line: `user revoke ${user} ${target}` };
    }
    const access = target === '/e/' ? 'write' : accessTo[target];
    const left = withoutPrefix(held, target, access);
    this.rights.set(user, left ?? held);
    return { line: `user revoke ${user} --${access} ${target}`, isRefused: left === undefined };
  }
}
