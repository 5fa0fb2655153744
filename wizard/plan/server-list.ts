// Parses servers as people type them after `ssh`.

import { isIP, isIPv6 } from 'node:net';
import { resolve } from 'node:path';
import { WizardError } from '../util/errors/errors.ts';
import { quoteValue } from '../util/format.ts';
import { urlHost } from './address.ts';
import { sshArgumentSchema, sshSchema } from './operation-schema.ts';
import type { Plan } from './plan.ts';
import { hostRule, memberNameRule, portRule } from './rules.ts';

export interface TypedServer {
  /** The argument for ssh. */
  readonly destination: string;
  readonly user: string | undefined;
  /** An address, a host name, or an alias from ssh's configuration. */
  readonly host: string;
  /** The member's name, if the server was typed as NAME=SERVER. */
  readonly name?: string;
}

export interface ServerList {
  readonly servers: readonly TypedServer[];
  /** From ssh's options, which apply to all servers. */
  readonly ssh: NonNullable<Plan['cluster']['ssh']>;
}

const maxServers = 7;
export const serverListExample = 'for example: ubuntu@10.0.0.1 ubuntu@10.0.0.2 db3';

/** Makes a typed path absolute. It is relative to the current folder, but in the plan it would be relative to DIR. */
export const typedPath = (path: string): string => (path.startsWith('~/') ? path : resolve(path));

const sshOptions = new Map<string, (value: string) => ServerList['ssh']>([
  ['-i', (key) => ({ key: typedPath(key) })],
  ['-F', (config) => ({ config: typedPath(config) })],
  ['-J', (jump) => ({ jump })],
  ['-l', (user) => ({ user })],
  ['-p', (port) => ({ port: Number(port) })],
]);

function refuse(what: string, hint = serverListExample): never {
  throw new WizardError('answer-refused', what, { hint });
}

/** Parses `host`, `user@host`, `user@host:22`, `user@2001:db8::1` or `ssh://user@[2001:db8::1]:22`. */
export function parseServer(word: string): TypedServer {
  const [, user, address = ''] = /^(?:ssh:\/\/)?(?:(.{1,100})@)?([^@]{1,260})$/.exec(word) ?? [];
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|(\w[\w.+-]*))(?::(\d+))?$/.exec(urlHost(address)) ?? [];
  const host = bracketed !== undefined && isIPv6(bracketed) ? bracketed : plain;
  if (host === undefined) refuse(`${quoteValue(word)} is not a server for ssh`);
  // ssh would read 10.0.1 as 10.0.0.1.
  const finding =
    (/^[\d.]+$/.test(host) ? hostRule(host) : undefined) ?? (port === undefined ? undefined : portRule(Number(port)));
  if (finding !== undefined) refuse(finding.what);
  const login = user === undefined ? '' : `${user}@`;
  const destination = port === undefined ? login + host : `ssh://${login}${urlHost(host)}:${port}`;
  if (!sshArgumentSchema.safeParse(destination).success) refuse(`${quoteValue(word)} is not a server for ssh`);
  return { destination, user, host };
}

/** `NAME=SERVER`, as in etcd's --initial-cluster. */
function parseNamedServer(word: string): TypedServer {
  const [, name, server] = /^([^@=]+)=(.+)$/.exec(word) ?? [];
  if (name === undefined || server === undefined) return parseServer(word);
  const finding = memberNameRule(name);
  if (finding !== undefined) refuse(finding.what, finding.hint);
  return { ...parseServer(server), name };
}

/**
 * Reads the lines of a hosts file, `ADDRESS NAME`, as one server each. Their line breaks are lost by now, so they are
 * recognized as several addresses that are each followed by the same number of names.
 */
function joinHostsLines(words: readonly string[]): readonly string[] {
  const width = words.findIndex((word, at) => at > 0 && isIP(word) !== 0);
  const fits = (word: string, at: number): boolean =>
    at % width === 0 ? isIP(word) !== 0 : isIP(word) === 0 && memberNameRule(word) === undefined;
  if (width < 2 || words.length % width !== 0 || !words.every(fits)) return words;
  const servers = words.flatMap((word, at) => (at % width === 0 ? `${words[at + 1]}=${word}` : []));
  if (width > 2) refuse('these look like lines of a hosts file', `give each server one name: ${servers.join(' ')}`);
  return servers;
}

/**
 * Parses servers, separated by spaces or commas, and the ssh options among them.
 * @throws {@link WizardError} `answer-refused`
 */
export function parseServerList(text: string): ServerList {
  const words = (text.match(/"[^"]*"|'[^']*'|[^\s,;]+/g) ?? []).map((word) => word.replace(/^(["'])(.*)\1$/, '$2'));
  const serverWords: string[] = [];
  const values = new Map<string, string>();
  const ssh = {};
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (!word.startsWith('-')) {
      if (word !== 'ssh') serverWords.push(word);
      continue;
    }
    const hint = `${[...sshOptions.keys()].join(', ')} apply to all servers; put anything else in ~/.ssh/config`;
    const read = sshOptions.get(word) ?? refuse(`the option ${quoteValue(word)} is not supported`, hint);
    const value = words.shift() ?? refuse(`${word} needs a value`);
    if ((values.get(word) ?? value) !== value) refuse(`${word} has two different values`, hint);
    if (!sshSchema.safeParse(read(value)).success) refuse(`${quoteValue(value)} is not a valid value of ${word}`);
    values.set(word, value);
    Object.assign(ssh, read(value));
  }
  const servers = joinHostsLines(serverWords).map(parseNamedServer);
  if (servers.length === 0) refuse('name at least one server');
  if (servers.length > maxServers) refuse(`${servers.length} servers are too many`, `use 1, 3, 5 or ${maxServers}`);
  const twice = servers.find(
    ({ destination }, at) => servers.findIndex((each) => each.destination === destination) < at,
  );
  if (twice !== undefined) refuse(`${twice.destination} is named twice`, 'each member needs a server of its own');
  const names = memberNames(servers);
  const shared = names.find((name, at) => names.indexOf(name) < at);
  if (shared !== undefined) refuse(`two members would be named ${shared}`, 'give each its own name: NAME=SERVER');
  return { servers, ssh };
}

export const memberNames = (servers: readonly TypedServer[]): readonly string[] =>
  servers.map(({ name }, at) => name ?? `m${at + 1}`);

/** Whether a member's address was typed as USER@HOST. */
export const isLogin = (address: string): boolean => address.includes('@');
