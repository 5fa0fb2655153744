// The schema of the plan's operational settings: SSH access to hosts, and `quorate upkeep`.

import { bech32 } from '@scure/base';
import * as z from 'zod';
import { quoteValue } from '../util/format.ts';
import { patternRule, portRule, positiveIntegerRule, type ValidationRule } from './rules.ts';

function obeying<T>(shape: z.ZodType<T>, rule: ValidationRule<T>) {
  return shape.superRefine((value, context) => {
    const finding = rule(value);
    if (finding === undefined) return;
    context.addIssue({ code: 'custom', message: finding.what, params: { hint: finding.hint } });
  });
}

export const stringWithRule = (rule: ValidationRule<string>) => obeying(z.string(), rule);
export const numberWithRule = (rule: ValidationRule<number>) => obeying(z.number(), rule);

/** An SSH user, host, or both. It must not begin with `-`, which ssh would parse as an option. */
export const sshArgumentSchema = stringWithRule(
  patternRule(/^[\w][\w.:@/[\]%+-]*$/, 'is not a host or user for ssh', 'examples: store1, admin@10.0.0.1'),
);
export const pathSchema = stringWithRule(patternRule(/^\P{C}+$/u, 'is not a path'));

/** How `quorate deploy` reaches the hosts, beyond what ssh's own configuration says. */
export const sshSchema = z.strictObject({
  user: sshArgumentSchema.exactOptional(),
  port: numberWithRule(portRule).exactOptional(),
  /** The private key's file. */
  key: pathSchema.exactOptional(),
  /** The jump host. */
  jump: sshArgumentSchema.exactOptional(),
  /** A configuration file for ssh, instead of the usual ones. */
  config: pathSchema.exactOptional(),
});

/** A folder path in the plan, which gets no shell expansion. */
const folderRule: ValidationRule<string> = (value) => {
  if (value === '') return { what: 'a folder may not be empty' };
  if (value.includes('\0')) return { what: 'a folder may not have a NUL byte' };
  return /^~|\$/.test(value)
    ? { what: `${quoteValue(value)} would not be expanded`, hint: 'write the whole path, or one relative to DIR' }
    : undefined;
};

/** The interval must divide a day, because the systemd timer fires at the same times each day. */
const everyHoursRule: ValidationRule<number> = (value) =>
  Number.isInteger(value) && value >= 1 && 24 % value === 0
    ? undefined
    : { what: `${value} is not a valid number of hours`, hint: 'use 1, 2, 3, 4, 6, 8, 12 or 24' };

const commandRule = patternRule(
  /^(?=.*\S)[^\0]*$/s,
  'is not a command',
  "example: rclone rcat 'remote:backups/{name}'",
);

/** Settings of `quorate upkeep`. */
export const upkeepSchema = z.strictObject({
  /** Whether timers on the members' hosts back up, compact and defragment the store. */
  onHosts: z.boolean().exactOptional(),
  backups: z
    .strictObject({
      /** The backup folder, relative to DIR. Only the default, `backups`, is created if it is missing. */
      folder: stringWithRule(folderRule).exactOptional(),
      /** The number of backups to keep there. */
      keep: numberWithRule(positiveIntegerRule('number of backups')).exactOptional(),
      everyHours: numberWithRule(everyHoursRule).exactOptional(),
      /** A shell command that reads each backup from its standard input; `{name}` is the name of the file. */
      command: stringWithRule(commandRule).exactOptional(),
      /** Whether the command gets the backups encrypted to the keys of `admins`. */
      encrypt: z.boolean().exactOptional(),
      /** The hosts' backup folder with `onHosts`; by default /var/backups/quorate. */
      hostFolder: stringWithRule(patternRule(/^(\/[\w.+-]+)+$/, 'is not an absolute path')).exactOptional(),
    })
    .exactOptional(),
  /** If set, the store's history is never compacted. */
  keepHistory: z.boolean().exactOptional(),
});

export const recipientRule: ValidationRule<string> = (value) => {
  // Omit the value from the message: it may be the secret key.
  const finding = {
    what: 'is not an age public key',
    hint: 'copy all of it from age-keygen -y FILE; it begins with age1',
  };
  return /^age1(pq1[02-9ac-hj-np-z]{1000,3000}|[02-9ac-hj-np-z]{58})$/.test(value) &&
    bech32.decodeUnsafe(value, false) !== undefined
    ? undefined
    : finding;
};

/** The administrators, who can decrypt the copies of DIR. */
export const adminsSchema = z
  .array(
    z.strictObject({
      name: stringWithRule(patternRule(/^\P{C}{1,100}$/u, 'is not a name')),
      key: stringWithRule(recipientRule),
    }),
  )
  .min(1)
  .max(100);
