import { join, relative, resolve } from 'node:path';
import { monitoringFiles, quoteShellIfNeeded } from '#templates';
import { writeMonitoringFiles } from '../../../operations/health/monitoring.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { type CommandResult, printSummary } from '../result.ts';
import { readPlan } from './plan-file.ts';

export async function monitoringCommand(context: Context, given: Options<'monitoring'>): Promise<CommandResult> {
  const { terminal } = context;
  const folder = resolve(given.folder);
  const { files, notAfter } = await writeMonitoringFiles(await readPlan(context), { ...context, folder });
  return {
    json: () => ({ files, notAfter }),
    text() {
      for (const path of files) terminal.resultForScripts(path);
      printSummary(terminal, {
        headline: `wrote the files for Prometheus and Grafana to ${terminal.path(folder)}`,
        facts: [
          ['Files', files.map((path) => relative(folder, path)).join(', ')],
          ['Certificate', `valid until ${notAfter.toISOString().slice(0, 10)}; an alert fires 30 days before`],
        ],
      });
      const pathOf = (name: string): string => quoteShellIfNeeded(terminal.path(join(folder, name)));
      terminal.next('start Prometheus', `prometheus --config.file=${pathOf(monitoringFiles.configuration)}`);
      terminal.next(`import ${pathOf(monitoringFiles.dashboard)} into Grafana`);
    },
  };
}
