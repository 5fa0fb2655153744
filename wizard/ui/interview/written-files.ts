// The end of `quorate init` for members that the user installs from the written files.

import { join } from 'node:path';
import { quoteShellIfNeeded } from '#templates';
import { withoutWithheldKits } from '../../artifacts/withheld-kits.ts';
import { installGuideFile, membersFolder } from '../../dir/layout.ts';
import { type InstallerRelease, type ReleaseOptions, releaseWords } from '../../members/packaging/release.ts';
import { hostLayoutFor, runtimeFor } from '../../members/runtime/runtimes.ts';
import { openWorkspace } from '../../members/workspace.ts';
import { hasHostUpkeep, isFilesOnly, type Plan, plannedEtcdPath } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import { formatNames } from '../../util/format.ts';
import type { Context } from '../cli/command.ts';
import { suggestInstallation, warnOfOutdatedInstallers } from '../cli/commands/installation-steps.ts';
import { parseInstallerOptions } from '../cli/installer-options.ts';
import type { Fact } from '../cli/layout.ts';
import { printSummary } from '../cli/result.ts';
import { fetchInstallerRelease, withoutPlannedEtcd } from './checks.ts';
import { pointToApplicationKits } from './connection-settings.ts';
import { describeFolder } from './create.ts';
import type { InitOptions } from './given-answers.ts';
import { suggestCopyingInstallers } from './installer-lines.ts';
import { kitFacts } from './kit-facts.ts';
import { describePlatform } from './review.ts';

const labelsByExtension: Readonly<Record<string, string>> = {
  '.service': 'Unit',
  '.env': 'Settings',
  '.yaml': 'Manifest',
};

/** Lists the first member's unit, environment file or manifest as examples. The other members have the same files. */
function mainFilesOf({ terminal, dir }: Context, plan: Plan): readonly Fact[] {
  const files = plan.members.slice(0, 1).flatMap((member) => runtimeFor(plan).layout.files(member, dir));
  return Object.entries(labelsByExtension).flatMap(([extension, label]): Fact[] => {
    const file = files.find(({ path }) => path.endsWith(extension));
    return file === undefined ? [] : [[label, terminal.path(join(dir, file.path))]];
  });
}

/**
 * Returns what `--installers` asks for, and fetches it, so that a failure comes before anything is written. Empty
 * without that option.
 */
export async function prepareInstallers(
  context: Context,
  given: InitOptions,
  plan: Plan,
): Promise<Pick<WrittenFiles, 'installers' | 'architecture'>> {
  if (given.installers !== true) return {};
  if (!isFilesOnly(plan))
    throw usageError('--installers is for a plan with cluster.filesOnly', 'omit it, or set that field to true');
  const installers = parseInstallerOptions(given);
  return { installers, architecture: await fetchInstallerRelease(context, plan, installers) };
}

export interface WrittenFiles {
  /** False if DIR had the plan already. */
  readonly isNew: boolean;
  /** The options for a later `quorate deploy`. */
  readonly release?: ReleaseOptions;
  /** What the installers contain. None are written without it. */
  readonly installers?: InstallerRelease | undefined;
  /** The processor that the installers are for. */
  readonly architecture?: string | undefined;
}

function headlineOf(context: Context, { members }: Plan, { isNew, installers }: WrittenFiles): string {
  const names = formatNames(members.map(({ name }) => name));
  if (isNew) return `wrote the ${installers === undefined ? 'files' : 'files and installers'} of ${names}`;
  return installers === undefined ? describeFolder(context, isNew) : `wrote the installers of ${names}`;
}

/** Says which etcd the hosts need, if the installers contain none. */
function describeHostEtcd(plan: Plan, installers: InstallerRelease | undefined): readonly string[] {
  const { engine, run, etcdVersion, instance } = plan.cluster;
  if (installers === undefined || engine !== 'etcd' || run !== 'systemd') return [];
  if ((installers.etcd ?? etcdVersion) !== undefined) return [];
  const path = plannedEtcdPath(plan);
  if (path !== undefined) return [`each host needs etcd at ${path}`];
  const folders = instance === undefined ? '/usr/local/bin or /usr/bin' : hostLayoutFor(plan).commandFolder;
  return [`each host needs etcd in ${folders}; --etcd VERSION or --etcd FILE adds it to the installers`];
}

async function concludeFilesOnly(context: Context, plan: Plan, written: WrittenFiles): Promise<void> {
  const { terminal, dir, dirState } = context;
  const { installers, architecture } = written;
  const workspace = openWorkspace(context, plan);
  const folder = join(dir, membersFolder);
  if (installers !== undefined) {
    const { writeInstallers } = await import('../../operations/deploy/deploy.ts');
    terminal.progress('writing the installers');
    // The result names the processor, and a checksum is a detail.
    await writeInstallers(workspace, plan.members, folder, withoutPlannedEtcd(plan, installers), terminal.detail);
  }
  pointToApplicationKits(context, await withoutWithheldKits(plan, dirState));
  await warnOfOutdatedInstallers(terminal, dirState);
  if (installers !== undefined && written.isNew) suggestCopyingInstallers(context, plan, folder);
  else await suggestInstallation(terminal, workspace);
  if (!hasHostUpkeep(plan)) terminal.next('schedule backups', command('upkeep --install'));
  const scripts = terminal.path(join(folder, 'install-NAME.sh')) + describePlatform(architecture);
  const guide = join(dir, installGuideFile);
  printSummary(terminal, {
    headline: headlineOf(context, plan, written),
    facts: [
      ...mainFilesOf(context, plan),
      ...(installers === undefined ? [] : [['Installers', scripts] as const]),
      ['Guide', terminal.path(guide)],
      ...(await kitFacts(context, plan)),
    ],
    notes: describeHostEtcd(plan, installers),
  });
  terminal.resultForScripts(`cat ${quoteShellIfNeeded(guide)}`);
}

/** Writes the installers, if any were requested, and prints the result with the steps that are left to the user. */
export async function concludeWrittenFiles(context: Context, plan: Plan, written: WrittenFiles): Promise<void> {
  const { terminal, dir, dirState } = context;
  if (written.isNew) terminal.sayNow(describeFolder(context, true));
  if (isFilesOnly(plan)) return concludeFilesOnly(context, plan, written);
  pointToApplicationKits(context, await withoutWithheldKits(plan, dirState));
  printSummary(terminal, {
    headline: headlineOf(context, plan, written),
    facts: [...mainFilesOf(context, plan), ...(await kitFacts(context, plan))],
  });
  const options = releaseWords(written.release ?? {});
  const { intro, lines } = runtimeFor(plan).texts.firstStart(terminal.resultPath(dir), options);
  terminal.say(`\n${intro}`);
  terminal.snippet(lines.map((line) => terminal.typed(line)));
}
