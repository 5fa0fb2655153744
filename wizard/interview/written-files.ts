// The result of `quorate init` for members that the user installs from the written files.

import { join } from 'node:path';
import { releaseWords } from '../cli/catalogue/options.js';
import type { Context } from '../cli/command.js';
import type { Fact } from '../cli/layout.js';
import { printResult } from '../cli/result.js';
import type { ReleaseOptions } from '../packaging/release.js';
import type { Plan } from '../plan/plan.js';
import { runtimeFor } from '../runtime/runtimes.js';
import { formatNames } from '../util/format.js';
import { pointToApplicationKits } from './connection-settings.js';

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

export function printInstallInstructions(context: Context, plan: Plan, release: ReleaseOptions = {}): void {
  const { terminal, dir } = context;
  pointToApplicationKits(context, plan);
  printResult(terminal, {
    headline: `wrote the files of ${formatNames(plan.members.map(({ name }) => name))}`,
    facts: mainFilesOf(context, plan),
  });
  const { intro, lines } = runtimeFor(plan).texts.firstStart(terminal.resultPath(dir), releaseWords(release));
  terminal.say(`\n${intro}`);
  terminal.snippet(lines.map((line) => terminal.typed(line)));
}
