import { quoteShellIfNeeded } from '#templates';
import { findDoubtfulPrefixes } from '../../../../operations/users/prefixes.ts';
import type { PlanPermission } from '../../../../plan/permissions.ts';
import type { Access } from '../../../../plan/plan.ts';
import { accessTypes } from '../../../../plan/values.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteValue } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';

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
