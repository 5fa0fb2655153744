import { quoteShellIfNeeded } from '#templates';
import { findDoubtfulPrefixes } from '../../../../operations/users/prefixes.js';
import type { PlanPermission } from '../../../../plan/permissions.js';
import type { Access } from '../../../../plan/plan.js';
import { accessTypes } from '../../../../plan/values.js';
import { usageError } from '../../../../util/errors/usage.js';
import { quoteValue } from '../../../../util/format.js';
import type { Context } from '../../command.js';

/** Parses `--read`, `--write` and `--readwrite`. Rejects wildcards and line breaks, and warns of other mistakes. */
export function parsePrefixOptions(
  { report }: Context,
  given: Partial<Record<Access, readonly string[] | undefined>>,
): PlanPermission[] {
  const typed = accessTypes.flatMap((access) => (given[access] ?? []).map((prefix) => ({ access, prefix })));
  const broken = typed.find(({ prefix }) => prefix.includes('\n'));
  if (broken !== undefined)
    throw usageError(
      `the prefix ${quoteValue(broken.prefix)} has a line break`,
      'separate several prefixes with spaces; if the keys really contain it, write the permission in the plan',
    );
  const starred = typed.find(({ prefix }) => prefix.includes('*'));
  if (starred === undefined) {
    for (const doubt of findDoubtfulPrefixes(typed)) report.warn(doubt);
    return typed;
  }
  throw usageError(
    `${quoteValue(starred.prefix)}: etcd has no wildcards`,
    `a prefix covers all keys that begin with it: --${starred.access} ${quoteShellIfNeeded(starred.prefix.split('*')[0] ?? '')}`,
  );
}
