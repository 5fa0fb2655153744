import { join } from 'node:path';
import { readCertificate } from '#pki';
import { type Plan, usersOf } from '../plan/plan.ts';
import { knownAuthorities } from './authority-history.ts';
import { kitFiles, memberFiles, memberFolder } from './layout.ts';

/** The users and members of the plan whose certificates in DIR are revoked. */
export async function findRevokedUsersAndMembers({ plan, dir }: { readonly plan: Plan; readonly dir: string }) {
  const known = await knownAuthorities(dir);
  const isRevoked = async (path: string): Promise<boolean> => {
    const certificate = await readCertificate(join(dir, path)).catch(() => undefined);
    return certificate !== undefined && known.some(({ list }) => list?.serials.has(certificate.serial));
  };
  const [users, members]: [string[], string[]] = [[], []];
  for (const { name } of usersOf(plan)) if (await isRevoked(kitFiles(name).certificate)) users.push(name);
  for (const { name } of plan.members) {
    const paths = [memberFiles.serverCertificate, memberFiles.peerCertificate].map((file) =>
      join(memberFolder(name), file),
    );
    if ((await Promise.all(paths.map(isRevoked))).includes(true)) members.push(name);
  }
  return { users, members };
}
