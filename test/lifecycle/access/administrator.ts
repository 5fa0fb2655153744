// Runs the commands and the library of a build in this process. Only a command that is to be killed gets its own.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type * as Library from '../../../wizard/index.ts';
import type * as Commands from '../../support/quorate.ts';
import type { Args } from '../operations/operation.ts';
import { execute, type Output } from '../processes.ts';
import { userNames } from './model.ts';

export interface Build {
  readonly commands: typeof Commands;
  readonly library: typeof Library;
}

/** @param main - The bin of a build. Up to 0.10.0, its modules were compiled to dist/. */
export async function loadBuild(main: string): Promise<Build> {
  const top = join(dirname(main), '../..');
  const isCompiled = existsSync(join(top, 'scripts/compile.mjs'));
  const load = (name: string) => import(join(top, isCompiled ? `dist/${name}.js` : `${name}.ts`));
  return { commands: await load('test/support/quorate'), library: await load('wizard/index') };
}

const killHook = new URL('../kill-hook.ts', import.meta.url).href;
/** The library's errors that stand for the exit code 2. */
const stepsRemain: readonly unknown[] = ['connections-open', 'steps-remain'];
/** Every change of access is in one of these files before it is anywhere else. */
const recordFiles = [
  'quorate.yaml',
  'applied.yaml',
  'history.jsonl',
  'pki/ca.crl.der',
  ...userNames.map((user) => `users/${user}/${user}.password`),
];

export class Administrator {
  readonly transcript: string[] = [];
  readonly #build: Build;
  readonly #dir: string;

  constructor(build: Build, dir: string) {
    this.#build = build;
    this.#dir = dir;
  }

  run = (args: Args): Promise<Output> =>
    this.#record(`quorate ${args.join(' ')}`, () => this.#build.commands.runHere(args, 0, { QUORATE_DIR: this.#dir }));

  /** The code is null if the command was killed, and did not finish with fewer writes. */
  kill = (args: Args, beforeWrite: number): Promise<Output> =>
    this.#record(`quorate ${args.join(' ')}`, () =>
      execute([process.execPath, ['--import', killHook, this.#build.commands.main, ...args]], {
        QUORATE_DIR: this.#dir,
        KILL_AT_WRITE: String(beforeWrite),
      }),
    );

  call = (method: (cluster: Library.Cluster) => Promise<unknown>): Promise<Output> =>
    this.#record('the library', async () => {
      const cluster = await this.#build.library.openCluster({ dir: this.#dir });
      return method(cluster).then(
        () => ({ code: 0, stdout: '', stderr: '' }),
        ({ code, message }) => ({ code: stepsRemain.includes(code) ? 2 : 1, stdout: '', stderr: `${message}\n` }),
      );
    });

  /** Stays the same if a command is refused. */
  async readRecords(): Promise<string> {
    const files = recordFiles.map((name) => readFile(join(this.#dir, name), 'base64').catch(() => ''));
    return (await Promise.all(files)).join();
  }

  async #record(what: string, run: () => Promise<Output>): Promise<Output> {
    const began = performance.now();
    const output = await run();
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    this.transcript.push(`$ ${what}\n${output.stdout}${output.stderr}[exit ${output.code ?? 'killed'}, ${seconds} s]`);
    return output;
  }
}
