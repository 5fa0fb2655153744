import test from 'ava';
import { commands } from '../../../../wizard/cli/catalogue/catalogue.js';
import { adviceTable } from '../../../../wizard/cli/suggestions/advice.js';
import { findCommand, flagsOf, isKnown, splitLine } from '../../../../wizard/cli/suggestions/line.js';
import { nouns, options, phrases, verbs } from '../../../../wizard/cli/suggestions/synonyms.js';
import { translate, translateWords } from '../../../../wizard/cli/suggestions/translate.js';
import { etcdctlFor } from '../../../support/etcdctl.js';
import { appliedCluster } from '../../../support/local-cluster.js';
import { requires } from '../../../support/required-tools.js';
import { parseOnly } from './parse.js';

function translated(typed: string): string {
  const { words, rest } = translate(splitLine(typed.split(' ')));
  return [...words, ...rest].join(' ');
}

test('command lines of other tools become valid ones with the same meaning', (t) => {
  const lines = {
    'put key value': 'kv put key value',
    'put users 3': 'kv put users 3',
    'get --prefix=true /a -w json': 'kv get --prefix /a --json',
    '--endpoints https://a:1 --cacert=c del k': 'kv del k --endpoints https://a:1 --cacert=c',
    '--write-out=table endpoint status --cluster': 'status',
    '--dir d user delete ann': 'user remove ann --dir d',
    'user grant-role ann r': 'user grant ann r',
    'create user ann --roles=r': 'user add ann --role=r',
    'describe user ann -ojson': 'user show ann --json',
    'describe users': 'user list',
    'list nodes -o wide': 'member list',
    'logs m1 --tail 5': 'logs m1 --lines 5',
    'apply -auto-approve -no-color': 'apply --live --yes --no-color',
    'certificate inspect a.crt --format json': 'cert show a.crt --json',
    'cert export ann --format pem -o ./out': 'cert export ann --format pem --out ./out',
    certs: 'cert list',
    'backup a.db': 'snapshot save a.db',
    'backup create a': 'snapshot save a',
    'cluster start': 'up --detach',
    'init --nodes 1': 'init --members 1',
  };
  for (const [typed, meant] of Object.entries(lines)) {
    t.is(translated(typed), meant);
    t.notThrows(() => parseOnly(meant.split(' ')), meant);
  }
});

test('what could mean something else does not run', (t) => {
  const lines = [
    'get users',
    'get pods',
    'watch status',
    'del role shop',
    'delete ann',
    'delete pod m1',
    'set quota-backend-bytes 1',
    'backup schedule',
    'create cluster prod',
    'member update m1',
    'ca rotate',
    'role grant-permission r read /key',
    'apply -auto-approve=false',
    'del k --prefix=false',
    'cert export ann -o yaml',
  ];
  for (const line of lines) t.throws(() => parseOnly(translated(line).split(' ')), undefined, line);
});

test('valid command lines are not changed', (t) => {
  for (const line of ['kv put k -- -json', 'kv get users', 'logs node', 'init nodes']) t.is(translated(line), line);
  for (const command of commands)
    for (const [flag, takesValue] of flagsOf(command)) {
      const line = `${command.name} ${flag}${takesValue ? ' -json' : ''}`;
      t.is(translated(line), line);
    }
});

test('every synonym is reached, and leads to a command, an option or advice', (t) => {
  for (const [typed, meant] of phrases) {
    if (meant === '') continue;
    // `user show` is a command, so only a synonym of `show` lists the users.
    const words = typed.replace(' show $', ' describe').replace(' $', '').split(' ');
    const more = typed.endsWith('$') ? [] : ['x'];
    t.deepEqual(translateWords([...words, ...more]), [...meant.split(' '), ...more], typed);
    t.true(isKnown(meant.split(' ')) || adviceTable.has(meant), meant);
  }
  for (const [typed, meant] of options) {
    const named = typed.startsWith('-') ? undefined : findCommand(typed.split(' '));
    const lines = commands.map(({ name }) => (named === undefined ? `${name} ${typed} ./x` : typed));
    t.true(
      lines.some((line) => translated(line) !== line && translated(line).includes(meant)),
      typed,
    );
  }
});

test('the translation of any three words ends', (t) => {
  const all = new Set([...nouns.keys(), ...verbs.keys(), ...[...phrases.keys()].flatMap((each) => each.split(' '))]);
  t.notThrows(() => {
    for (const first of all)
      for (const second of all) for (const third of ['user', 'cluster']) translateWords([first, second, third]);
  });
});

requires('etcdctl').test('synonyms change a running cluster', async (t) => {
  const cluster = await appliedCluster(t, { count: 1 });
  const etcdctl = etcdctlFor({ kit: { folder: cluster.at('users/root'), name: 'root' } });
  const run = async (line: string): Promise<void> => {
    const { code, stderr } = await cluster.run(line.split(' '));
    t.is(code, 0, stderr);
  };
  await run('start');
  await run('put /app/a b');
  t.is(await etcdctl('get', '/app/a'), '/app/a\nb\n');
  cluster.writePlan((text) => text.replace('prefix: /app/', 'prefix: /other/'));
  await run('apply -auto-approve');
  t.regex(await etcdctl('role', 'get', 'writer'), /\/other\//);

  t.is((await cluster.run(['user', 'revoke-role', 'app', 'writer'])).code, 0);
  t.notRegex(await etcdctl('user', 'get', 'app'), /writer/);
  t.notRegex((await cluster.run(['user', 'grant-role', 'app', 'writer'])).stderr, /has no role/);

  const [id = ''] = (await etcdctl('member', 'list')).split(',');
  const byId = await cluster.run(['member', 'remove', id, '--yes']);
  t.is(byId.code, 2);
  t.regex(byId.stderr, /not its name\nhint: quorate member remove m1 /);

  await run('stop m1');
  t.is(cluster.pid('m1'), undefined);
});
