import { Writable } from 'node:stream';
import test from 'ava';
import { type CommandResult, printResult, withEarlyJson } from '../../../../wizard/ui/cli/result.ts';
import { Terminal } from '../../../../wizard/ui/cli/terminal.ts';

/** Returns a terminal that collects stdout and stderr in one list. */
function recordingTerminal() {
  const printed: string[] = [];
  const stream = new Writable({
    write(chunk, _, done) {
      printed.push(String(chunk).trimEnd());
      done();
    },
  }) as NodeJS.WriteStream;
  const terminal = new Terminal({ stdout: stream, stderr: stream, stdin: process.stdin, colors: false, plain: true });
  return { terminal, printed };
}

const failure = new Error('the host is down');

for (const [format, given, first] of [
  ['text', {}, 'text'],
  ['JSON', { json: true }, '[]'],
] as const)
  test(`a result is printed as ${format} before the command asks or fails`, async (t) => {
    const { terminal, printed } = recordingTerminal();
    const result: CommandResult = {
      json: async () => [],
      text: () => terminal.result('text'),
      summary: { headline: 'headline' },
      footer: ['footer'],
      afterwards: () => terminal.say('question'),
      failure,
    };
    await t.throwsAsync(printResult(terminal, given, result), { is: failure });
    t.deepEqual(printed, [first, 'headline', 'footer', 'question']);
  });

for (const [when, expected] of [
  ['before', []],
  ['after', ['[]']],
] as const)
  test(`a command that fails ${when} its JSON is known prints ${expected.length === 0 ? 'none' : 'it'}`, async (t) => {
    const { terminal, printed } = recordingTerminal();
    const result = await withEarlyJson(async (setJson) => {
      if (when === 'after') setJson([]);
      throw failure;
    });
    await t.throwsAsync(printResult(terminal, { json: true }, result), { is: failure });
    t.deepEqual(printed, [...expected]);
  });
