// The account that runs the members' units: `User` and `Group` in `cluster.systemd.Service`.

import { directiveValues, type ServiceAccount } from '#templates';
import { type Plan, serviceName } from './plan.ts';

export const accountField = 'cluster.systemd.Service.User';

/** Returns the account that the plan chooses, or undefined for the default account, which is named after the unit. */
export function customAccount({ cluster }: Plan): ServiceAccount | undefined {
  const own = serviceName(cluster);
  const user = directiveValues(cluster.systemd?.Service?.User).at(-1) ?? own;
  const group = directiveValues(cluster.systemd?.Service?.Group).at(-1);
  if (user === own && (group ?? own) === own) return undefined;
  return group === undefined ? { user } : { user, group };
}

export const serviceAccount = (plan: Plan): ServiceAccount =>
  customAccount(plan) ?? { user: serviceName(plan.cluster) };

/** `USER` or `USER:GROUP`, as hosts report it. */
export const formatAccount = ({ user, group }: ServiceAccount): string =>
  group === undefined ? user : `${user}:${group}`;
