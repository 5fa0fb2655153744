// What the wizard offers once it has a plan.

import { runtimeFor } from '../../../members/runtime/runtimes.ts';
import type { Plan } from '../../../plan/plan.ts';

/** Whether the wizard starts the members itself; otherwise it offers to deploy them. */
export const runsLocally = (plan: Plan): boolean => runtimeFor(plan).driver.kind === 'local';

/**
 * Whether the wizard asks for a CA passphrase when the answers come from a file. It does not for local members:
 * `quorate cert passphrase` can add one later.
 */
export const shouldEncryptCaKey = (plan: Plan): boolean => !runsLocally(plan) && plan.pki.key === undefined;

/** Whether the wizard offers to install the members over SSH. */
export const canDeployOverSsh = (plan: Plan): boolean => runtimeFor(plan).driver.kind === 'ssh';
