import test from 'ava';
import { WizardError } from '../../../../wizard/errors/errors.js';
import { type Phase, type Phases, runPhases } from '../../../../wizard/operations/apply/phases.js';
import type { Workspace } from '../../../../wizard/workspace.js';

// The phases below do not use it.
const workspace = {} as Workspace;
const incomplete = new WizardError('member-failed', 'm2 is unavailable');

test('the selected phases run in one order, and see what the earlier ones found', async (t) => {
  const note =
    (name: string): Phase =>
    async (_, { deployed }) => ({ deployed: [...deployed, name] });
  const selected = { portal: note('portal'), access: note('access'), files: note('files'), check: note('check') };
  t.like(await runPhases(workspace, selected), { deployed: ['check', 'files', 'access', 'portal'] });
});

test('no phase runs after a refusal', async (t) => {
  const refusal = new WizardError('plan-refused', 'refused');
  const selected: Phases = { check: () => Promise.reject<void>(refusal), files: async () => t.fail() };
  await t.throwsAsync(runPhases(workspace, selected), { is: refusal });
});

for (const fails of [false, true])
  test(`a member that was left out is reported after an access phase that ${fails ? 'fails' : 'succeeds'}`, async (t) => {
    let hasRun = false;
    const access = async (): Promise<void> => {
      hasRun = true;
      if (fails) throw new Error('no quorum');
    };
    await t.throwsAsync(runPhases(workspace, { members: async () => ({ incomplete }), access }), { is: incomplete });
    t.true(hasRun);
  });
