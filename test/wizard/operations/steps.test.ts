import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { memberTree } from '../../../wizard/dir/layout.ts';
import { runAs } from '../../../wizard/library/session.ts';
import { recordInstaller } from '../../../wizard/members/runtime/written-installers.ts';
import type { StepContext } from '../../../wizard/operations/steps/context.ts';
import { selectSteps } from '../../../wizard/operations/steps/steps.ts';
import { commands } from '../../../wizard/ui/cli/catalogue/catalogue.ts';
import { callOf } from '../../../wizard/ui/cli/command.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';
import { leaveStep } from '../../../wizard/util/errors/work.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { createContext } from '../decisions/fixtures.ts';

/** The steps of a command in a DIR that has a plan with `admins`. */
function stepsOf(name: string, given: object = {}, facts: Partial<StepContext> = {}): string[] {
  const entry = commands.find((each) => each.name === name);
  if (entry === undefined || entry.kind === 'passed') throw new Error(`${name} has no steps`);
  const call = callOf(entry, given);
  const isGuarded = Boolean(call.changesDir || call.changesCluster || call.changesLedger);
  const context = { session: createContext('/nowhere'), call, isGuarded, isLocked: call.changesDir === true };
  return selectSteps({ ...context, ...facts }).map((step) => step.name);
}

const words = (text: string): string[] => text.split(/\s+/).filter((word) => word !== '');

const all = words(`
  connections outcome root-kit pending-edits ledger lock target shared-copy outdated-copy migration record names
  portal killed-restart owed-restarts uploads bundles installers`);

test('a change to DIR takes every step, in the order that guards access', (t) => {
  t.deepEqual(stepsOf('user revoke'), all);
});

const ofLock = 'lock uploads bundles';
const ofState = 'migration record names';

/** A command, its options, and the steps that it skips. */
const changes: readonly (readonly [string, object, string])[] = [
  ['apply', {}, 'pending-edits installers'],
  ['deploy', {}, 'pending-edits uploads'],
  ['deploy', { recover: true }, 'pending-edits shared-copy uploads'],
  [
    'deploy',
    { dryRun: true },
    `root-kit pending-edits ledger ${ofLock} ${ofState} portal killed-restart owed-restarts`,
  ],
  ['init', {}, `pending-edits ledger ${ofLock} shared-copy installers`],
  ['up', {}, `pending-edits ledger ${ofLock} shared-copy killed-restart`],
  ['down', {}, `root-kit ledger ${ofLock} shared-copy ${ofState} portal killed-restart`],
  ['restart', {}, `ledger ${ofLock} killed-restart`],
  ['recover', {}, 'killed-restart uploads'],
  ['snapshot restore', {}, 'killed-restart'],
  ['doctor', { fix: true }, ''],
  ['cert revoke', {}, ''],
  ['cert renew', {}, 'root-kit'],
  ['cert issue', {}, `root-kit ${ofLock}`],
  ['cert ca-import', {}, 'root-kit pending-edits shared-copy uploads'],
];

for (const [name, given, skipped] of changes)
  test(`${name} ${JSON.stringify(given)} skips only the steps that don't suit it`, (t) => {
    t.deepEqual(
      stepsOf(name, given),
      all.filter((step) => !words(skipped).includes(step)),
    );
  });

test('a command that only reads takes no step of a change, even if it has a mode that changes DIR', (t) => {
  for (const name of ['status', 'doctor']) t.deepEqual(stepsOf(name), ['connections', 'outcome', 'root-kit']);
  for (const name of ['plan', 'cert crl']) t.deepEqual(stepsOf(name), ['connections', 'outcome']);
});

test('a command that another one runs does not ask the hosts again, whose lease that one holds', (t) => {
  t.deepEqual(
    stepsOf('user add', {}, { isChecked: true }),
    all.filter((step) => !words(`target shared-copy outdated-copy ${ofState}`).includes(step)),
  );
});

test('the library warns of an installer that a call has outdated', async (t) => {
  const dir = temporaryFolder(t);
  const etc = join(dir, memberTree('m1'), 'etc');
  const installer = join(dir, 'install-m1.sh');
  mkdirSync(etc, { recursive: true });
  for (const path of [join(etc, 'crl.der'), installer]) writeFileSync(path, 'old');
  await recordInstaller(onDisk(dir), 'm1', installer, {});
  const warnings: string[] = [];
  await runAs('user remove', { dir, onWarning: (text) => warnings.push(text) }, {}, async () =>
    writeFileSync(join(etc, 'crl.der'), 'new'),
  );
  t.regex(warnings.join('\n'), /^the installer of m1 is outdated/);
});

test('the library throws the steps that a call has left', async (t) => {
  await t.throwsAsync(
    runAs('user remove', { dir: temporaryFolder(t) }, {}, async ({ report }) => leaveStep(report, 'start the portal')),
    { instanceOf: WizardError, code: 'steps-remain', message: 'start the portal' },
  );
});
