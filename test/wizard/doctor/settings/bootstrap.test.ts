import test from 'ava';
import { examine } from './examine.ts';

const list = (first: string, second: string): string =>
  `--initial-cluster=e1=${first}://10.0.0.1:2380,e2=${second}://10.0.0.2:2380`;
const same = list('https', 'https');
const reversed = '--initial-cluster=e2=https://10.0.0.2:2380,e1=https://10.0.0.1:2380';
const alone = '--initial-cluster=e1=https://10.0.0.1:2380';

/** The flags of the members in two units, and what they disagree on. */
const pairs = [
  ['the same list in another order', `--name=e1 ${same}`, `--name=e2 ${reversed}`, /^$/],
  [
    'each other at http',
    `--name=e1 ${list('https', 'http')}`,
    `--name=e2 ${list('http', 'https')}`,
    /^e2 and e1 disagree on --initial-cluster: only e2 has e1=http:\S+; only e1 has e1=https:\S+$/,
  ],
  ['another port', `--name=e1 ${same}`, `--name=e2 ${same.replace('2380', '2379')}`, /only e2 has e1=\S+:2379;/],
  ['a missing member', `--name=e1 ${alone}`, `--name=e2 ${same}`, /: only e2 has e2=https:\S+$/],
  ['another token', `--name=e1 ${same}`, `--name=e2 ${same} --initial-cluster-token=b`, /--initial-cluster-token$/],
  ['a member that joins', `--name=e1 ${alone}`, `--name=e2 ${same} --initial-cluster-state=existing`, /^$/],
  ['two clusters', `--name=e1 ${same}`, `--name=e2 ${same.replaceAll('2380', '2382')}`, /^$/],
  ['two versions of one member', `--name=e1 ${same}`, `--name=e1 ${list('http', 'http')}`, /^$/],
  ['a template', `--name=e1 ${same}`, `--name=e2 ${same.replace('10.0.0.1', '{{ first }}')}`, /^$/],
] as const;

for (const [title, first, second, expected] of pairs)
  test(`doctor compares the initial cluster of two units: ${title}`, async (t) => {
    const unit = (flags: string): string => `[Service]\nExecStart=/usr/bin/etcd ${flags}\n`;
    const files = { 'e1.service': unit(first), 'e2.service': unit(second) };
    const { found, members } = await examine(t, files, { given: Object.keys(files) });
    t.is(members.length, 2);
    const errors = found.filter(({ code, severity }) => code === 'members-disagree' && severity === 'error');
    t.regex(errors.map(({ what }) => what).join('\n'), expected);
  });
