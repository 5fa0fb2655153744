import assert from 'node:assert';
import { hostname } from 'node:os';
import type { Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';
import type { MemberDriver, MemberLayout } from './runtime.ts';

/**
 * The runtime code shared by all run modes in which another tool starts the members.
 * @param hint - The hint in the errors with which `quorate up` and `quorate deploy` refuse to run.
 */
export function unmanagedRuntime(plan: Plan, hint: string) {
  const what = `Quorate does not start the members of ${plan.cluster.name} (run: ${plan.cluster.run})`;
  const layout = {
    servesKubernetes: false,
    sharesAddresses: false,
    machines: [...plan.members.map(({ host }) => host), hostname()],
    dataFolders: () => [],
    hostLayout() {
      throw usageError(what, hint);
    },
  } satisfies Partial<MemberLayout>;
  const driver = {
    control: 'none',
    restartsBlindly: true,
    requireLocal() {
      throw new WizardError('not-local', what, { hint });
    },
    guard: (_options, run) => run(),
    manager: async () => 'user',
    pendingChanges: async () => [],
    confirmChange: async () => false,
    openRollout: () => assert.fail('members that are not managed have no rollouts'),
    stoppedMembers: async () => [],
    startedMembers: async () => [],
    forgetMembers: async () => {},
    diagnose: async () => [],
    prepareMember: async () => {},
    stopRemoved: async () => undefined,
    uninstall: async () => {},
  } satisfies Partial<MemberDriver>;
  return { layout, driver };
}
