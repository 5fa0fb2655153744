import { execFile } from 'node:child_process';

export interface ShellResult {
  readonly failed: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Runs lines in sh. A client that is refused tries for seconds, and with spawnSync the other tests of the file would
 * stand still until their own time limits are over.
 */
export const shell = (lines: string, environment: NodeJS.ProcessEnv = {}): Promise<ShellResult> =>
  new Promise((resolve) => {
    execFile('sh', ['-c', lines], { env: { ...process.env, ...environment } }, (error, stdout, stderr) =>
      resolve({ failed: error !== null, stdout, stderr }),
    ).stdin?.end();
  });

/** Runs a line with the settings of a kit. */
export const inKit = (folder: string, name: string, line: string): Promise<ShellResult> =>
  shell(`cd ${folder} && . ./${name}.env && ${line}`);
