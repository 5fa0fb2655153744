import { join, resolve } from 'node:path';
import { monitoringFiles, quoteShellIfNeeded } from '#templates';
import { writeMonitoringFiles } from '../../operations/health/monitoring.js';
import type { Options } from '../catalogue/options.js';
import type { Context } from '../command.js';
import { readPlan } from './plan-file.js';

export async function monitoringCommand(context: Context, given: Options<'monitoring'>): Promise<void> {
  const { terminal } = context;
  const folder = resolve(given.folder);
  const { files, notAfter } = await writeMonitoringFiles(await readPlan(context), { ...context, folder });
  if (given.json === true) return terminal.json({ files, notAfter });
  for (const path of files) terminal.result(terminal.resultPath(path));
  const configuration = quoteShellIfNeeded(join(folder, monitoringFiles.configuration));
  terminal.say(`next: prometheus --config.file=${configuration}`);
  terminal.say(`its certificate expires ${notAfter.toISOString()}; an alert fires 30 days before`);
}
