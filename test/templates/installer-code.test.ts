// The host scripts are assembled from parts. Each has to get the parts that it calls, and an installer no others.

import test from 'ava';
import { type HostScript, hostScript } from '#templates';

const definition = /^(\w+)\(\) \{(?:[^\n]*\}$|\n.*?^\}$)/gms;

const codeOf = (name: HostScript): string => hostScript(name).replace(/^ *#.*\n/gm, '');

const functionsOf = (code: string): ReadonlyMap<string, string> =>
  new Map([...code.matchAll(definition)].map(([body, name = '']) => [name, body]));

const wordsOf = (code: string): readonly string[] => code.match(/(?<![\w$-])\w+(?![\w=-])/g) ?? [];

/** The actions that installer.sh requests of its host script. */
const actions = [...codeOf('installer').matchAll(/\b(?:host|send) (\w+)/g)].map(([, name = '']) => name);

/** The names that the script's top level or the actions lead to. The functions that dispatch actions name them all. */
function reachableIn(code: string): ReadonlySet<string> {
  const functions = functionsOf(code);
  const found = new Set([...wordsOf(code.replace(definition, '')), ...actions]);
  for (const name of found) {
    const body = functions.get(name) ?? '';
    const calls = /^run_\w*action$/.test(name) ? body.replace(/^ *[\w| ]+\)/gm, '') : body;
    for (const word of wordsOf(calls)) found.add(word);
  }
  return found;
}

for (const script of ['installer', 'systemd-installer', 'static-pod-installer'] as const)
  test(`an installer calls every function of ${script}.sh`, (t) => {
    const code = codeOf(script);
    const reachable = reachableIn(code);
    const unused = [...functionsOf(code).keys()].filter((name) => !reachable.has(name));
    t.deepEqual(unused, []);
  });

for (const [script, other] of [
  ['systemd', 'systemd-installer'],
  ['systemd-installer', 'systemd'],
] as const)
  test(`${script}.sh calls no function that only ${other}.sh has`, (t) => {
    const own = functionsOf(codeOf(script));
    const others = functionsOf(codeOf(other));
    const missing = wordsOf(codeOf(script)).filter((word) => others.has(word) && !own.has(word));
    t.deepEqual(missing, []);
  });
