// The documented ways in which a pending edit may change a command's result. See docs/reference/apply.md.

import { type Case, isValid, titleOf } from './cases.js';

/** The differences that are allowed if a pending edit matches. `$1` stands for the name in that edit. */
const differences: readonly (readonly [edit: RegExp, difference: string])[] = [
  // Validity periods and key types apply to the next certificate. An existing one is still not replaced.
  [/^set pki\.certDays$/, '\\.crt days has'],
  [/^set pki\.keyType$/, '\\.crt key type has'],
  [/^set access\.users\[(\w+)\]\.keyType$/, '^users/$1/.* key type has'],
  // An earlier end date is enforced without an apply.
  [
    /^set access\.users\[bob\]\.until\[d\]$/,
    '\\bbob\\b.* (has \\[\\] instead of \\[[^,]*\\bd\\b[^,]*\\]$|end of d has)',
  ],
  // There is nothing to apply: commands read a role's owner from the plan, and then edit that role.
  [/^set access\.roles\[(\w+)\]\.owner$/, '\\b(ann|$1)\\b.* has'],
];

export function mayDiffer({ edits }: Case, difference: string): boolean {
  return differences.some(([edit, pattern]) =>
    edits.map(titleOf).some((title) => edit.test(title) && new RegExp(title.replace(edit, pattern)).test(difference)),
  );
}

/** With these messages, a command that adds access may refuse, if it changes nothing. */
const refusals: readonly RegExp[] = [
  /the plan already has the user/,
  /the plan has no role|unknown role/,
  /is missing from the plan, but is still a user|is not in the plan yet|the store already has a user/,
  /an application's kit needs its key|was invited, and gets client kits/,
  /the plan needs an intermediate CA/,
];

export function mayRefuse(pending: Case, addsAccess: boolean, message: string): boolean {
  if (/plan version 2 is newer/.test(message)) return true;
  return addsAccess && (!isValid(pending) || refusals.some((refusal) => refusal.test(message)));
}
