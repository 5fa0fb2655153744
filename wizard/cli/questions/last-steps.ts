// What the wizard offers once it has a plan.

import type { Plan } from '../../plan/plan.js';

/** Whether it starts the members itself; otherwise it offers to deploy them. */
export const startsHere = ({ cluster }: Plan): boolean => cluster.run === 'local';

export const applyLabel = (plan: Plan): string =>
  startsHere(plan) ? 'apply the plan and start the members' : 'apply the plan';

/** Whether it asks for a passphrase. For members on this machine it does not: `quorate cert passphrase` encrypts the CA key at any time. */
export const encryptsKey = (plan: Plan): boolean => !startsHere(plan) && plan.pki.key === undefined;
