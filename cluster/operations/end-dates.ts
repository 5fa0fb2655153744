// The end date of a grant is stored as the name of an empty role that no user has. Unlike a key, a role can be changed
// only by root, and both engines replicate it and keep it in snapshots.
//
//     quorate-until/2027-03-31T18:00:00.000Z/kim/shop-writer

export interface EndDate {
  readonly user: string;
  readonly role: string;
  /** The first moment without the role, in Unix milliseconds. */
  readonly endsAt: number;
}

/** Role names with this prefix are reserved. */
export const endDatePrefix = 'quorate-until/';

const escapeName = (user: string): string => user.replaceAll('%', '%25').replaceAll('/', '%2F');
const unescapeName = (text: string): string => text.replaceAll('%2F', '/').replaceAll('%25', '%');

/** Returns the name of the role that stores an end date. */
export const endDateRole = ({ user, role, endsAt }: EndDate): string =>
  `${endDatePrefix}${new Date(endsAt).toISOString()}/${escapeName(user)}/${role}`;

/** The inverse of `endDateRole`. Returns undefined for an ordinary role. */
export function parseEndDateRole(name: string): EndDate | undefined {
  if (!name.startsWith(endDatePrefix)) return undefined;
  const [, time = '', user = '', ...role] = name.split('/');
  const date = { user: unescapeName(user), role: role.join('/'), endsAt: Date.parse(time) };
  return !Number.isNaN(date.endsAt) && endDateRole(date) === name ? date : undefined;
}
