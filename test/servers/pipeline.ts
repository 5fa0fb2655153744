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

const page = readFileSync('docs/how-to/automation.md', 'utf8');
const [, reviewJob = ''] = /run: (git show .*)/.exec(page) ?? [];
export const [, applyJob = ''] = /^ +- (quorate apply .*)/m.exec(page) ?? [];

/** The job of 0.10.0's manual. */
export const releasedJob = `set -eu
export QUORATE_DIR="$(mktemp -d)"
trap 'rm -rf "$QUORATE_DIR"' EXIT
cp -R quorate/. "$QUORATE_DIR"
quorate pull --identity "$AGE_KEY"
cp quorate/quorate.yaml "$QUORATE_DIR"
quorate apply --yes --allow-downgrade`;

/** Fails unless the cluster matches the job's plan. */
export const planJob = 'quorate plan --plan quorate/quorate.yaml --identity "$AGE_KEY"';

/** The manual's commands for a change beside the job. They revoke the role writer from ann. */
export const revokeAndCommit = (commandsUnder(page, 'In CI')[0] ?? '').replace('key.txt', '"$AGE_KEY"');

export interface Result {
  readonly code: number;
  /** stdout and stderr */
  readonly output: string;
}

export async function createAgeKey(t: ExecutionContext, name: string) {
  const [identity, file] = [await generateX25519Identity(), join(temporaryFolder(t), 'key.txt')];
  await writeFile(file, `${identity}\n`, { mode: 0o600 });
  const recipient = await identityToRecipient(identity);
  return {
    file,
    recipient,
    entry: `{ name: ${name}, key: ${recipient} }`,
    trust: (fingerprint: string) => appendFile(file, `# ${fingerprint}\n`),
  };
}

export async function createRepository(t: ExecutionContext, machine: AdminMachine) {
  const tools = temporaryFolder(t);
  const origin = join(tools, 'origin.git');
  // As on a runner that is kept, a job finds the downloads of earlier ones.
  const cache = temporaryFolder(t);
  const install = (bin: string): Promise<void> =>
    writeFile(join(tools, 'quorate'), `#!/bin/sh\nexec '${process.execPath}' '${bin}' "$@"\n`, { mode: 0o755 });
  await install(main);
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

  /** Runs a job in a fresh checkout, to which it may add only kits. It has to leave no key behind, unless it is killed. */
  async function runJob(script: string, revision: string, variables: NodeJS.ProcessEnv = {}) {
    const [checkout, scratch] = [temporaryFolder(t), temporaryFolder(t)];
    await runOk(checkout, `git clone --quiet '${origin}' .; git checkout --quiet ${revision}`);
    const result = await run(checkout, script, { ...variables, TMPDIR: scratch, XDG_CACHE_HOME: cache });
    t.is(await runOk(checkout, "git status --porcelain --ignored -- ':!kits'"), '', result.output);
    if (result.code !== 137) t.is(await runOk(checkout, `find '${scratch}' -name '*.key'`), '', result.output);
    return { ...result, scratch, kits: join(checkout, 'kits') };
  }

  const asJob = (keyFile: string) => ({ AGE_KEY: keyFile, GITLAB_USER_LOGIN: 'merger' });

  return {
    /** Gives the jobs and the administrators' shells another Quorate. */
    install,
    review: (branch: string) => runJob(reviewJob, branch),
    /** @param more - Commands that run after the job's own. */
    apply: (keyFile: string, more = '') => runJob(`set -e\n${applyJob}\n${more}`, 'main', asJob(keyFile)),
    /** Runs the job of an earlier commit again. */
    retry: (keyFile: string, commit: string) => runJob(applyJob, commit, asJob(keyFile)),
    applyAsReleased: (keyFile: string) => runJob(releasedJob, 'main', asJob(keyFile)),
    /** Runs the job with the programs in `folder` first in its PATH. */
    applyWith: (keyFile: string, folder: string) =>
      runJob(`PATH='${folder}':$PATH\n${applyJob}; exit $?`, 'main', asJob(keyFile)),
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
        shell: (script: string) => runOk(folder, script, { AGE_KEY: key.file }),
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
  network: Pick<Servers<0>, 'admin' | 'sshConfig'>,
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
