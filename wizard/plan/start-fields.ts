// The fields of a plan that a rollback undoes on a host: those that only affect how a member is started.

import { isDeepStrictEqual } from 'node:util';
import { asRecord } from '../util/input.ts';
import { replaceAt, withValue } from './yaml-edit.ts';
import { readYamlValue } from './yaml-text.ts';

const memberFields = ['settings', 'systemd', 'listen'];
const clusterFields = ['settings', 'cipherSuites', 'systemd', 'pod', 'image', 'etcdVersion', 'etcdPath'];

type Fields = Readonly<Record<string, unknown>>;

/** A valid plan as it is written, without defaults. */
interface WrittenPlan {
  readonly cluster: Fields;
  readonly members?: readonly Fields[];
}

const withFieldsOf = (source: Fields, target: Fields, names: readonly string[]): Fields =>
  asRecord(names.reduce((all: unknown, name) => replaceAt(all, [name], source[name]), target));

/**
 * Sets these fields back to their values in an earlier version of the plan. Other differences stay, because they may
 * have taken effect: a user whose certificates were revoked must not return.
 * @returns `earlierText` itself if nothing else differs but the revision.
 * @throws {@link WizardError} `answer-refused` if the text can't be edited.
 */
export function withEarlierStartFields(text: string, earlierText: string): string {
  const plan = readYamlValue(text) as WrittenPlan;
  const earlier = readYamlValue(earlierText) as WrittenPlan;
  const restoreMember = (member: Fields): Fields =>
    withFieldsOf(earlier.members?.find(({ name }) => name === member.name) ?? member, member, memberFields);
  const restored = {
    ...plan,
    cluster: withFieldsOf(earlier.cluster, plan.cluster, clusterFields),
    ...(plan.members && { members: plan.members.map(restoreMember) }),
  };
  const isSame = isDeepStrictEqual({ ...restored, revision: 0 }, { ...earlier, revision: 0 });
  return isSame ? earlierText : withValue(text, restored);
}
