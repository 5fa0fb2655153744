import test from 'ava';
import { sendKitsHint } from '../../../../wizard/ui/cli/commands/kit-notes.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';

const users = Array.from({ length: 25 }, (_, at) => ({ name: `u${at}` }));

test('the result of init names only the first kits', async (t) => {
  const added = users.flatMap(({ name }) => ['--set', `access.users[${name}]={ roles: [app-writer] }`]);
  const { stderr } = await runHere(['init', '10.0.0.1', '--files-only', ...added, '--dir', temporaryFolder(t)]);
  t.regex(stderr, /Kits .*users\/NAME, for app, u0, u1, u2, u3, u4 and 21 more\n/);
  t.notRegex(stderr, /u24/);
});

test('the users who need new kits are listed up to a limit', (t) => {
  t.regex(sendKitsHint(users).join(), /u19 and 5 more$/);
});
