import { globSync, readFileSync } from 'node:fs';
import test from 'ava';
import { guidePages } from '../support/guide.ts';
import { codeBlocks } from '../support/markdown.ts';
import { type Exchange, parseTranscript, readTranscript, transcriptPaths, withoutVariation } from './transcript.ts';

const exchanges = transcriptPaths.flatMap(readTranscript);

/** `…` stands for any text, including whole lines. */
function isExcerpt(example: Exchange, real: Exchange): boolean {
  const parts = withoutVariation(example.output).split(/\s*…\s*/);
  const pattern = parts.map((part) => part.replace(/[^\w\s]/g, (sign) => `\\u{${sign.codePointAt(0)?.toString(16)}}`));
  const matches = new RegExp(`^${pattern.join('.*')}$`, 'su').test(withoutVariation(real.output));
  return example.command === real.command && matches;
}

for (const page of ['README.md', ...guidePages, ...globSync('docs/how-to/*.md')]) {
  const examples = codeBlocks(readFileSync(page, 'utf8'), 'console').flatMap(parseTranscript);
  if (examples.length > 0)
    test(`the examples of ${page} are real output`, (t) => {
      t.deepEqual(
        examples.filter((example) => !exchanges.some((real) => isExcerpt(example, real))),
        [],
      );
    });
}

const maxLines = {
  'user grant': 3,
  'user revoke': 3,
  'user remove': 3,
  'snapshot save': 3,
  'user add': 8,
  'snapshot restore': 10,
};

for (const [words, limit] of Object.entries(maxLines))
  test(`without warnings, ${words} prints at most ${limit} lines`, (t) => {
    const outputs = exchanges.filter(({ command }) => command.startsWith(`quorate ${words}`));
    const lengths = outputs.map(({ output }) => output.split('\n').filter((line) => !/^warning:/.test(line)).length);
    t.true(lengths.length > 0 && Math.max(...lengths) <= limit, `${lengths.join(', ')} lines`);
  });
