// Decides which directives and variables of an adopted member's unit go into the plan. Pure.

import { isDeepStrictEqual } from 'node:util';
import { type Directives, directiveValues, type UnitDirectives } from '#templates';
import { effectiveDirectives, type Member, type Plan } from '../../plan/plan.ts';
import { directiveNames, type UnitSection, unitSections } from '../../plan/unit-names.ts';
import { assignedVariables, checkDirective } from '../../plan/unit-schema.ts';
import type { OldSetting, Outcome } from './old-settings.ts';

/** The environment variables that a takeover keeps. Other variables may be secrets, which do not belong in the plan. */
const keptVariables = /^(GOMAXPROCS|GOGC|GOMEMLIMIT|GODEBUG|ETCD_UNSUPPORTED_ARCH)$/;

/**
 * The directives that a takeover keeps: ordering, priorities and limits. Commands, conditions and sandboxing are
 * dropped, because they depend on the old account and paths.
 */
const tuning =
  /^(After|Before|Wants|Requires|RequiresMountsFor|OnFailure|Nice|Slice|TimeoutStopSec|(Startup)?(CPU|IO|BlockIO|Allowed)\w+|Memory(?!Deny)\w+|(Limit|Tasks|NUMA|OOM|ManagedOOM|Syslog|LogRateLimit)\w+)$/;

export const isUnitSetting = ({ label, directive }: OldSetting): boolean =>
  directive !== undefined || keptVariables.test(label);

const sectionOf = (name: string): UnitSection => (directiveNames.Unit.includes(name) ? 'Unit' : 'Service');

/**
 * Decides whether an old directive is kept. Returns its merged values if so, or else a string that says why it is lost.
 */
function decide(name: string, old: readonly string[], planned: readonly string[]): string | readonly string[] {
  if (!tuning.test(name) && name !== 'Environment')
    return 'only ordering, priorities and limits are kept; cluster.systemd in the plan takes most other directives';
  const finding = checkDirective(sectionOf(name), name, old);
  if (finding !== undefined) return finding.what;
  const plannedVariables = planned.flatMap(assignedVariables);
  const isOverridden =
    name === 'Environment'
      ? old.flatMap(assignedVariables).some((variable) => plannedVariables.includes(variable))
      : sectionOf(name) === 'Service' && planned.length > 0;
  return isOverridden ? 'the plan has another value' : [...new Set([...planned, ...old])];
}

/**
 * Copies the directives that can be kept into the member's plan entry, and returns an outcome for each. A value in the
 * plan takes precedence over the old value.
 */
export function accountForDirectives(plan: Plan, before: Member, settings: readonly OldSetting[]) {
  let member = before;
  const outcomes = settings.map(({ label, value, directive }): Outcome => {
    const { name, values } = directive ?? { name: 'Environment', values: [`${label}=${value}`] };
    const section = sectionOf(name);
    const planned = directiveValues(effectiveDirectives(plan, member)[section]?.[name]);
    if (values.every((each) => planned.includes(each))) return { kind: 'kept', label };
    const result = decide(name, values, planned);
    if (typeof result === 'string') return { kind: 'lost', label, reason: result };
    const directives = { ...member.systemd?.[section], [name]: result.length === 1 ? result.join() : result };
    member = { ...member, systemd: { ...member.systemd, [section]: directives } };
    return { kind: 'kept', label };
  });
  return { member, outcomes };
}

type DirectiveFilter = (section: UnitSection, name: string, value: Directives[string]) => boolean;

/** Returns the directives that match `isWanted`, or undefined if none does. */
function filterDirectives(all: UnitDirectives | undefined, isWanted: DirectiveFilter): UnitDirectives | undefined {
  const sections = unitSections.flatMap((section) => {
    const entries = Object.entries(all?.[section] ?? {}).filter(([name, value]) => isWanted(section, name, value));
    return entries.length === 0 ? [] : [[section, Object.fromEntries(entries)]];
  });
  return sections.length === 0 ? undefined : Object.fromEntries(sections);
}

/**
 * Moves the directives that all members have in common to the cluster level, so that later members get them too.
 * @param changed - The plan entries of the members that are taken over.
 */
export function shareDirectives(plan: Plan, changed: readonly Member[]) {
  const all = plan.members.map((member) => changed.find(({ name }) => name === member.name) ?? member);
  const isShared: DirectiveFilter = (section, name, value) =>
    all.every(({ systemd }) => isDeepStrictEqual(systemd?.[section]?.[name], value));
  const members = all.map(({ systemd, ...member }): Member => {
    const own = filterDirectives(systemd, (section, name, value) => !isShared(section, name, value));
    return own === undefined ? member : { ...member, systemd: own };
  });
  return { shared: filterDirectives(all[0]?.systemd, isShared) ?? {}, members };
}
