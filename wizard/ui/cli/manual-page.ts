import { commands } from './catalogue/catalogue.ts';
import { type CliCommand, globalOptions, type HelpTexts, type ParsedCommand } from './command.ts';

// Generates the manual page quorate(1) from the catalogue of commands. scripts/bundle.ts writes it to a file.

/**
 * Escapes text for roff: backslashes, hyphens, non-ASCII characters, and lines that would begin like a roff request.
 */
const text = (plain: string): string =>
  plain
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replace(/[^\n -~]/gu, (letter) => `\\[u${letter.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}]`)
    .replace(/^(?=[.'])/gm, '\\&');

const bold = (plain: string): string => `\\fB${text(plain)}\\fR`;

const item = (term: string, description: string): string => `.TP\n${bold(term)}\n${text(description)}`;

const items = (texts: HelpTexts = {}): string[] =>
  Object.entries(texts).map(([term, description]) => item(term, description));

const example = ([line, does]: readonly [string, string]): string => `${text(does)}:\n.PP\n.EX\n    ${text(line)}\n.EE`;

function section(command: CliCommand): string {
  const { name, summary, examples } = command;
  const { arguments: operands = {}, options }: Partial<ParsedCommand> = command.kind === 'passed' ? {} : command;
  const usage = [`quorate ${name}`, ...Object.keys(operands)].join(' ');
  return [
    `.SS ${text(usage)}`,
    text(`${summary.charAt(0).toUpperCase()}${summary.slice(1)}.`),
    ...items(operands),
    ...items(options ?? {}),
    ...Object.entries(examples).map((each) => `.PP\n${example(each)}`),
  ].join('\n');
}

const exitCodes: HelpTexts = {
  0: 'done',
  1: 'failed',
  2: 'the command ran, and steps or differences remain; for serve, an invalid flag',
  3: 'this member was removed from the cluster (serve)',
  64: 'wrong usage, or a command other than apply needs --yes or a terminal',
  130: 'cancelled',
};

const files: HelpTexts = {
  'DIR/quorate.yaml': 'the plan: members, users, roles',
  'DIR/applied.yaml': 'the plan as it was last applied',
  'DIR/pki/': 'the CA and its key',
  'DIR/members/NAME/': 'files for the host of a member',
  'DIR/users/NAME/': 'client kit of a user: certificate, key and settings',
  'DIR/data/, DIR/run/': 'data, logs and process ids of members that run on this machine',
};

export const manualPage = (version: string): string =>
  [
    `.TH QUORATE 1 "" "Quorate ${text(version)}" "User Commands"`,
    '.SH NAME',
    'quorate \\- set up and manage etcd\\-compatible clusters with mutual TLS and access control',
    '.SH SYNOPSIS',
    `${bold('quorate')} [\\fICOMMAND\\fR] [\\fIOPTIONS\\fR]`,
    '.SH DESCRIPTION',
    'One plan file describes members, users and roles. The CA, certificates, systemd units or static pods, client kits and the',
    'running cluster follow from it. Without a command,',
    `${bold('quorate')} asks questions and sets up a cluster.`,
    '.SH OPTIONS',
    'For all commands:',
    ...items(globalOptions),
    item('-h, --help', 'describe the command'),
    item('-V, --version', 'print the version'),
    '.SH COMMANDS',
    ...commands.map(section),
    '.SH EXIT STATUS',
    ...items(exitCodes),
    '.SH FILES',
    'DIR is given by \\-\\-dir, else by QUORATE_DIR, else it is ./quorate, or the current folder if that has a plan and a CA.',
    ...items(files),
    '.SH SEE ALSO',
    `${bold('etcdctl')}(1), ${bold('systemctl')}(1)`,
    '',
  ].join('\n');
