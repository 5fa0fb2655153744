// Checks the commands that the sources suggest, including those in messages that no other test reaches.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Argument, type Expression, type KeyValueProperty, parseSync, type TemplateElement } from '@swc/core';
import test from 'ava';
import { commands } from '../../../../wizard/ui/cli/catalogue/catalogue.ts';
import { globalOptions } from '../../../../wizard/ui/cli/command.ts';

const commandsWithoutDir = ['serve', 'join', 'program', 'completion', 'version', 'user request'];

/** Help texts, and what is read by users of a kit, in the portal, or on a member's host. */
const filesWithoutDir = [
  /\/cli\/(catalogue\/\w+|command|help)\.ts$/,
  /\/portal\/(server|client|enrolment)\/|\/portal\/files\.ts$/,
  /\/(try-kit|kit-archive|kit-folder|user\/(kit|export))\.ts$/,
  /\/on-host[/.]/,
  /\/doctor\/settings\//,
];

const textsWithoutDir = [
  // For another person, machine or cluster.
  /user renew \.|then runs: quorate user kit/,
  /on the machine with DIR|to the machine with that folder|who has DIR|member's host|shows its results/,
  /in the folder that has it|with its --dir|to a new cluster: etcdctl/,
  /--help|--endpoints|with the same options|without a plan: /,
  /^create certificates with|proxy-client HOST/,
  // They mention a command without suggesting it.
  /\b(by|the|until|without|only|next|of|if|where|running) quorate |for quorate (pull|user approve)/,
  /quorate upkeep(:| has )|quorate deploy (installs them later|does not manage)|members; quorate init/,
  /recovers a cluster that has lost/,
  // Stored in files.
  /replaces this CA and every key|^Installers were written|^# Edits take effect/,
];

/** Names in certificates and in the ledger. */
const storedNames = ['store-connection.ts: quorate portal', 'sharing/revocations.ts: quorate pull'];

type SyntaxNode = Expression | KeyValueProperty | TemplateElement;

interface Found {
  readonly file: string;
  readonly node: SyntaxNode;
  readonly isInFunction: boolean;
}

function nodesOf(file: string): Found[] {
  const source = readFileSync(file, 'utf8');
  if (!/quorate |--dir|[cC]ommand(On)?[(:]/.test(source)) return [];
  const found: Found[] = [];
  const visit = (value: unknown, isInFunction: boolean): void => {
    if (typeof value !== 'object' || value === null) return;
    if ('type' in value) found.push({ file, node: value as SyntaxNode, isInFunction });
    for (const child of Object.values(value)) visit(child, isInFunction || 'params' in value);
  };
  visit(parseSync(source, { syntax: 'typescript' }), false);
  return found;
}

const nodes = ['wizard', 'pki']
  .flatMap((folder) => readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)))
  .filter((file) => file.endsWith('.ts'))
  .flatMap(nodesOf);

const calleeOf = (node: SyntaxNode): string =>
  node.type === 'CallExpression' && node.callee.type === 'Identifier' ? node.callee.value : '';

/** Stands for a value that is only known at run time. */
const variable = 'VALUE';

const lineOf = (words: readonly (Argument | undefined)[]): string =>
  words.map((word) => (word?.expression.type === 'StringLiteral' ? word.expression.value : variable)).join(' ');

/** The arguments in a call of the renderer, or in a `NextStep`. */
function suggestedLine(node: SyntaxNode): string | undefined {
  if (node.type === 'CallExpression') {
    const first = node.arguments[0]?.expression;
    if (calleeOf(node) === 'command') return lineOf(node.arguments);
    if (calleeOf(node) === 'commandOn') return lineOf(node.arguments.slice(1));
    if (/^(render|fix)Command$/.test(calleeOf(node)) && first?.type === 'ArrayExpression')
      return lineOf(first.elements);
  }
  const isStep = node.type === 'KeyValueProperty' && node.key.type === 'Identifier' && node.key.value === 'command';
  return isStep && node.value.type === 'ArrayExpression' ? lineOf(node.value.elements) : undefined;
}

const longestFirst = commands.toSorted((a, b) => b.name.length - a.name.length);

function isInCatalogue(line: string): boolean {
  const command = longestFirst.find(({ name }) => `${line} `.startsWith(`${name} `));
  if (command === undefined || command.kind === 'passed') return false;
  const options = Object.keys({ ...globalOptions, ...command.options, '--yes': '' });
  const words = line.split(' ');
  return words.every((word, at) => {
    if (!word.startsWith('-')) return true;
    const option = options.find((flags) => flags.split(/,? /).includes(word));
    // Without its value, an option would take `--dir` for it.
    return option !== undefined && (!option.includes('<') || at < words.length - 1);
  });
}

test('commands on DIR are suggested through the renderer', (t) => {
  const names = commands.map(({ name }) => name).filter((name) => !commandsWithoutDir.includes(name));
  const suggestion = new RegExp(`(?<![\\w/-])quorate (${names.join('|')})\\b`);
  const unrendered = nodes.flatMap(({ file, node }) => {
    const text = node.type === 'StringLiteral' ? node.value : node.type === 'TemplateElement' ? node.raw : '';
    if (!suggestion.test(text)) return [];
    const place = `${file}: ${text}`;
    const isExempt =
      filesWithoutDir.some((pattern) => pattern.test(file)) ||
      textsWithoutDir.some((pattern) => pattern.test(text)) ||
      storedNames.some((name) => place.endsWith(name));
    return isExempt ? [] : [place];
  });
  t.deepEqual(unrendered, [], 'use command() of wizard/util/errors/hints.ts');
});

test('suggested commands and their options exist', (t) => {
  const suggested = nodes.flatMap(({ file, node }) => {
    const line = suggestedLine(node);
    // An engine's `command` is the program of its members.
    return line === undefined || line.startsWith(variable) || ['etcd', 'quorate serve'].includes(line)
      ? []
      : [{ file, line }];
  });
  t.true(suggested.length > 200);
  t.deepEqual(
    suggested.filter(({ line }) => !isInCatalogue(line)),
    [],
  );
});

test('no command is rendered while its module loads', (t) => {
  const renderers = ['command', 'commandOn', 'renderCommand', 'renderHint'];
  const early = nodes.filter(({ node, isInFunction }) => !isInFunction && renderers.includes(calleeOf(node)));
  t.deepEqual(
    early.map(({ file }) => file),
    [],
  );
});
