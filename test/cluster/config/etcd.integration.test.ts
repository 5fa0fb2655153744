import type { ExecutionContext } from 'ava';
import { isFlagName } from '../../../cluster/config/flags/flags.ts';
import { findReplacementFlag } from '../../../cluster/config/flags/renamed.ts';
import { type FlagFinding, readMemberConfig } from '../../../cluster/config/index.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { execute } from '../../support/programs.ts';
import { requires } from '../../support/required-tools.ts';

const etcd = requires('etcd');

etcd.test('all flags of the installed etcd are known', async (t) => {
  const { stdout, stderr } = await execute('etcd', ['--help']);
  const names = [...`${stdout}${stderr}`.matchAll(/^ {2}--([a-z0-9-]+)/gm)].map(([, name]) => name ?? '');
  t.true(names.length > 70);
  const unknown = names.filter((name) => !isFlagName(name) && findReplacementFlag(name) === undefined);
  t.deepEqual(unknown, []);
});

const firstComplaint = (args: readonly string[]): string => {
  try {
    readMemberConfig(args, {});
    return 'none';
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return (error.details.findings as readonly FlagFinding[])[0]?.message ?? 'none';
  }
};

/** The last thing that a real etcd says before it ends by itself. */
async function refusalOf(t: ExecutionContext, args: readonly string[]): Promise<string> {
  const cwd = temporaryFolder(t);
  const ended = execute('etcd', ['--logger=zap', ...args], { cwd, timeout: 20_000 });
  const { stderr } = await ended.then(
    () => t.fail('etcd took what it should refuse') as never,
    (error: { stderr: string }) => error,
  );
  return [...stderr.matchAll(/"error":"((?:[^"\\]|\\.)*)"|verifying flags, (.*)\. See/g)]
    .map(([, quoted, plain]) => (quoted === undefined ? (plain ?? '') : (JSON.parse(`"${quoted}"`) as string)))
    .join('\n');
}

const contradictions: readonly (readonly string[])[] = [
  ['--election-timeout=200'],
  ['--election-timeout=60000'],
  ['--heartbeat-interval=0'],
  ['--election-timeout=0'],
  ['--listen-client-urls=http://127.0.0.1:1'],
  ['--auto-compaction-mode=often'],
  ['--initial-cluster=m1=http://localhost:2380'],
  ['stray'],
];

for (const args of contradictions) {
  etcd.test(`etcd and this member refuse ${args.join(' ')} with the same message`, async (t) => {
    // etcd 3.6 puts a stray argument in double quotes.
    const theirs = (await refusalOf(t, args)).replace(/^"(\w+)"(?= is not a valid flag)/m, "'$1'");
    const ours = firstComplaint(args).replace(/^--auto-compaction-mode: /, '');
    t.true(theirs.split('\n').includes(ours), `${theirs}\n---\n${ours}`);
  });
}
