import test from 'ava';
import { parseEndDateRole } from '#cluster';
import { orderDateSteps } from '../../../wizard/access/date-steps.ts';
import type { AccessPhase } from '../../../wizard/access/steps.ts';
import { datesIn, listIn } from './access-state.ts';

/** The roles of ann, and the year in which her role team ends. The date of her role ops stays the same. */
type State = readonly [roles: string, year?: number];

const accessOf = ([roles, year]: State) => ({
  roles: new Map(),
  users: new Map([['ann', ['ops', ...listIn(roles)]]]),
  dates: datesIn(year === undefined ? 'ann ops 2040' : `ann ops 2040, ann team ${year}`),
});

const format = (phases: readonly AccessPhase[]): string[] =>
  phases.flat(2).map((step) => {
    const role = 'role' in step ? step.role : '';
    const date = parseEndDateRole(role);
    return `${step.does} ${date === undefined ? role : new Date(date.endsAt).getUTCFullYear()}`;
  });

/** `…` stands for the steps that grant and revoke the roles. */
const rows: Readonly<Record<string, readonly [State, State, string]>> = {
  'a date that stays': [['team', 2031], ['team', 2031], '…'],
  'a new grant': [[''], ['team', 2031], 'add-role 2031, …, add-role 2031'],
  'a revocation': [['team', 2031], [''], '…, delete-role 2031'],
  'a first date': [['team'], ['team', 2031], 'add-role 2031, …'],
  'a new date': [['team', 2031], ['team', 2032], 'add-role 2032, delete-role 2031, give-role team, …, add-role 2032'],
  'a role that becomes permanent': [['team', 2031], ['team'], 'delete-role 2031, give-role team, …'],
  'a grant of a role that has ended': [['', 2031], ['team'], 'delete-role 2031, …'],
};

for (const [title, [live, wanted, expected]] of Object.entries(rows))
  test(`the order of the steps for ${title}`, (t) => {
    const { before, after } = orderDateSteps(accessOf(live), accessOf(wanted));
    t.is([...format(before), '…', ...format(after)].join(', '), expected);
  });
