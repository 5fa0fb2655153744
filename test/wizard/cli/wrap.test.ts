import { execFileSync } from 'node:child_process';
import test from 'ava';
import { wrapAdvice, wrapCommand, wrapText } from '../../../wizard/cli/wrap.js';

test('long lines break at spaces, and paint takes no room', (t) => {
  t.is(wrapText('one two three\nfour', 8), 'one two\nthree\nfour');
  t.is(wrapText('  one two three', 9), '  one two\n  three');
  t.is(wrapText('\u001b[31merror:\u001b[39m it', 9), '\u001b[31merror:\u001b[39m it');
  t.is(wrapText('a incomprehensible b', 8), 'a\nincomprehensible\nb');
});

test('a command that is advised is not broken', (t) => {
  t.is(
    wrapAdvice('hint: first stop the members: quorate down; mv /srv/a /srv/b', 20),
    'hint: first stop the\nmembers:\nquorate down; mv /srv/a /srv/b',
  );
  t.is(wrapAdvice('hint: quorate up --detach', 80), 'hint: quorate up --detach');
  t.is(
    wrapAdvice('\u001b[36mhint:\u001b[39m quorate up --dir /srv/a', 20),
    '\u001b[36mhint:\u001b[39m\nquorate up --dir /srv/a',
  );
  t.is(wrapAdvice('hint: quorate init asks again', 20), 'hint: quorate init\nasks again');
});

test('a command on several lines is the same one to a shell', (t) => {
  const line = `printf '%s\\n' one 'two three four' "five six" seven`;
  const wrapped = wrapCommand(line, 24, '    ');
  t.true(wrapped.split('\n').length > 2);
  const output = (command: string) => execFileSync('sh', ['-c', command], { encoding: 'utf8' });
  t.is(output(wrapped), output(line));
});
