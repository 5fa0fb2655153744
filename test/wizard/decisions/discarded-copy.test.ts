// What the plan that is kept loses because a discarded copy of DIR has withdrawn it.

import test, { type ExecutionContext } from 'ava';
import type { NewAccessEvent } from '../../../wizard/access/history/events.ts';
import { openHistoryFile } from '../../../wizard/access/history/file.ts';
import { permissionEvent } from '../../../wizard/access/history/permissions.ts';
import { onDisk } from '../../../wizard/dir/dir-state.ts';
import { readAppliedPlan } from '../../../wizard/dir/plan-store.ts';
import { fromPlanPermission } from '../../../wizard/members/client/permissions.ts';
import { mergeWithdrawals } from '../../../wizard/operations/sharing/withdrawals.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { recordPlan } from '../../support/record.ts';
import { testWorkspace } from '../../support/workspace.ts';
import { permissionsIn, stateOf } from './access-state.ts';
import { createPlan, writePlan } from './fixtures.ts';

/** The permissions of the role team, and the roles of ann. Null leaves her out. */
interface Copy {
  readonly team?: string;
  readonly ann?: string | null;
}

const both = 'read /a/, read /b/';

function planOf({ team = both, ann = 'team, ops' }: Copy) {
  const { roles, users } = stateOf({ roles: { team }, users: { ann: ann ?? '' } }).plan.access;
  return createPlan({ access: { roles, users: ann === null ? [] : users } });
}

const ofAnn = { user: 'ann', by: 'admin' };
const revoked = (role: string): NewAccessEvent => ({ ...ofAnn, kind: 'revoked', role });
const granted = (role: string, day?: string): NewAccessEvent => ({
  ...ofAnn,
  kind: 'granted',
  role,
  source: 'plan',
  until: day,
});
/** The history records what the store has, which includes the changes from both copies. */
const inStore = (text: string) => permissionEvent('team', permissionsIn(text).map(fromPlanPermission), 'admin');

const [early, late] = ['2091-01-01T00:00:00.000Z', '2092-01-01T00:00:00.000Z'];

/** Without `expected`, the kept plan stays as it is. */
type Row = readonly [kept: Copy, discarded: Copy, events: readonly NewAccessEvent[], expected?: Copy];

const rows: Readonly<Record<string, Row>> = {
  'a revoked role': [{}, { ann: 'team' }, [revoked('ops')], { ann: 'team' }],
  'a role that was granted again': [{}, { ann: 'team' }, [revoked('ops'), granted('ops')]],
  'a role that both plans have, and the store has lost': [{}, {}, [revoked('ops')]],
  'a removed user': [{}, { ann: null }, [revoked('team'), revoked('ops')], { ann: '' }],
  'a user whom only the kept copy has added': [{}, { ann: null }, []],
  'an earlier end': [
    { ann: `team ${late}, ops ${late}` },
    { ann: `team ${early}, ops ${late}` },
    [granted('team', early)],
    { ann: `team ${early}, ops ${late}` },
  ],
  'an earlier end that has passed': [
    {},
    { ann: `team ${early}, ops` },
    [revoked('team')],
    { ann: `team ${early}, ops` },
  ],
  'an end that was postponed afterwards': [
    { ann: `team ${late}, ops ${early}` },
    { ann: `team ${early}, ops ${early}` },
    [granted('ops', early), granted('team', late)],
  ],
  'a later end': [{ ann: `team ${early}` }, { ann: `team ${late}` }, [granted('team', late)]],
  'a revoked permission': [{}, { team: 'read /a/' }, [inStore('read /a/')], { team: 'read /a/' }],
  'a narrowed permission': [
    {},
    { team: 'read /a/, read /b/x' },
    [inStore('read /a/, read /b/x')],
    { team: 'read /a/, read /b/x' },
  ],
  'the last permission': [{}, { team: '' }, [inStore('')], { team: '' }],
  'a permission that was granted again': [{}, { team: 'read /a/' }, [inStore('read /a/'), inStore(both)]],
  'a permission that only the discarded copy has': [{ team: 'read /a/' }, {}, [inStore(both)]],
  'a permission that both plans have, and the store has lost': [{}, {}, [inStore('read /a/')]],
  'a role without a history': [{}, { team: 'read /a/' }, []],
  'a revoked permission, beside one that the kept copy has granted': [
    { team: `${both}, write /c/` },
    { team: 'read /a/' },
    [inStore('read /a/, write /c/')],
    { team: 'read /a/, write /c/' },
  ],
  'a permission that is revoked in each copy': [
    { team: 'read /b/, read /c/' },
    { team: 'read /a/, read /c/' },
    [inStore('read /c/')],
    { team: 'read /c/' },
  ],
};

async function writeCopy(t: ExecutionContext, copy: Copy): Promise<string> {
  const dir = temporaryFolder(t);
  writePlan(dir, planOf(copy));
  await recordPlan(dir);
  return dir;
}

for (const [title, [kept, discarded, events, expected]] of Object.entries(rows))
  test(`a discarded copy: ${title}`, async (t) => {
    const [source, target] = [await writeCopy(t, discarded), await writeCopy(t, kept)];
    for (const event of [granted('team'), granted('ops'), ...events])
      await openHistoryFile(source).record([event], new Date());
    const changed = await mergeWithdrawals(testWorkspace(target, planOf(kept)), source, target);
    t.deepEqual((await readAppliedPlan(onDisk(target)))?.access, planOf(expected ?? kept).access);
    t.is(changed.length, expected === undefined ? 0 : 1);
  });
