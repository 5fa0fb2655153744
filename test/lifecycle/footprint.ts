// The invariants of scope and ownership.
import type { Scope } from './operations/operation.ts';
import { Violation } from './violation.ts';
import type { Outage, World } from './world.ts';

/** What only some steps may change. */
export type Footprint = Readonly<Record<Scope, ReadonlyMap<string, string>>> & { readonly foreign: string };

export async function footprintOf(world: World): Promise<Footprint> {
  const { site, model } = world;
  const [version, settings] = [new Map<string, string>(), new Map<string, string>()];
  for (const [member, host] of Object.entries(model.members)) {
    const installation = await site.installation(member, host);
    if (installation === undefined) continue;
    version.set(member, installation.version);
    settings.set(member, installation.settings);
  }
  const rows = (await world.askAsRoot('honesty', ['member', 'list'])).map((line) => line.split(', '));
  const membership = new Map(rows.map(([id = '', , name = '']) => [name, id]));
  return { version, settings, membership, foreign: await site.foreignState() };
}

/** The variables whose lines differ between two environment files. */
function changedVariables(before: string, after: string): string[] {
  const [oldLines, newLines] = [before.split('\n'), after.split('\n')];
  const changed = [...oldLines, ...newLines].filter((line) => oldLines.includes(line) !== newLines.includes(line));
  return [...new Set(changed.map((line) => line.replace(/=.*/, '')))];
}

/** A repair may change its own member. Replacing one is a deployment, which also updates the others. */
const isChangedByRepair = ({ member, kind }: Outage, changed: string, scope: Scope): boolean =>
  scope === 'membership' ? kind === 'disk' && member === changed : kind === 'disk' || member === changed;

export function checkFootprint(
  before: Footprint,
  after: Footprint,
  allowed: readonly Scope[],
  repaired: readonly Outage[],
): void {
  if (before.foreign !== after.foreign)
    throw new Violation('ownership', `files of others changed from\n${before.foreign}\nto\n${after.foreign}`);
  for (const scope of ['membership', 'version', 'settings'] as const) {
    if (allowed.includes(scope)) continue;
    for (const [member, value] of after[scope]) {
      const old = before[scope].get(member) ?? value;
      if (value === old || repaired.some((outage) => isChangedByRepair(outage, member, scope))) continue;
      const details = scope === 'settings' ? `: ${changedVariables(old, value).join(', ')}` : '';
      throw new Violation('scope', `the step changed the ${scope} of ${member}${details}`);
    }
  }
}

/** Each reads what some commands have to leave alone, by name. */
const observers = {
  files: async ({ operator, site }: World) => new Map([...(await operator.files()), ...(await site.deployedFiles())]),

  async members(world: World) {
    const list = await world.askAsRoot('honesty', ['member', 'list']);
    const found = new Map([['the member list', list.map((line) => line.split(', ')[0]).join()]]);
    for (const [name, host] of world.servingMembers(world.target))
      found.set(`the process of ${name}`, String(await world.site.processId(name, host)));
    return found;
  },

  async permissions(world: World) {
    const lines =
      world.model.editorAccess === 'removed' ? [] : await world.askAsRoot('honesty', ['role', 'get', 'editor']);
    return new Map([['the role editor', lines.join()]]);
  },
};

/**
 * @param what - names the work in the message
 * @throws Violation `scope`
 */
export async function expectUnchanged(
  world: World,
  what: string,
  kinds: readonly (keyof typeof observers)[],
  work: () => Promise<unknown>,
): Promise<void> {
  const observe = async (): Promise<ReadonlyMap<string, string>> => {
    const parts = await Promise.all(kinds.map((kind) => observers[kind](world)));
    return new Map(parts.flatMap((part) => [...part]));
  };
  const before = await observe();
  await work();
  const after = await observe();
  const changed = [...new Set([...before.keys(), ...after.keys()])].filter(
    (name) => before.get(name) !== after.get(name),
  );
  if (changed.length > 0) throw new Violation('scope', `${what} changed ${changed.join(', ')}`);
}
