import assert from 'node:assert';
import { rm } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { WizardError } from '../errors.js';
import type { Plan } from '../plan/plan.js';
import { usageError } from '../usage.js';
import { restoredFolder } from '../workspace/layout.js';
import type { Runtime } from './runtime.js';

/**
 * The runtime code shared by all run modes in which another tool starts the members.
 * @param hint for `quorate up` and `quorate deploy`
 */
export function unmanagedRuntime(plan: Plan, hint: string) {
  const what = `Quorate does not start the members of ${plan.cluster.name} (run: ${plan.cluster.run})`;
  return {
    restartsBlindly: true,
    servesKubernetes: false,
    sharesAddresses: false,
    machines: [...plan.members.map(({ host }) => host), hostname()],
    // The kubelet may have to pull the image.
    startTimeoutMs: 180_000,
    dataFolders: () => [],
    hostLayout() {
      throw usageError(what, hint);
    },
    requireLocal() {
      throw new WizardError('not-local', what, { hint });
    },
    guard: (_options, run) => run(),
    isManaged: async () => false,
    pendingChanges: async () => [],
    confirmChange: async () => false,
    openDriver: () => assert.fail('members that are not managed have no rollouts'),
    openControl: async () => undefined,
    stoppedMembers: async () => [],
    diagnose: async () => [],
    prepareMember: async () => {},
    stopRemoved: async () => undefined,
    uninstall: async () => {},
    restoreTarget: ({ name }, dir) => join(dir, restoredFolder, name),
    prepareRestore: (dir) => rm(join(dir, restoredFolder), { recursive: true, force: true }),
  } satisfies Partial<Runtime>;
}
