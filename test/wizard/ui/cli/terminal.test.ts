import { PassThrough } from 'node:stream';
import test from 'ava';
import { Terminal } from '../../../../wizard/ui/cli/terminal.ts';

const rows = [
  ['MEMBER', 'TERM', 'STATE', ''],
  ['m1', '2', 'follower', ''],
];
const whole = 'MEMBER  TERM  STATE\nm1      2     follower\n';

function printed(stream: { isTTY: boolean; columns: number }): string {
  const stdout = Object.assign(new PassThrough(), stream);
  const options = { stdout, stderr: stdout, stdin: process.stdin, colors: false, plain: true };
  new Terminal(options as unknown as ConstructorParameters<typeof Terminal>[0]).table(rows, ['TERM']);
  return String(stdout.read(stdout.readableLength));
}

test('a table omits its optional columns only on a terminal that is too narrow', (t) => {
  t.is(printed({ isTTY: true, columns: 21 }), 'MEMBER  STATE\nm1      follower\n');
  t.is(printed({ isTTY: true, columns: 22 }), whole);
  t.is(printed({ isTTY: false, columns: 21 }), whole);
});

test('a terminal and a pipe get the result, the warnings and three next steps; --verbose adds the rest', (t) => {
  const output = (isTTY: boolean, verbose = false): string => {
    const stdout = Object.assign(new PassThrough(), { isTTY, columns: 80 });
    const options = { stdout, stderr: stdout, stdin: process.stdin, colors: false, plain: false };
    const terminal = Object.assign(new Terminal(options as unknown as ConstructorParameters<typeof Terminal>[0]), {
      verbose,
    });
    terminal.done('done');
    terminal.detail('detail');
    terminal.next('a', 'quorate up');
    for (const step of ['b', 'c', 'd']) terminal.next(step);
    terminal.warn('late');
    terminal.showNextSteps();
    return String(stdout.read(stdout.readableLength));
  };
  t.is(output(true), '✔ done\nwarning: late\n\nNext\n  - a:\n      quorate up\n  - b\n  - c\n');
  t.regex(output(true, true), /detail.*- d\n$/s);
  t.is(output(false), 'done\nwarning: late\n\nNext\n  - a: quorate up\n  - b\n  - c\n');
});

test('a terminal that is not redrawn gets a progress line every few seconds, and a pipe gets none', (t) => {
  let elapsed = 0;
  performance.now = () => elapsed;
  t.teardown(() => Reflect.deleteProperty(performance, 'now'));
  const output = (isTTY: boolean): string => {
    const stdout = Object.assign(new PassThrough(), { isTTY, columns: 80 });
    const options = { stdout, stderr: stdout, stdin: process.stdin, colors: false, plain: true };
    const terminal = new Terminal(options as unknown as ConstructorParameters<typeof Terminal>[0]);
    terminal.progress('[0/2] folder');
    elapsed += 6_000;
    terminal.progress('[1/2] key');
    return String(stdout.read() ?? '');
  };
  t.is(output(true), '[1/2] key\n');
  t.is(output(false), '');
});

test('paths in results are relative to the working directory only on a terminal', (t) => {
  const shown = (isTTY: boolean, path: string): string => {
    const options = { stdout: { isTTY }, stderr: { isTTY } };
    return new Terminal(options as ConstructorParameters<typeof Terminal>[0]).resultPath(path);
  };
  const here = process.cwd();
  t.is(shown(true, `${here}/quorate/users`), 'quorate/users');
  t.is(shown(true, `${here}/-a`), './-a');
  t.is(shown(true, `${here}2/quorate`), `${here}2/quorate`);
  t.is(shown(false, `${here}/quorate`), `${here}/quorate`);
});
