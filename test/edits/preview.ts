// Checks that the preview is the change: what `plan` and the dry runs promise about an edited plan.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { parse } from 'yaml';
import { openHistoryFile } from '../../wizard/access/history/file.ts';
import { activeGrants } from '../../wizard/access/history/grants.ts';
import { credentialFlags } from '../lifecycle/etcdctl.ts';
import type { Output } from '../lifecycle/processes.ts';
import { assignmentsBetween } from './assignments.ts';
import type { Cluster } from './cluster.ts';
import { clientUrl, newKit } from './observe.ts';
import { portalRecords, watchChanges, watchForChanges } from './unchanged.ts';

/** The lines of a list of changes. Those that `apply` can't make begin with "!". */
const listIn = ({ stdout }: Output): string[] => stdout.match(/(?<=^ {2})[-+~!] .*/gm) ?? [];

export const setOptions = (before: string, after: string): string[] =>
  assignmentsBetween(parse(before), parse(after)).flatMap((assignment) => ['--set', assignment]);

interface Grant {
  /** Such as `user ann` or `role writer`. */
  readonly subject: string;
  /** A user's role with its end date, or a role's permission. */
  readonly granted: string;
  readonly role?: string;
}

/** Reads the users' roles and the roles' permissions with etcdctl, and the end dates from the history. */
async function readGrants(cluster: Cluster): Promise<readonly Grant[]> {
  const flags = credentialFlags({ ...newKit(cluster, 'root'), endpoints: cluster.members.map(clientUrl) });
  const etcdctl = `etcdctl ${flags.join(' ')}`;
  const show = `printf '%s\\t' "$kind $name"; ${etcdctl} $kind get $name -w json`;
  const lines = await cluster.shell(
    `for kind in user role; do for name in $(${etcdctl} $kind list); do ${show}; done; done`,
  );
  const logged = activeGrants(await openHistoryFile(cluster.dir).read());
  return lines
    .trim()
    .split('\n')
    .flatMap((line): Grant[] => {
      const [subject = '', json = ''] = line.split('\t');
      const { roles = [], perm = [] }: { roles?: string[]; perm?: object[] } = JSON.parse(json);
      const endOf = (role: string) =>
        logged.find((each) => `user ${each.user}` === subject && each.role === role)?.until;
      return [
        ...roles.map((role) => ({ subject, role, granted: `${role} until ${endOf(role)}` })),
        ...perm.map((permission) => ({ subject, granted: JSON.stringify(permission) })),
      ];
    });
}

const onlyIn = (grants: readonly Grant[], others: readonly Grant[]): readonly Grant[] =>
  grants.filter((one) => !others.some((other) => other.subject === one.subject && other.granted === one.granted));

/** Runs a command with `--dry-run`, which must write nothing. */
export async function dryRun(cluster: Cluster, words: readonly string[]): Promise<Output> {
  const checkUnchanged = await watchForChanges(cluster);
  const output = await cluster.attempt(...words, '--dry-run');
  await checkUnchanged();
  assert(!existsSync(cluster.file('installers')), 'a dry run has written installers');
  return output;
}

/** A dry run may fail only if its command does. */
async function checkDryRun(cluster: Cluster, words: readonly string[]): Promise<void> {
  const { code, stderr } = await dryRun(cluster, words);
  if (code !== 1) return;
  const real = await cluster.attempt(...words, '--yes');
  assert(real.code === 1, `only the dry run of ${words.join(' ')} fails: ${stderr}`);
}

export const dryRunsOnHosts = (cluster: Cluster): string[][] => [
  ['cert', 'renew', '--all'],
  ['deploy', '--script', cluster.file('installers')],
];

const dryRunsOf = (cluster: Cluster): string[][] =>
  cluster.site.kind === 'local'
    ? [['cert', 'renew', '--all'], ['recover']]
    : [...dryRunsOnHosts(cluster), ['deploy'], ['recover']];

/** `apply --set` lists the same changes as an edit by hand. It writes the plan only if there is nothing to confirm. */
async function checkWithSet(cluster: Cluster, earlierPlan: string, list: readonly string[]): Promise<void> {
  const edited = await readFile(cluster.planFile, 'utf8');
  await writeFile(cluster.planFile, earlierPlan);
  try {
    const output = await cluster.attempt('apply', ...setOptions(earlierPlan, edited));
    // In the plan, such a field only gets a warning.
    if (output.code === 64 && output.stderr.includes('has no effect')) return;
    assert.deepEqual(listIn(output), list, `apply --set lists other changes:\n${output.stdout}${output.stderr}`);
    if (list.some((line) => !line.startsWith('!'))) assert.equal(await readFile(cluster.planFile, 'utf8'), earlierPlan);
  } finally {
    await writeFile(cluster.planFile, edited);
  }
}

/** An apply with nothing to change may still update these, as when it stores the administrators' copy of DIR. */
const isRecord = (path: string): boolean => portalRecords.test(path) || path.endsWith('/state.json');

export interface Preview {
  /** The result of `plan`. */
  readonly output: Output;
  /** Runs everything that must leave the edit pending: `apply` without `--yes` or a terminal, and the dry runs. */
  checkUnconfirmed(earlierPlan: string): Promise<void>;
  /** Compares the preview with what has changed since. Call it after a confirmed apply. */
  checkApplied(): Promise<void>;
}

/** Runs `plan` on a plan that was just edited, which must change nothing. */
export async function previewEdits(cluster: Cluster): Promise<Preview> {
  const grants = await readGrants(cluster);
  const listChanged = await watchChanges(cluster, /quorate\.yaml$/);
  const output = await cluster.attempt('plan');
  assert.deepEqual(await listChanged(), [], 'plan has changed something');
  const list = listIn(output);
  const automatic = list.filter((line) => !line.startsWith('!'));
  // The line that names the edited fields promises only a change of applied.yaml.
  const hasWork = automatic.some((line) => !line.startsWith('~ quorate.yaml '));
  const isListed = ({ subject, role = '' }: Grant): boolean =>
    list.some((line) => line.startsWith(`${subject} `, 2) && line.includes(role && `role ${role}`));
  const listApplied = async () => (await listChanged()).filter((name) => !isRecord(name));
  return {
    output,
    async checkUnconfirmed(earlierPlan) {
      for (const words of dryRunsOf(cluster)) await checkDryRun(cluster, words);
      await cluster.quorate(['apply'], output.code ?? 0);
      await checkWithSet(cluster, earlierPlan, list);
      const changed =
        automatic.length > 0 ? (await listChanged()).filter((name) => !portalRecords.test(name)) : await listApplied();
      assert.deepEqual(changed, [], 'an apply without confirmation has changed something');
      assert.deepEqual(await readGrants(cluster), grants, 'an apply without confirmation has changed access');
    },
    async checkApplied() {
      const after = await readGrants(cluster);
      const gained = onlyIn(after, grants);
      const unlisted = gained.filter((grant) => !isListed(grant));
      assert.deepEqual(unlisted, [], `plan has not listed ${JSON.stringify(unlisted)}:\n${output.stdout}`);
      // In DIR, edits of these fields change only a record. Their rows check the effect.
      const changesRecord = list.some((line) => /^~ (?:admins|controlPlane) /.test(line));
      const files = (await (changesRecord ? listChanged() : listApplied())).filter(
        (name) => !name.endsWith('/applied.yaml'),
      );
      const changed = [...files, ...[...gained, ...onlyIn(grants, after)].map(({ subject }) => subject)];
      assert.equal(changed.length > 0, hasWork, `apply has changed [${changed}] after this preview:\n${output.stdout}`);
      assert.equal(output.code, list.length > 0 ? 2 : 0, output.stdout + output.stderr);
    },
  };
}
