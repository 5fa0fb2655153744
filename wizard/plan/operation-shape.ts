// The schema of what the plan says about operation: how hosts are reached, `quorate upkeep`, and the portal.

import * as z from 'zod';
import { quoted } from '../shown.js';
import { listenRule } from './portal-listen.js';
import { hostRule, matching, portRule, type Rule, wholeNumber } from './rules.js';
import { defaultPortal, defaultSignIn } from './values.js';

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
const path = text(matching(/^\P{C}+$/u, 'is not a path'));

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
  backups: z
    .strictObject({
      /** Relative to DIR; by default `backups`, which is created. */
      folder: text(folderRule).exactOptional(),
      /** The number of backups to keep there. */
      keep: number(wholeNumber('number of backups')).exactOptional(),
      everyHours: number(everyHoursRule).exactOptional(),
      /** A shell command that reads each backup from its standard input; `{name}` is the name of the file. */
      command: text(commandRule).exactOptional(),
    })
    .exactOptional(),
  /** Never compacts the store. */
  keepHistory: z.boolean().exactOptional(),
});

/** The URL of an OpenID Connect provider (OpenID Connect Discovery 1.0, 4.1). */
const issuerRule: Rule<string> = (value) => {
  const url = URL.canParse(value) ? new URL(value) : undefined;
  const hint = 'the provider shows it as issuer: https://login.example.org/realms/staff';
  if (url?.protocol !== 'https:') return { what: `${quoted(value)} is not a URL that begins with https://`, hint };
  const isPlain = url.search === '' && url.hash === '' && url.username === '' && url.password === '';
  return isPlain ? undefined : { what: `${quoted(value)} has more than a host and a path`, hint };
};

/** What a provider says about a person. */
const claim = text(
  matching(/^[^\p{C}\s]+$/u, 'is not the name of a claim', 'examples: preferred_username, email, groups'),
);

export const groupRolesShape = z.array(z.string()).min(1);

/** How people get access with the company's account, without an invitation: OpenID Connect. */
const signInShape = z.strictObject({
  /** The URL of the provider, below which its `/.well-known/openid-configuration` is. */
  issuer: text(issuerRule),
  clientId: text(matching(/^\P{C}+$/u, 'is not a client id')),
  /** The file with the client secret, relative to DIR; absent for a public client. */
  secretFile: path.exactOptional(),
  /** The claim that becomes the user name. */
  user: claim.default(defaultSignIn.user),
  /** With `user: email`: accepts addresses from a provider that sends no claim `email_verified`. */
  assumeEmailVerified: z.boolean().exactOptional(),
  /** The claim with the groups. */
  groups: claim.default(defaultSignIn.groups),
  /** The roles that each group gives. */
  roles: z.record(z.string(), groupRolesShape),
});

/** Where people get their certificates themselves, after an invitation. */
export const portalShape = z.strictObject({
  /** The name or address in links. */
  host: text(hostRule),
  port: number(portRule).default(defaultPortal.port),
  /** `ADDRESS` or `ADDRESS:PORT` to listen on. By default all addresses, or only loopback for a loopback host. */
  listen: text(listenRule).exactOptional(),
  /** Validity of the certificates that it issues. Short, because a removed user can keep one until it ends. */
  days: number(wholeNumber('number of days', 90)).default(defaultPortal.days),
  /** Files with a certificate that browsers know, and its key, relative to DIR; by default one of the cluster's CA. */
  certificate: path.exactOptional(),
  key: path.exactOptional(),
  /** The member on whose host `quorate deploy` runs it; `quorate portal` runs it on this machine if absent. */
  member: z.string().exactOptional(),
  signIn: signInShape.exactOptional(),
});
