// Adopting the cluster, and enabling its auth.
import { Violation } from '../violation.js';
import { runCommand } from './commands.js';
import { afterAdoption, hasCaKey, type Operation, rarely } from './operation.js';
import type { World } from './world.js';

/** Exit code 2 reports unsafe settings. */
export async function adopt(world: World): Promise<void> {
  const { cluster } = world;
  const { args, environment } = cluster.adoption();
  const expectation = { codes: [2], ...(environment.QUORATE_PASSWORD !== undefined && { environment }) };
  const report = await runCommand(world, args, { ...expectation, refusal: world.silent().length > 0 ? 'may' : 'no' });
  if (report === undefined) {
    await cluster.resume();
    await runCommand(world, args, { ...expectation, refusal: 'no' });
  }
  world.isAdopted = true;
  world.hasCaKey = args.includes('--ca-key');
}

async function importCa(world: World): Promise<void> {
  const { certificate, key } = world.cluster.clientCa;
  const refusal = world.hasCaKey ? 'may' : 'no';
  if ((await runCommand(world, ['cert', 'ca-import', certificate, key], { refusal })) === undefined) return;
  world.hasCaKey = true;
  await runCommand(world, ['apply'], { refusal: 'no', scope: /^(user|role) root$/ });
}

export const clusterOperations = {
  adopt: {
    choices: ({ count }) => (count('adopt') === 0 ? [[]] : []),
    weight: () => 30,
    run: (world) => adopt(world).then(() => undefined),
  },
  'ca-import': {
    choices: (history) => afterAdoption([], ...(history.setup.ca === 'separate' ? [['server']] : []))(history),
    weight: (history, [which]) => (hasCaKey(history) ? rarely : which === 'server' ? 3 : 10),
    async run(world, [which]) {
      const { serverCa, serverCaKey } = world.cluster;
      if (which === 'server')
        await runCommand(world, ['cert', 'ca-import', serverCa, serverCaKey], { refusal: 'must' });
      else await importCa(world);
      return undefined;
    },
  },
  bootstrap: {
    choices: afterAdoption([]),
    weight: ({ setup, count }) => (setup.auth === 'off' && count('bootstrap') <= count('undo') ? 6 : 0.7),
    sideEffects: 30,
    async run(world) {
      const wasOn = world.store.authIsOn;
      const ignoresNames = world.cluster.flags.certificates !== 'required';
      const hasReason = ignoresNames || !world.hasCaKey || world.silent().length > 0;
      const report = await runCommand(world, ['bootstrap', '--yes'], {
        refusal: ignoresNames && !wasOn ? 'must' : hasReason ? 'may' : 'no',
        scope: /^(auth|user root|role root)$/,
      });
      if (report === undefined) return undefined;
      if (!world.store.authIsOn) throw new Violation('honesty', 'bootstrap succeeds, but auth is off');
      const printed = [...report.messages.matchAll(/^to undo it: (etcdctl .*)$/gm)].at(-1)?.[1];
      if (!wasOn && printed === undefined) throw new Violation('hints', 'bootstrap does not say how to undo it');
      world.undoLine = printed ?? world.undoLine;
      return { report, confirms: wasOn ? undefined : 'root-signs-in' };
    },
  },
} satisfies Record<string, Operation>;
