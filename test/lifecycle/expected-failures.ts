// Known violations, which docs/guarantees.md lists under "Known exceptions". A sequence that runs into one applies the
// documented workaround, after which all invariants have to hold again.
import type { Step } from './sequence.js';
import type { Violation } from './violation.js';
import type { World } from './world.js';

interface ExpectedFailure {
  matches(violation: Violation, step: Step, world: World): boolean;
  workAround(world: World, violation: Violation): Promise<unknown>;
}

const isAboutAccess = ({ user, message }: Violation): boolean =>
  user !== undefined || /the store has the (users|roles)|status shows pending/.test(message);

const applyAccess = ({ operator }: World): Promise<unknown> =>
  operator.complete(['access', 'apply', '--prune', '--yes']);

const expectedFailures = {
  /** Roles and refresh tokens of SSO users are only kept in the store. */
  'sso-state-rolled-back': {
    matches: ({ user = '', message }, _step, { target, hasRolledBack, wasRolledBack }) =>
      (target.users[user]?.owner === 'sso' || target.leavers.includes(user)) &&
      (hasRolledBack || (wasRolledBack && message.includes("can't renew"))),
    workAround: ({ target, operator, portal }, { user = '' }) =>
      target.leavers.includes(user) ? operator.complete(['user', 'remove', user, '--yes']) : portal.signIn(user),
  },

  'lagging-survivor-keeps-old-access': {
    matches: (violation, { name, args }, { hasRolledBack }) =>
      (name === 'lose-majority' || args[1] === 'resume') && hasRolledBack && isAboutAccess(violation),
    workAround: applyAccess,
  },

  'recover-starts-without-applying-access': {
    matches: (violation, { name, args }) => name === 'restore' && args[0] === 'recover' && isAboutAccess(violation),
    workAround: async (world) => {
      await world.operator.complete(world.site.deployArgs);
      await applyAccess(world);
    },
  },

  'unfinished-recovery-ignores-options': {
    matches: ({ message }, { name, args }) =>
      name === 'abandon-recovery' && args[1] === 'backup' && message.includes('was written after the snapshot'),
    workAround: ({ operator, snapshot, releaseArgs }) =>
      operator.complete(['recover', '--backup', snapshot, '--yes', ...releaseArgs]),
  },

  'restore-brings-back-removed-role': {
    matches: ({ message }, _step, { model, hasRolledBack }) =>
      hasRolledBack && model.editorAccess === 'removed' && message.includes('the store has the roles'),
    workAround: applyAccess,
  },
} satisfies Record<string, ExpectedFailure>;

export type ExpectedFailureName = keyof typeof expectedFailures;

/** Counts an expected failure, and works around it. @throws any other violation */
export async function excuse(violation: Violation, step: Step, world: World): Promise<void> {
  const [name, expected] =
    Object.entries<ExpectedFailure>(expectedFailures).find(([, { matches }]) => matches(violation, step, world)) ?? [];
  if (name === undefined || expected === undefined) throw violation;
  world.excused.push(name);
  world.operator.transcript.push(`# expected failure ${name}: ${violation.message}`);
  await expected.workAround(world, violation);
}
