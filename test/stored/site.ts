// A folder with a cluster of one release, and programs that run on the day on which the archives were saved.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type EtcdctlOptions, etcdctlFor } from '../support/etcdctl.ts';
import { fakeTime } from '../support/fake-time.ts';
import { type ShellResult, shell } from '../support/shell.ts';

/** Long enough ago that the saved certificates have expired, so a test that used today's date would fail at once. */
export const savedAt = new Date('2025-01-01T00:00:00Z');

/** The environment in which a program's clock continues from `time`. */
export const clockAt = (time: Date): NodeJS.ProcessEnv => ({
  ...fakeTime,
  FAKETIME: `${Math.round((time.getTime() - Date.now()) / 1000)}`,
});

export const archiveOf = (name: string): string => join('test', 'stored', 'archives', `${name}.tar.gz`);

/** What the release has reported before its files were saved. */
export interface Facts {
  /** The output of `readAccess`. */
  readonly access: string;
  /** The grants of `access history --json`. */
  readonly grants?: unknown;
  /** An invitation that nobody has used. */
  readonly invitation?: { readonly link: string; readonly code: string };
}

export class Site {
  readonly folder: string;
  readonly #bin: string;
  readonly #environment: NodeJS.ProcessEnv;

  constructor(folder: string, bin: string, environment: NodeJS.ProcessEnv = {}) {
    this.folder = folder;
    this.#bin = bin;
    this.#environment = { ...process.env, QUORATE_DIR: '', HOME: folder, ...environment };
  }

  at(path: string): string {
    return join(this.folder, path);
  }

  read(path: string): string {
    return readFileSync(this.at(path), 'utf8');
  }

  /** Runs a line of shell code in the folder. DIR is `./quorate`, the default. */
  run(line: string): Promise<ShellResult> {
    const script = `cd "$HOME" && quorate() { "${process.execPath}" "${this.#bin}" "$@"; } && ${line}`;
    return shell(script, this.#environment);
  }

  /** Runs lines that have to succeed, and returns the stdout of the last. */
  async runOk(...lines: readonly string[]): Promise<string> {
    let last = '';
    for (const line of lines) {
      const { failed, stdout, stderr } = await this.run(line);
      if (failed) throw new Error(`${line} failed:\n${stdout}${stderr}`);
      last = stdout;
    }
    return last;
  }

  /** @returns A function that stops the portal. */
  async startPortal(): Promise<() => Promise<void>> {
    const child = spawn(process.execPath, [this.#bin, 'portal'], {
      cwd: this.folder,
      env: this.#environment,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const exited = once(child, 'exit');
    const stop = async (): Promise<void> => {
      child.kill();
      await exited;
    };
    const lines: string[] = [];
    for await (const line of createInterface(child.stderr)) {
      if (line.includes(' is open')) return stop;
      lines.push(line);
    }
    throw new Error(`the portal did not start: ${lines.join('\n')}`);
  }

  /** libfaketime can't move the clock of etcdctl, so only the member verifies its peer's certificate. */
  asUser(name: string, kit = `quorate/users/${name}`): EtcdctlOptions {
    const [, port] = /clientPort: (\d+)/.exec(this.read('quorate/quorate.yaml')) ?? [];
    const [cert, key] = [this.at(`${kit}/${name}.crt`), this.at(`${kit}/${name}.key`)];
    return { endpoints: [`https://127.0.0.1:${port}`], cert, key, flags: ['--insecure-skip-tls-verify'] };
  }

  /** Lists the store's users with their roles, except for the roles that hold end dates. */
  async readAccess(): Promise<string> {
    const root = etcdctlFor(this.asUser('root'));
    const users = (await root('user', 'list')).trim().split('\n');
    const all = await Promise.all(users.map((name) => root('user', 'get', name)));
    return all.join('') + (await root('role', 'get', 'writer'));
  }
}
