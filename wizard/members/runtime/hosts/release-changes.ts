// Names the old and the new release in the result of a rollout. Pure.

import coerce from 'semver/functions/coerce.js';
import { formatRelease, type ReleaseName } from '../../packaging/release.ts';

export interface ReleaseChange {
  readonly member: string;
  /** `etcd`, or `Quorate` with what it runs. */
  readonly product: string;
  readonly from: ReleaseName;
  readonly to: ReleaseName;
}

function describe({ product, from, to }: ReleaseChange, members: string): string {
  const [before, after] = [coerce(from.version), coerce(to.version)];
  const order = before === null || after === null ? 0 : after.compare(before);
  if (order === 0) return `replaced ${product} ${formatRelease(from)} with ${formatRelease(to)} on ${members}`;
  const hasOtherNode = from.nodeVersion !== to.nodeVersion && to.nodeVersion !== undefined;
  const node = hasOtherNode ? `, with Node.js ${to.nodeVersion}` : '';
  return `${order > 0 ? 'upgraded' : 'downgraded'} ${product} from ${from.version} to ${to.version} on ${members}${node}`;
}

/** Returns one line for all members with the same change. */
export function describeReleaseChanges(changes: readonly ReleaseChange[]): readonly string[] {
  const real = changes.filter(({ from, to }) => from.id !== to.id);
  const lines = real.map((change) => {
    const alike = real.filter((other) => describe(other, '') === describe(change, ''));
    return describe(change, alike.map(({ member }) => member).join(', '));
  });
  return [...new Set(lines)];
}
