// A client kit that can't be read concerns only its user, so it stops no work for the others.

import { PkiError } from '#pki';
import { kitsFolder } from '../dir/layout.ts';
import type { Session } from '../dir/session.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { command } from '../util/errors/hints.ts';
import type { Artifact } from './kinds.ts';

export interface DamagedKit {
  readonly user: string;
  readonly what: string;
  readonly hint: string;
}

/** Returns the damage that an error in reading this file shows. Undefined unless it is in the kit of a user. */
export function asDamagedKit({ path }: Artifact, error: unknown): DamagedKit | undefined {
  const [folder, user] = path.split('/');
  if (folder !== kitsFolder || user === undefined || !(error instanceof PkiError)) return undefined;
  // Quorate signs in with root's kit.
  if (user === rootUserAndRole) return undefined;
  const remedy = `restore that file; or move it away, and run ${command('apply')}`;
  return { user, what: error.message, hint: error.code === 'key-unreadable' ? (error.hint ?? remedy) : remedy };
}

export const describeDamagedKit = ({ user, what, hint }: DamagedKit): string =>
  `the kit of ${user} is damaged: ${what}; ${hint}`;

/** The option with which a comparison of files warns of damaged kits, and continues. */
export const warnsOfDamagedKits = ({ report }: Pick<Session, 'report'>) => ({
  onDamagedKit: (kit: DamagedKit): void => report.warnOnce(describeDamagedKit(kit)),
});
