// Applies `doctor`'s rules to the flags that each member of a plan would get.

import { errorFinding, type Finding, type PlanFinding, type PlanPath } from '../util/errors/finding.ts';
import { quoteValue } from '../util/format.ts';
import { type EtcdVersion, etcdFlags, parseRelease, releaseOfImage } from './etcd-flags.ts';
import { type FlagRefusal, findFlagRefusals } from './flag-rules.ts';
import { describeExpectedValue, parseUrl, placeholderPattern } from './flag-values.ts';
import { listenFlagsOf, splitUrls } from './listeners.ts';
import { effectiveSettings, type Member, type Plan, plannedEtcdVersion, type Settings } from './plan.ts';
import { unrecordedImageVersion } from './values.ts';

/** A mistake in a plan for which `doctor` would report an error in a member's files. */
export interface MemberMistake extends PlanFinding {
  /** Absent for the cluster's name and folder, which can't be corrected before a member is added. */
  readonly member?: string;
}

/** The release of etcd that the plan chooses. Undefined if the members run whichever their machine has. */
function plannedRelease(plan: Plan): EtcdVersion | undefined {
  const { engine, run, image, etcdVersion = unrecordedImageVersion } = plan.cluster;
  if (engine !== 'etcd' || (run !== 'static-pod' && run !== 'statefulset'))
    return parseRelease(plannedEtcdVersion(plan) ?? '');
  return image === undefined ? parseRelease(etcdVersion) : releaseOfImage(image);
}

function findPlaceholder(text = ''): Finding | undefined {
  const [placeholder] = text.match(placeholderPattern) ?? [];
  if (placeholder === undefined) return undefined;
  return { what: `${placeholder} is a placeholder`, hint: 'replace it with your own value' };
}

/** Checks each setting alone. */
export const findInvalidValues = (settings: Settings): readonly FlagRefusal[] =>
  Object.entries(settings).flatMap(([flag, value]) => {
    const text = String(value);
    const expected = describeExpectedValue(flag, etcdFlags.get(flag)?.type ?? 'text', text);
    const found =
      expected === undefined
        ? findPlaceholder(text)
        : { what: `invalid value ${quoteValue(text)}`, hint: `use ${expected}` };
    return found === undefined ? [] : { flags: [flag], ...found };
  });

function findRefusals(plan: Plan, member: Member): readonly FlagRefusal[] {
  const settings = effectiveSettings(plan, member);
  const flags: Settings = { ...settings, 'cipher-suites': plan.cluster.cipherSuites?.join(',') ?? '' };
  const listeners = Object.entries(listenFlagsOf(member, settings, plan.cluster.run !== 'local')).flatMap(
    ([flag, urls]) => splitUrls(urls).map((url) => parseUrl(flag, url)),
  );
  // The included store also accepts any flag with this prefix.
  const read = (flag: string): string => String(flags[flag] ?? flags[`experimental-${flag}`] ?? '');
  return [
    ...findInvalidValues(settings),
    ...findFlagRefusals({ read, listeners, servesHttps: true, release: plannedRelease(plan) }),
  ];
}

/** The field that sets the first of these flags. A member's own listeners come from its ports. */
function findField({ cluster }: Plan, member: Member, path: PlanPath, flags: readonly string[]): PlanPath {
  for (const flag of flags.flatMap((each) => [each, `experimental-${each}`])) {
    if (flag === 'cipher-suites') return ['cluster', 'cipherSuites'];
    if (member.settings?.[flag] !== undefined) return [...path, 'settings', flag];
    if (cluster.settings?.[flag] !== undefined) return ['cluster', 'settings', flag];
  }
  return [...path, 'peerPort'];
}

/** Besides `settings`, these fields have free text that becomes part of a flag. */
const findPlaceholders = (
  fields: Partial<Pick<Member, 'name' | 'host' | 'peerHost' | 'dataDir'>>,
  path: PlanPath,
): PlanFinding[] =>
  (['name', 'host', 'peerHost', 'dataDir'] as const).flatMap((field) => {
    const found = findPlaceholder(fields[field]);
    return found ? errorFinding([...path, field], found.what, found.hint) : [];
  });

/** A mistake in the cluster's settings is listed for every member. With `run: external`, no member gets files. */
export function findMemberMistakes(plan: Plan): readonly MemberMistake[] {
  if (plan.cluster.run === 'external') return [];
  const ofMembers = plan.members.flatMap((member, at) => {
    const path = ['members', at];
    const ofFlags = findRefusals(plan, member).map(({ flags, what, hint }) =>
      errorFinding(
        findField(plan, member, path, flags),
        what,
        hint?.replace('--cipher-suites', 'cluster.cipherSuites'),
      ),
    );
    return [...ofFlags, ...findPlaceholders(member, path)].map((each) => ({ ...each, member: member.name }));
  });
  return [...findPlaceholders(plan.cluster, ['cluster']), ...ofMembers];
}
