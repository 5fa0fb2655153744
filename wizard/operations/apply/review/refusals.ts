// The edits that `apply` refuses for a running cluster, as far as two plans show them.

import { otherAccountHint } from '../../../members/runtime/hints.ts';
import { entryPath } from '../../../plan/differences.ts';
import { type Member, type Plan, peerUrl } from '../../../plan/plan.ts';
import { accountField, formatAccount, serviceAccount } from '../../../plan/service-account.ts';
import { automaticChange, refusedChange } from '../../edits/change.ts';
import { refuseIdentityChanges } from '../../edits/identity.ts';
import { missingMemberHint } from '../../edits/refusals.ts';
import type { ListedChange } from './fields.ts';

const refuseField = (field: string, effect: string, hint: string): ListedChange => ({
  ...refusedChange(field, effect, hint),
  fields: [field],
});

function checkRevision({ revision: before = 0 }: Plan, { revision = 0 }: Plan): ListedChange[] {
  if (revision >= before) return [];
  const effect = `the plan is outdated: it has revision ${revision}, and the base has ${before}`;
  return [refuseField('revision', effect, 'make your edits in the newer plan')];
}

export const runsOnHosts = ({ cluster: { run } }: Plan): boolean => run === 'systemd' || run === 'static-pod';

function checkIdentity(base: Plan, plan: Plan): ListedChange[] {
  const { name, engine, run, instance = '' } = base.cluster;
  // An instance has no effect in other run modes.
  const identity = { name, engine, run, instance: runsOnHosts(base) ? instance : undefined };
  return refuseIdentityChanges(plan, identity).map((change) => ({ ...change, fields: [change.subject] }));
}

function checkAccount(base: Plan, plan: Plan): ListedChange[] {
  const before = formatAccount(serviceAccount(base));
  if (plan.cluster.run !== 'systemd' || before === formatAccount(serviceAccount(plan))) return [];
  const effect = `can't be changed, because the account ${before} owns the data`;
  return [refuseField(accountField, effect, otherAccountHint(plan))];
}

/** Returns the members of `plan` whose names `other` lacks. */
export const membersOnlyIn = (plan: Plan, other: Plan): readonly Member[] =>
  plan.members.filter(({ name }) => !other.members.some((member) => member.name === name));

/** The members whose entries the plan lacks, not counting those with `removed`. */
export const deletedMembers = (base: Plan, plan: Plan): readonly Member[] =>
  membersOnlyIn(base, plan).filter(({ name }) => !plan.removedMembers?.includes(name));

function checkMembers(base: Plan, plan: Plan): ListedChange[] {
  return deletedMembers(base, plan).map((member) => {
    const path = entryPath('members', member.name);
    const renamed = membersOnlyIn(plan, base).find((each) => peerUrl(each) === peerUrl(member));
    const hint = missingMemberHint(member.name);
    if (renamed !== undefined)
      return {
        ...refusedChange(path, `can't be renamed to ${renamed.name}`, hint),
        fields: [path, entryPath('members', renamed.name)],
      };
    // `member remove` raises the revision. If another command has raised it, `apply` refuses the plan.
    if ((plan.revision ?? 0) > (base.revision ?? 0)) {
      const effect = 'is deleted; the plan is refused unless a command has removed that member';
      return { ...automaticChange('member', 'remove', path, effect), fields: [path] };
    }
    return { ...refuseField(path, "can't be removed by deleting its entry", hint), action: 'remove' };
  });
}

export function listRefusals(base: Plan, plan: Plan): readonly ListedChange[] {
  const ofIdentity = checkIdentity(base, plan);
  // The default account is named after the engine and the instance.
  const ofCluster = ofIdentity.length > 0 ? ofIdentity : checkAccount(base, plan);
  return [...checkRevision(base, plan), ...ofCluster, ...checkMembers(base, plan)];
}
