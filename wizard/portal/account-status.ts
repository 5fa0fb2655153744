// Reads whether an account is disabled from the columns that directories export.

import { command } from '../util/errors/hints.ts';
import { formatNames, quoteValue } from '../util/format.ts';

/** Whether a cell, in lowercase, says that the account is enabled. Undefined if its meaning is unknown. */
type StatusReader = (cell: string) => boolean | undefined;

function readBoolean(cell: string): boolean | undefined {
  if (['true', 'yes', '1'].includes(cell)) return true;
  return ['false', 'no', '0'].includes(cell) ? false : undefined;
}

function readStatus(cell: string): boolean | undefined {
  if (['active', 'enabled'].includes(cell)) return true;
  const disabled = ['suspended', 'archived', 'disabled', 'inactive', 'deactivated', 'deprovisioned', 'deleted'];
  return disabled.includes(cell) ? false : undefined;
}

/** Active Directory leaves `Enabled` empty if the exporter may not read it, so an empty cell is unknown. */
const readEnabled: StatusReader = (cell) => readBoolean(cell) ?? readStatus(cell);

/** In a column such as `Disabled`, only the disabled accounts may have a value. */
function readDisabled(cell: string): boolean | undefined {
  const isDisabled = cell === '' ? false : readBoolean(cell);
  return isDisabled === undefined ? undefined : !isDisabled;
}

/** The flag ACCOUNTDISABLE of Active Directory. */
const accountDisable = 0x2;

/** By heading, in lowercase and without spaces or remarks. */
const readers: ReadonlyMap<string, StatusReader> = new Map([
  // Active Directory
  ['enabled', readEnabled],
  ['useraccountcontrol', (cell) => (/^\d+$/.test(cell) ? (Number(cell) & accountDisable) === 0 : undefined)],
  // Entra ID, and the Microsoft 365 admin center
  ['accountenabled', readEnabled],
  ['blocksignin', readDisabled],
  ['blockcredential', readDisabled],
  // Google Workspace: "Status [READ ONLY]" in the Admin console, and the fields of its API
  ['status', readStatus],
  ['suspended', readDisabled],
  ['archived', readDisabled],
  // Other spellings
  ['active', readEnabled],
  ['accountstatus', readStatus],
  ['userstatus', readStatus],
  ['disabled', readDisabled],
  ['accountdisabled', readDisabled],
]);

/** @param heading - In lowercase, and without spaces or remarks. */
export const isStatusHeading = (heading: string): boolean => readers.has(heading);

export type AccountStatus = 'enabled' | 'disabled' | { readonly unknown: string };

/**
 * Reads the status of a row. It is enabled only if every column with a status says so.
 * @param headings - As for `isStatusHeading`.
 * @param labels - The headings as the file has them.
 */
export function accountStatusOf(
  record: readonly string[],
  headings: readonly string[],
  labels: readonly string[],
): AccountStatus {
  const cells = headings.flatMap((heading, at) => {
    const [read, cell = ''] = [readers.get(heading), record[at]];
    return read === undefined ? [] : [{ at, cell, isEnabled: read(cell.toLowerCase()) }];
  });
  if (cells.some(({ isEnabled }) => isEnabled === false)) return 'disabled';
  const unknown = cells.find(({ isEnabled }) => isEnabled === undefined);
  if (unknown === undefined) return 'enabled';
  return { unknown: `${quoteValue(unknown.cell)} in column ${quoteValue(labels[unknown.at] ?? '')}` };
}

/**
 * Reports the skipped rows. A list never ends access, so users who have some are named separately.
 * @param enabled - The names in the other rows.
 */
export function disabledAccountWarnings(
  disabled: readonly string[],
  enabled: ReadonlySet<string>,
  knownUsers: readonly string[],
): string[] {
  const names = [...new Set(disabled)].filter((name) => !enabled.has(name));
  const present = names.filter((name) => knownUsers.includes(name));
  return [
    ...(names.length === 0 ? [] : [`skipped the disabled accounts ${formatNames(names)}`]),
    ...(present.length === 0
      ? []
      : [`disabled accounts keep the access that they have; to end it: ${command('user remove', ...present)}`]),
  ];
}
