// Adopting the cluster, and enabling its auth.
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Violation } from '../violation.ts';
import { runCommand } from './commands.ts';
import type { HandMadeCluster } from './hand-made.ts';
import { afterAdoption, hasCaKey, type Operation, rarely } from './operation.ts';
import type { World } from './world.ts';

/** A copy of ca.crt with the root appended, as the hint of `adopt` asks for. */
async function writeChain({ pki, serverCa, rootCa }: HandMadeCluster): Promise<string> {
  const chain = join(pki, 'chain.crt');
  await writeFile(chain, Buffer.concat([await readFile(serverCa), await readFile(rootCa)]));
  return chain;
}

/** After a refusal, the administrator removes its possible reasons, and the command has to work. */
export async function adopt(world: World): Promise<void> {
  const { cluster } = world;
  const { args, environment } = cluster.adoption();
  // Exit code 2 reports unsafe settings.
  const expectation = { codes: [2], ...(environment.QUORATE_PASSWORD !== undefined && { environment }) };
  const givesKey = args.includes('--ca-key');
  const lacksRoot = givesKey && cluster.setup.ca === 'issuing';
  const refusal = lacksRoot || world.silent().length > 0 ? 'may' : 'no';
  if ((await runCommand(world, args, { ...expectation, refusal })) === undefined) {
    await cluster.resume();
    const caFile = lacksRoot ? await writeChain(cluster) : cluster.serverCa;
    await runCommand(world, args.with(args.indexOf('--cacert') + 1, caFile), { ...expectation, refusal: 'no' });
  }
  world.isAdopted = true;
  world.hasCaKey = givesKey;
}

async function importCa(world: World): Promise<void> {
  const { clientCa, rootCa, setup } = world.cluster;
  const args = ['cert', 'ca-import', clientCa.certificate, clientCa.key];
  const report = await runCommand(world, args, { refusal: world.hasCaKey || setup.ca === 'issuing' ? 'may' : 'no' });
  if (report === undefined && world.hasCaKey) return;
  if (report === undefined) await runCommand(world, [...args, '--root', rootCa], { refusal: 'no' });
  world.hasCaKey = true;
  await runCommand(world, ['apply', '--yes'], { refusal: 'no', codes: [2], scope: /^(user|role) root$/ });
}

/**
 * `--yes` alone must not lock out the certificate of the adoption.
 * @returns the option that does
 */
async function decideLockout(world: World): Promise<readonly string[]> {
  const { operator, store, users, cluster } = world;
  const client = world.sharingClient();
  if (client === undefined || cluster.setup.auth !== 'off' || store.authIsOn || users.has(client.user)) return [];
  if ((await world.revokedClients()).includes(client)) return [];
  const { killAt } = operator;
  operator.killAt = undefined;
  await runCommand(world, ['bootstrap', '--yes'], { refusal: 'must' });
  operator.killAt = killAt;
  return ['--lock-out', client.user];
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
      const report = await runCommand(world, ['bootstrap', '--yes', ...(await decideLockout(world))], {
        refusal: ignoresNames && !wasOn ? 'must' : hasReason ? 'may' : 'no',
        scope: /^(auth|user root|role root)$/,
      });
      if (report === undefined) return undefined;
      if (!world.store.authIsOn) throw new Violation('honesty', 'bootstrap succeeds, but auth is off');
      const printed = [...report.messages.matchAll(/to undo it: (.*etcdctl .*)/g)].at(-1)?.[1];
      if (!wasOn && printed === undefined) throw new Violation('hints', 'bootstrap does not say how to undo it');
      world.undoLine = printed ?? world.undoLine;
      return { report, confirms: wasOn ? undefined : 'root-signs-in' };
    },
  },
} satisfies Record<string, Operation>;
