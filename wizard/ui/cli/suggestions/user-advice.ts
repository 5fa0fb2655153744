// Advice that depends on whose access or key is meant.

import { rootUserAndRole } from '../../../plan/plan.ts';
import type { NextStep } from '../../../util/errors/hints.ts';
import { type Advice, type Situation, step } from './situation.ts';

const findUser = ({ cluster: { plan }, operands: [name] }: Situation) =>
  plan?.access.users.find((user) => user.name === name);

const reset = (name: string): NextStep => step('to replace a lost or leaked kit', 'user reset', name);

const renewKey = (name: string): NextStep =>
  step('for a new key, while the old one keeps working', 'cert renew --new-key', name);

const renewThenRevoke = (name: string): NextStep =>
  step('for a new key; it then names the certificates to revoke', 'cert renew --new-key', name);

/** Quorate signs in as root, so `user reset` refuses that user. */
const renewRoot = renewThenRevoke(rootUserAndRole);

export const resetKit: Advice = ({ operands: [name = 'NAME'] }) => [name === rootUserAndRole ? renewRoot : reset(name)];

/** For a wish that may be due to a loss, or be routine. Only a key that is in DIR can be renewed there. */
export const rotateKit: Advice = (situation) => {
  const [name = 'NAME'] = situation.operands;
  const user = findUser(situation);
  const hasKeyInDir = user !== undefined && user.key === undefined && name !== rootUserAndRole;
  return [...resetKit(situation), ...(hasKeyInDir ? [renewKey(name)] : [])];
};

/** For a loss whose argument may also be a device. */
export const resetOwner: Advice = (situation) => [reset(findUser(situation)?.name ?? 'USER')];

/**
 * Creates advice for an argument that may be any certificate. One that the plan does not name, such as a serial number,
 * gets placeholders.
 */
const byOwner =
  (ofUser: Advice, ofMember: (name: string) => NextStep): Advice =>
  (situation) => {
    const [name = ''] = situation.operands;
    if (name === rootUserAndRole || findUser(situation) !== undefined) return ofUser(situation);
    const isMember = situation.cluster.plan?.members.some((member) => member.name === name.split('/')[0]);
    return isMember ? [ofMember(name)] : [reset('USER'), ofMember('NAME')];
  };

export const rotateKey = byOwner(rotateKit, renewKey);

/** For a new key together with the end of the old one. A member needs its new key first, to stay in the cluster. */
export const replaceKey = byOwner(resetKit, renewThenRevoke);

/** Users can't be suspended, so this takes their roles. */
export const endAccess: Advice = (situation) => {
  const [name = 'USER', ...named] = situation.operands;
  const held = findUser(situation)?.roles ?? [];
  if (named.length > 0) return [step('to take a role, and keep the certificates', 'user revoke', name, ...named)];
  if (name === rootUserAndRole) return [renewRoot];
  const roles = held.length > 0 ? held : ['ROLE…'];
  return [step('to take all roles, and keep the certificates', 'user revoke', name, ...roles), reset(name)];
};

export const extendAccess: Advice = (situation) => {
  const [name = 'USER'] = situation.operands;
  const dated = Object.keys(findUser(situation)?.until ?? {});
  const named = situation.operands.filter((word) => dated.includes(word));
  const roles = [named, dated].find((each) => each.length > 0) ?? ['ROLE'];
  const until = situation.value('--until', '--expires') ?? 'DATE';
  return [step('to move an end date', 'user grant', name, ...roles, '--until', until)];
};

/**
 * Creates advice for etcdctl's way to give a role a permission: `ROLE read /app/ --prefix`.
 * @param words - the command that takes the prefix
 */
export const grantPrefix =
  (words: string): Advice =>
  ({ operands: [role = 'ROLE', ...others], value }) => {
    const typed = [...others, value('--permission') ?? [], value('--prefix') ?? []].flat();
    const access = typed.find((word) => /^(read|write|readwrite)$/.test(word));
    const prefix = typed.find((word) => word !== access && word !== 'true') ?? 'PREFIX';
    const text = access === undefined ? 'to read all keys with a prefix' : 'for all keys with a prefix';
    return [step(text, words, role, `--${access ?? 'read'}`, prefix)];
  };
