// The pending edits: every row of the table of edits, and some that give or misspell access.

import { parsePlan } from '../../../wizard/plan/parse.js';
import type { Cluster } from '../cluster.js';
import { add, type Edit, set } from '../edit.js';
import type { Row } from '../row.js';
import { initialStatefulSet, statefulSetRows } from '../rows/statefulset.js';
import { topics } from '../table.js';

export interface PendingRow {
  readonly edits: readonly Edit[];
  /** The edits before it in its topic. They are pending too if the row builds on them. */
  readonly earlier: readonly Edit[];
  /** Whether `apply` refuses it. */
  readonly isRefused?: boolean;
}

/** Edits that are pending together. */
export interface Case {
  readonly edits: readonly Edit[];
  readonly plan: object;
  /** If it combines several rows, the case of each. */
  readonly singles?: readonly Case[];
}

export const titleOf = ({ change, path }: Edit): string => `${change} ${path}`;

/** These need the names or the run mode of booted hosts. Other rows edit the same fields. */
const needsHosts = ({ only, edits }: Row): boolean =>
  only === 'servers' && edits.some(({ path }) => /^(members\[\w+\]\.host|cluster\.run)$/.test(path));

function inSequence(rows: readonly (Row | Pick<Row, 'edits'>)[]): PendingRow[] {
  const earlier: Edit[] = [];
  return rows.map((row) => {
    const isRefused = 'outcome' in row && row.outcome === 'refused';
    const pending = { edits: row.edits, earlier: [...earlier], isRefused };
    if (!isRefused) earlier.push(...row.edits);
    return pending;
  });
}

const secretRole = { name: 'secret', owner: 'eve', permissions: [{ access: 'readwrite', prefix: '/secret/' }] };

const furtherEdits: readonly (readonly Edit[])[] = [
  [add('access.roles', secretRole), add('access.users[eve].roles', 'secret')],
  [add('access.users[app].roles', 'root')],
  [set('access.users[fay].until[team]', '2099-01-31')],
  [add('access.roles[team].permissions', { access: 'read', prefix: '/secret/' })],
  [add('access.users[app].roles', 'typo')],
];

/** What the first plan needs besides the topics' own first edits, so that rows find the lists that they edit. */
export const furtherLists: readonly Edit[] = [
  ...initialStatefulSet.filter(({ path }) => /^cluster\.(pod|kubernetes)/.test(path)),
  set('portal.requests.roles', ['a', 'b']),
];

const podRows = statefulSetRows.map(({ edits }) => ({ edits: edits.filter(({ path }) => path.startsWith('cluster')) }));

export const pendingRows: readonly PendingRow[] = [
  ...topics.flatMap(({ rounds }) => inSequence(rounds.flatMap(({ rows }) => rows.filter((row) => !needsHosts(row))))),
  ...inSequence(podRows),
  ...furtherEdits.map((edits) => ({ edits, earlier: [] })),
];

/** Returns undefined if an edit changes nothing, or selects an entry that the plan lacks. */
function withEdits(before: Case, edits: readonly Edit[], cluster: Cluster): Case | undefined {
  const plan = structuredClone(before.plan);
  try {
    for (const edit of edits) edit.perform(plan, cluster);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_ASSERTION') return undefined;
    throw error;
  }
  return { edits: [...before.edits, ...edits], plan };
}

export function isValid({ plan }: Case): boolean {
  try {
    parsePlan(JSON.parse(JSON.stringify(plan)), 'quorate.yaml');
    return true;
  } catch {
    return false;
  }
}

function caseOf({ edits, earlier, isRefused }: PendingRow, plan: object, cluster: Cluster): Case {
  const unedited: Case = { edits: [], plan };
  const alone = withEdits(unedited, edits, cluster);
  if (alone !== undefined && (isRefused || isValid(alone))) return alone;
  const afterEarlier = earlier.reduce((each, edit) => withEdits(each, [edit], cluster) ?? each, unedited);
  const found = withEdits(afterEarlier, edits, cluster) ?? alone;
  if (found === undefined) throw new Error(`${edits.map(titleOf).join(', ')} does not fit the plan`);
  return found;
}

export const singleCases = (rows: readonly PendingRow[], plan: object, cluster: Cluster): Case[] =>
  rows.map((row) => caseOf(row, plan, cluster));

/** A later format of the plan stops every command, and so would hide the other edits. */
const isAlone = ({ path }: Edit): boolean => path === 'version';

/** A role's owner may change the results for that role, so this edit would hide the role's others. */
const reachOf = ({ path }: Edit): string => path.replace(/\.owner$/, '');

const isWithin = (path: string, outer: string): boolean =>
  path.startsWith(outer) && !/^\w/.test(path.slice(outer.length));

const hides = (later: Edit, earlier: Edit): boolean =>
  isAlone(later) || isAlone(earlier) || (later.change === 'set' && isWithin(earlier.path, reachOf(later)));

/**
 * Adds each row to the first case in which it hides no other edit. Mistakes are only combined with mistakes. A row that
 * only gives other values to fields that are edited already gets no case of its own.
 */
export function combinedCases(rows: readonly PendingRow[], plan: object, cluster: Cluster): Case[] {
  const cases: Case[] = [];
  for (const row of rows) {
    const single = caseOf(row, plan, cluster);
    const candidates = cases.map((each) => {
      if (row.edits.some((later) => each.edits.some((earlier) => hides(later, earlier)))) return undefined;
      const combined = withEdits(each, row.edits, cluster);
      return combined && new Set([single, each, combined].map(isValid)).size === 1 ? combined : undefined;
    });
    const position = candidates.findIndex(Boolean);
    const titles = cases.flatMap(({ edits }) => edits.map(titleOf));
    if (position < 0 && row.edits.every((edit) => titles.includes(titleOf(edit)))) continue;
    const singles = [...(cases[position]?.singles ?? []), single];
    cases[position < 0 ? cases.length : position] = { ...(candidates[position] ?? single), singles };
  }
  return cases;
}
