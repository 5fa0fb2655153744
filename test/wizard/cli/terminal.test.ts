import { PassThrough } from 'node:stream';
import test from 'ava';
import { Terminal } from '../../../wizard/cli/terminal.js';

const rows = [
  ['MEMBER', 'TERM', 'STATE', ''],
  ['m1', '2', 'follower', ''],
];
const whole = 'MEMBER  TERM  STATE\nm1      2     follower\n';

function printed(stream: { isTTY: boolean; columns: number }): string {
  const stdout = Object.assign(new PassThrough(), stream);
  const options = { stdout, stderr: stdout, stdin: process.stdin, colors: false, plain: true };
  new Terminal(options as unknown as ConstructorParameters<typeof Terminal>[0]).table(rows, ['TERM']);
  return String(stdout.read());
}

test('a table omits its optional columns only on a terminal that is too narrow', (t) => {
  t.is(printed({ isTTY: true, columns: 21 }), 'MEMBER  STATE\nm1      follower\n');
  t.is(printed({ isTTY: true, columns: 22 }), whole);
  t.is(printed({ isTTY: false, columns: 21 }), whole);
});
