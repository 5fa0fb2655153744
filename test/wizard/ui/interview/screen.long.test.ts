import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '../../../support/folders.ts';
import { main } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { answer, choose, chooseToChange, openPane } from '../../../support/tmux.ts';

const numbered = (count: number, nameOf: (number: number) => string): string =>
  Array.from({ length: count }, (_, at) => nameOf(at + 1)).join(' ');

// These answers wrap: between words, within a word, and with characters that take two columns.
const manyNames = numbered(25, (number) => `person${number}`);
const longPrefixes = `/${'x'.repeat(170)}/ /${'店'.repeat(70)}/`;

for (const [columns, rows] of [
  [80, 24],
  [120, 40],
] as const)
  requires('tmux').test(
    `at ${columns}x${rows}, the screen and its scrollback show only the answers that hold`,
    async (t) => {
      const dir = join(temporaryFolder(t), 'quorate');
      const pane = openPane(t, `seq 1001 1050; '${process.execPath}' '${main}' --dir '${dir}'`, { columns, rows });
      const asks = (question: string): Promise<string> => pane.shows(new RegExp(`^\\? ${question}`, 'm'));
      const ticked = (): readonly string[] => pane.history().match(/^✔ [^?:]*/gm) ?? [];
      const reply = async (question: string, text: string): Promise<void> => {
        await asks(question);
        answer(pane, text);
      };
      const goBack = async (from: string, to: string): Promise<void> => {
        await asks(from);
        pane.press('Escape');
        await asks(to);
        t.deepEqual(ticked(), [...new Set(ticked())], pane.history());
        t.false(
          ticked().some((line) => line.startsWith(`✔ ${to}`)),
          pane.history(),
        );
      };

      await choose(pane, 'Where will', 'something else');
      await choose(pane, 'Which of these', 'in a Kubernetes');
      await goBack('Engine', 'Where will');
      await choose(pane, 'Where will', 'on this machine');
      await reply('How many members', '7');
      await chooseToChange(pane, 'Members', 'How many members');
      await reply('How many members', '3');
      await choose(pane, 'Start it now', 'Add users');
      for (const isLast of [false, true]) {
        await reply('Names of the users', manyNames);
        await choose(pane, 'What may they do', 'read a prefix');
        await reply('Key prefixes', longPrefixes);
        await choose(pane, 'Another permission', 'no');
        await reply('Name of their role', 'team');
        if (isLast) break;
        const questions = ['End date', 'Name of their role', 'Another permission', 'Key prefixes', 'What may they do'];
        for (const [at, question] of questions.entries())
          await goBack(question, questions[at + 1] ?? 'Names of the users');
      }
      await reply('End date', '');
      await reply('Names of more users', '');
      await chooseToChange(pane, 'Users', 'person1', 'Permissions');
      await choose(pane, 'What may they do', 'read everything');
      await choose(pane, 'Another permission', 'no');
      await chooseToChange(pane, 'Cluster', 'Cluster name');
      await goBack('Cluster name', 'Which of these');
      await choose(pane, 'Which of these', 'Cluster name');
      await reply('Cluster name', 'shop');
      await pane.shows(/Cluster +shop[\s\S]*\? Start it now/);
      pane.press('C-c');
      await pane.shows(/nothing was written[\s\S]*ended with 130/);

      const history = pane.history();
      t.deepEqual(ticked(), [], history);
      t.is(history.match(/^ +Cluster /gm)?.length, 1, history);
      t.notRegex(history, /xxx|店|demo/);
      t.true(
        history.startsWith(
          `${numbered(50, (number) => String(1000 + number)).replaceAll(' ', '\n')}\n\nQuorate sets up`,
        ),
        history,
      );
      t.false(existsSync(dir));
    },
  );
