// Edits of a plan. A path selects list entries by name or position: `members[m1].addresses`, `portal.jobs[0].user`.

import assert from 'node:assert/strict';
import type { Cluster } from './cluster.ts';

export const listChanges = ['add', 'remove', 'rename', 'reorder'] as const;

export interface Edit {
  readonly change: 'set' | (typeof listChanges)[number];
  readonly path: string;
  perform(plan: object, cluster: Cluster): void;
}

type Literal = string | number | boolean | undefined | readonly unknown[] | Fields;
/** A function supplies what is known only at run time, such as a port. */
type Value = Literal | ((cluster: Cluster) => unknown);
type Fields = Record<string, unknown>;

const resolve = (value: Value, cluster: Cluster): unknown =>
  typeof value === 'function' ? value(cluster) : structuredClone(value);

function positionIn(list: readonly unknown[], selector: unknown): number {
  assert(Array.isArray(list), `${JSON.stringify(list)} is not a list`);
  const position = list.findIndex((entry, index) => [entry, (entry as Fields).name, String(index)].includes(selector));
  assert(position >= 0, `${JSON.stringify(list)} has no entry ${selector}`);
  return position;
}

/** Creates the sections on the way that the plan lacks. */
function update(node: Fields, [segment = '', ...rest]: readonly string[], change: (old: unknown) => unknown): void {
  const key = Array.isArray(node) ? positionIn(node, segment) : segment;
  if (rest.length === 0) {
    node[key] = change(node[key]);
    return;
  }
  node[key] ??= {};
  update(node[key] as Fields, rest, change);
}

function editOf<Old>(change: Edit['change'], path: string, next: (old: Old, cluster: Cluster) => unknown): Edit {
  const segments = path.match(/[^.[\]]+/g) ?? [];
  return {
    change,
    path,
    perform: (plan, cluster) =>
      update(plan as Fields, segments, (old) => {
        const value = next(old as Old, cluster);
        assert.notDeepEqual(value, old, `${change} ${path} changes nothing`);
        return value;
      }),
  };
}

/** `undefined` deletes the field. */
export const set = (path: string, value: Value): Edit =>
  editOf('set', path, (_old, cluster) => resolve(value, cluster));

export const add = (path: string, entry: Value): Edit =>
  editOf<unknown[] | undefined>('add', path, (list, cluster) => [...(list ?? []), resolve(entry, cluster)]);

export const remove = (path: string, selector: Value): Edit =>
  editOf<unknown[] | undefined>('remove', path, (list = [], cluster) =>
    list.toSpliced(positionIn(list, resolve(selector, cluster)), 1),
  );

/** Replaces a text entry, or the field that identifies any other entry. */
export const rename = (path: string, selector: Value, to: Value, field = 'name'): Edit =>
  editOf<unknown[] | undefined>('rename', path, (list = [], cluster) => {
    const position = positionIn(list, resolve(selector, cluster));
    const entry = list[position];
    const name = resolve(to, cluster);
    return list.with(position, typeof entry === 'object' ? { ...entry, [field]: name } : name);
  });

export const reorder = (path: string): Edit =>
  editOf<unknown[] | undefined>('reorder', path, (list) => list?.toReversed());
