// Sets up the automatic renewal of a kit, with the kit's own script.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { renewalScripts } from '../kit.ts';
import { updateKitFile } from './kit-file.ts';

/** Longer than the scripts' own waits. */
const timeoutMs = 10 * 60_000;

/**
 * Runs the kit's script that schedules renewal. The script prints its result to stderr.
 * @returns whether a scheduler has renewed the kit
 */
export async function scheduleRenewal(folder: string, signal: AbortSignal): Promise<boolean> {
  // Replace the scripts first, so that no code from the portal is run.
  for (const [file, script] of Object.entries(renewalScripts())) await updateKitFile(join(folder, file), script);
  const [program, ...args] =
    process.platform === 'win32'
      ? (['powershell', '-ExecutionPolicy', 'Bypass', '-File', 'renew-kit.ps1', '-Daily'] as const)
      : (['sh', 'renew.sh', '--daily'] as const);
  const child = spawn(program, args, { cwd: folder, stdio: ['ignore', 2, 2], timeout: timeoutMs, signal });
  const [code] = await once(child, 'exit').catch(() => []);
  signal.throwIfAborted();
  return code === 0;
}
