import { execFileSync } from 'node:child_process';
import test from 'ava';
import { layOutMessage, shortenTimes } from '../../../../wizard/ui/cli/layout.ts';
import { wrapCommand, wrapText } from '../../../../wizard/ui/cli/wrap.ts';

test('long lines break at spaces, and colour codes have no width', (t) => {
  t.is(wrapText('one two three\nfour', 8), 'one two\nthree\nfour');
  t.is(wrapText('  one two three', 9), '  one two\n  three');
  t.is(wrapText('\u001b[31merror:\u001b[39m it', 9), '\u001b[31merror:\u001b[39m it');
  t.is(wrapText('a incomprehensible b', 8), 'a\nincomprehensible\nb');
});

const page = { columns: 20, paint: (_: unknown, text: string) => text };

test('a command at the end of a message is set apart, and not broken', (t) => {
  t.is(
    layOutMessage('hint: first stop the members: quorate down; mv /srv/a /srv/b', page),
    'hint: first stop the\nmembers:\n  quorate down; mv /srv/a /srv/b',
  );
  t.is(layOutMessage('to do: quorate cert renew', page), 'to do:\n  quorate cert renew');
  for (const line of ['hint: quorate up --detach', '\u001b[36mhint:\u001b[39m quorate up --dir /srv/a'])
    t.is(layOutMessage(line, page), line);
  t.is(layOutMessage('hint: quorate init asks again', page), 'hint: quorate init\nasks again');
});

test('a command within a sentence is not separated from its --dir', (t) => {
  for (const command of [
    'quorate cert renew --dir prod',
    "npx quorate up --dir 'a b'",
    'npm start -- up --dir a',
    '/a/.bin/quorate up --dir a',
  ])
    t.is(layOutMessage(`run ${command}, then  wait`, page), `run\n${command},\nthen  wait`);
});

test("another program's command gets no line break", (t) => {
  for (const command of [
    "env -u ETCDCTL_USER ETCDCTL_ENDPOINTS='https://a:2379' etcdctl auth disable",
    'openssl x509 -in server.crt -noout -text',
    'etcdctl member update 1a --peer-urls=https://a:2380',
    'journalctl --unit=quorate-portal --lines 20',
  ])
    t.is(layOutMessage(`to undo it: ${command}`, page), `to undo it:\n${command}`);
});

test('times are shown to the minute, except where they are copied', (t) => {
  t.is(shortenTimes('until 2030-01-02T03:04:05.678Z.'), 'until 2030-01-02 03:04 UTC.');
  for (const text of ['--until 2030-01-02T03:04:05Z', 'backups/2030-01-02T03:04:05Z', '2030-01-02T03:04:05Z.db'])
    t.is(shortenTimes(text), text);
});

test('a command on several lines is the same one to a shell', (t) => {
  const line = `printf '%s\\n' one 'two three four' "five six" seven`;
  const wrapped = wrapCommand(line, 24, '    ');
  t.true(wrapped.split('\n').length > 2);
  const output = (command: string) => execFileSync('sh', ['-c', command], { encoding: 'utf8' });
  t.is(output(wrapped), output(line));
});
