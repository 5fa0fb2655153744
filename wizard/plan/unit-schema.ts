// The schema of `systemd` in the plan: directives for a member's unit.

import * as z from 'zod';
import { type Directives, directiveValues, isSingleUnitLine } from '#templates';
import type { Finding } from '../util/errors/finding.ts';
import { didYouMean } from '../util/nearest.ts';
import { booleanDirectives, directiveNames, type UnitSection, unitSections } from './unit-names.ts';
import { booleanRule, valueRules } from './unit-values.ts';

const maxLines = 100;
const maxLineLength = 4096;

export const accountHint = "the members' account is User and Group in cluster.systemd.Service";
export const useSettingsHint = "etcd's flags go in cluster.settings";

/** Directives that Quorate sets, or with which it could not operate the member. */
const managedDirectives: readonly (readonly [names: RegExp, hint: string])[] = [
  [/^(ExecStart|ExecSearchPath)$/, `${useSettingsHint}; to run another etcd, set cluster.etcdPath`],
  [/^DynamicUser$/, accountHint],
  [/^EnvironmentFile$/, `${useSettingsHint}, and other variables in Environment`],
  [/^(StateDirectory(Mode)?|WorkingDirectory|RootDirectory|RootImage)$/, 'use dataDir'],
  [/^Restart(Prevent|Force)ExitStatus$/, 'a member that was removed from the cluster has to stay down'],
  [/^(PrivateNetwork|NetworkNamespacePath)$/, "the member needs the host's network"],
  [/^WatchdogSec$/, 'neither engine sends watchdog notifications, so systemd would kill the member'],
  [
    /^(RemainAfterExit|PIDFile|BusName|RefuseManual(Start|Stop)|StopWhenUnneeded)$/,
    'remove it: a rollout has to start, stop and observe the member',
  ],
];

/** An empty value would delete lines that the member needs. */
const neededLists = /^(ExecStartPre|ExecStartPost|ExecCondition|ReadWrite(Paths|Directories)|LogsDirectory)$/;

function nameFinding(section: UnitSection, name: string): Finding | undefined {
  const [, hint] = managedDirectives.find(([names]) => names.test(name)) ?? [];
  if (hint !== undefined) return { what: 'Quorate manages this directive', hint };
  if (directiveNames[section].includes(name)) return undefined;
  const home = unitSections.find((each) => directiveNames[each].includes(name));
  if (home !== undefined) return { what: `is not a directive of ${section}`, hint: `it belongs in ${home}` };
  const useDropIn = 'if it is from a recent systemd, put it in a drop-in on each host';
  return { what: 'unknown directive', hint: didYouMean(name, directiveNames[section]) ?? useDropIn };
}

/** systemd.syntax(7), "Quoting". */
const quotedWord = /(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|[^\s"'\\])+/g;

/**
 * Returns the variable names in a value of Environment=, with undefined for a word that does not begin with a plain
 * `NAME=`.
 */
export const assignedVariables = (value: string): (string | undefined)[] =>
  (value.match(quotedWord) ?? []).map((word) => /^["']?([A-Za-z_]\w*)=/.exec(word)?.[1]);

/** Whether the plan must not set this variable. ETCD_UNSUPPORTED_ARCH is allowed, because etcd has no flag for it. */
const isManagedVariable = (name = ''): boolean => /^(ETCD_(?!UNSUPPORTED_ARCH$)|NOTIFY_SOCKET$)/.test(name);

function variablesFinding(directive: string, value: string): Finding | undefined {
  const assigns = directive === 'Environment';
  const names = assigns ? assignedVariables(value) : value.split(/\s+/).map((word) => /^\w+$/.exec(word)?.[0]);
  const hasOpenQuote = value.replace(quotedWord, '').trim() !== '';
  if (names.includes(undefined) || hasOpenQuote)
    return assigns
      ? { what: 'is not a list of NAME=VALUE', hint: `example: [GOMAXPROCS=4, '"NOTE=two words"']` }
      : { what: 'is not a list of names of variables' };
  const managed = names.find(isManagedVariable);
  return managed === undefined ? undefined : { what: `Quorate manages ${managed}`, hint: useSettingsHint };
}

function valueFinding(name: string, value: string): Finding | undefined {
  if (value.length > maxLineLength) return { what: `is longer than ${maxLineLength} characters` };
  if (!isSingleUnitLine(value))
    return { what: 'has a control character, or ends with a backslash', hint: 'for several lines, write a list' };
  if (value === '' && neededLists.test(name)) return { what: "an empty value would delete Quorate's own lines" };
  if (/^(Pass|Unset)?Environment$/.test(name)) return variablesFinding(name, value);
  if (booleanDirectives.includes(name)) return booleanRule(value);
  return valueRules.find(([names]) => names.test(name))?.[1](value);
}

/** Returns why a plan can't have this directive, or undefined if it can. */
export function checkDirective(section: UnitSection, name: string, given: unknown): Finding | undefined {
  const finding = nameFinding(section, name);
  if (finding !== undefined) return finding;
  if (!isDirectiveValue(given)) return { what: 'must be text, a number, true or false, or a list of these' };
  const values = directiveValues(given);
  if (values.length > maxLines) return { what: `has more than ${maxLines} entries` };
  return values.map((value) => valueFinding(name, value)).find(Boolean);
}

const isDirectiveValue = (given: unknown): given is Directives[string] =>
  [given].flat().every((value) => ['string', 'number', 'boolean'].includes(typeof value));

const sectionSchema = (section: UnitSection) =>
  z.record(z.string(), z.custom<Directives[string]>()).superRefine((directives, context) => {
    for (const [name, given] of Object.entries(directives)) {
      const finding = checkDirective(section, name, given);
      if (finding !== undefined)
        context.addIssue({ code: 'custom', path: [name], message: finding.what, params: { hint: finding.hint } });
    }
  });

export const systemdSchema = z.strictObject({
  Unit: sectionSchema('Unit').exactOptional(),
  Service: sectionSchema('Service').exactOptional(),
});
