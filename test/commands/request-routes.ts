// The ways in which an administrator enters a request for access.

import { writeFileSync } from 'node:fs';
import { openCluster } from '../../wizard/index.ts';
import type { Plan } from '../../wizard/plan/plan.ts';
import type { Dialogue } from '../../wizard/ui/cli/prompts/dialogue.ts';
import type { Answers } from '../../wizard/ui/cli/prompts/question.ts';
import { additionDialogue, invitationDialogue } from '../../wizard/ui/cli/prompts/user-dialogues.ts';
import { laterPrefix, type Permission, type Request } from './requests-model.ts';

export interface Desk {
  readonly dir: string;
  plan(): Plan;
  /** Runs a command that has to succeed. */
  run(...words: readonly string[]): Promise<void>;
}

/** What a person answers to the questions about new users, whose ids begin with `id`. */
export function answersTo(id: string, names: readonly string[], { access, until }: Request): Answers {
  const common = { [`${id}Names`]: names.join(' '), [`${id}Role`]: `of-${names[0]}`, [`${id}Until`]: until };
  if (typeof access === 'string')
    return { ...common, [`${id}Access`]: access === 'root' ? access : 'role', [`${id}HeldRole`]: access };
  const steps = access.flatMap((each, at) => [
    [`${id}Access${at === 0 ? '' : at + 1}`, each.access],
    [`${id}Prefixes${at + 1}`, each.prefix],
  ]);
  return { ...common, ...Object.fromEntries(steps) };
}

async function runDialogue(desk: Desk, dialogue: Dialogue, answers: Answers): Promise<void> {
  for (const words of [dialogue.preparation?.(answers), dialogue.command(answers)]) if (words) await desk.run(...words);
}

const permissionWords = (list: readonly Permission[]): string[] =>
  list.map(({ access, prefix }) => `--${access}=${prefix}`);

const optionsOf = ({ access, until }: Request): string[] => [
  ...(typeof access === 'string' ? [`--role=${access}`] : permissionWords(access)),
  `--until=${until}`,
];

function libraryOptions(list: readonly Permission[]) {
  const prefixes = (kind: string): string[] => list.flatMap(({ access, prefix }) => (access === kind ? prefix : []));
  return { read: prefixes('read'), write: prefixes('write'), readwrite: prefixes('readwrite') };
}

async function inviteEach(
  desk: Desk,
  names: readonly string[],
  request: Request,
  invite: (name: string) => Promise<void>,
): Promise<void> {
  for (const name of names) {
    if (request.wasInvited) await desk.run('invite', name, '--read=/earlier/', '--until=2096-01-31');
    await invite(name);
  }
}

type Route = (desk: Desk, names: readonly string[], request: Request) => Promise<void>;

/** The wizard is missing, because it writes the first plan. */
export const routes: Readonly<Record<string, Route>> = {
  menu: (desk, names, request) => runDialogue(desk, additionDialogue(desk.plan()), answersTo('user', names, request)),
  'menu-invite': (desk, names, request) =>
    inviteEach(desk, names, request, (name) =>
      runDialogue(desk, invitationDialogue(desk.plan()), { ...answersTo('user', [name], request), name }),
    ),
  command: (desk, names, request) => desk.run('user', 'add', ...names, ...optionsOf(request)),
  invite: (desk, names, request) =>
    inviteEach(desk, names, request, (name) => desk.run('invite', name, ...optionsOf(request))),
  async like(desk, [first = '', ...others], request) {
    await desk.run('user', 'add', first, ...optionsOf(request));
    if (others.length > 0) await desk.run('user', 'add', ...others, '--like', first);
  },
  async spreadsheet(desk, names, { access, until }) {
    const role = typeof access === 'string' ? access : `of-${names[0]}`;
    if (typeof access !== 'string') await desk.run('role', 'add', role, ...permissionWords(access));
    const file = `${desk.dir}/../people.csv`;
    writeFileSync(file, ['Until;User;Role', ...names.map((name) => `${until};${name};${role}`)].join('\r\n'));
    await desk.run('user', 'add', '--from', file);
  },
  async library({ dir }, names, { access, until }) {
    const cluster = await openCluster({ dir });
    for (const name of names)
      await cluster.addUser(name, {
        until,
        ...(typeof access === 'string' ? { roles: [access] } : libraryOptions(access)),
      });
  },
};

export async function grantLater(desk: Desk, route: string, name: string, access: Permission['access']): Promise<void> {
  const list = [{ access, prefix: laterPrefix }];
  if (route === 'library') await (await openCluster({ dir: desk.dir })).grant(name, libraryOptions(list));
  else await desk.run('user', 'grant', name, ...permissionWords(list));
}
