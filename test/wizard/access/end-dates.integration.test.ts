import { readFileSync } from 'node:fs';
import test from 'ava';
import { enforceEndDates, publishEndDatesFromDir } from '../../../wizard/access/end-dates.js';
import type { AccessEvent } from '../../../wizard/access/history/events.js';
import { summarizeHistory } from '../../../wizard/access/history/log.js';
import { memberFolder, upkeepFiles } from '../../../wizard/dir/layout.js';
import { parsePlanText } from '../../../wizard/plan/parse.js';
import { plannedCluster, rootClient } from '../../support/local-cluster.js';
import { prepared } from '../../support/prepared-cluster.js';
import { testWorkspace } from '../../support/workspace.js';

test('a host revokes a role at its end date, unless that date was lifted', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  const client = rootClient(t, cluster);
  // Only the files of this DIR are used: they have the key of a host's upkeep.
  const files = await plannedCluster(t);
  files.writePlan((text) => `${text.replace('engine: included', 'run: systemd')}upkeep: { onHosts: true }\n`);
  t.is((await files.run(['apply'])).code, 0);
  const { plan } = parsePlanText(readFileSync(files.at('quorate.yaml'), 'utf8'), 'quorate.yaml');
  const hostKey = readFileSync(files.at(`${memberFolder('m1')}/${upkeepFiles.key}`), 'utf8');

  const publish = (until: string | undefined): Promise<void> => {
    const at = '2026-01-01T00:00:00.000Z';
    const grant: AccessEvent = { id: '1', at, kind: 'granted', user: 'app', role: 'writer', by: 'admin', until };
    return publishEndDatesFromDir(
      { client, store: undefined },
      testWorkspace(files.dir, plan),
      summarizeHistory([grant]),
    );
  };
  const rolesAfterUpkeep = async (): Promise<readonly string[]> => {
    await enforceEndDates(client, hostKey, new Date('2026-03-01'), AbortSignal.timeout(30_000));
    return client.auth.userGet('app');
  };
  await publish('2026-02-01T00:00:00.000Z');
  await publish(undefined);
  t.deepEqual(await rolesAfterUpkeep(), ['writer']);
  await publish('2026-02-01T00:00:00.000Z');
  t.deepEqual(await rolesAfterUpkeep(), []);
});
