// ML-DSA keys work only with some engines, programs and other fields of a plan.

import { defaultKeyType, isMlDsa, mlDsaRequirement, supportsMlDsa } from '#pki';
import { errorFinding, type Finding, type PlanFinding } from '../util/errors/finding.ts';
import { command } from '../util/errors/hints.ts';
import type { PlanParts } from './parts.ts';
import type { Plan } from './plan.ts';

/** Whether members present or verify ML-DSA keys. */
export const usesMlDsa = ({ pki, members, access }: Plan): boolean =>
  [pki, ...members, ...access.users].some(({ keyType }) => isMlDsa(keyType));

const classicalHint = `use another keyType, such as ${defaultKeyType}`;

/** What rules out ML-DSA for any key. */
function commonObstacles({ engine }: PlanParts): Finding[] {
  const obstacles: Finding[] = [];
  if (!supportsMlDsa())
    obstacles.push({
      what: `needs ${mlDsaRequirement}; this one has OpenSSL ${process.versions.openssl}`,
      hint: `install Node.js from https://nodejs.org, or ${classicalHint}`,
    });
  if (engine === 'etcd')
    obstacles.push({
      what: "works only with the included store: etcd can't read such certificates if it was built before Go 1.27",
      hint: `set cluster.engine to included, or ${classicalHint}`,
    });
  return obstacles;
}

function serverObstacles({ portal }: PlanParts): Finding[] {
  if (Object.keys(portal).length === 0) return [];
  const what = "can't be combined with a portal, because browsers and the scripts of its kits don't support it";
  return [
    {
      what,
      hint: `do without a portal and invitations, and hand out kits from ${command('user add NAME --role ROLE')}; or ${classicalHint}`,
    },
  ];
}

const tokenObstacles = ({ pki }: PlanParts): Finding[] =>
  pki?.key === undefined ? [] : [{ what: "can't be combined with pki.key, a key on a token", hint: classicalHint }];

export function checkMlDsa(parts: PlanParts): PlanFinding[] {
  const { pki, members, users } = parts;
  const ofUsers = commonObstacles(parts);
  const ofMembers = [...ofUsers, ...serverObstacles(parts)];
  const fields = [
    { path: ['pki'], value: pki, obstacles: [...ofMembers, ...tokenObstacles(parts)] },
    ...members.map((member) => ({ ...member, obstacles: ofMembers })),
    ...users.map((user) => ({ ...user, obstacles: ofUsers })),
  ];
  return fields
    .filter(({ value }) => isMlDsa(value?.keyType))
    .flatMap(({ path, value, obstacles }) =>
      obstacles.map(({ what, hint }) => errorFinding([...path, 'keyType'], `${value?.keyType} ${what}`, hint)),
    );
}
