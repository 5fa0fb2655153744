import { readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { freePort } from '../../support/ports.ts';
import { prepared } from '../../support/prepared-cluster.ts';

test('a background portal is restarted only if another build has started it', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  await runOk(`apply --yes --set portal.host=127.0.0.1 --set portal.port=${await freePort()}`);
  const path = cluster.at('run/portal-process.json');
  const start = async (): Promise<{ readonly pid: number }> => {
    await runOk('portal --detach');
    return JSON.parse(readFileSync(path, 'utf8'));
  };
  const first = await start();
  t.is((await start()).pid, first.pid);
  writeFileSync(path, JSON.stringify({ ...first, codeId: undefined }));
  t.not((await start()).pid, first.pid);
});
