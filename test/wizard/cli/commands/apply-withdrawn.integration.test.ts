import { readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { endsBroken } from '../../../support/final-checks/index.js';
import { plannedCluster } from '../../../support/local-cluster.js';

test('apply --yes names who keeps withdrawn access, or says that it could not compare', async (t) => {
  endsBroken(t, 'the plan has an address at which m1 does not listen');
  const cluster = await plannedCluster(t);
  const applyFiles = async (): Promise<string> => {
    const { code, stderr } = await cluster.run(['apply', '--yes']);
    t.is(code, 0, stderr);
    return stderr;
  };
  t.notRegex(await applyFiles(), /warning: users and roles/);
  t.is((await cluster.run(['apply', '--live', '--yes'])).code, 0);

  cluster.writePlan((text) => text.replace('readwrite', 'read'));
  const { stderr: advice } = await cluster.run(['plan']);
  t.deepEqual(advice.match(/quorate [a-z ]*apply( --live)?/g), ['quorate apply --live']);
  t.regex(await applyFiles(), /warning: .*withdrawn: app \(write prefix \/app\/\)/);

  // The member still serves at its previous address, which only its settings file has.
  const move = (text: string): string => text.replaceAll('127.0.0.1', '127.0.0.2');
  cluster.writePlan(move);
  t.regex(await applyFiles(), /warning: .*withdrawn: app/);
  const settings = cluster.at('members/m1/etc/quorate/member.env');
  writeFileSync(settings, move(readFileSync(settings, 'utf8')));
  t.regex(await applyFiles(), /warning: users and roles were not compared/);
});
