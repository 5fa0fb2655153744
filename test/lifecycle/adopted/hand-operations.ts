// What the administrator does without Quorate, and what happens to members.
import { existsSync } from 'node:fs';
import { copyFile, rm, symlink } from 'node:fs/promises';
import { execute } from '../processes.ts';
import { Violation } from '../violation.ts';
import { adopt } from './cluster-operations.ts';
import { afterAdoption, type History, type Operation, rarely } from './operation.ts';
import { isPossibleSetup } from './setup.ts';
import { readStore } from './store.ts';
import type { World } from './world.ts';

const hasOutage = ({ count }: History): boolean => count('down') + count('suspend') > count('resume');

const outage = (begin: (world: World, at: number) => Promise<void> | void): Operation => ({
  choices: (history) => (history.setup.members === 3 && !hasOutage(history) ? [['0'], ['1'], ['2']] : []),
  weight: () => 0.7,
  isByHand: true,
  async run(world, [at]) {
    await begin(world, Number(at));
    // Waits for a new leader.
    await world.cluster.etcdctl(['put', '/app/seed', 'during an outage']);
    return undefined;
  },
});

/** A link stands for a path that always has the current list. */
async function installCrl(world: World, how: 'copy' | 'link'): Promise<void> {
  await rm(world.cluster.crlFile, { force: true });
  await (how === 'copy' ? copyFile : symlink)(world.crlFile, world.cluster.crlFile);
}

async function undoBootstrap(world: World): Promise<undefined> {
  const { undoLine, operator } = world;
  if (undoLine === undefined) return;
  const { code, stdout, stderr } = await execute(['sh', ['-c', undoLine]]);
  operator.transcript.push(`$ ${undoLine}\n${stdout}${stderr}[exit ${code}]`);
  world.undoLine = undefined;
  world.hasUndoneAuth = true;
  world.store = await readStore(world.cluster);
  if (code !== 0 || world.store.authIsOn) throw new Violation('hints', `the undo line fails: ${stderr.trim()}`);
}

export const handOperations = {
  undo: {
    choices: ({ count }) => (count('bootstrap') > 0 ? [[]] : []),
    weight: ({ setup, count }) => (setup.auth === 'off' && count('bootstrap') > count('undo') ? 1.5 : 0.3),
    isByHand: true,
    run: undoBootstrap,
  },
  'require-certificates': {
    choices({ setup, count }) {
      const isDone = setup.certificates === 'required' || count('require-certificates') > 0;
      return !isDone && isPossibleSetup({ ...setup, certificates: 'required' }) ? [[]] : [];
    },
    weight: ({ count }) => (count('bootstrap') > 0 ? 6 : 1),
    isByHand: true,
    async run(world) {
      const hadCertificate = world.hasCaKey || world.cluster.adoption().args.includes('--cert');
      await world.cluster.restart({ certificates: 'required' });
      if (!world.isAdopted || hadCertificate) return;
      // Only a new adoption gives Quorate a certificate without the CA's key.
      await rm(world.operator.dir, { recursive: true });
      await adopt(world);
    },
  },
  'read-crl': {
    choices: afterAdoption([], ['link']),
    weight: ({ count }, [link]) => (count('read-crl') > 0 ? rarely : link === undefined ? 1.5 : 0.7),
    isByHand: true,
    async run(world, [link]) {
      if (!existsSync(world.crlFile)) return;
      await installCrl(world, link === undefined ? 'copy' : 'link');
      await world.cluster.restart({ readsCrl: true });
    },
  },
  'copy-crl': {
    choices: ({ setup, count }) => (count('adopt') > 0 && (setup.crl === 'own' || count('read-crl') > 0) ? [[]] : []),
    weight: ({ count }) => (count('revoke-cert') + count('remove') > count('copy-crl') ? 3 : rarely),
    isByHand: true,
    async run(world) {
      if (existsSync(world.crlFile)) await installCrl(world, 'copy');
    },
  },
  down: outage(({ cluster }, at) => cluster.stop(at)),
  suspend: outage(({ cluster }, at) => cluster.suspend(at)),
  resume: {
    choices: (history) => (hasOutage(history) ? [[]] : []),
    weight: () => 4,
    isByHand: true,
    run: ({ cluster }) => cluster.resume().then(() => undefined),
  },
} satisfies Record<string, Operation>;
