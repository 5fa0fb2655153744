import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { temporaryFolder } from '../../../../support/folders.ts';
import { checkAndStopAtEnd } from '../../../../support/local-cluster.ts';
import { freePorts } from '../../../../support/ports.ts';
import { main } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { answer, choose, chooseToChange, openPane } from '../../../../support/tmux.ts';

const terminal = requires('tmux');

const command = (dir: string): string => `env -u NO_COLOR '${process.execPath}' '${main}' --dir '${dir}'`;

terminal.test(
  'a wrong answer is refused with the reason, and any answer can be changed before it counts',
  async (t) => {
    const server = createServer().listen(0, '127.0.0.1');
    t.teardown(() => server.close());
    await new Promise((resolve) => server.once('listening', resolve));
    const address = server.address();
    const port = typeof address === 'object' ? address?.port : undefined;
    const dir = join(temporaryFolder(t), 'quorate');
    checkAndStopAtEnd(t, dir);
    const pane = openPane(t, command(dir), { rows: 200 });

    await pane.shows(/Where will the cluster run/);
    pane.press('Enter');
    await pane.shows(/How many members/);
    answer(pane, '2');
    await pane.shows(/> "2" is not 1, 3, 5 or 7; 3 members tolerate one failure/);
    answer(pane, '1');

    await chooseToChange(pane, 'Cluster', 'Cluster name');
    await pane.shows(/\? Cluster name/);
    answer(pane, 'a/b');
    await pane.shows(/> "a\/b" /);
    answer(pane, 'trial');

    await chooseToChange(pane, 'Members', 'Member 1 of 1');
    await pane.shows(/\? Member 1 of 1/);
    answer(pane, 'm1');
    await pane.shows(/> "m1" is not a member's name and address/);
    answer(pane, 'm1 0.0.0.0');
    await pane.shows(/> 0\.0\.0\.0 /);
    answer(pane, `m1 127.0.0.1:${port}`);
    await pane.shows(
      new RegExp(`> 127\\.0\\.0\\.1 port ${port} is in use by node \\(pid \\d+\\); choose another port`),
    );
    const [clientPort, peerPort] = await freePorts(2);
    answer(pane, `m1 [::1]:${clientPort},${peerPort}`);

    await chooseToChange(pane, 'Users', 'app', 'Names');
    await pane.shows(/\? Names of the users/);
    answer(pane, '../x');
    await pane.shows(/> "\.\.\/x" /);
    answer(pane, 'm1');
    await pane.shows(/> m1 is /);
    answer(pane, 'ada');

    await chooseToChange(pane, 'Users', 'ada', 'Password');
    await pane.shows(/\? Allow signing in with a password/);
    answer(pane, 'y');
    await pane.shows(/\? Password of ada/);
    answer(pane, 'x'.repeat(73));
    await pane.shows(/> the password has 73 bytes, at most 72/);
    answer(pane, 'correct horse');

    await choose(pane, 'Start it now', 'Add users');
    await pane.shows(/\? Names of the users/);
    answer(pane, 'ADA');
    await pane.shows(/> "ADA" is already /);
    answer(pane, 'bob');
    await choose(pane, 'What may bob do', 'what an existing role');
    await choose(pane, 'Which role', 'ada-writer');
    await pane.shows(/\? End date/);
    answer(pane, '2099-01-31');
    await pane.shows(/\? Names of more users/);
    pane.press('Enter');

    const screen = await pane.shows(
      /bob: readwrite prefix \/ada\/ \(role ada-writer\), until 2099-01-31[\s\S]*⏎ select\s*$/,
    );
    t.false(screen.includes('correct horse'));
    t.false(existsSync(dir));
    pane.press('Enter');
    await pane.shows(/ended with 0/);
    t.is(readFileSync(join(dir, 'users/ada/ada.password'), 'utf8'), 'correct horse\n');
    t.regex(
      readFileSync(join(dir, 'quorate.yaml'), 'utf8'),
      new RegExp(`name: trial[^]*- { name: m1, host: "?::1"?, clientPort: ${clientPort}, peerPort: ${peerPort} }`),
    );
  },
);

terminal.test('Ctrl-C at a question ends the wizard with 130, and nothing was written', async (t) => {
  const dir = join(temporaryFolder(t), 'quorate');
  const pane = openPane(t, command(dir));
  await pane.shows(/Where will the cluster run/);
  pane.press('C-c');
  await pane.shows(/cancelled: nothing was written\s+hint: quorate init --dir \S+ asks again\s+ended with 130/);
  t.false(existsSync(dir));
});

terminal.test('declining the plan exits with 130, and writes nothing', async (t) => {
  const folder = temporaryFolder(t);
  const dir = join(folder, 'quorate');
  const answers = join(folder, 'answers.yaml');
  writeFileSync(
    answers,
    'version: 1\ncluster: { name: demo, run: systemd }\nmembers: [{ name: m1, host: 10.0.0.1 }]\n',
  );
  const pane = openPane(t, `${command(dir)} init --answers '${answers}'`);
  await pane.shows(/Passphrase for the CA key/);
  pane.press('Enter');
  await pane.shows(/\? Create it in/);
  pane.press('n', 'Enter');
  await pane.shows(/nothing was written\s+hint: quorate init --dir .* asks again\s+ended with 130/);
  t.false(existsSync(dir));
});

for (const [title, wrap, colors] of [
  ['in a terminal', (line: string) => line, true],
  ['with --no-color', (line: string) => `${line} --no-color`, false],
  ['with NO_COLOR', (line: string) => line.replace('env -u NO_COLOR', 'env NO_COLOR=1'), false],
  ['when stdout is no terminal', (line: string) => `{ ${line} | cat; }`, false],
] as const) {
  terminal.test(`${title} errors and prompts are ${colors ? 'coloured' : 'plain'}`, async (t) => {
    const failing = openPane(t, wrap(`${command('/nonexistent')} plan`));
    await failing.shows(/error: there is no plan[\s\S]*ended with/);
    t.is(failing.colored().includes('\u001b['), colors);
    const asking = openPane(t, wrap(`${command('/nonexistent')} init`));
    await asking.shows(/Where will the cluster run/);
    t.is(asking.colored().includes('\u001b['), colors);
  });
}
