// Hidden options of `init`. Most are aliases of `--set`, such as --days and etcd's own flags; two name the hosts.

import { checkSettings, describeSetting } from '#cluster/settings';
import type { CliCommand } from '../command.js';
import { flagOf, flagsOf, isOption, type Line } from './line.js';

const flagsByPath: Readonly<Record<string, readonly string[]>> = {
  'pki.certDays': ['--days', '--cert-days', '--validity', '--cert-validity'],
  'pki.caDays': ['--ca-days', '--ca-validity'],
  'members[*].peerPort': ['--peer-port'],
  'cluster.name': ['--initial-cluster-token'],
  'cluster.cipherSuites': ['--cipher-suites'],
  'cluster.image': ['--image'],
  'cluster.dataDir': ['--data-dir'],
  'pki.keyType': ['--key-type'],
  'cluster.instance': ['--instance'],
  'cluster.ssh.user': ['--ssh-user'],
  'cluster.ssh.port': ['--ssh-port'],
  'cluster.ssh.key': ['--ssh-key'],
  'cluster.systemd.Service.MemoryMax': ['--memory-max'],
  'cluster.systemd.Service.CPUQuota': ['--cpu-quota'],
  'cluster.systemd.Service.LimitNOFILE': ['--limit-nofile'],
};

const hostFlags: readonly string[] = ['--hosts', '--servers'];

const isValue = (arg: string | undefined): arg is string => arg !== undefined && !isOption(arg);

/** Whether an etcd setting is boolean. Its flag then needs no value, so the word after it is a host. */
function isSwitch(setting: string): boolean {
  const accepts = (value: string): boolean => checkSettings({ [setting]: value }).length === 0;
  return accepts('false') && !accepts('text');
}

/** Returns an option's value: the text after `=`, or else the next word, which is removed from `following`. */
function takeValue(arg: string, following: string[]): string | undefined {
  if (arg.includes('=')) return arg.slice(arg.indexOf('=') + 1);
  return isValue(following[0]) ? following.shift() : undefined;
}

function expandAlias(arg: string, following: string[]): string {
  const flag = flagOf(arg);
  const path = Object.keys(flagsByPath).find((each) => flagsByPath[each]?.includes(flag));
  if (path !== undefined) {
    const value = takeValue(arg, following) ?? '';
    return `--set=${path}=${path.endsWith('Days') ? value.replace(/(?<=\d)d$/, '') : value}`;
  }
  const setting = flag.slice(2);
  if (!flag.startsWith('--') || describeSetting(setting) === undefined) return arg;
  const isBare = arg === flag && isSwitch(setting) && !['true', 'false'].includes(following[0] ?? '');
  return `--set=cluster.settings.${setting}=${isBare ? true : (takeValue(arg, following) ?? '')}`;
}

/**
 * Turns each assignment after `--set` into `--set=PATH=VALUE`, so that commander does not take the hosts that follow as
 * more values. The assignments are removed from `following`.
 */
function attachAssignments(following: string[]): readonly string[] {
  const attached: string[] = [];
  while (isValue(following[0]) && following[0].includes('=')) attached.push(`--set=${following.shift()}`);
  return attached.length === 0 ? ['--set'] : attached;
}

/**
 * Turns the values of `--hosts` or `--servers` into positional arguments. A line that has an argument already, such as
 * `init prod --hosts a,b`, is left invalid, because `prod` is not meant as a host.
 */
function moveHosts(line: Line, flags: ReadonlyMap<string, boolean>): Line {
  const { words, rest } = line;
  const at = rest.findIndex((arg) => hostFlags.includes(flagOf(arg)));
  if (at < 0 || words.length > 1) return line;
  const following = rest.slice(at + 1);
  const hosts = [takeValue(rest[at] ?? '', following) ?? ''];
  while (isValue(following[0])) hosts.push(...following.splice(0, 1));
  const others = [...rest.slice(0, at), ...following];
  const hasArgument = others.some((arg, index) => isValue(arg) && flags.get(others[index - 1] ?? '') !== true);
  return hasArgument ? line : { words: ['init', ...hosts], rest: others };
}

/** Rewrites options that the command does not declare as `--set=PATH=VALUE`, if they are aliases of a plan field. */
export function expandAliases(command: CliCommand, args: readonly string[]): readonly string[] {
  const flags = flagsOf(command);
  const following = [...args];
  const done: string[] = [];
  for (let arg = following.shift(); arg !== undefined; arg = following.shift()) {
    if (arg === '--') done.push(arg, ...following.splice(0));
    else if (arg === '--set') done.push(...attachAssignments(following));
    else if (flags.has(flagOf(arg))) done.push(arg, ...following.splice(0, flags.get(arg) ? 1 : 0));
    else done.push(expandAlias(arg, following));
  }
  return done;
}

export const expandInitAliases = (init: CliCommand, { words, rest }: Line): Line =>
  moveHosts({ words, rest: expandAliases(init, rest) }, flagsOf(init));
