// Computes a member's settings as etcd does: from its configuration file, or else from its flags and variables.

import { describeSetting, flagToEnvName } from '#cluster/settings';
import type { EtcdVersion } from '../../plan/etcd-flags.ts';
import { type EtcdFlag, etcdFlags, isFlagInRelease } from '../../plan/etcd-flags.ts';
import { quoteValue } from '../../util/format.ts';
import { didYouMean } from '../../util/nearest.ts';
import { type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from '../finding.ts';
import { readConfiguration } from './configuration-file.ts';
import { asVariable, flagsOf, otherVersionHint, parseFlagValue, unsupportedFlagFinding } from './flag-values.ts';
import type { ConfiguredMember } from './member.ts';
import type { SourceFiles } from './sources/files.ts';
import type { ProcessLaunch } from './sources/launch.ts';
import { startsUnresolved } from './values.ts';

/** ETCD_* variables of distributions, images and Kubernetes services, which are not meant for etcd. */
const foreignVariables =
  /^ETCD_(VERSION|VERIFY|UNSUPPORTED_ARCH|(\w+_)?(PORT|SERVICE)(_\w+)?|OPTS|ARGS|ROOT_PASSWORD|USER|IMAGE\w*)$/;

class SettingsReader {
  readonly settings = new Map<string, string>();
  readonly findings: DoctorFinding[] = [];
  readonly gaps: string[] = [];
  readonly #onCommandLine = new Set<string>();
  readonly #launch: ProcessLaunch;
  readonly #release: EtcdVersion | undefined;

  constructor(launch: ProcessLaunch, release: EtcdVersion | undefined) {
    this.#launch = launch;
    this.#release = release;
  }

  #flag(name: string): EtcdFlag | undefined {
    const isOwn = this.#launch.program === 'quorate serve' && describeSetting(name) !== undefined;
    return etcdFlags.get(name) ?? (isOwn ? { type: 'text', since: 0, until: Number.POSITIVE_INFINITY } : undefined);
  }

  #refuse(what: string, hint: string): void {
    this.findings.push(doctorErrorFinding('settings-refused', this.#launch.where, what, hint));
  }

  #set(name: string, { type }: EtcdFlag, text: string, source: string): void {
    const { value, expected } = parseFlagValue(name, type, text);
    if (expected !== undefined) this.#refuse(`${source} has the invalid value ${quoteValue(text)}`, `use ${expected}`);
    else if (/\s#/.test(text)) this.#warnOfComment(source, text);
    if (value === '') this.settings.delete(name);
    else this.settings.set(name, value);
  }

  /** In units and environment files, `#` begins a comment only at the start of a line. */
  #warnOfComment(source: string, text: string): void {
    const what = `${source} has the value ${quoteValue(text)}`;
    const hint = 'move the comment to a line of its own';
    this.findings.push(doctorWarningFinding('comment-in-value', this.#launch.where, what, hint));
  }

  /** By the rules of Go's `flag` package: one dash or two, and booleans only take a value after `=`. */
  readArguments(): void {
    const { args } = this.#launch;
    for (let at = 0; at < args.length; at++) {
      const word = args[at] ?? '';
      const [, name, given] = /^--?([^-=][^=]*)(?:=(.*))?$/s.exec(word) ?? [];
      if (startsUnresolved(word)) this.gaps.push(`the arguments in ${word} are not known`);
      else if (name === undefined) this.#refuse(`${quoteValue(word)} is not a valid flag`, strayHint(word));
      else if (given !== undefined) this.#readFlag(name, given);
      else if (this.#takesNextWord(name, args[at + 1])) this.#readFlag(name, args[++at]);
      else this.#readFlag(name, 'true');
    }
  }

  /** An unknown flag is assumed to take the next word, unless that looks like another flag. */
  #takesNextWord(name: string, next: string | undefined): boolean {
    const flag = this.#flag(name);
    return flag === undefined ? !next?.startsWith('-') : flag.type !== 'boolean';
  }

  /** @param text - undefined if the command line ends before the value */
  #readFlag(name: string, text: string | undefined): void {
    const flag = this.#flag(name);
    this.#onCommandLine.add(name);
    if (flag === undefined || !isFlagInRelease(flag, this.#release))
      this.findings.push(unsupportedFlagFinding(name, this.#launch.where, this.#release));
    if (flag === undefined) return;
    if (text === undefined) this.#refuse(`--${name} has no value`, 'add one');
    else this.#set(name, flag, text, `--${name}`);
  }

  readEnvironment(): void {
    const { environment, defaults = {} } = this.#launch;
    for (const [variable, text] of environment) if (variable.startsWith('ETCD_')) this.#readVariable(variable, text);
    for (const [name, value] of Object.entries(defaults)) if (!this.settings.has(name)) this.settings.set(name, value);
  }

  #readVariable(variable: string, text: string): void {
    const name = variable.slice('ETCD_'.length).toLowerCase().replaceAll('_', '-');
    if (this.#onCommandLine.has(name)) {
      this.#refuse(`${variable} and --${name} are both set`, 'remove one of them, even if their values are the same');
      return;
    }
    if (text === '') return;
    const flag = this.#flag(name);
    if (flag !== undefined && isFlagInRelease(flag, this.#release)) this.#set(name, flag, text, variable);
    else if (!this.#isForOthers(variable, text)) this.#warnOfIgnored(variable, name, flag);
  }

  /** @param flag - the one that the variable sets in other versions of etcd */
  #warnOfIgnored(variable: string, name: string, flag: EtcdFlag | undefined): void {
    const what = `${variable} is not a setting of ${flag === undefined ? 'etcd' : 'this version of etcd'}`;
    const hint =
      flag === undefined
        ? didYouMean(variable, flagsOf(this.#release).map(flagToEnvName))
        : otherVersionHint(name, flag, this.#release, asVariable);
    this.findings.push(doctorWarningFinding('settings-ignored', this.#launch.where, what, hint ?? 'remove it'));
  }

  #isForOthers(variable: string, text: string): boolean {
    const { args, defaults } = this.#launch;
    return foreignVariables.test(variable) || defaults !== undefined || args.some((word) => word.includes(text));
  }
}

function strayHint(word: string): string {
  if (/^(true|false)$/i.test(word)) return `join it to its flag: --FLAG=${word}`;
  return /^\w+=/.test(word) ? 'remove the backslash before this line' : 'remove it, or put its flag before it';
}

export interface EffectiveSettings {
  readonly member: ConfiguredMember;
  readonly findings: readonly DoctorFinding[];
}

export async function resolveEffectiveSettings(
  launch: ProcessLaunch,
  release: EtcdVersion | undefined,
  files: SourceFiles,
): Promise<EffectiveSettings> {
  const reader = new SettingsReader(launch, release);
  const { where } = launch;
  reader.readArguments();
  const path = reader.settings.get('config-file') ?? launch.environment.get('ETCD_CONFIG_FILE');
  if (!path) {
    reader.readEnvironment();
    const gaps = [...launch.gaps, ...reader.gaps];
    return {
      member: { launch, where, settings: reader.settings, isFromFile: false, release, gaps },
      findings: reader.findings,
    };
  }
  const ignored = [...reader.settings.keys()].filter((name) => name !== 'config-file').map((name) => `--${name}`);
  const variables = [...launch.environment].filter(
    ([name, text]) => /^ETCD_(?!CONFIG_FILE|NAME|DATA_DIR)/.test(name) && text !== '',
  );
  ignored.push(...variables.map(([name]) => name).filter((name) => !foreignVariables.test(name)));
  const findings = [...reader.findings];
  if (ignored.length > 0)
    findings.push(
      doctorWarningFinding(
        'settings-ignored',
        where,
        `ignored because of ${path}: ${ignored.join(', ')}`,
        `move them into ${path}`,
      ),
    );
  const file = await files.follow(path, 'configuration', launch);
  if ('text' in file) {
    const read = readConfiguration(file, files, launch, release);
    return { member: { ...read.member, configFile: path }, findings: [...findings, ...read.findings] };
  }
  if (file.isMissing && launch.isInstalled)
    findings.push(doctorErrorFinding('settings-refused', where, `${path} does not exist`, 'create it'));
  return {
    member: { launch, where, settings: new Map(), isFromFile: true, release, gaps: [`${path} ${file.reason}`] },
    findings,
  };
}
