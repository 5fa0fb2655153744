import test from 'ava';
import { spellings } from '../../../../../wizard/ui/cli/catalogue/aliases.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { runHere } from '../../../../support/quorate.ts';
import { parseOnly } from './parse.ts';

const corrections = {
  'usr add ann --rol r --untl=3d': 'user add ann --role r --until=3d',
  'delete user ann': 'user remove ann',
  'list users -json': 'user list --json',
  'get /app/ --prefix=true': 'kv get /app/ --prefix',
  'up -detach': 'up --detach',
  '--json status': 'status --json',
  '--yes status': 'status --yes',
  '--endpoints https://a:1 --user root:hush get k': 'kv get k --endpoints https://a:1 --user root',
  'apply --cert-days 90 --log-level=warn -yes':
    'apply --set pki.certDays=90 --set cluster.settings.log-level=warn --yes',
  'init --ssh-user ann db1 --log-level warn --dry-rn': 'init --set cluster.ssh.user=ann db1 --log-level warn --dry-run',
};

for (const [typed, meant] of Object.entries(corrections))
  test(`a command line with one reading is corrected, and not run: ${typed}`, async (t) => {
    const dir = temporaryFolder(t);
    const { code, stdout, stderr } = await runHere([...typed.split(' '), '--dir', dir]);
    t.deepEqual([code, stdout], [64, '']);
    const [error = '', ...hints] = stderr.trimEnd().split('\n');
    t.regex(error, /^error: /);
    t.deepEqual(
      hints.map((hint) => hint.replace(` --dir ${dir}`, '')),
      [`hint: did you mean: quorate ${meant}`],
    );
    t.notThrows(() => parseOnly(meant.replace(' --log-level warn', '').split(' ')));
  });

const refusals = {
  'usr add --rol r --colour': /^error: .*"usr add"; .*'--rol'; .*'--colour'\n/,
  'plan --jsn extra -o yaml --base':
    /^error: .*'--jsn'; -o .* json or table; .*'--base <file>' argument missing; too many/,
  'user remove --quickly ann': /^error: unknown option '--quickly'\n/,
  'remove m1': /did you mean quorate user remove or quorate role remove or quorate member remove\?/,
  'deploy --log-level warn': /: quorate apply --set cluster.settings.log-level=warn\n/,
  'user add ann --pasword hush': /--password takes no value/,
  'user add ann --pasword=hush': /unknown option '--pasword'/,
  'apply -auto-approve=false': /--auto-approve takes no value/,
  // With two arguments, `kv del` deletes a range.
  'del key mykey': /\nhint: to delete a key: quorate kv del KEY\n$/,
  'kv delete a b': /\nhint: the commands of kv are/,
  'user remve ann': /\nhint: the commands of user are/,
  '--files-only db1': /there is no command "db1"/,
  'help xyzzy': /there is no command "xyzzy"/,
};

for (const [typed, expected] of Object.entries(refusals))
  test(`one error names all mistakes, and guesses no command line: ${typed}`, async (t) => {
    const { code, stdout, stderr } = await runHere(typed.split(' '));
    t.deepEqual([code, stdout], [64, '']);
    t.regex(stderr, expected);
    t.is(stderr.match(/^error:/gm)?.length, 1);
    t.notRegex(stderr, /did you mean:|hush/);
  });

test('every spelling of a command reaches that command', async (t) => {
  for (const { command, words } of spellings.filter((each) => each.words.join(' ') !== each.command.name)) {
    const { code, stdout } = await runHere([...words, '--help']);
    t.is(code, 0);
    t.true(stdout.replace(/\s+/g, ' ').includes(command.summary), words.join(' '));
  }
});

test('an alias of an option sets that option', (t) => {
  const values = {
    'init --client-port 12379 --nodes=5': { port: '12379', members: '5' },
    'user add ann --rw /a/ /b/ --readwrite /c/ --expires 3d': { readwrite: ['/a/', '/b/', '/c/'], until: '3d' },
    'user grant ann --rw /a/ --expires 3d': { readwrite: ['/a/'], until: '3d' },
    'role add shop --rw /a/': { readwrite: ['/a/'] },
    'invite ann --rw /a/': { readwrite: ['/a/'] },
    'logs m1 -n 5': { lines: '5' },
    'logs -n5': { lines: '5' },
    'logs --lines 1 --tail 5': { lines: '5' },
  };
  for (const [typed, expected] of Object.entries(values)) t.like(parseOnly(typed.split(' ')), expected, typed);
  for (const typed of ['invite ann --expires 1h', 'user list --expires 3d', 'kv get a --rw b'])
    t.throws(() => parseOnly(typed.split(' ')), { message: /unknown option/ }, typed);
});
