import { onDisk } from '../../../../wizard/dir/dir-state.ts';
import { previewPlanEdit } from '../../../../wizard/dir/plan-draft.ts';
import { findRenewalGap } from '../../../../wizard/operations/timer/renewal.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { openPane } from '../../../support/tmux.ts';

requires('tmux').test('upkeep at a terminal does not count as scheduled renewal', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  const { dir } = cluster;
  const plan = await previewPlanEdit({ dir, dirState: onDisk(dir) }, (text) => text);
  const gapAfterManualRun = async () => {
    await openPane(t, `'${process.execPath}' '${main}' --dir '${dir}' upkeep`).shows(/ended with 0/);
    return findRenewalGap(plan, { dir, dirState: onDisk(dir), signal: new AbortController().signal });
  };
  await runOk('up -d');
  t.deepEqual(await gapAfterManualRun(), { what: 'renewal is not scheduled' });
  // As cron does.
  await runOk('upkeep');
  t.is(await gapAfterManualRun(), undefined);
});
