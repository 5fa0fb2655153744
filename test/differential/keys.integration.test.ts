import { requires } from '../support/required-tools.ts';
import { keyCommand } from './key-commands.ts';
import { askKeys } from './keys.ts';
import { isAsked } from './not-asked.ts';
import { checkSequences } from './property.ts';
import { age, Sequence } from './sequence.ts';
import { startBoth } from './servers.ts';

// conformance: KV.Range{*} KV.Put{*} KV.DeleteRange{*} KV.Txn{*} KV.Compact{*}
requires('etcd').test('random commands on keys come to the same on ours and on etcd', async (t) => {
  const both = await startBoth(t);
  await age(both);
  await checkSequences(t, keyCommand, async (commands) => {
    const sequence = new Sequence(both);
    await sequence.begin();
    for (const command of commands.filter(isAsked)) await sequence.step(command, askKeys);
  });
});
