import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../../../wizard/plan/plan.ts';
import { isAllowed } from '../../../support/etcdctl.ts';
import { confirmFlawedEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { checkAndStopAtEnd } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { answer, choose, openPane, type Pane } from '../../../support/tmux.ts';

/** A question, with the text to type or the label to select. */
type Step = readonly [question: string, reply: string | { readonly label: string }];

const teamSteps: readonly Step[] = [
  ['Start it now', { label: 'Add users and roles' }],
  ['Names of the users', 'ann bob carol'],
  ['What may they do', { label: 'read and write a prefix' }],
  ['Key prefixes', '/shop/ /cart/'],
  ['Another permission', { label: 'read a prefix' }],
  ['Key prefixes', '/billing/'],
  ['Another permission', { label: 'no' }],
  ['Name of their role', 'shop'],
  ['End date', ''],
  ['Names of more users', 'auditor'],
  ['What may auditor do', { label: 'read everything' }],
  ['Another permission', { label: 'no' }],
  ['End date', '30 days'],
  ['Names of more users', ''],
  ['Start it now', { label: 'Start' }],
];

async function replyOnScreen(pane: Pane, [question, reply]: Step): Promise<void> {
  if (typeof reply !== 'string') return void (await choose(pane, question, reply.label));
  await pane.shows(new RegExp(`^\\? ${question}`, 'm'));
  answer(pane, reply);
}

async function replyPlainly(pane: Pane, [question, reply]: Step): Promise<void> {
  const screen = await pane.shows(new RegExp(`^${question}.*\\]: *\\n*(?![\\s\\S])`, 'm'));
  const numbers = typeof reply === 'string' ? [] : [...screen.matchAll(new RegExp(`^(\\d): ${reply.label}\\b`, 'gm'))];
  pane.type(typeof reply === 'string' ? reply : (numbers.at(-1)?.[1] ?? ''));
  pane.press('Enter');
}

/** The keys that a user may read and write, as etcdctl finds with a copy of their kit. */
async function accessOf(t: ExecutionContext, dir: string, name: string): Promise<readonly string[]> {
  const folder = temporaryFolder(t);
  cpSync(join(dir, 'users', name), folder, { recursive: true });
  const allowed: string[] = [];
  for (const key of ['/shop/a', '/cart/a', '/billing/a', '/app/a'])
    for (const words of [
      ['get', key],
      ['put', key, '1'],
    ])
      if (await isAllowed({ kit: { folder, name } }, ...words)) allowed.push(`${words[0]} ${key}`);
  return allowed;
}

const useEtcd: Step = ['Start it now', { label: 'Use etcd' }];

const runs: readonly (readonly [engine: EngineName, isPlain: boolean, maxAnswers: number])[] = [
  ['included', false, 17],
  ['etcd', true, 19],
];

for (const [engine, isPlain, maxAnswers] of runs)
  requires('tmux', 'etcd', 'etcdctl').test(
    `a team and an auditor get their access from the wizard alone: ${engine}${isPlain ? ', with --plain' : ''}`,
    async (t) => {
      const folder = temporaryFolder(t);
      const dir = join(folder, 'quorate');
      checkAndStopAtEnd(t, dir);
      const options = `--port ${await freePort()}${isPlain ? ' --plain' : ''}`;
      const size = isPlain ? { columns: 200, rows: 200 } : { columns: 80, rows: 24 };
      const pane = openPane(t, `cd '${folder}'; '${process.execPath}' '${main}' init ${options}`, size);
      const steps: readonly Step[] = [
        ['Where will', { label: 'on this machine' }],
        ['How many members', '1'],
        ...(engine === 'etcd' ? [useEtcd] : []),
        ...teamSteps,
      ];
      t.true(steps.length <= maxAnswers);
      for (const step of steps) {
        await (isPlain ? replyPlainly : replyOnScreen)(pane, step);
        if (step === useEtcd) await confirmFlawedEtcd(pane);
      }
      const lastScreen = await pane.shows(/ended with 0/, 60_000);

      const printed = pane.history();
      const [result = ''] = /^(✔ )?demo is healthy.*/ms.exec(lastScreen.trimEnd()) ?? [];
      t.true(result.split('\n').flatMap((line) => line.match(/.{1,80}/g) ?? '').length < 24, lastScreen);
      t.regex(result, /Kits +quorate\/users\/NAME, for ann, bob, carol, auditor, root\n/);
      t.regex(result, /Connect as ann\n +\. quorate\/users\/ann\/ann\.env\n +etcdctl put \/shop\/hello world/);
      t.regex(result, /Next\n.*quorate invite NAME/s);
      t.is(/engine: etcd/.test(readFileSync(join(dir, 'quorate.yaml'), 'utf8')), engine === 'etcd');
      // In plain mode, nothing is erased.
      t.is(printed.includes('Key prefixes'), isPlain);
      t.deepEqual(readdirSync(join(dir, 'users')).sort(), ['ann', 'auditor', 'bob', 'carol', 'root']);
      for (const name of ['ann', 'bob', 'carol'])
        t.deepEqual(await accessOf(t, dir, name), [
          'get /shop/a',
          'put /shop/a',
          'get /cart/a',
          'put /cart/a',
          'get /billing/a',
        ]);
      t.deepEqual(await accessOf(t, dir, 'auditor'), ['get /shop/a', 'get /cart/a', 'get /billing/a', 'get /app/a']);
    },
  );
