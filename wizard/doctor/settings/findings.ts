// `quorate doctor FILE…`: finds the members that the files start, and checks the effective settings of each.

import type { EtcdVersion } from '../../plan/etcd-flags.ts';
import { isReleaseBefore } from '../../plan/etcd-flags.ts';
import {
  type DoctorCode,
  type DoctorFinding,
  dedupeAndSortFindings,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
} from '../finding.ts';
import { type DoctorReport, toDoctorReport } from '../skipped.ts';
import { bootstrapFindings } from './bootstrap.ts';
import { clientFindings } from './clients.ts';
import { withKeysInHint } from './configuration-file.ts';
import { dataFindings } from './data.ts';
import { resolveEffectiveSettings } from './effective.ts';
import { etcdctlFindings } from './etcdctl.ts';
import { machineFindings } from './machine.ts';
import { manifestCopyFindings } from './manifest-copies.ts';
import { type ConfiguredMember, listenUrls } from './member.ts';
import { referencedFileFindings } from './named-files.ts';
import { permissionFindings } from './permissions.ts';
import { podRule } from './pods.ts';
import { settingsRules, unauthenticatedUrls } from './rules.ts';
import { type SourceFile, SourceFiles } from './sources/files.ts';
import type { ProcessLaunch } from './sources/launch.ts';
import { findLaunchesInFile } from './sources/read.ts';
import { startupFailureRule } from './start.ts';
import { isResolved, placeholdersIn } from './values.ts';

export interface MemberVerdict {
  readonly where: string;
  /** What it was checked as: `etcd 3.5`, `etcd`, `quorate serve`. */
  readonly program: string;
  /** Null if the files do not tell. */
  readonly starts: boolean | null;
  /** Where it accepts clients without a certificate. */
  readonly anonymousUrls: readonly string[];
}

export interface ConfigFilesReport extends DoctorReport {
  readonly read: readonly string[];
  readonly members: readonly MemberVerdict[];
}

export interface ExamineFilesOptions {
  /** The version of etcd on this machine, for members that do not run in a container. */
  readonly installed?: EtcdVersion | undefined;
  /** The version to check all members for. */
  readonly release?: EtcdVersion | undefined;
  /** If DIR has the CA of a broken certificate, the hints use it. */
  readonly dir?: string | undefined;
  readonly now: Date;
}

const fatalCodes: readonly DoctorCode[] = [
  'settings-refused',
  'unit-refused',
  'yaml-invalid',
  'flag-gone',
  'flags-exclude',
  'pod-files',
  'pod-refers',
  'pod-unreadable',
  'certificate-missing',
  'certificate-unreadable',
  'authority-unreadable',
  'key-missing',
  'key-unreadable',
  'key-mismatch',
];

/** The included store has its own startup validation. */
async function includedRefusals({
  launch,
  where,
  settings,
  gaps,
  isFromFile,
}: ConfiguredMember): Promise<DoctorFinding[]> {
  if (gaps.length > 0 || ![...settings.values()].every(isResolved)) return [];
  const { ClusterError, readMemberConfig } = await import('#cluster/server');
  const flags = [...settings].map(([name, value]) => `--${name}=${value}`);
  try {
    if (isFromFile) readMemberConfig([`--advertise-client-urls=http://localhost:2379`, ...flags], {});
    else readMemberConfig(launch.args, Object.fromEntries(launch.environment));
    return [];
  } catch (cause) {
    if (!(cause instanceof ClusterError && Array.isArray(cause.details.findings))) throw cause;
    return cause.details.findings.map(({ message, hint = 'correct it' }) =>
      doctorErrorFinding('settings-refused', where, message, hint),
    );
  }
}

const incompleteHint =
  'add any missing files to the command and render templates, or check the running member: quorate doctor --endpoints URL';

/** Reports what was left unchecked, so that such a file never passes. */
function uncheckedFindings(member: ConfiguredMember): DoctorFinding[] {
  const { settings, where, gaps, release, launch } = member;
  const placeholders = new Set([...settings.values()].flatMap(placeholdersIn));
  const open = [...settings].filter(([, value]) => !isResolved(value)).map(([name]) => `--${name}`);
  const isSchemeOpen = [...listenUrls(member, ''), ...listenUrls(member, 'peer-')].some(
    ({ scheme, text }) => !isResolved(scheme || text),
  );
  return [
    ...gaps.map((gap) => doctorWarningFinding('settings-incomplete', where, gap, incompleteHint)),
    ...[...placeholders].map((name) => doctorErrorFinding('placeholder', where, `placeholder ${name}`)),
    ...(open.length === 0
      ? []
      : [
          (isSchemeOpen ? doctorWarningFinding : doctorInfoFinding)(
            'values-unknown',
            where,
            `only known when it starts: ${open.join(', ')}`,
          ),
        ]),
    ...(release === undefined && launch.program === 'etcd'
      ? [
          doctorSkippedFinding(
            where,
            'whether its version has these flags',
            'the version is unknown',
            'add --etcd-version',
          ),
        ]
      : []),
    ...(release !== undefined && isReleaseBefore(release, [3, 4])
      ? [doctorWarningFinding('version-unsupported', where, `etcd ${release.join('.')} is older than 3.4`)]
      : []),
  ];
}

interface CheckedMember {
  readonly member: ConfiguredMember;
  readonly verdict: MemberVerdict;
  readonly findings: readonly DoctorFinding[];
}

/** The version of etcd that a member is checked for; undefined if it is unknown, or if the member is not etcd. */
function releaseOf({ program, image }: ProcessLaunch, options: ExamineFilesOptions): EtcdVersion | undefined {
  if (program !== 'etcd') return undefined;
  return options.release ?? (image ? image.release : options.installed);
}

async function checkMember(
  launch: ProcessLaunch,
  files: SourceFiles,
  options: ExamineFilesOptions,
): Promise<CheckedMember> {
  const isEtcd = launch.program === 'etcd';
  const release = releaseOf(launch, options);
  const { member, findings: syntax } = await resolveEffectiveSettings(launch, release, files);
  const isSupported = release === undefined || !isReleaseBefore(release, [3, 4]);
  const isEtcdOnly = ({ code }: DoctorFinding): boolean => code === 'settings-refused';
  const refusals = isEtcd
    ? [...syntax, ...startupFailureRule(member)]
    : [...syntax.filter((each) => !isEtcdOnly(each)), ...(await includedRefusals(member))];
  const findings = [
    ...refusals.filter((each) => isSupported || !isEtcdOnly(each)),
    ...[...settingsRules, podRule].flatMap((rule) => rule(member)),
    ...(await referencedFileFindings(member, files, options)),
    ...(await machineFindings(member)),
    ...(await permissionFindings(member)),
    ...(await dataFindings(member)),
    ...uncheckedFindings(member),
  ];
  const own = files.findings.filter(({ where }) => where === launch.where || where === member.where);
  const fails = [...own, ...findings].some(({ code, severity }) => severity === 'error' && fatalCodes.includes(code));
  const isCertain = isSupported && member.gaps.length === 0 && [...member.settings.values()].every(isResolved);
  const verdict = {
    where: launch.where,
    program: release === undefined ? launch.program : `etcd ${release.slice(0, 2).join('.')}`,
    starts: fails ? false : isCertain || null,
    anonymousUrls: unauthenticatedUrls(member).map(({ text }) => text),
  };
  return { member, verdict, findings: member.isFromFile ? findings.map(withKeysInHint) : findings };
}

const isEtcdctl = ({ program }: ProcessLaunch): boolean => program === 'etcdctl';
const isMember = ({ program }: ProcessLaunch): boolean => program === 'etcd' || program === 'quorate serve';

/** Collects what the files start, and the findings about it. */
class Examination {
  readonly #files: SourceFiles;
  readonly #options: ExamineFilesOptions;
  readonly #members: ConfiguredMember[] = [];
  readonly #verdicts: MemberVerdict[] = [];
  readonly #findings: DoctorFinding[] = [];
  /** By the name of their file. */
  readonly #etcdctlCommands = new Map<string, readonly ProcessLaunch[]>();
  /** The names of the files in which nothing was found to check. */
  readonly #withoutLaunch = new Set<string>();

  constructor(files: SourceFiles, options: ExamineFilesOptions) {
    this.#files = files;
    this.#options = options;
  }

  async checkFile(file: SourceFile): Promise<void> {
    const files = this.#files;
    const unreadBefore = files.unreadParts;
    const all = await findLaunchesInFile(file, files);
    const isPartial = files.unreadParts > unreadBefore;
    if (all.some(isEtcdctl)) this.#etcdctlCommands.set(file.name, all.filter(isEtcdctl));

    const launches = all.filter((launch) => !isEtcdctl(launch));
    if (launches.some(({ pod }) => pod?.isStatic)) this.#findings.push(...(await manifestCopyFindings(file.path)));
    if (launches.length > 0) this.#withoutLaunch.delete(file.container ?? '');
    else if (file.container === undefined) this.#withoutLaunch.add(file.name);
    for (const launch of launches) {
      if (isMember(launch)) await this.#checkMember(launch, isPartial);
      else this.#findings.push(...(await clientFindings(launch, files, this.#options)));
    }
  }

  /** @param isPartial - whether a part of its file was not read, which might keep the member from starting */
  async #checkMember(launch: ProcessLaunch, isPartial: boolean): Promise<void> {
    const { member, verdict, findings } = await checkMember(launch, this.#files, this.#options);
    this.#members.push(member);
    this.#verdicts.push(isPartial && verdict.starts ? { ...verdict, starts: null } : verdict);
    this.#findings.push(...findings);
  }

  /** Call after the last file, because the commands are compared with the members of all files. */
  async checkEtcdctlCommands(): Promise<void> {
    if (this.#members.length === 0) return;
    for (const [name, commands] of this.#etcdctlCommands) {
      this.#withoutLaunch.delete(name);
      for (const command of commands)
        this.#findings.push(...(await etcdctlFindings(command, this.#members, this.#options.now)));
    }
  }

  report(): ConfigFilesReport {
    const files = this.#files;
    const hasError = (name: string): boolean =>
      files.findings.some(({ where, severity }) => where === name && severity === 'error');
    const unread = [...this.#withoutLaunch]
      .filter((name) => !hasError(name))
      .map((name) =>
        doctorWarningFinding('no-settings', name, 'it does not start etcd, or its format is not supported'),
      );
    const findings = dedupeAndSortFindings([
      ...files.findings,
      ...this.#findings,
      ...bootstrapFindings(this.#members),
      ...unread,
    ]);
    return { read: files.read, members: this.#verdicts, ...toDoctorReport(findings) };
  }
}

/** @throws {@link WizardError} `files-refused`, PkiError for a given file that can't be read */
export async function examineConfigFiles(
  paths: readonly string[],
  options: ExamineFilesOptions,
): Promise<ConfigFilesReport> {
  const files = await SourceFiles.open(paths);
  const examination = new Examination(files, options);
  for (let file = files.next(); file !== undefined; file = files.next()) await examination.checkFile(file);
  await examination.checkEtcdctlCommands();
  return examination.report();
}
