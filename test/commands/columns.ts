// The situations in which each command is run. A column returns what is wrong with the result.

import { readdirSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { commands } from '../../wizard/ui/cli/catalogue/catalogue.ts';
import type { ParsedCommand } from '../../wizard/ui/cli/command.ts';
import { digests, readTree } from '../lifecycle/processes.ts';
import { freePort } from '../support/ports.ts';
import type { Ended } from '../support/quorate.ts';
import { changesBetween } from '../support/refusals.ts';
import type { Fixture, Observation, RunOptions } from './fixture.ts';
import type { Row } from './rows.ts';

type Column = (fixture: Fixture, row: Row) => Promise<readonly string[]>;

interface Result extends Ended {
  readonly after: Observation;
  /** Paths in DIR, `the store` and `the members`. */
  readonly changed: readonly string[];
}

async function runAndCompare(fixture: Fixture, line: string, options?: RunOptions): Promise<Result> {
  const before = await fixture.observe();
  const ended = await fixture.run(line, options);
  const after = await fixture.observe();
  const changed = [
    ...changesBetween(before.files, after.files),
    ...(isDeepStrictEqual(before.access, after.access) ? [] : ['the store']),
    ...(before.members === after.members ? [] : ['the members']),
  ];
  return { ...ended, after, changed };
}

const expect = (holds: boolean, problem: string): readonly string[] => (holds ? [] : [problem]);

const succeeded = ({ code, stdout, stderr }: Ended, expected = 0): readonly string[] =>
  expect(code === 0 || code === expected, `exit code ${code}: ${stderr || stdout}`);

function unchanged({ changed }: Result, among = /./): readonly string[] {
  const found = changed.filter((each) => among.test(each));
  return expect(found.length === 0, `changed ${found.join(', ')}`);
}

const refused = (result: Result): readonly string[] => [
  ...expect(result.code !== 0, 'was not refused'),
  ...unchanged(result),
];

const refusedForEdit = (result: Result): readonly string[] => [
  ...refused(result),
  ...expect(/pending edit|edits that the cluster lacks/.test(result.stderr), result.stderr),
];

export const commandOf = ({ line }: Pick<Row, 'line'>): ParsedCommand | undefined =>
  commands
    .filter((entry): entry is ParsedCommand => entry.kind !== 'passed' && `${line} `.startsWith(`${entry.name} `))
    .sort((a, b) => b.name.length - a.name.length)[0];

/** Runs the command once. If it needs the passphrase, that takes two attempts. */
async function runAfterMistyping(fixture: Fixture, { line, code }: Row): Promise<readonly string[]> {
  fixture.encryptCa();
  const mistyped = await runAndCompare(fixture, line, { passphrase: 'a mistyped passphrase' });
  if (mistyped.code === 0) return [];
  return [
    ...unchanged(mistyped),
    ...expect(/passphrase/.test(mistyped.stderr), mistyped.stderr),
    ...succeeded(await fixture.run(line), code),
  ];
}

/** The files and folders outside DIR. */
async function readHome({ home }: Fixture): Promise<ReadonlyMap<string, string>> {
  const files = digests(await readTree(home, new RegExp(`^${home}/quorate$`)));
  return new Map([...readdirSync(home).map((name) => [name, 'exists'] as const), ...files]);
}

async function findDoctorErrors(fixture: Fixture, { line }: Row): Promise<readonly string[]> {
  if (line.startsWith('down')) return [];
  const { code, stdout, stderr } = await fixture.run('doctor');
  return expect(code !== 1, `doctor finds an error: ${stdout}${stderr}`);
}

const columns: Readonly<Record<string, Column>> = {
  async 'a stopped cluster'(fixture, { line, code = 0, savesFirst }) {
    await fixture.reset('stopped');
    const result = await runAndCompare(fixture, line);
    const maySave = savesFirst && !result.stderr.includes('nothing was changed');
    return result.code === 0 || result.code === code || maySave ? [] : unchanged(result);
  },

  async 'a bad last argument'(fixture, { line, bad = 'surplus' }) {
    await fixture.reset('running');
    return refused(await runAndCompare(fixture, `${line} ${bad}`));
  },

  async '--dry-run'(fixture, row) {
    if (commandOf(row)?.options?.['--dry-run'] === undefined) return [];
    await fixture.reset('running');
    const before = await readHome(fixture);
    const result = await runAndCompare(fixture, `${row.line} --dry-run`);
    return unchanged({ ...result, changed: [...result.changed, ...changesBetween(before, await readHome(fixture))] });
  },

  async 'a wrong CA passphrase, the right one, doctor, and a second run an hour later'(fixture, row) {
    const { line, code, second, needsTrueClock, prints = /^/ } = row;
    await fixture.reset('running');
    const first = [...(await runAfterMistyping(fixture, row)), ...(await findDoctorErrors(fixture, row))];
    if (first.length > 0) return first;
    const result = await runAndCompare(fixture, line, { hoursLater: needsTrueClock ? 0 : 1 });
    if (second === 'refused') return refused(result);
    return [
      ...succeeded(result, code),
      ...expect(prints.test(result.stdout), result.stderr),
      ...unchanged(result, second === 'repeats' ? /^(quorate|applied).yaml|^the store/ : /./),
    ];
  },

  async 'a pending edit of a role'(fixture, { line, code, applies = [], refuses = [] }) {
    await fixture.reset('running');
    fixture.editPlan((text) => text.replace('prefix: /app/ }', '$&, { access: read, prefix: /secret/ }'));
    const result = await runAndCompare(fixture, line);
    if (refuses.includes('roles')) return refusedForEdit(result);
    const { plan, applied, access } = result.after;
    const isApplied = access?.includes('/secret/') === true;
    return [
      ...succeeded(result, applies.includes('files') ? 2 : code),
      ...expect(plan.includes('/secret/'), 'the edit is lost'),
      ...expect(isApplied === applies.includes('roles'), isApplied ? 'it was applied' : 'it was not applied'),
      ...expect(applied.includes('/secret/') === isApplied, 'applied.yaml disagrees with the store'),
    ];
  },

  async 'a pending edit of a member'(fixture, { line, code, applies = [], refuses = [], changesMembers }) {
    await fixture.reset('running');
    const edit = `clientPort: ${await freePort()}, settings: { snapshot-count: 654321 }`;
    fixture.editPlan((text) => text.replace(/clientPort: \d+/, edit));
    const result = await runAndCompare(fixture, line);
    if (refuses.includes('members')) return refusedForEdit(result);
    const { stderr, after } = result;
    const isApplied = after.settings.includes('654321');
    const isStopped = line.startsWith('down');
    const untouched = /^(down|restart)/.test(line)
      ? /^members/
      : /^members\/.*\.env$|^the members|^users\/root\/root.env/;
    const effects =
      applies.includes('members') || applies.includes('files')
        ? expect(/will be locked out/.test(stderr), 'no warning of the new port')
        : [
            ...(changesMembers ? [] : unchanged(result, untouched)),
            ...expect(isStopped || after.access !== undefined, 'the member has left its port'),
          ];
    return [
      ...succeeded(result, code),
      ...effects,
      ...expect(after.plan.includes('654321'), 'the edit is lost'),
      ...expect(isApplied === applies.includes('members'), isApplied ? 'it was applied' : 'it was not applied'),
      ...expect(/: 654321\b/.test(after.applied) === isApplied, 'applied.yaml disagrees with the member'),
      ...expect(!/(?<!the portal )does not respond|connection refused/.test(stderr), stderr),
    ];
  },
};

/** A line for each failed cell. */
export async function findProblemsOfRow(fixture: Fixture, row: Row): Promise<readonly string[]> {
  const problems: string[] = [];
  await fixture.begin(row.given ?? []);
  for (const [title, column] of Object.entries(columns)) {
    const found = await column(fixture, row).catch((error: Error) => [error.message]);
    if (found.length > 0) problems.push(`${row.line}, with ${title}: ${found.join('; ').replaceAll('\n', ' ')}`);
  }
  return problems;
}
