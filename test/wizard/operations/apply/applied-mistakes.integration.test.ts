// An earlier release may have applied a plan that is refused now.

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { openCluster } from '../../../../wizard/index.ts';
import { appliedCluster, plannedCluster, rootClient } from '../../../support/local-cluster.ts';
import { recordPlan } from '../../../support/record.ts';

const withSettings = (settings: string) => (text: string) =>
  text.replace('engine: included', `$&, settings: { ${settings} }`);

test('a cluster whose applied plan has a mistake can revoke, restore, and apply the correction', async (t) => {
  const cluster = await appliedCluster(t);
  const { dir, at, writePlan } = cluster;
  const run = async (line: string, code = 0): Promise<string> => {
    const ended = await cluster.run(line.split(' '));
    t.is(ended.code, code, `${line}: ${ended.stderr}`);
    return ended.stderr;
  };
  // The member starts with this mistake.
  writePlan(withSettings('cors: <origin>'));
  const mistake = /cluster\.settings\.cors: <origin> is a placeholder/;
  t.regex(await run('apply --yes', 1), mistake);

  await recordPlan(dir);
  t.regex(await run('apply --live --yes'), new RegExp(`warning: .*${mistake.source}`));
  await openCluster({ dir, plan: readFileSync(at('quorate.yaml'), 'utf8') });
  await run('user add ann --role writer');
  await run(`snapshot save ${at('saved.db')}`);
  await run('user revoke ann writer --yes');
  await run('user remove app --yes');
  await run(`snapshot restore ${at('saved.db')} --yes`);
  t.false((await rootClient(t, cluster).auth.userList()).includes('app'));

  t.regex(await run('apply --yes --set cluster.settings.host-whitelist=<host>', 64), /<host> is a placeholder/);
  t.notRegex(await run('apply --yes --set cluster.settings.cors=https://example.org'), /placeholder/);
  writePlan((text) => text.replace('https://example.org', '<origin>'));
  t.regex(await run('apply --yes', 1), mistake);
  writePlan((text) => text.replace('<origin>', 'https://example.org'));
});

test('a DIR without its record opens with a mistake, and a new DIR does not', async (t) => {
  const applied = await appliedCluster(t);
  const planned = await plannedCluster(t);
  rmSync(applied.at('applied.yaml'));
  for (const { writePlan } of [applied, planned]) writePlan(withSettings('cors: <origin>'));
  await t.notThrowsAsync(openCluster({ dir: applied.dir }));
  await t.throwsAsync(openCluster({ dir: planned.dir }), { code: 'plan-refused' });
});

test('a review accepts a mistake that the base has too, and its correction', async (t) => {
  const { at, run, writePlan } = await appliedCluster(t);
  const review = async (base: string) => (await run(['plan', '--base', at(base)])).code;
  const keep = (name: string): void => writeFileSync(at(name), readFileSync(at('quorate.yaml')));
  keep('good.yaml');
  writePlan(withSettings('cors: <origin>'));
  keep('bad.yaml');
  t.deepEqual([await review('good.yaml'), await review('bad.yaml')], [1, 0]);
  writePlan((text) => text.replace('<origin>', 'https://example.org'));
  t.is(await review('bad.yaml'), 2);
});
