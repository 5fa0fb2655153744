import { join, resolve } from 'node:path';
import { monitoringFiles, shellArgument } from '#templates';
import { writeMonitoring } from '../../operations/upkeep/monitoring.js';
import type { Context } from './command.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';

/** `quorate monitoring` */
export async function monitoring(context: Context, given: Options): Promise<void> {
  const { terminal } = context;
  const folder = resolve(String(given.folder));
  const { files, notAfter } = await writeMonitoring(await readPlan(context), { ...context, folder });
  if (given.json === true) return terminal.json({ files, notAfter });
  for (const path of files) terminal.result(path);
  const configuration = shellArgument(join(folder, monitoringFiles.configuration));
  terminal.say(`next: prometheus --config.file=${configuration}`);
  terminal.say(`its certificate expires ${notAfter.toISOString()}; an alert fires 30 days before`);
}
