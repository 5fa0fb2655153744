// A git repository with a plan, the clones of its administrators, and the jobs of docs/how-to/automation.md.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { appendFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../support/folders.ts';
import { commandsUnder } from '../support/markdown.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { writeEtcdMirror } from '../wizard/members/packaging/etcd-mirror.ts';
import { type AdminMachine, adminAt } from './quorate.ts';
import type { Servers } from './servers.ts';
import { serveOnNetwork } from './workstation.ts';

const [reviewJob = '', applyJob = '', besideJob = ''] = commandsUnder(
  readFileSync('docs/how-to/automation.md', 'utf8'),
  'In CI',
);

/** The manual's commands for a change beside the job. They revoke the role writer from ann. */
export const revokeAndCommit = besideJob;

export interface Result {
  readonly code: number;
  /** stdout and stderr */
  readonly output: string;
}

export async function createAgeKey(t: ExecutionContext, name: string) {
  const [identity, file] = [await generateX25519Identity(), join(temporaryFolder(t), 'key.txt')];
  await writeFile(file, `${identity}\n`, { mode: 0o600 });
  return {
    file,
    entry: `{ name: ${name}, key: ${await identityToRecipient(identity)} }`,
    trust: (fingerprint: string) => appendFile(file, `# ${fingerprint}\n`),
  };
}

export async function createRepository(t: ExecutionContext, machine: AdminMachine) {
  const tools = temporaryFolder(t);
  const origin = join(tools, 'origin.git');
  await writeFile(join(tools, 'quorate'), `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@"\n`, { mode: 0o755 });
  await writeFile(join(tools, 'gitconfig'), '[user]\nname = Test\nemail = test@example.org\n[pull]\nff = only\n');
  await execute('git', ['init', '--quiet', '--bare', '--initial-branch=main', origin]);

  async function run(cwd: string, script: string, variables: NodeJS.ProcessEnv = {}): Promise<Result> {
    const env = {
      ...process.env,
      PATH: `${tools}${delimiter}${process.env.PATH}`,
      GIT_CONFIG_GLOBAL: join(tools, 'gitconfig'),
      ...variables,
    };
    return execute(...machine.admin('sh', '-c', `exec 2>&1; cd '${cwd}' || exit\n${script}`), { env }).then(
      ({ stdout }) => ({ code: 0, output: stdout }),
      ({ code, stdout }) => ({ code, output: stdout }),
    );
  }

  async function runOk(cwd: string, script: string, variables?: NodeJS.ProcessEnv): Promise<string> {
    const { code, output } = await run(cwd, `set -e\n${script}`, variables);
    t.is(code, 0, `${script}\n${output}`);
    return output;
  }

  /** Runs a job in a fresh checkout, which it has to leave as it is. */
  async function runJob(script: string, branch: string, variables: NodeJS.ProcessEnv = {}): Promise<Result> {
    const [checkout, scratch] = [temporaryFolder(t), temporaryFolder(t)];
    await runOk(checkout, `git clone --quiet --branch ${branch} '${origin}' .`);
    const result = await run(checkout, script, { ...variables, TMPDIR: scratch, XDG_CACHE_HOME: temporaryFolder(t) });
    t.is(await runOk(checkout, `git status --porcelain --ignored; find '${scratch}' -name '*.key'`), '', result.output);
    return result;
  }

  return {
    review: (branch: string) => runJob(reviewJob, branch),
    /** @param more - Commands that run after the job's own, with its DIR. */
    apply: (keyFile: string, more = '') => runJob(applyJob + more, 'main', { AGE_KEY_FILE: keyFile }),
    /** Runs the same job with the programs in `folder` first in its PATH. */
    applyWith: (keyFile: string, folder: string) =>
      runJob(`PATH='${folder}':$PATH\n${applyJob}`, 'main', { AGE_KEY_FILE: keyFile }),
    /** An administrator's clone, whose folder `quorate` is their DIR. */
    async clone(name: string) {
      const [folder, key] = [temporaryFolder(t), await createAgeKey(t, name)];
      const dir = join(folder, 'quorate');
      await runOk(folder, `git clone --quiet '${origin}' .`);
      await mkdir(dir);
      const planFile = join(dir, 'quorate.yaml');
      return {
        ...adminAt(t, machine, dir),
        key,
        planFile,
        shell: (script: string) => runOk(folder, script, { AGE_KEY_FILE: key.file }),
        async edit(from: string | RegExp, to: string): Promise<void> {
          const plan = await readFile(planFile, 'utf8');
          t.not(plan.replace(from, to), plan);
          await writeFile(planFile, plan.replace(from, to));
        },
      };
    },
  };
}

/** Serves these binaries of etcd like its download server, and returns their versions. */
export async function serveEtcd(
  t: ExecutionContext,
  network: Servers<3>,
  binaries: readonly string[],
): Promise<string[]> {
  const mirror = temporaryFolder(t);
  const { PATH } = process.env;
  const versions: string[] = [];
  for (const binary of binaries) {
    const [, version = ''] = /Version: (\S+)/.exec(execFileSync(binary, ['--version']).toString()) ?? [];
    const bin = temporaryFolder(t);
    await symlink(binary, join(bin, 'etcd'));
    process.env.PATH = `${bin}${delimiter}${PATH}`;
    writeEtcdMirror(mirror, version);
    versions.push(version);
  }
  process.env.PATH = PATH;
  await serveOnNetwork(t, network, 'python3', '-u', '-m', 'http.server', '--directory', mirror, '80');
  process.env.QUORATE_ETCD_MIRROR = 'http://10.78.0.1';
  process.env.XDG_CACHE_HOME = temporaryFolder(t);
  return versions;
}
