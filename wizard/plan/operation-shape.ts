// The schema of what the plan says about operation: how hosts are reached, and `quorate upkeep`.

import { bech32 } from '@scure/base';
import * as z from 'zod';
import { quoted } from '../shown.js';
import { matching, portRule, type Rule, wholeNumber } from './rules.js';

function obeying<T>(shape: z.ZodType<T>, rule: Rule<T>) {
  return shape.superRefine((value, context) => {
    const finding = rule(value);
    if (finding === undefined) return;
    context.addIssue({ code: 'custom', message: finding.what, params: { hint: finding.hint } });
  });
}

export const text = (rule: Rule<string>) => obeying(z.string(), rule);
export const number = (rule: Rule<number>) => obeying(z.number(), rule);

/** A word for ssh: a user, a host, or both. One that begins with `-` would be an option. */
export const sshWord = text(
  matching(/^[\w][\w.:@/[\]%+-]*$/, 'is not a host or user for ssh', 'examples: store1, admin@10.0.0.1'),
);
export const path = text(matching(/^\P{C}+$/u, 'is not a path'));

/** How `quorate deploy` reaches the hosts, beyond what ssh's own configuration says. */
export const sshShape = z.strictObject({
  user: sshWord.exactOptional(),
  port: number(portRule).exactOptional(),
  /** The private key's file. */
  key: path.exactOptional(),
  /** The jump host. */
  jump: sshWord.exactOptional(),
  /** A configuration file for ssh, instead of the usual ones. */
  config: path.exactOptional(),
});

/** A folder in the plan, which no shell reads. */
const folderRule: Rule<string> = (value) => {
  if (value === '') return { what: 'a folder may not be empty' };
  if (value.includes('\0')) return { what: 'a folder may not have a NUL byte' };
  return /^~|\$/.test(value)
    ? { what: `${quoted(value)} would not be expanded`, hint: 'write the whole path, or one relative to DIR' }
    : undefined;
};

/** A timer of systemd repeats at the same times of each day. */
const everyHoursRule: Rule<number> = (value) =>
  Number.isInteger(value) && value >= 1 && 24 % value === 0
    ? undefined
    : { what: `${value} is not a valid number of hours`, hint: 'use 1, 2, 3, 4, 6, 8, 12 or 24' };

const commandRule = matching(/^(?=.*\S)[^\0]*$/s, 'is not a command', "example: rclone rcat 'remote:backups/{name}'");

/** Settings of `quorate upkeep`. */
export const upkeepShape = z.strictObject({
  /** Whether timers on the members' hosts back up, compact and defragment the store. */
  onHosts: z.boolean().exactOptional(),
  backups: z
    .strictObject({
      /** Relative to DIR; by default `backups`, which is created. */
      folder: text(folderRule).exactOptional(),
      /** The number of backups to keep there. */
      keep: number(wholeNumber('number of backups')).exactOptional(),
      everyHours: number(everyHoursRule).exactOptional(),
      /** A shell command that reads each backup from its standard input; `{name}` is the name of the file. */
      command: text(commandRule).exactOptional(),
      /** Whether the command gets the backups encrypted to the keys of `admins`. */
      encrypt: z.boolean().exactOptional(),
      /** With `onHosts`; by default /var/backups/quorate. */
      hostFolder: text(matching(/^(\/[\w.+-]+)+$/, 'is not an absolute path')).exactOptional(),
    })
    .exactOptional(),
  /** Never compacts the store. */
  keepHistory: z.boolean().exactOptional(),
});

const recipientRule: Rule<string> = (value) => {
  // Without its value, which may be the secret key.
  const finding = { what: 'is not a public key of age', hint: 'age-keygen -y FILE prints it; it begins with age1' };
  return /^age1(pq1[02-9ac-hj-np-z]{1000,3000}|[02-9ac-hj-np-z]{58})$/.test(value) &&
    bech32.decodeUnsafe(value, false) !== undefined
    ? undefined
    : finding;
};

/** Those who can decrypt the copies of DIR. */
export const adminsShape = z
  .array(z.strictObject({ name: text(matching(/^\P{C}{1,100}$/u, 'is not a name')), key: text(recipientRule) }))
  .min(1)
  .max(100);
