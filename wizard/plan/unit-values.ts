// The syntax of common directives' values. systemd only logs a value that it can't parse, and starts without it.

import { quoteValue } from '../util/format.ts';
import { patternRule, type ValidationRule } from './rules.ts';

type Rule = ValidationRule<string>;

const oneOf = (choices: string): Rule =>
  patternRule(new RegExp(`^(${choices.replaceAll(', ', '|')})$`), 'is not valid here', `one of ${choices}`);

const between =
  (min: number, max: number): Rule =>
  (value) =>
    /^[+-]?\d+$/.test(value) && Number(value) >= min && Number(value) <= max
      ? undefined
      : { what: `${quoteValue(value)} is not a whole number from ${min} to ${max}` };

export const isTrue = (value: string): boolean => /^(1|y|yes|t|true|on)$/i.test(value);
const isBoolean = (value: string): boolean => isTrue(value) || /^(0|n|no|f|false|off)$/i.test(value);

export const booleanRule: Rule = (value) =>
  isBoolean(value) ? undefined : { what: `${quoteValue(value)} is neither yes nor no` };

const booleanOr =
  (choices: string): Rule =>
  (value) =>
    isBoolean(value) ? undefined : oneOf(`yes, no, ${choices}`)(value);

/** systemd.time(7), "Parsing Time Spans". */
const timeSpan =
  /^(infinity|(\d+(\.\d+)? ?([um]s(ec)?|s|sec(onds?)?|m|min(utes?)?|h|hr|hours?|d|days?|w|weeks?|M|months?|y|years?) ?)*(\d+(\.\d+)?)?)$/;

const secondsByUnit: readonly (readonly [unit: RegExp, seconds: number])[] = [
  [/^us/, 1e-6],
  [/^ms/, 1e-3],
  [/^(M|mo)/, 2_629_800],
  [/^m/, 60],
  [/^h/, 3600],
  [/^d/, 86_400],
  [/^w/, 604_800],
  [/^y/, 31_557_600],
];

/** Converts a time span such as `1min 30s` to seconds. 0 becomes infinity, because to systemd it means no timeout. */
export function timeoutSeconds(span: string): number {
  const parts = [...span.matchAll(/([\d.]+) ?([A-Za-z]*)/g)].map(([, count, unit = '']) => {
    const [, seconds = 1] = secondsByUnit.find(([pattern]) => pattern.test(unit)) ?? [];
    return Number(count) * seconds;
  });
  return parts.reduce((sum, part) => sum + part, 0) || Number.POSITIVE_INFINITY;
}

const unitName = patternRule(
  /^[\w:.@%\\-]+\.(service|socket|target|device|mount|automount|swap|timer|path|slice|scope)$/,
  'is not the name of a unit',
  'include its type: time-sync.target, firewalld.service',
);

const eachWord =
  (rule: Rule): Rule =>
  (value) =>
    value.split(/\s+/).map(rule).find(Boolean);

const sizeHint = 'examples: 512M, 4G, 80%';
const size = patternRule(/^(infinity|\d+(\.\d+)? ?[BKMGTPE%]?)$/, 'is not a size for systemd', sizeHint);

const memoryLimit: Rule = (value) =>
  /^\d{1,6}$/.test(value) ? { what: `${value} has no unit, and so means bytes`, hint: sizeHint } : size(value);

const weight = between(1, 10_000);

/** The names that systemd-sysusers accepts, and also names with dots, which directory services use. */
const accountName = patternRule(/^[A-Za-z_][\w.-]{0,30}$/, 'is not the name of an account', 'example: svc-etcd');

const account: Rule = (value) =>
  ['root', 'nobody'].includes(value)
    ? { what: `a member can't run as ${value}`, hint: 'name an unprivileged account of its own, or remove this line' }
    : accountName(value);

export const valueRules: readonly (readonly [names: RegExp, rule: Rule])[] = [
  // Other types don't fit, because a member neither forks nor exits on its own.
  [/^Type$/, oneOf('exec, notify, simple')],
  [/^(User|Group)$/, account],
  [/^Restart$/, oneOf('always, on-failure, on-abnormal, on-abort, on-success, on-watchdog, no')],
  [/^NotifyAccess$/, oneOf('none, main, exec, all')],
  [/^KillMode$/, oneOf('control-group, mixed, process')],
  [/^OOMPolicy$/, oneOf('continue, stop, kill')],
  [/^IOSchedulingClass$/, oneOf('realtime, best-effort, idle, none, 0, 1, 2, 3')],
  [/^CPUSchedulingPolicy$/, oneOf('other, batch, idle, fifo, rr')],
  [/^ProtectSystem$/, booleanOr('full, strict')],
  [/^ProtectHome$/, booleanOr('read-only, tmpfs')],
  [/^ProtectProc$/, oneOf('default, invisible, noaccess, ptraceable')],
  [/^Nice$/, between(-20, 19)],
  [/^OOMScoreAdjust$/, between(-1000, 1000)],
  [/^IOSchedulingPriority$/, between(0, 7)],
  [/^CPUSchedulingPriority$/, between(0, 99)],
  [/^(Startup)?IOWeight$/, weight],
  [/^(Startup)?CPUWeight$/, (value) => (value === 'idle' ? undefined : weight(value))],
  [/^CPUQuota$/, patternRule(/^\d+(\.\d\d?)?%$/, 'is not a percentage', 'two processors are 200%')],
  [/^Memory(Min|Low|SwapMax)$/, size],
  [/^Memory(High|Max|Limit)$/, memoryLimit],
  [
    /^Limit(NOFILE|NPROC)$/,
    patternRule(/^(\d+|infinity)(:(\d+|infinity))?$/, 'is not a limit', 'examples: 65536, 1024:65536, infinity'),
  ],
  [/^TasksMax$/, patternRule(/^(infinity|\d+|[\d.]+%)$/, 'is not a limit', 'examples: 4096, 50%, infinity')],
  [
    /^(Restart|Timeout\w*|RuntimeMax|StartLimitInterval)Sec$/,
    patternRule(timeSpan, 'is not a time span', 'examples: 10, 500ms, 1min 30s, infinity'),
  ],
  [/^(After|Before|Wants|Requires|Requisite|BindsTo|PartOf|Conflicts|OnFailure|Slice)$/, eachWord(unitName)],
];
